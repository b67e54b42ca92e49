/**
 * Reads and verifies backup files for `quidditch-admin backup`. A backup is a snapshot file with
 * additional metadata ({@link BackupFacts}).
 */
import { MasterError } from "../../../common/base/errors.js";
import { decodeMeta, hashText, itemPages, type MachineMeta } from "../machine/machine-codec.js";
import { ItemSum } from "../../state/encoding/hash.js";
import type { Item } from "../../state/encoding/items.js";
import type { Disk } from "../../storage/disk.js";
import { readSnapshot } from "../../storage/snapshot/snapshot-reader.js";
import { closeReading } from "../../storage/snapshot/snapshot-store.js";
import { fieldsOf, jsonOrUndefined } from "../machine/stored-json.js";

export interface BackupHead {
  readonly clusterUuid: string;
  readonly version: number;
  readonly term: number;
  readonly logIndex: number;
  /**
   * Time of the backup, in milliseconds since the Unix epoch. If the file is a plain snapshot from
   * a master's data directory, the time of its last log entry.
   */
  readonly takenAtMs: number;
  readonly masters: readonly BackupMaster[];
  readonly meta: MachineMeta;
}

export interface BackupReading {
  readonly head: BackupHead;
  /**
   * Records of the state in batches; iterating throws MasterError `corrupt` on damage. The hash is
   * verified at the end, so do not use any record before the last page has been read.
   */
  readonly pages: AsyncGenerator<readonly Item[], undefined>;
}

/**
 * Opens a backup or a snapshot of a master. Verifies checksums and content without loading the
 * whole file.
 *
 * @throws MasterError `corrupt` with file and offset.
 */
export async function openBackup(disk: Disk, file: string): Promise<BackupReading> {
  const reading = await readSnapshot(disk, file);
  const { header, chunks } = reading;
  const text = Buffer.from(header.meta).toString("utf8");
  const meta = decodeMeta(text, []);
  if (meta === undefined) {
    await closeReading(reading);
    throw unreadable(file, "a newer or much older release wrote its metadata");
  }
  const { clusterUuid, term, logIndex } = header;
  const { takenAtMs = meta.timeMs, masters = [] } = readFacts(text) ?? {};
  const { version } = meta;
  return {
    head: { clusterUuid, version, term, logIndex, takenAtMs, masters, meta },
    pages: checkedPages(chunks, file, meta.hash),
  };
}

export async function readBackupHead(disk: Disk, file: string): Promise<BackupHead> {
  const { head, pages } = await openBackup(disk, file);
  // Starts the generator, because `return` closes the file only after that.
  await pages.next();
  await pages.return(undefined);
  return head;
}

async function* checkedPages(
  chunks: AsyncIterable<Uint8Array>,
  file: string,
  hash: string,
): AsyncGenerator<readonly Item[], undefined> {
  const sum = new ItemSum(hashText);
  for await (const page of itemPages(chunks, (why) => unreadable(file, why))) {
    for (const [key, value] of page) sum.add(key, value);
    yield page;
  }
  if (sum.hash === hash) return undefined;
  throw unreadable(file, `the hash of its records is ${sum.hash}, not ${hash}`);
}

function unreadable(file: string, why: string): MasterError {
  return new MasterError("corrupt", `${file} cannot be used: ${why}`, { file });
}
export interface BackupMaster {
  readonly nodeId: string;
  /** host:port of the master's gRPC API. */
  readonly grpcAddress: string;
}

/**
 * Fields that a backup adds to the JSON of the metadata, under the key `backup`. Readers of
 * snapshots ignore them.
 */
interface BackupFacts {
  /** Milliseconds since the Unix epoch. */
  readonly takenAtMs: number;
  readonly masters: readonly BackupMaster[];
}

export function addFacts(meta: string, facts: BackupFacts): string {
  return `${meta.slice(0, -1)},"backup":${JSON.stringify(facts)}}`;
}

function readFacts(meta: string): BackupFacts | undefined {
  const { takenAtMs, masters } = fieldsOf(fieldsOf(jsonOrUndefined(meta))["backup"]);
  if (!Number.isSafeInteger(takenAtMs) || !Array.isArray(masters)) return undefined;
  const known = masters as readonly unknown[];
  return { takenAtMs: takenAtMs as number, masters: known.filter(isMaster) };
}

function isMaster(value: unknown): value is BackupMaster {
  const { nodeId, grpcAddress } = fieldsOf(value);
  return typeof nodeId === "string" && typeof grpcAddress === "string";
}
