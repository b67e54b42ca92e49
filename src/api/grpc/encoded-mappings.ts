/**
 * Encodes the mapping of an index apart from its other fields. Thousands of indices can share one
 * mapping, and encoding it takes far longer than the rest.
 */
import { messages } from "../../net/protocol/load.js";
import { toFieldMappings } from "../../state/mapping.js";
import type { Mappings } from "../../state/model.js";
import { keptMappingsCount } from "../limits.js";

/** The last used comes first. */
const recent: { readonly mappings: Mappings; readonly bytes: Buffer }[] = [];

/** An IndexMetadata message with only `mappings`, which can follow the other fields. */
export function mappingBytes(mappings: Mappings): Buffer {
  const at = recent.findIndex((one) => one.mappings === mappings);
  const [known] = at < 0 ? [] : recent.splice(at, 1);
  const bytes =
    known?.bytes ?? messages.IndexMetadata.serialize({ mappings: toFieldMappings(mappings) });
  recent.unshift({ mappings, bytes });
  recent.splice(keptMappingsCount);
  return bytes;
}
