/** Describes and parses query parameters in the syntax of OpenSearch. */
import { editDistance } from "../base/edit-distance.js";
import { MasterError } from "../base/errors.js";
import { invalidNumber, RestError } from "./errors.js";
import { timeUnits } from "./units.js";

/** Parameters of a request. If one is repeated, the last value counts. */
export type Query = Readonly<Record<string, string>>;

interface Parameter {
  readonly type: "boolean" | "string";
  readonly description: string;
  readonly enum?: readonly string[];
}

const flag = (description: string): Parameter => ({ type: "boolean", description });
const text = (description: string): Parameter => ({ type: "string", description });
const word = (description: string, ...values: readonly string[]): Parameter => ({
  ...text(description),
  enum: values,
});
const ignored = "Accepted for compatibility; has no effect";
const addsEmptyFields = "Add an empty `fields` to the statistics `fielddata` and `completion`";

export const commonParameters: Readonly<Record<string, Parameter>> = {
  pretty: flag("Format JSON with line breaks and indentation"),
  human: flag("Add readable sizes and durations to statistics"),
  error_trace: flag("Add the field `stack_trace` to errors"),
  format: text("json, yaml, cbor, smile, or text for tables. Default: from the Accept header"),
  filter_path: text("Fields to include, such as `indices.*.status`, or to exclude: `-status`"),
  local: flag("Answer from the local state of this master, even without a leader"),
  master_timeout: text("Older name of `cluster_manager_timeout`"),
  cluster_manager_timeout: text("Maximum time to wait for a leader, such as `30s`"),
};

/** Parameters that only some routes accept. Each name has one description for all routes. */
const routeParameters: Readonly<Record<string, Parameter>> = {
  timeout: text("Maximum time to wait, such as `30s`. -1: no limit (cluster health: no wait)"),
  level: text("Level of detail: cluster, indices, shards, awareness_attributes"),
  wait_for_status: word("Wait for this status or a better one", "green", "yellow", "red"),
  wait_for_nodes: text("Wait for a number of nodes, such as `3` or `>=3`"),
  wait_for_active_shards: text("Wait for this number of active copies, or `all`"),
  wait_for_no_relocating_shards: flag("Wait until no copy is being moved"),
  wait_for_no_initializing_shards: flag("Wait until no copy is recovering"),
  wait_for_events: text("Has no effect, because earlier changes are always applied already"),
  wait_for_metadata_version: text("Wait until the state has this version or a newer one"),
  wait_for_timeout: text("Maximum time to wait for `wait_for_metadata_version`"),
  ensure_node_weighed_in: flag(
    "Accepted with `local`; has no effect, because zones have no weights",
  ),
  indices: text("Index names, as in the path"),
  index_metric: text("Parts of the index statistics"),
  no_delay: flag(ignored),
  force: flag(ignored),
  wait_if_ongoing: flag(ignored),
  awareness_attribute: text("With level=awareness_attributes, show only this attribute"),
  ignore_unavailable: flag("Skip missing indices or snapshots instead of failing"),
  allow_no_indices: flag("Succeed if a pattern matches no index"),
  ignore_throttled: flag(ignored),
  forbid_closed_indices: flag("Reject closed indices that are named, and skip them in patterns"),
  include_unloaded_segments: flag(ignored),
  include_segment_file_sizes: flag(ignored),
  completion_fields: text(addsEmptyFields),
  fielddata_fields: text(addsEmptyFields),
  index: text("Index names, as in the path"),
  name: text("Names, as in the path"),
  write_index_only: flag("For an alias, change only its write index"),
  wait_for_completion: flag("Wait for the snapshot, the restore, or the copies of opened indices"),
  task_execution_timeout: text(ignored),
  verbose: flag("With `false`, snapshots have only their main fields. No effect on other paths"),
  verify: flag("With `false`, only one data node must be able to use the repository"),
  repository: text("A snapshot repository, as in the path"),
  if_seq_no: text("The `_seq_no` of the policy that the request replaces"),
  if_primary_term: text("The `_primary_term` of the policy that the request replaces"),
  from: text("Number of items to skip"),
  sortField: word(
    "Order of snapshot policies (`sm_policy`) or lifecycle policies (`policy`)",
    ...["sm_policy.name", "sm_policy.last_updated_time"],
    ...["policy.policy_id.keyword", "policy.last_updated_time"],
  ),
  show_policy: flag("Include the policy of each index"),
  refresh: text("Has no effect, because a change of a policy is visible at once"),
  sortOrder: word("Direction of the order", "asc", "desc"),
  queryString: text("Only policies with this name, which can contain `*`"),
  expand_wildcards: text("Index types that wildcards match: open, closed, hidden, all, none"),
  flat_settings: flag("Return settings with full names instead of nested objects"),
  include_defaults: flag("Include the defaults of settings that are not set"),
  h: text("Columns to show, in this order"),
  s: text("Columns to sort by, each with an optional `:desc`"),
  v: flag("Add a line with column names"),
  help: flag("List the available columns"),
  ts: flag("Show the timestamp columns"),
  bytes: word("Unit of sizes", "b", "k", "kb", "m", "mb", "g", "gb", "t", "tb", "p", "pb"),
  time: word("Unit of durations", "nanos", "micros", "ms", "s", "m", "h", "d"),
  full_id: flag(ignored),
  health: word("Only indices with this status", "green", "yellow", "red"),
  pri: flag("For each column in `h`, add its value for primaries"),
  include_yes_decisions: flag("Include the rules that allow the allocation"),
  include_disk_info: flag("Include the disk usage of nodes"),
  active_only: flag("Only running recoveries"),
  detailed: flag("Include details, where the response has any"),
  fields: text(addsEmptyFields),
  groups: text(ignored),
  types: text(ignored),
  actions: text(ignored),
  group_by: text("Group tasks by: nodes, parents, none"),
  parent_task_id: text("A task as NODE:NUMBER"),
  nodes: text("Nodes of the tasks, if the path has no task ID"),
  preserve_existing: flag("Keep settings that the index already has"),
  create: flag("Fail if the template exists"),
  cause: text(ignored),
  order: text("Priority of a legacy template: the highest number wins"),
  dry_run: flag("Show the result, but change nothing"),
  accept_data_loss: flag("Confirm that documents may be lost"),
  without_aliases: flag("Restore the index without its aliases"),
  explain: flag("Include the rules that allow or forbid each command"),
  retry_failed: flag("Retry copies that failed too often"),
  metric: text("Parts of the response, or `none`"),
  node_ids: text("Names or IDs of masters"),
  node_names: text("Names or IDs of masters"),
  wait_for_removal: flag(ignored),
  next_token: text("With `/_list`, the token of the page, from the previous response"),
  size: text("With `/_list` and policies, the size of a page"),
  sort: text("With `/_list`, the order of the indices by creation time: asc or desc"),
  q: text("Masters only accept a query for all documents, such as `*`"),
  rest_total_hits_as_int: text("With `true`, `hits.total` is a number instead of an object"),
  threads: text("Number of hot threads to show"),
  interval: text("Time for which the threads are measured. Longer times than 5 s count as 5 s"),
  type: text("Only `cpu` lists hot threads; `wait` and `block` are accepted, but list none"),
  ignore_idle_threads: text("With `false`, hot threads include the idle ones"),
  status: text("Only shards with these statuses, separated by commas: green, yellow, red, all"),
};

export function describedParameter(name: string): Parameter {
  return commonParameters[name] ?? routeParameters[name] ?? text(ignored);
}

/**
 * Validates the parameters that fastify has parsed from `url`.
 *
 * @throws MasterError `invalid_argument` for a parameter that is neither common nor in `known`.
 *
 * @throws RestError for an invalid escape sequence, or a flag that is neither true nor false
 */
export function queryOf(raw: unknown, known: readonly string[], url = ""): Query {
  const query: Record<string, string> = {};
  if (typeof raw !== "object" || raw === null) return query;
  if (url.includes("%")) requireValidEscapes(url);
  const unknown: string[] = [];
  for (const [name, value] of Object.entries(raw) as [string, unknown][]) {
    const isKnown = Object.hasOwn(commonParameters, name) || known.includes(name);
    if (!isKnown && name !== "") unknown.push(name);
    const last: unknown = Array.isArray(value) ? value.at(-1) : value;
    const text = typeof last === "string" ? last : "";
    if (isKnown && describedParameter(name).type === "boolean") requireFlag(name, text);
    query[name] = text;
  }
  if (unknown.length > 0) throw unrecognizedError(unknown.sort(), known, url);
  return query;
}

/** Rejects invalid escape sequences, which the query parser of fastify leaves unchanged. */
function requireValidEscapes(url: string): void {
  const [, found] = /\?.*?(%(?![\da-f]{2}).{0,2})/i.exec(url) ?? [];
  if (found === undefined) return;
  const reason = `invalid escape sequence [${found}] in the parameters; write [%] as [%25]`;
  const cause = { type: "illegal_argument_exception", reason };
  throw new RestError(400, "bad_parameter_exception", reason, { caused_by: cause });
}

const flagsReportedWithCause: readonly string[] = [
  "ignore_unavailable",
  "allow_no_indices",
  "ignore_throttled",
];

/**
 * Validates a flag before the handler runs, so that a request with an invalid flag changes nothing.
 * A flag without a value is true.
 */
function requireFlag(name: string, value: string): void {
  if (["", "true", "false"].includes(value)) return;
  const type = "illegal_argument_exception";
  const reason = `Failed to parse value [${value}] as only [true] or [false] are allowed.`;
  const text = `Could not convert [${name}] to boolean: ${reason}`;
  const details = flagsReportedWithCause.includes(name) ? { caused_by: { type, reason } } : {};
  throw new RestError(400, type, text, details);
}

/** Limits the time for the suggestions, which compare a name with all known ones. */
const advisedNamesMax = 10;

function unrecognizedError(
  names: readonly string[],
  known: readonly string[],
  url: string,
): MasterError {
  const [path = ""] = url.split("?", 1);
  const all = [...Object.keys(commonParameters), ...known];
  const found = names.map((name, at) => {
    const similar = at < advisedNamesMax ? all.filter((one) => isSimilar(one, name)).sort() : [];
    if (similar.length === 0) return `[${name}]`;
    const list = similar.join(", ");
    return `[${name}] -> did you mean ${similar.length === 1 ? "" : "any of "}[${list}]?`;
  });
  const request = path === "" ? "request" : `request [${path}]`;
  const text = `${request} contains unrecognized parameter${names.length === 1 ? "" : "s"}`;
  return new MasterError("invalid_argument", `${text}: ${found.join(", ")}`);
}

function isSimilar(known: string, given: string): boolean {
  const { length } = known.length > given.length ? known : given;
  // Skips very long names, because comparing them is slow.
  return length < 100 && editDistance(known, given) < length / 2;
}

/** @throws MasterError `invalid_argument` if the value is not one of `values` */
export function choiceOf<T extends string>(
  query: Query,
  name: string,
  values: readonly T[],
): T | undefined {
  const given = query[name];
  if (given === undefined) return undefined;
  const found = values.find((value) => value === given.toLowerCase());
  if (found !== undefined) return found;
  const text = `invalid value [${given}] for [${name}]; use one of [${values.join(", ")}]`;
  throw new MasterError("invalid_argument", text);
}

export function flagOf(query: Query, name: string): boolean {
  const given = query[name];
  return given !== undefined && given !== "false";
}

const unitMs: ReadonlyMap<string, number> = new Map(timeUnits);

/**
 * Parses a duration such as `30s`. Returns milliseconds, or Infinity for -1 (no limit).
 *
 * @throws MasterError `invalid_argument`, or RestError
 */
export function durationMsOf(query: Query, name: string): number | undefined {
  const given = query[name];
  if (given === undefined) return undefined;
  const [, count = "", unitName = ""] =
    /^(.*?)\s*(nanos|micros|ms|s|m|h|d)$/.exec(given.trim().toLowerCase()) ?? [];
  const unit = unitMs.get(unitName);
  if (given === "0") return 0;
  if (given === "-1" || count === "-1") return Infinity;
  const what = `failed to parse setting [${name}] with value [${given}] as a time value`;
  // OpenSearch does not accept M, because it could mean months.
  if (unit === undefined || given.trim().endsWith("M")) {
    const text = `${what}: unit is missing or unrecognized; use for example [30s]`;
    throw new MasterError("invalid_argument", text);
  }
  if (/^\d{1,18}$/.test(count)) return Number(count) * unit;
  if (/^-\d+$/.test(count)) {
    throw new MasterError("invalid_argument", `${what}: negative durations are not supported`);
  }
  throw invalidNumber(`${what}: only whole numbers are supported`, count);
}
