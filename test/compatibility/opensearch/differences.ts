/**
 * Differences between two responses that a client can notice: status, media type, keys, types of
 * values, words such as a state or the type of an error, columns of tables, and all values that
 * requests wrote. IDs, sizes, counts, times and sentences are not compared.
 */
import { isList, isObject, jsonOf, textOf, type Json, type JsonObject } from "./json.js";
import type { Request, Response } from "./requests.js";

/** Members whose content was written by requests. */
const writtenNames = new Set([
  ...["settings", "mappings", "aliases", "index_patterns", "template", "composed_of", "priority"],
  ...["_meta", "persistent", "transient", "defaults"],
]);
/** Members that describe the machinery of OpenSearch. No client needs them. */
const internalNames = new Set([
  ...["replication", "shard_indexing_pressure_enabled", "searchOnly", "remote_store"],
  ...["segment_replication", "build_type", "build_hash", "build_date", "ephemeral_id"],
]);
/** Members that differ between any two clusters. */
const changingNames = new Set([
  ...["uuid", "index_uuid", "cluster_uuid", "state_uuid", "creation_date", "provided_name"],
  ...["creation_date_string", "created", "created_string", "reason", "stack_trace", "number", "id"],
  ...["name", "host", "ip", "node", "timestamp", "allocation_id"],
]);
/** Members whose keys are IDs of nodes. */
const nodeMaps = new Set(["nodes", "adaptive_selection", "resource_usage_stats"]);
/** Members of a node that say which program it is, and how it was started. */
const nodeNames = new Set([
  ...["roles", "settings", "attributes", "version", "plugins", "modules", "path"],
]);

/** Fields that OpenSearch lacks, by path. Release 0.2 had them, and docs/rest.md lists them. */
const addedFields: readonly (readonly [path: RegExp, field: RegExp])[] = [
  [/^\/_cluster\/(state|reroute)/, /^(state\.)?metadata\.repositories$/],
  [/^\/_cluster\/stats/, /^nodes\.(count|ID)\.warm$/],
  [/^\/_cluster\/allocation\/explain/, /^note$/],
  [/^\/_cat\/nodes/, /^\d+\.status$/],
  [/^\/_nodes/, /\.(os\.mem\.actual_(free|used)|process\.mem\.resident)(_in_bytes)?$/],
  [/^\/_nodes/, /\.gc\.collectors\.v8$/],
];

/** True for `HEAD` on a path where OpenSearch has only `GET`. Release 0.2 served it. */
export function isAddedMethod({ method }: Request, real: Response, ours: Response): boolean {
  return method === "HEAD" && real.status === 405 && [200, 404].includes(ours.status);
}

export function differencesOf(path: string, real: Response, ours: Response): readonly string[] {
  const rows: string[] = [];
  if (real.status !== ours.status) {
    rows.push(`status: ${String(real.status)} there, ${String(ours.status)} here: ${ours.text}`);
  }
  if (real.type !== ours.type) rows.push(`media type: ${real.type} there, ${ours.type} here`);
  const [there, here] = [jsonOf(real.text), jsonOf(ours.text)];
  if (there !== undefined && here !== undefined) {
    new Comparison(rows, path).compare(there, here, []);
  } else if (/[?&]help\b/.test(path)) {
    compareTexts(rows, "columns", namesOfColumns(real.text), namesOfColumns(ours.text));
  } else if (/[?&]v\b/.test(path)) {
    compareTexts(rows, "header", headerOf(real.text), headerOf(ours.text));
  }
  return rows;
}

function compareTexts(rows: string[], what: string, there: string, here: string): void {
  if (there !== here) rows.push(`${what} there: ${there}`, `${what} here:  ${here}`);
}

function headerOf(table: string): string {
  const [header = ""] = table.split("\n", 1);
  return header.trim().split(/\s+/).join(" ");
}

/** Each line of `help` has the name of a column, its short names, and a description. */
function namesOfColumns(help: string): string {
  const cells = help.split("\n").map((line) => line.split("|").map((cell) => cell.trim()));
  return cells
    .map(([name = "", short = ""]) => (short === "" ? name : `${name}(${short})`))
    .join(" ");
}

class Comparison {
  readonly #rows: string[];
  readonly #path: string;

  constructor(rows: string[], path: string) {
    this.#rows = rows;
    this.#path = path;
  }

  #isAdded(at: readonly string[]): boolean {
    const place = at.join(".");
    return addedFields.some(([path, field]) => path.test(this.#path) && field.test(place));
  }

  compare(there: Json, here: Json, at: readonly string[]): void {
    const place = at.join(".") || "response";
    const [typeThere, typeHere] = [typeOf(there), typeOf(here)];
    if (typeThere !== typeHere) {
      this.#rows.push(`${place}: ${typeThere} there, ${typeHere} here`);
    } else if (isList(there) && isList(here)) {
      this.#compareLists(there, here, at);
    } else if (isObject(there) && isObject(here)) {
      if (nodeMaps.has(at.at(-1) ?? "")) this.#compareFirst(there, here, at);
      else this.#compareObjects(there, here, at);
    } else if (there !== here && isCompared(there, at)) {
      this.#rows.push(`${place}: ${textOf(there)} there, ${textOf(here)} here`);
    }
  }

  /** Rows and copies can have any order. */
  #compareLists(there: readonly Json[], here: readonly Json[], at: readonly string[]): void {
    if (there.length !== here.length) {
      const counts = `${String(there.length)} entries there, ${String(here.length)} here`;
      this.#rows.push(`${at.join(".") || "response"}: ${counts}`);
    }
    const [sortedThere, sortedHere] = [inOrder(there), inOrder(here)];
    for (const [position, one] of sortedThere.entries()) {
      const other = sortedHere[position];
      if (other !== undefined) this.compare(one, other, [...at, String(position)]);
    }
  }

  /** The keys are IDs of nodes. */
  #compareFirst(there: JsonObject, here: JsonObject, at: readonly string[]): void {
    const [[one], [other]] = [Object.values(there), Object.values(here)];
    if (one !== undefined && other !== undefined) this.compare(one, other, [...at, "ID"]);
  }

  #compareObjects(there: JsonObject, here: JsonObject, at: readonly string[]): void {
    const isNode = at.at(-1) === "ID";
    for (const key of new Set([...Object.keys(there), ...Object.keys(here)])) {
      if (internalNames.has(key) || (isNode && nodeNames.has(key))) continue;
      const [one, other] = [there[key], here[key]];
      const place = [...at, key];
      if (one === undefined && this.#isAdded(place)) continue;
      if (one !== undefined && other !== undefined) this.compare(one, other, place);
      else this.#rows.push(`${place.join(".")}: ${one === undefined ? "only" : "missing"} here`);
    }
  }
}

function typeOf(value: Json): string {
  if (value === null) return "null";
  if (isList(value)) return "list";
  return typeof value === "bigint" ? "number" : typeof value;
}

function isCompared(value: Json, at: readonly string[]): boolean {
  // With `flat_settings`, a name contains its parents.
  const name = at.at(-1)?.split(".").at(-1) ?? "";
  if (changingNames.has(name)) return false;
  // Random IDs have 22 characters, sometimes without a digit.
  const isWord =
    typeof value === "string" &&
    /^[A-Za-z_]{2,40}$/.test(value) &&
    !(value.length === 22 && /[a-z]/.test(value) && /[A-Z]/.test(value));
  return isWord || typeof value === "boolean" || at.some((parent) => writtenNames.has(parent));
}

function inOrder(list: readonly Json[]): readonly Json[] {
  const keyed = list.map((one) => ({ one, key: sortKeyOf(one) }));
  keyed.sort((one, other) => (one.key < other.key ? -1 : Number(one.key > other.key)));
  return keyed.map(({ one }) => one);
}

function sortKeyOf(one: Json): string {
  if (!isObject(one)) return textOf(one);
  const { index, name, alias, shard, primary, prirep } = one;
  const isPrimary = primary === true || prirep === "p";
  return [index, name, alias, shard, isPrimary ? 0 : 1].map(String).join(" ");
}
