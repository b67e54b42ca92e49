/** Records of recent purges. The tombstone of an index disappears with its files, but these stay. */
import { boolean, list, natural, object, string, type Codec } from "./codec.js";

export interface PurgeRecord {
  readonly indexName: string;
  readonly indexUuid: string;
  readonly atMs: number;
  readonly reason: string;
  /** True if the leader purged the index before the end of its retention. */
  readonly isEarly: boolean;
}

export const purgesCodec: Codec<readonly PurgeRecord[]> = list(
  object<PurgeRecord>({
    indexName: string,
    indexUuid: string,
    atMs: natural,
    reason: string,
    isEarly: boolean,
  }),
);
