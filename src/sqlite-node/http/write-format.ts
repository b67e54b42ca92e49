/** The options and results that single writes and bulk requests share. */
import { invalidRequest, RestError } from "../../rest/errors.js";
import { durationMsOf, type Query } from "../../rest/parameters.js";
import { isJsonObject, type JsonObject } from "../../base/canonical-json.js";
import { jsonTextSteps } from "../../base/large-json.js";
import type { Steps } from "../../base/steps.js";
import type { Operation } from "../../node-library/documents.js";
import { idBytesMax } from "../../node-library/replication/limits.js";
import { withoutDefaults } from "../../search/queries/syntax.js";
import { largeTextLength } from "../limits.js";
import type { WriteOptions, Written } from "../requests/writes.js";
import { type countOf, objectSteps, requireKeys, wordOf } from "../requests/options.js";
import type { RouteRequest } from "./route.js";

export const writeParameters: readonly string[] = [
  "refresh",
  "timeout",
  "wait_for_active_shards",
  "require_alias",
];

/** `refresh` needs no work, because an acknowledged document is searchable. @throws RestError */
export function writeOptionsOf({ query, create }: RouteRequest): WriteOptions {
  wordOf("refresh", query["refresh"], ["true", "false", "wait_for", ""]);
  wordOf("wait_for_active_shards", query["wait_for_active_shards"], ["1", "0"]);
  wordOf("require_alias", query["require_alias"], ["false"]);
  return { create, waitMs: durationMsOf(query, "timeout") };
}

/** Reads `if_seq_no` and `if_primary_term`. @throws RestError */
export function conditionOf(
  action: Operation["action"],
  options: JsonObject,
  parse: typeof countOf,
): Pick<Operation, "expected"> {
  const sequence = parse("if_seq_no", options["if_seq_no"]);
  const term = parse("if_primary_term", options["if_primary_term"]) ?? 0;
  // The primary merges an update in one step, so it never needs a retry.
  const retriesCount = parse("retry_on_conflict", options["retry_on_conflict"]) ?? 0;
  if (sequence === undefined) {
    if (term === 0) return {};
    throw invalidRequest(`ifSeqNo is unassigned, but primary term is [${term}]`);
  }
  if (term === 0) throw invalidRequest("ifSeqNo is set, but primary term is [0]");
  if (action === "create") {
    throw invalidRequest("create operations do not support compare and set. use index instead");
  }
  if (action === "upsert")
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

const updateDefaults = { detect_noop: true, scripted_upsert: false, _source: false };

/** Parses the body of an update. @throws RestError */
export function* updateOf(body: Buffer): Steps<Pick<Operation, "action" | "source">> {
  const errorOf = (reason: string): RestError =>
    new RestError(400, "x_content_parse_exception", reason);
  const fields = withoutDefaults(yield* objectSteps(body, errorOf), updateDefaults);
  requireKeys(fields, ["doc", "doc_as_upsert"], errorOf);
  const { doc, doc_as_upsert: upsert = false } = fields;
  if (doc === undefined) throw invalidRequest("script or doc is missing");
  if (!isJsonObject(doc)) throw errorOf("[doc] must be an object");
  const isUpsert = upsert === true || upsert === "true";
  if (!isUpsert && upsert !== false && upsert !== "false") {
    throw errorOf("[doc_as_upsert] must be true or false");
  }
  yield;
  const text = body.length > largeTextLength ? yield* jsonTextSteps(doc) : JSON.stringify(doc);
  yield;
  return { action: isUpsert ? "upsert" : "update", source: Buffer.from(text) };
}

export function statusOf({ result }: Written): number {
  if (result === "created") return 201;
  return result === "not_found" ? 404 : 200;
}

export function fieldsOf(
  id: string,
  written: Written,
  { query: { refresh }, isBulk }: { readonly query: Query; readonly isBulk: boolean },
): object {
  const { index, result, copiesCount } = written;
  // In a bulk request, OpenSearch reports the copies also for an update without effect.
  const isNoop = result === "noop" && !isBulk;
  const total = isNoop ? 0 : index.replicasCount + 1;
  return {
    _index: index.name,
    _id: id,
    _version: written.version,
    result,
    forced_refresh: (refresh === "true" || refresh === "") && !isNoop ? true : undefined,
    _shards: { total, successful: Math.min(total, copiesCount), failed: 0 },
    _seq_no: written.sequence,
    _primary_term: written.term,
  };
}
