/** `POST /_search`: counts documents. Clients send this search to test whether a server works. */
import { isJsonObject } from "../../../../common/base/canonical-json.js";
import { asInteger } from "../../../../common/base/exact-number.js";
import { keysOf } from "../../../../common/base/large-json.js";
import { indexHealth } from "../../../state/health.js";
import { coordinationError } from "../../../../common/rest/errors.js";
import { indexTotals } from "../../rest/stats.js";
import { selectedIndices } from "../requests/index-selection.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import {
  readRoute,
  type ApiRoute,
  type HttpDeps,
  type ReadRequest,
  type RouteResponse,
} from "../../rest/route.js";
import {
  count,
  flag,
  listOf,
  object,
  open,
  optionalBody,
  outcomeCountsSchema,
  responseBody,
  text,
} from "../../rest/schema.js";

/** Search parameters of OpenSearch that this route accepts, without effect on the count. */
const searchParameters = `_source _source_excludes _source_includes allow_no_indices
  allow_partial_search_results analyze_wildcard analyzer batched_reduce_size
  cancel_after_time_interval ccs_minimize_roundtrips default_operator df docvalue_fields
  expand_wildcards explain ignore_throttled ignore_unavailable include_named_queries_score lenient
  max_concurrent_shard_requests phase_took pre_filter_shard_size preference request_cache
  rest_total_hits_as_int search_type seq_no_primary_term sort stats stored_fields suggest_field
  suggest_mode suggest_size suggest_text timeout track_scores track_total_hits typed_keys
  verbose_pipeline version`.split(/\s+/);

export const searchRoutes: readonly ApiRoute[] = [
  readRoute({
    methods: ["POST"],
    paths: ["/_search"],
    summary:
      "Count all documents. Coordination nodes serve searches with a body other than `{size: 0}`",
    parameters: searchParameters,
    body: optionalBody(object({ size: { type: "integer", enum: [0] } })),
    response: responseBody(
      "DocumentsCounted",
      object({
        took: count,
        timed_out: flag,
        _shards: outcomeCountsSchema,
        hits: object({ total: object({ value: count, relation: text }), hits: listOf(open) }),
      }),
    ),
    respond: countDocuments,
  }),
];

async function countDocuments(
  request: ReadRequest,
  { stats, coordinationUrl }: HttpDeps,
): Promise<RouteResponse> {
  const { body, context, slicer, query } = request;
  const isCount = isJsonObject(body) && asInteger(body["size"]) === 0 && keysOf(body).length === 1;
  if (!isCount) {
    const text = `masters only serve [POST /_search] with {"size": 0}, which counts all documents`;
    throw coordinationError(text, coordinationUrl);
  }
  const indices = await selectedIndices(request, "none", { expand_wildcards: "open" });
  const reported = await stats.shardsOf(indices, context);
  let value = 0;
  let shards = 0;
  for (const index of indices) {
    if (index.state === "closed") continue;
    value += indexTotals(index, reported)?.primaries.docsCount ?? 0;
    shards += indexHealth(index).activePrimaryShards;
    if (slicer.due()) await slicer.pause();
  }
  return {
    body: {
      took: 0,
      timed_out: false,
      _shards: { total: shards, successful: shards, skipped: 0, failed: 0 },
      hits: {
        total: flagOf(query, "rest_total_hits_as_int") ? value : { value, relation: "eq" },
        max_score: shards === 0 ? 0 : null,
        hits: [],
      },
    },
  };
}
