/** Records of recent losses, which `status` shows for a day. */
import { type Codec, type Fields, list, natural, oneOf, string, union } from "./codec.js";

interface LossBase {
  readonly indexName: string;
  readonly indexUuid: string;
  readonly atMs: number;
}

/** An operator has replaced the lost primary of a shard. */
export interface LostDocuments extends LossBase {
  readonly kind: "documents";
  readonly shard: number;
  readonly source: "empty" | "stale";
}

/** A property of an index before a restore of the masters, as index-properties.ts names it. */
export interface IndexProperty {
  readonly key: string;
  /** Empty if the index did not have the property. */
  readonly value: string;
}

export interface LostChange extends LossBase, IndexProperty {
  readonly kind: "change";
}

export type LossRecord = LostDocuments | LostChange;

const baseFields: Fields<LossBase> = { indexName: string, indexUuid: string, atMs: natural };
export const propertyFields: Fields<IndexProperty> = { key: string, value: string };

export const lossesCodec: Codec<readonly LossRecord[]> = list(
  union<LossRecord, "kind">("kind", {
    documents: {
      kind: oneOf("documents"),
      ...baseFields,
      shard: natural,
      source: oneOf("empty", "stale"),
    },
    change: { kind: oneOf("change"), ...baseFields, ...propertyFields },
  }),
);
