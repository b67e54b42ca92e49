/** Searches a point in time. Only here is the sort key `_shard_doc` unique for each document. */
import { isJsonObject } from "../../../common/base/canonical-json.js";
import { illegalArgument } from "../../../common/rest/errors.js";
import type { ShardRequest } from "../../search/queries/messages.js";
import { listOf } from "../../search/queries/syntax.js";
import { preview } from "../../search/request-error.js";
import { searchFailed } from "../requests/search-failures.js";
import { type Found, type SearchDeps, searchShards } from "../requests/searches.js";
import type { SearchScope } from "../requests/searches.js";
import type { PointShard } from "./points.js";

/** A partial page would make `search_after` skip hits. @throws RestError if any shard fails */
export async function searchPoints(
  deps: SearchDeps,
  shards: readonly PointShard[],
  request: ShardRequest,
  scope: SearchScope,
): Promise<Found> {
  const sort = listOf(request.sort);
  const order = shardDocOrderOf(sort.at(-1));
  if (order === undefined) return complete(await searchShards(deps, shards, request, scope));
  // The value is the sequence number times the number of shards, plus an offset for the shard.
  const isDescending = order === "desc";
  const offsetOf = (rank: number): number => (isDescending ? shards.length - 1 - rank : rank);
  const after = listOf(request.searchAfter);
  const last = after.length === 0 ? "0" : preview(after.at(-1));
  if (!/^-?\d+$/.test(last))
    throw illegalArgument(`[search_after] needs a whole number for [_shard_doc], not [${last}]`);
  const converted = shards.map((shard, rank) => {
    if (after.length === 0) return shard;
    const sequence = (Number(last) - offsetOf(rank)) / shards.length;
    const searchAfter = after.with(-1, isDescending ? Math.ceil(sequence) : Math.floor(sequence));
    return { ...shard, members: { ...shard.members, searchAfter } };
  });
  const byDoc = { ...request, sort: sort.with(-1, { _doc: order }) };
  const found = complete(await searchShards(deps, converted, byDoc, scope));
  const hits = found.hits.map((hit) => ({
    ...hit,
    sort: hit.sort.with(-1, hit.sequence * shards.length + offsetOf(hit.shardRank)),
  }));
  return { ...found, hits };
}

function shardDocOrderOf(key: unknown): "asc" | "desc" | undefined {
  if (key === "_shard_doc") return "asc";
  if (!isJsonObject(key) || Object.keys(key).join() !== "_shard_doc") return undefined;
  const options = key["_shard_doc"];
  const given = isJsonObject(options) ? (options["order"] ?? "asc") : options;
  const order = preview(given).toLowerCase();
  if (order === "asc" || order === "desc") return order;
  throw illegalArgument("the order of [_shard_doc] must be [asc] or [desc]");
}

function complete(found: Found): Found {
  if (found.failures.length > 0) throw searchFailed(found);
  return found;
}
