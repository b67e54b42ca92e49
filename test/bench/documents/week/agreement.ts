/** Compares the response of quidditch-node with that of OpenSearch. */
import { isDeepStrictEqual } from "node:util";
import { isJsonObject, type JsonObject } from "../../../../src/common/base/canonical-json.js";

export interface SearchResponse {
  readonly hits: {
    readonly total: object;
    readonly hits: readonly { readonly sort?: unknown; readonly _score: number | null }[];
  };
  readonly aggregations?: JsonObject;
}

/** Shares of the larger value. Percentiles of a few values are too rough to compare. */
const errors = { score: 0.01, distinct: 0.05, percentile: 0.15 };
const percentileDocumentsCountMin = 5000;

/** Hits with equal sort values can differ, so only these values count. */
export function disagreementsOf(own: SearchResponse, peer: SearchResponse): string[] {
  const placesOf = ({ hits }: SearchResponse): unknown => [
    hits.total,
    hits.hits.map(({ sort }) => sort),
  ];
  const hasSameScores = own.hits.hits.every(({ _score: score }, at) =>
    isNear(score ?? 0, peer.hits.hits[at]?._score ?? 0, errors.score),
  );
  return [
    ...(isDeepStrictEqual(placesOf(own), placesOf(peer)) ? [] : ["totals or sort values"]),
    ...(hasSameScores ? [] : ["scores"]),
    ...inBucket(own.aggregations ?? {}, peer.aggregations ?? {}, "aggregations"),
  ];
}

function inBucket(own: JsonObject, peer: JsonObject, path: string): string[] {
  return Object.keys({ ...own, ...peer }).flatMap((name) => {
    const [one, other] = [own[name], peer[name]];
    const here = `${path}.${name}`;
    if (!isJsonObject(one) || !isJsonObject(other)) return one === other ? [] : [here];
    if ("buckets" in other) return inBuckets(one, other, here);
    return isSameMetric(name, one, other, Number(own["doc_count"])) ? [] : [here];
  });
}

function isSameMetric(name: string, own: JsonObject, peer: JsonObject, count: number): boolean {
  if (name === "distinct") return isNear(own["value"], peer["value"], errors.distinct);
  if (name !== "percentiles") return isDeepStrictEqual(own, peer);
  // OpenSearch's estimates of small whole numbers lie between them.
  return Object.entries(peer["values"] as Record<string, number>).every(([percent, value]) => {
    const found = Number((own["values"] as JsonObject)[percent]);
    if (count < percentileDocumentsCountMin) return !Number.isNaN(found);
    return Math.abs(found - value) <= 1 || isNear(found, value, errors.percentile);
  });
}

/** OpenSearch can count a term too low, and then says by how much at most. */
function inBuckets(own: JsonObject, peer: JsonObject, path: string): string[] {
  const [ours, theirs] = [own["buckets"], peer["buckets"]] as [JsonObject[], JsonObject[]];
  const errorMax = Number(peer["doc_count_error_upper_bound"] ?? 0);
  if (ours.length !== theirs.length) return [`${path}.length`];
  return ours.flatMap((bucket, at) => {
    const other = theirs[at] ?? {};
    const excess = Number(bucket["doc_count"]) - Number(other["doc_count"]);
    const isSameTerm = excess === 0 && bucket["key"] === other["key"];
    if (errorMax > 0 && !isSameTerm && excess >= 0 && excess <= errorMax) return [];
    return inBucket(bucket, other, `${path}.${at}`);
  });
}

function isNear(one: unknown, other: unknown, share: number): boolean {
  return Math.abs(Number(one) - Number(other)) <= share * Math.max(Number(one), Number(other));
}
