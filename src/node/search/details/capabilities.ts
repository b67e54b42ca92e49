/** Lists the fields of a mapping with the uses that the mapping declares for them. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import type { Mapping } from "../fields/mapping.js";
import { kindsOfTypes, membersOf, textOf } from "../fields/rule.js";
import { mappedRuleOf } from "./source-values.js";

export interface Capability {
  readonly type: string;
  readonly isSearchable: boolean;
  readonly isAggregatable: boolean;
  readonly meta: JsonObject;
}

type Entry = [name: string, capability: Capability];

const metadataNames = ["_id", "_ignored", "_index", "_routing", "_seq_no", "_source", "_version"];

/** Includes objects, multi-fields, aliases and metadata fields. */
export function* capabilitiesOf(mapping: Mapping): Generator<Entry> {
  for (const type of metadataNames) {
    const isSearchable = ["_id", "_ignored"].includes(type);
    yield [type, { type, isSearchable, isAggregatable: false, meta: {} }];
  }
  yield* entriesIn(mapping.rules.mapping, "", mapping);
}

function* entriesIn(parent: JsonObject, prefix: string, mapping: Mapping): Generator<Entry> {
  for (const [key, json] of membersOf(parent["properties"] ?? parent["fields"])) {
    const name = prefix + key;
    yield [name, capabilityOf(mappedRuleOf(name, mapping)?.json ?? json)];
    yield* entriesIn(json, `${name}.`, mapping);
  }
}

function capabilityOf(json: JsonObject): Capability {
  const type = textOf(json["type"]) ?? "object";
  const hasValues = !["object", "nested", "binary"].includes(type);
  const hasColumn = hasValues && !["text", "flat"].includes(kindsOfTypes.get(type) ?? "");
  const meta = Object.entries(isJsonObject(json["meta"]) ? json["meta"] : {});
  return {
    type,
    isSearchable: hasValues && textOf(json["index"]) !== "false",
    isAggregatable:
      (hasColumn && textOf(json["doc_values"]) !== "false") || textOf(json["fielddata"]) === "true",
    meta: Object.fromEntries(meta.filter(([key]) => key !== "guessed")),
  };
}
