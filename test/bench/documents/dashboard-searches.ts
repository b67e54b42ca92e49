/** The searches of a log dashboard, and the comparison of their results. */
import { logLines, timeMsOf } from "./large-corpora.js";

/** Maximum relative difference between two estimates of a distinct count. */
const distinctShareMax = 0.04;
/** Maximum difference between the ranks, from 0 to 1, of two estimates of a percentile. */
const rankShareMax = 0.01;
/** Between few values, each system interpolates in its own way. */
const interpolatedRanksCount = 5;
const roundingShareMax = 1e-9;

const time = "@timestamp";

/** Like a dashboard, each search has a time range and a query string. */
export function dashboardSearchesOf(documentsCount: number): [string, object][] {
  const within = (share: number, query: string): object => {
    const gte = timeMsOf(documentsCount * (1 - share));
    const range = { [time]: { gte, lte: timeMsOf(documentsCount), format: "epoch_millis" } };
    const filter = [{ range }, { query_string: { query, analyze_wildcard: true } }];
    return { size: 0, query: { bool: { filter } } };
  };
  const every = (interval: string, aggs: object = {}): object => ({
    times: { date_histogram: { field: time, fixed_interval: interval }, aggs },
  });
  const top = (field: string, aggs: object = {}): object => ({ top: { terms: { field }, aggs } });
  const distinct = (field: string): object => ({ distinct: { cardinality: { field } } });
  const percentiles = { percentiles: { percentiles: { field: "bytes", percents: [50, 95, 99] } } };
  const newest = { size: 100, sort: [{ [time]: "desc" }] };
  const all = within(1, "*");
  const recent = within(0.1, "*");
  return Object.entries({
    "lines per hour": { ...all, aggs: every("1h") },
    "errors per hour": { ...within(1, "level:error"), aggs: every("1h") },
    "recent lines by level and time": { ...recent, aggs: top("level", every("10m")) },
    "top hosts, with their mean size": {
      ...all,
      aggs: top("host", { mean: { avg: { field: "bytes" } } }),
    },
    "top hosts of large failures": {
      ...within(1, "status:[400 TO 599] AND bytes:>1000"),
      aggs: top("host"),
    },
    "recent percentiles per hour": { ...recent, aggs: every("1h", percentiles) },
    "distinct traces": { ...all, aggs: distinct("trace") },
    "recent distinct hosts per hour": { ...recent, aggs: every("1h", distinct("host")) },
    "newest lines with words, and their histogram": {
      ...within(1, "message:(w300 OR w9000) AND NOT status:404"),
      ...newest,
      aggs: every("3h"),
    },
    "newest lines with a phrase and a wildcard": {
      ...within(1, `message:"${logLines.words.phrase}" AND host:web-1*`),
      ...newest,
    },
  });
}

/**
 * Returns a line for each value that differs between two responses.
 *
 * @param count Number of documents in the enclosing bucket.
 */
export function differencesOf(own: unknown, other: unknown, path = "", count?: number): string[] {
  if (isObject(own) && isObject(other)) {
    const innerCount = (own["doc_count"] as number | undefined) ?? count;
    return Object.keys({ ...own, ...other }).flatMap((key) =>
      differencesOf(own[key], other[key], `${path}/${key}`, innerCount),
    );
  }
  const areNumbers = typeof own === "number" && typeof other === "number";
  if (own === other || (areNumbers && isWithinError(own, other, path, count ?? Infinity)))
    return [];
  return [`${path}: ${JSON.stringify(own)} instead of ${JSON.stringify(other)}`];
}

function isWithinError(own: number, other: number, path: string, count: number): boolean {
  if (path.includes("/percentiles/")) {
    // The logarithm of `bytes` is distributed evenly, so it gives the rank.
    const rankShare = Math.abs(Math.log(own / other)) / Math.log(1e6);
    return rankShare <= rankShareMax + interpolatedRanksCount / count;
  }
  const share = Math.abs(own / other - 1);
  if (path.includes("/distinct/")) return share <= distinctShareMax;
  return path.includes("/mean/") && share <= roundingShareMax;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}
