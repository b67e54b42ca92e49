/**
 * The record of an index as data nodes store it with each copy. Masters of later releases read it
 * from the disks of the nodes, so the format must only grow.
 */
import { limits } from "../../../common/model/limits.js";
import { mappingText, toMappingTree } from "../mappings/mapping.js";
import { type IndexMetadata, indexMetadataCodec } from "../../../common/model/model.js";
import { type Codec, natural, object, optional } from "../../../common/model/codec.js";

export interface StoredIndex {
  readonly index: IndexMetadata;
  /** Set if the index was deleted, and the nodes keep its files for an undelete. */
  readonly deletedAtMs?: number | undefined;
}

/** Both texts are empty if the record is too large. */
export interface StoredIndexTexts {
  readonly mappingJson: string;
  /** Omits a mapping that is equal to `mappingJson`. */
  readonly metadataJson: string;
}

const codec: Codec<StoredIndex> = object<StoredIndex>({
  index: indexMetadataCodec,
  deletedAtMs: optional(natural),
});

/** A deletion takes the next number. An undelete comes at least two versions later. */
export function storedVersionOf({ index, deletedAtMs }: StoredIndex): number {
  return index.version + (deletedAtMs === undefined ? 0 : 1);
}

export function mappingJsonOf({ mappings }: Pick<IndexMetadata, "mappings">): string {
  return typeof mappings === "string" ? mappings : (mappingText(toMappingTree(mappings)) ?? "");
}

export function encodeStoredIndex({ index, deletedAtMs }: StoredIndex): StoredIndexTexts {
  const mappingJson = mappingJsonOf(index);
  const mappings = typeof index.mappings === "string" ? "" : index.mappings;
  const metadataJson = codec.text({ index: { ...index, mappings }, deletedAtMs });
  const fits = mappingJson.length + metadataJson.length <= limits.storedIndexLengthMax;
  return fits ? { mappingJson, metadataJson } : { mappingJson: "", metadataJson: "" };
}

export function decodeStoredIndex(texts: StoredIndexTexts): StoredIndex | undefined {
  const stored = codec.parse(texts.metadataJson);
  if (stored?.index.mappings !== "") return stored;
  return { ...stored, index: { ...stored.index, mappings: texts.mappingJson } };
}
