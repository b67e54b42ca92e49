/**
 * The library for data nodes, exported as `quidditch-master/data-node`. It registers a node, obeys
 * the masters, replicates and recovers shards, and routes requests. Its user supplies a storage
 * engine. docs/data-node-library.md has an example.
 */
import { assembleNode } from "./assembly.js";
import type { DataNodeOptions } from "./data-node-options.js";
import type { Documents } from "./documents.js";
import type { NodeHandle } from "./node-handle.js";

export type { DataNodeOptions } from "./data-node-options.js";
export type {
  Documents,
  Failure,
  Operation,
  Outcome,
  ReadResult,
  SearchResult,
} from "./documents.js";
export type {
  Conversion,
  EmptyStore,
  Engine,
  IndexIdentity,
  LogRecord,
  NewField,
  OnDamage,
  Prepare,
  Prepared,
  Proposal,
  ShardStore,
  StoreBatch,
  StoreContext,
  StoredDocument,
  StoredPage,
  StoreSizes,
} from "./engine.js";
export { DamagedStoreError } from "./engine.js";

export interface DataNode extends NodeHandle {
  /** Reaches the documents on all nodes. It checks no permissions. */
  readonly documents: Documents;
}

/**
 * Opens the data directory, listens, and starts the registration without waiting for a master.
 *
 * @throws an error that names the cause, if the port, the directory or a certificate cannot be
 * used.
 */
export async function startDataNode(options: DataNodeOptions): Promise<DataNode> {
  const { handle, router } = await assembleNode(options);
  return { ...handle, documents: router };
}
