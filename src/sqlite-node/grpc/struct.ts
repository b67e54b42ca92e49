/** Converts between JSON and google.protobuf.Struct, whose numbers are doubles. */
import { illegalArgument } from "../../api/rest/errors.js";
import { isJsonObject, type JsonObject } from "../../base/canonical-json.js";
import type { Struct, Struct__Output } from "../../generated/google/protobuf/Struct.js";
import type { Value, Value__Output } from "../../generated/google/protobuf/Value.js";
import { sourceLevelsMax, structLevelsMax } from "../limits.js";

/** @throws RestError if JSON cannot represent the document. */
export function sourceOfStruct(struct: Struct__Output | null): Buffer {
  if (struct === null) throw illegalArgument("the request has no document");
  return Buffer.from(JSON.stringify(jsonOf({ structValue: struct }, 0)));
}

function jsonOf(value: Value__Output, level: number): unknown {
  if (level > sourceLevelsMax) {
    throw illegalArgument(`the document has more than ${sourceLevelsMax} levels`);
  }
  const { structValue: struct, listValue: list, numberValue: number } = value;
  if (struct) {
    // Go sends the fields of a map in random order.
    const members = Object.entries(struct.fields).sort(([one], [other]) => (one < other ? -1 : 1));
    return Object.fromEntries(members.map(([key, one]) => [key, jsonOf(one, level + 1)]));
  }
  if (list) return list.values.map((one) => jsonOf(one, level + 1));
  if (!Number.isFinite(number ?? 0))
    throw illegalArgument(`${number} is not a valid number in JSON`);
  return number ?? value.stringValue ?? value.boolValue ?? null;
}

/**
 * An object or array below `structLevelsMax` levels becomes a string with its JSON text. Half of a
 * surrogate pair is replaced, because Go rejects a message with such a string.
 */
export function structOfSource(source: string): Struct {
  return structOf(JSON.parse(source) as JsonObject, 1);
}

function structOf(object: JsonObject, level: number): Struct {
  return {
    fields: Object.fromEntries(
      Object.entries(object).map(([key, one]) => [key.toWellFormed(), valueOf(one, level)]),
    ),
  };
}

function valueOf(json: unknown, level: number): Value {
  if (typeof json === "string") return { stringValue: json.toWellFormed() };
  if (typeof json === "number") return { numberValue: json };
  if (typeof json === "boolean") return { boolValue: json };
  if (json === null) return { nullValue: "NULL_VALUE" };
  if (level >= structLevelsMax) return { stringValue: JSON.stringify(json) };
  if (isJsonObject(json)) return { structValue: structOf(json, level + 1) };
  return { listValue: { values: (json as unknown[]).map((one) => valueOf(one, level + 1)) } };
}
