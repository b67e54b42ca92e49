/**
 * The copies of a node, as the requests of the masters need them, and the names of their folders.
 */
import { status } from "@grpc/grpc-js";

import { CallError, invalid } from "../call-error.js";
import type { WireShardName } from "../network/calls.js";
import type { ControlledCopy, ShardRecord } from "./controlled-copy.js";
import type { StoredIndex } from "./index-file.js";

/**
 * Treatment of documents that are already in the folder of a new copy:
 *
 * - `empty`: fail.
 * - `replace`: delete them.
 * - `peer`: keep them, and update them from the primary.
 * - `stale`: use them. Fail if there are none.
 */
export type FoundDocuments = "empty" | "replace" | "peer" | "stale";

/** All releases remove folders with this prefix when a node starts. */
export const trashPrefix = "trash-";

export abstract class CopyRegistry<Copy extends ControlledCopy> {
  /** By {@link folderName}. */
  protected readonly copies: Map<string, Copy> = new Map<string, Copy>();

  /** Resolves when the copy is durable. */
  abstract create(
    record: ShardRecord,
    treatment: FoundDocuments,
    index?: StoredIndex,
  ): Promise<Copy>;
  /** After a crash, the copy is either complete or deleted. */
  abstract delete(copy: Copy): Promise<void>;
  /** Replaces a copy with one that has no documents. */
  abstract replaceWithEmpty(copy: Copy, record: ShardRecord): Promise<void>;

  get size(): number {
    return this.copies.size;
  }

  all(): readonly Copy[] {
    return [...this.copies.values()];
  }

  find(indexUuid: string, shard: number): Copy | undefined {
    return this.copies.get(folderName(indexUuid, shard));
  }

  /**
   * Finds a copy by index name. If several indices have had that name, returns the newest of those
   * that the latest leader has confirmed. After a restore, that is not always the newest index.
   */
  named({ index_name: indexName, shard_id: shard }: WireShardName): Copy {
    const [found] = this.all()
      .filter((copy) => copy.record.indexName === indexName && copy.record.shard === shard)
      .sort(
        (a, b) =>
          b.confirmedEpoch - a.confirmedEpoch || b.record.createdAtMs - a.record.createdAtMs,
      );
    if (found !== undefined) return found;
    throw new CallError(status.NOT_FOUND, `shard ${indexName}:${shard} not found`);
  }
}

export function nothingToOpen({ indexName, shard }: ShardRecord): CallError {
  return new CallError(status.NOT_FOUND, `no files of ${indexName}:${shard} found to open`);
}

/** Throws for an invalid UUID or shard number, which must not become part of a path. */
export function folderName(indexUuid: string, shard: number): string {
  if (!/^[A-Za-z0-9_-]{1,64}$/.test(indexUuid)) {
    throw invalid(`'${indexUuid}' is not an index uuid`);
  }
  if (!Number.isInteger(shard) || shard < 0) {
    throw invalid(`${shard} is not a shard number`);
  }
  return `i-${indexUuid}.${shard}`;
}
