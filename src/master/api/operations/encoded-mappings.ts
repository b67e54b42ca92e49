/**
 * Encodes the mapping of an index apart from its other fields. Thousands of indices can share one
 * mapping, and encoding it takes far longer than the rest.
 */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { entriesOf, keysOf, setMember } from "../../../common/base/large-json.js";
import { lastResult } from "../../../common/base/last-result.js";
import { runToEnd, type Steps } from "../../../common/base/steps.js";
import { messages } from "../../../common/net/protocol/load.js";
import { fieldsTreeOf, propertiesOf, toFields, typeOf } from "../../state/mappings/mapping.js";
import type { Mappings } from "../../../common/model/model.js";
import { keptMappingsCount } from "../limits.js";

/** The last used comes first. */
const recent: { readonly mappings: Mappings; readonly bytes: Buffer }[] = [];

/** An IndexMetadata message with only `mappings`, which can follow the other fields. */
export function mappingBytes(mappings: Mappings): Buffer {
  return runToEnd(mappingBytesSteps(mappings));
}

export function* mappingBytesSteps(mappings: Mappings): Steps<Buffer> {
  const at = recent.findIndex((one) => one.mappings === mappings);
  const [known] = at < 0 ? [] : recent.splice(at, 1);
  const bytes = known?.bytes ?? (yield* encoded(mappings));
  recent.unshift({ mappings, bytes });
  recent.splice(keptMappingsCount);
  return bytes;
}

const fieldsPerStepCount = 64;

/** In protobuf, the encodings of the parts of a map can be joined. */
function* encoded(mappings: Mappings): Steps<Buffer> {
  const all: JsonObject =
    typeof mappings === "string" ? propertiesOf(fieldsTreeOf(mappings)) : mappings;
  const names = keysOf(all);
  const parts: Buffer[] = [];
  for (let from = 0; from < names.length; from += fieldsPerStepCount) {
    yield;
    const properties = {};
    for (const name of names.slice(from, from + fieldsPerStepCount))
      setMember(properties, name, all[name]);
    const fields = typeof mappings === "string" ? toFields({ properties }) : properties;
    parts.push(messages.IndexMetadata.serialize({ mappings: fields }));
  }
  return Buffer.concat(parts);
}

/** The encoding of each field has at least this many bytes besides its name and type. */
const fieldBytesMin = 6;

const lastBound = lastResult<number>();

/** A lower bound for the length of {@link mappingBytes}, which takes far less time. */
export function mappingBytesMin(mappings: Mappings): number {
  const lengthOf = (parent: JsonObject): number => {
    let length = 0;
    for (const [name, field] of entriesOf(propertiesOf(parent))) {
      length += fieldBytesMin + name.length + typeOf(field).length + lengthOf(field);
    }
    return length;
  };
  return lastBound([mappings], () =>
    lengthOf(typeof mappings === "string" ? fieldsTreeOf(mappings) : { properties: mappings }),
  );
}
