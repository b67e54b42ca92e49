/**
 * Reduces a response to the part that must be the same in OpenSearch. These things can differ:
 *
 * 1. `took`, generated IDs, and the number of shards that OpenSearch skips to save time.
 * 2. An error, apart from its status, its type, and the types of the errors of shards.
 * 3. Scores, and therefore the order of hits without sort values.
 * 4. Sequence numbers in an index with several shards, because another hash selects the shard.
 * 5. The order of keys and the spelling of numbers, such as 1.0E300.
 * 6. `_ignored`, in which OpenSearch lists the fields that `ignore_malformed` has skipped.
 */
import { hash } from "node:crypto";

import { isList, isObject, type Json, type JsonObject, jsonOf, textOf } from "../json.js";

export const generatedId: RegExp = /^[\w-]{20}$/;

/** Longer sources are replaced by a hash, to keep the recording small. */
const sourceLengthMax = 40;

export function comparableText(body: string): string {
  const json = jsonOf(body);
  return json === undefined ? body : textOf(reduced(json)).replaceAll(/"(\w+)":/g, "$1:");
}

function reduced(value: Json): Json {
  if (isList(value)) return value.map(reduced);
  if (!isObject(value)) return value;
  const rest = Object.fromEntries(
    Object.entries(value).filter(([key]) => !["_ignored", "max_score"].includes(key)),
  );
  return withSortedKeys(rest, (key, member) => reducedMember(key, member, value));
}

function reducedMember(key: string, value: Json, { _index: index }: JsonObject): Json {
  if (typeof value === "number" && ["took", "skipped", "_score"].includes(key)) return 0;
  switch (key) {
    case "_id":
      return typeof value === "string" && generatedId.test(value) ? "generated" : value;
    case "_seq_no":
      return typeof index === "string" && index.includes("many") ? 0 : value;
    case "error":
      return errorText(value);
    case "failures":
      return typesOf(isList(value) ? value.map((one) => memberOf(one, "reason")) : []);
    case "_source":
      return sourceOf(value);
    case "hits":
      return isList(value) ? hitsOf(value) : reduced(value);
    default:
      return reduced(value);
  }
}

function errorText(error: Json): string {
  const type = typesOf([error]);
  const causes = memberOf(error, "root_cause");
  const isOfShards = type === "search_phase_execution_exception" && isList(causes);
  return isOfShards ? `${type} ${typesOf(causes)}` : type;
}

function typesOf(errors: readonly Json[]): string {
  const types = errors.map((error) => memberOf(error, "type"));
  return [...new Set(types.filter((type) => typeof type === "string"))].sort().join();
}

function memberOf(value: Json, key: string): Json {
  return isObject(value) ? (value[key] ?? null) : null;
}

function hitsOf(hits: readonly Json[]): Json[] {
  const list = hits.map(reduced);
  if (list.some((hit) => memberOf(hit, "sort") !== null)) return list;
  return list.sort((one, other) => (textOf(one) < textOf(other) ? -1 : 1));
}

function sourceOf(source: Json): Json {
  const sorted = (value: Json): Json => {
    if (isList(value)) return value.map(sorted);
    return isObject(value) ? withSortedKeys(value, (_key, member) => sorted(member)) : value;
  };
  const text = textOf(sorted(source));
  return text.length > sourceLengthMax ? hash("sha256", text).slice(0, 8) : sorted(source);
}

function withSortedKeys(object: JsonObject, convert: (key: string, value: Json) => Json): Json {
  const members = Object.entries(object).sort(([one], [other]) => (one < other ? -1 : 1));
  return Object.fromEntries(members.map(([key, value]) => [key, convert(key, value)]));
}
