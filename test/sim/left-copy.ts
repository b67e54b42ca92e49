/** Shards on the disk of a data node that has not started yet. */
import type { StoredDocument } from "../../src/node/devnode/document-log.js";
import type { ShardRecord } from "../../src/node/library/copies/controlled-copy.js";

/** A copy with its documents, left by an earlier process. */
export interface LeftCopy {
  readonly record: ShardRecord;
  readonly documents: readonly StoredDocument[];
}
