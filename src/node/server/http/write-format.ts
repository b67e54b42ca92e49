/** The options and results that single writes and bulk requests share. */
import { invalidRequest, RestError } from "../../../common/rest/errors.js";
import { durationMsOf, type Query } from "../../../common/rest/parameters.js";
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { nearestKey } from "../../../common/base/edit-distance.js";
import { jsonTextSteps } from "../../../common/base/large-json.js";
import type { Steps } from "../../../common/base/steps.js";
import type { Operation } from "../../library/documents.js";
import { idBytesMax } from "../../library/replication/limits.js";
import { withoutDefaults } from "../../search/queries/syntax.js";
import { preview } from "../../search/request-error.js";
import { largeTextLength } from "../limits.js";
import { unsupported } from "../requests/errors.js";
import type { UpdateOptions } from "../requests/staged-writer.js";
import type { WriteOptions, Written } from "../requests/writes.js";
import { type countOf, objectSteps, requireKeys, wordOf } from "../requests/options.js";
import { type RouteRequest, withRawMember } from "./route.js";
import { filterOfBody, type SourceFilter } from "./source-filter.js";
import { versionOf } from "./version-options.js";

/** A write without its target and its condition. */
export type Change = Pick<Operation, "action" | "source" | "hasNewId"> & UpdateOptions;

export const writeParameters: readonly string[] = [
  "refresh",
  "timeout",
  "wait_for_active_shards",
  "require_alias",
  "pipeline",
];

/** `refresh` needs no work, because an acknowledged document is searchable. @throws RestError */
export function writeOptionsOf({ query, create, hold }: RouteRequest): WriteOptions {
  wordOf("refresh", query["refresh"], ["true", "false", "wait_for", ""]);
  wordOf("wait_for_active_shards", query["wait_for_active_shards"], ["1", "0"]);
  requireNoPipeline(query);
  return { create, hold, waitMs: durationMsOf(query, "timeout") };
}

/** @throws RestError */
export function requireNoPipeline({ pipeline = "_none" }: JsonObject): void {
  if (pipeline === "_none") return;
  throw unsupported("the parameter [pipeline]", "change the documents before you send them");
}

/** Reads `if_seq_no`, `if_primary_term`, `version` and `version_type`. @throws RestError */
export function conditionOf(
  change: Pick<Change, "action" | "upsert" | "hasNewId">,
  options: JsonObject,
  parse: typeof countOf,
): Pick<Operation, "expected" | "version"> {
  const { action, upsert } = change;
  const version = versionOf(change, options);
  // In OpenSearch, -2 means no sequence number.
  const isUnset = options["if_seq_no"] === -2 || options["if_seq_no"] === "-2";
  const sequence = isUnset ? undefined : parse("if_seq_no", options["if_seq_no"]);
  const term = parse("if_primary_term", options["if_primary_term"]) ?? 0;
  // The primary merges an update in one step, so it never needs a retry.
  const retriesCount = parse("retry_on_conflict", options["retry_on_conflict"]) ?? 0;
  if (sequence === undefined) {
    if (term === 0) return version ?? {};
    throw invalidRequest(`ifSeqNo is unassigned, but primary term is [${term}]`);
  }
  if (term === 0) throw invalidRequest("ifSeqNo is set, but primary term is [0]");
  if (action === "create") {
    throw invalidRequest("create operations do not support compare and set. use index instead");
  }
  if (action === "upsert" || upsert !== undefined)
    throw invalidRequest("compare and write operations can not be used with upsert");
  if (action === "update" && retriesCount > 0) {
    throw invalidRequest("compare and write operations can not be retried");
  }
  return { expected: { sequence, term } };
}

/** @throws RestError */
export function requireShortId(id: string): void {
  const bytes = Buffer.byteLength(id);
  if (bytes <= idBytesMax) return;
  throw invalidRequest(
    `id is too long, must be no longer than ${idBytesMax} bytes but was: ${bytes}`,
  );
}

const updateKeys = ["doc", "upsert", "doc_as_upsert", "detect_noop", "_source"];

/**
 * Parses the body of an update.
 *
 * @param filter Applies if the body has no `_source`.
 * @throws RestError
 */
export function* updateOf(body: Buffer, filter: SourceFilter = false): Steps<Change> {
  const fields = withoutDefaults(yield* objectSteps(body, updateError), { scripted_upsert: false });
  requireUpdateKeys(fields);
  if (fields["doc"] === undefined) throw invalidRequest("script or doc is missing");
  function* sourceAt(key: string): Steps<Buffer> {
    const value = fields[key];
    if (!isJsonObject(value)) throw updateError(`[${key}] must be an object`);
    yield;
    const isLarge = body.length > largeTextLength;
    const text = isLarge ? yield* jsonTextSteps(value) : JSON.stringify(value);
    yield;
    return Buffer.from(text);
  }
  const isDocUpsert = flagIn(fields, "doc_as_upsert") === true;
  const upsert = "upsert" in fields ? yield* sourceAt("upsert") : undefined;
  const selected = filterOfBody(fields["_source"], updateError) ?? filter;
  return {
    action: isDocUpsert ? "upsert" : "update",
    source: yield* sourceAt("doc"),
    upsert: isDocUpsert ? undefined : upsert,
    skipsNoopCheck: flagIn(fields, "detect_noop") === false,
    selectSource: selected === false ? undefined : selected,
  };
}

function requireUpdateKeys(fields: JsonObject): void {
  const unknown = Object.keys(fields).find((key) => !updateKeys.includes(key));
  if (unknown === undefined) return;
  const name = preview(unknown);
  const similar = nearestKey(name, updateKeys);
  if (similar === undefined) requireKeys(fields, updateKeys, updateError);
  throw updateError(`[UpdateRequest] unknown field [${name}] did you mean [${similar}]?`);
}

function updateError(reason: string): RestError {
  return new RestError(400, "x_content_parse_exception", reason);
}

function flagIn(fields: JsonObject, key: string): boolean | undefined {
  const value = fields[key];
  if (value === undefined || typeof value === "boolean") return value;
  if (value === "true" || value === "false") return value === "true";
  throw updateError(`[${key}] must be true or false`);
}

export function statusOf({ result }: Written): number {
  if (result === "created") return 201;
  return result === "not_found" ? 404 : 200;
}

export function writtenText(
  id: string,
  written: Written,
  { query: { refresh }, isBulk }: { readonly query: Query; readonly isBulk: boolean },
): string {
  const { index, result, copiesCount, sequence, term, sourceText } = written;
  // In a bulk request, OpenSearch reports the copies also for an update without effect.
  const isNoop = result === "noop" && !isBulk;
  const total = isNoop ? 0 : index.replicasCount + 1;
  const isForced = (refresh === "true" || refresh === "") && !isNoop;
  // For a bulk request, this is several times faster than an object.
  const start =
    `{"_index":${quoted(index.name)},"_id":${quoted(id)},"_version":${written.version},` +
    `"result":"${result}",${isForced ? '"forced_refresh":true,' : ""}` +
    `"_shards":{"total":${total},"successful":${Math.min(total, copiesCount)},"failed":0},` +
    `"_seq_no":${sequence},"_primary_term":${term}${isBulk ? `,"status":${statusOf(written)}` : ""}`;
  if (sourceText === undefined) return `${start}}`;
  const found = { _seq_no: sequence, _primary_term: term, found: true };
  return `${start},"get":${withRawMember(found, "_source", sourceText)}}`;
}

function quoted(text: string): string {
  return /[^\w.-]/.test(text) ? JSON.stringify(text) : `"${text}"`;
}
