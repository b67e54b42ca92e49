/** Converts JSON to the objects from which a gRPC client encodes a google.protobuf.Struct. */
import { isJsonObject, type JsonObject } from "../../../src/common/base/canonical-json.js";
import type { Struct } from "../../../src/common/generated/google/protobuf/Struct.js";
import type { Value } from "../../../src/common/generated/google/protobuf/Value.js";
import { structLevelsMax } from "../../../src/node/server/limits.js";

export function plainStructOf(source: string): Struct {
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
