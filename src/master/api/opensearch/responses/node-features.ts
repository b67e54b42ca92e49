/**
 * The constant sections of `/_nodes`: thread pools, plugins, aggregations and pipelines. Tools
 * compare them between nodes, so they are the same for all nodes.
 */
import { constantMembers } from "./joined-properties.js";
import type { TextRun } from "../../../../common/rest/lazy-json.js";
import { threadPools } from "./thread-pools.js";

const aggregationsByTypes: readonly (readonly [types: string, names: string])[] = [
  [
    "other",
    `adjacency_matrix composite filter filters global nested reverse_nested sampler scripted_metric
     significant_text top_hits`,
  ],
  [
    "boolean date numeric",
    `auto_date_histogram avg date_range extended_stats max min percentile_ranks percentiles range
     stats sum`,
  ],
  ["boolean bytes date geo_shape geopoint ip numeric range", "cardinality missing value_count"],
  ["boolean date numeric range", "date_histogram histogram"],
  ["boolean bytes date numeric", "diversified_sampler"],
  ["geopoint", "geo_centroid geo_distance"],
  ["ip", "ip_range"],
  ["numeric", "median_absolute_deviation variable_width_histogram weighted_avg"],
  ["boolean bytes date ip numeric other", "multi_terms"],
  ["boolean bytes date ip numeric", "rare_terms significant_terms terms"],
];

const aggregations = Object.fromEntries(
  aggregationsByTypes.flatMap(([types, names]) =>
    names.split(/\s+/).map((name) => [name, { types: types.split(" ") }]),
  ),
) as object;

const features: readonly (readonly [metric: string, name: string, value: object])[] = [
  ["thread_pool", "thread_pool", threadPools],
  ["plugins", "plugins", []],
  ["plugins", "modules", []],
  ["ingest", "ingest", { processors: [] }],
  ["aggregations", "aggregations", aggregations],
  ["search_pipelines", "search_pipelines", { request_processors: [], response_processors: [] }],
];

export const featureMetrics: readonly string[] = features.map(([metric]) => metric);

export function nodeFeatures(metrics: readonly string[]): readonly TextRun[] {
  const selected = features.filter(([metric]) => metrics.includes(metric));
  return constantMembers(selected.map(([, name, value]) => [name, value]));
}
