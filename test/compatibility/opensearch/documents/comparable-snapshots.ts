/** In a response about snapshots or streams, replaces IDs, times and sizes by their types. */
import { isList, isObject, type Json, jsonOf, textOf } from "../json.js";
import { comparableText } from "./comparable.js";

const varyingField =
  /^(uuid|version(_id)?|(start|end)_(time|epoch)|duration|file_count|size|.+_in_(millis|bytes))$/;
const varyingStreamField = /^(index_uuid|(total_)?store_size(_bytes)?)$/;

export function comparableSnapshotText(body: string): string {
  const json = jsonOf(body);
  return json === undefined ? body : comparableText(textOf(reduced(json)));
}

function reduced(value: Json, key = ""): Json {
  if (varyingField.test(key) || varyingStreamField.test(key)) return typeof value;
  if (isList(value)) {
    const items = value.map((item) => reduced(item));
    // OpenSearch lists indices and streams in the order of their hashes.
    const isUnordered = key === "indices" || key === "data_streams";
    return isUnordered ? items.sort((a, b) => (textOf(a) < textOf(b) ? -1 : 1)) : items;
  }
  if (!isObject(value)) return value;
  if (key === "nodes") return Object.keys(Object.values(value)[0] ?? {});
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, reduced(one, name)]));
}
