/** The operations that a worker thread runs on the database at a path. */
import { DamagedStoreError, type StoreBatch, type StoreSizes } from "../../node-library/engine.js";
import { checkStep } from "./checking.js";
import { Connection } from "./connection.js";
import { createIfMissing, sizesOf } from "./files.js";
import { noteBatches, notedBatchesCount, requireNoNotedDamage } from "./notes.js";
import { OpenConnections } from "./open-connections.js";
import { findRequests, read, readLog, readState, scan } from "./reading.js";
import type { State } from "./rows.js";
import { search } from "./searching.js";
import { applyBatch, indexAll } from "./writing.js";

type Operation<Run> = Run extends (connection: Connection, ...rest: infer Rest) => infer Result
  ? (path: string, ...rest: Rest) => Result
  : never;

export interface Stored {
  readonly sizes: StoreSizes;
  readonly hasUnindexed: boolean;
  readonly walBytes: number;
}

export interface Operations {
  readonly open: (path: string) => Stored;
  readonly apply: (path: string, batch: StoreBatch) => Stored;
  /** Empties the write-ahead log. No other connection may be reading. */
  readonly resetWal: (path: string) => Stored;
  readonly indexAll: Operation<typeof indexAll>;
  readonly readState: Operation<typeof readState>;
  readonly read: Operation<typeof read>;
  readonly scan: Operation<typeof scan>;
  readonly readLog: Operation<typeof readLog>;
  readonly findRequests: Operation<typeof findRequests>;
  readonly search: Operation<typeof search>;
  readonly checkStep: Operation<typeof checkStep>;
  /** Closes the files. The next operation opens them again. */
  readonly release: (path: string) => void;
}

export const connections: OpenConnections = new OpenConnections();

function connectionTo(path: string): Connection {
  return connections.use(path, connect);
}

function connect(path: string): Connection {
  const connection = new Connection(path);
  try {
    // In this order, a concurrent batch cannot make the database look too old.
    const lostCount = notedBatchesCount(path) - readState(connection).batchesCount;
    if (lostCount > 0) throw new DamagedStoreError(`it has lost its last ${lostCount} batches`);
  } catch (error) {
    connection.database.close();
    throw error;
  }
  return connection;
}

/** The state must be durable. */
function noted(path: string, { batchesCount, documentsCount, unindexedCount }: State): Stored {
  noteBatches(path, batchesCount);
  const { diskBytes, walBytes } = sizesOf(path);
  return { sizes: { documentsCount, diskBytes }, hasUnindexed: unindexedCount > 0, walBytes };
}

function connected<Rest extends unknown[], Result>(
  run: (connection: Connection, ...rest: Rest) => Result,
): (path: string, ...rest: Rest) => Result {
  return (path, ...rest) => run(connectionTo(path), ...rest);
}

export const operations: Operations = {
  open(path) {
    requireNoNotedDamage(path);
    createIfMissing(path);
    const connection = connectionTo(path);
    // A killed process can leave a batch that is written but not synced. A checkpoint syncs it.
    connection.row("PRAGMA wal_checkpoint(PASSIVE)");
    return noted(path, readState(connection));
  },
  apply(path, batch) {
    return noted(path, applyBatch(connectionTo(path), batch));
  },
  resetWal(path) {
    const connection = connectionTo(path);
    connection.row("PRAGMA wal_checkpoint(TRUNCATE)");
    return noted(path, readState(connection));
  },
  indexAll: connected(indexAll),
  readState: connected(readState),
  read: connected(read),
  scan: connected(scan),
  readLog: connected(readLog),
  findRequests: connected(findRequests),
  search: connected(search),
  checkStep: connected(checkStep),
  release(path) {
    connections.close(path);
  },
};
