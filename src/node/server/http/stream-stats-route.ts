/** Adds `maximum_timestamp`, which needs a search, to a master's statistics of data streams. */
import { text as readText } from "node:stream/consumers";

import { MasterError } from "../../../common/base/errors.js";
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import { textOf } from "../../library/call-error.js";
import { noFilter, selectionParameters } from "../../../common/rest/index-expressions.js";
import { mayReadDocuments } from "../../../common/security/access/callers.js";
import { searchedStreamsCountMax } from "../limits.js";
import { searchShards, shardsOf } from "../requests/searches.js";
import type { Route, RouteDeps, RouteRequest, RouteResponse } from "./route.js";
import { aggregationsTextOf, withAggregationLimits } from "./search-aggregations.js";
import { searchOptionsOf } from "./search-options.js";

/** The parts of the master's response that this node reads or changes. */
interface Stats {
  readonly _shards: { failed: number };
  readonly data_streams: readonly { readonly data_stream: string; maximum_timestamp: number }[];
}

interface Newest {
  /** 0 without a document. */
  readonly timeMs: number;
  readonly failedShardsCount: number;
}

export const streamStatsRoute: Route = {
  methods: ["GET"],
  paths: ["/_data_stream/_stats", "/_data_stream/:index/_stats"],
  permission: "read",
  parameters: selectionParameters,
  isOnMasters: true,
  respond,
};

async function respond(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const response = await responseOfMaster(request);
  if (response.status !== 200) return response;
  const stats = JSON.parse(response.text) as Stats;
  const { _shards: shards } = stats;
  // A timestamp is a value of a document.
  const streams = mayReadDocuments(request.caller) ? stats.data_streams : [];
  await forEachLimited(streams, searchedStreamsCountMax, async (stream) => {
    const { timeMs, failedShardsCount } = await newestOf(stream.data_stream, request, deps);
    stream.maximum_timestamp = timeMs;
    shards.failed += failedShardsCount;
  });
  return { text: JSON.stringify(stats) };
}

async function responseOfMaster(request: RouteRequest): Promise<RouteResponse> {
  const { index, query, signal } = request;
  const parameters = new URLSearchParams(query);
  parameters.delete("filter_path");
  const names = index === "" ? "" : `/${encodeURIComponent(index)}`;
  const path = `/_data_stream${names}/_stats?${parameters.toString()}`;
  const response = await request.getFromMaster(path, signal);
  const text = await readText(response).catch((error: unknown) => {
    const why = `the response of the master is incomplete: ${textOf(error)}; repeat the request`;
    throw new MasterError("leader_lost", why);
  });
  return { status: response.statusCode ?? 502, text };
}

/** Searches all readable indices, because an older one can have the highest timestamp. */
function newestOf(name: string, { signal }: RouteRequest, deps: RouteDeps): Promise<Newest> {
  const { view, budget, names } = deps;
  const indices = (names.has(name) ? view.indexNamesOf(name) : [])
    .flatMap((one) => view.indices.get(one) ?? [])
    .filter((one) => one.state === "open" && one.settings.custom["index.blocks.read"] !== "true");
  const field = indices[0]?.stream?.timestampField;
  if (field === undefined) return Promise.resolve({ timeMs: 0, failedShardsCount: 0 });
  const body = { size: 0, aggs: { newest: { max: { field } } } };
  const options = withAggregationLimits(searchOptionsOf({ body, query: {} }), deps);
  const shards = shardsOf(indices.map((index) => ({ index, filter: noFilter })));
  return budget.holding(async (hold) => {
    const found = await searchShards(deps, shards, options.shardRequest, { hold, signal });
    const text = (await aggregationsTextOf(found, options, hold, deps)) ?? "{}";
    const { newest } = JSON.parse(text) as { newest?: { value: number | null } };
    return { timeMs: Math.floor(newest?.value ?? 0), failedShardsCount: found.failures.length };
  });
}
