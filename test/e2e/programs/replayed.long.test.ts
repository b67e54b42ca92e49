/**
 * Imitated requests of programs. Requests of Grafana and Telegraf follow their source code. The
 * other programs have only typical ones. `e2e/node-opensearch` is a faster test of single requests.
 */
import { gzipSync } from "node:zlib";

import { beforeAll, describe, expect, it } from "vitest";

import { jsonLines, send } from "../../support/node/http-requests.js";
import { useTarget } from "./target.js";

const { url, urls, call, reportVersion } = useTarget();
const time = "@timestamp";
const minuteMs = (minute: number): number => Date.UTC(2026, 2, 1, 12, minute);
const minuteText = (minute: number): string => new Date(minuteMs(minute)).toISOString();
const lines = [
  { [time]: minuteText(0), host: "a", level: "info", ms: 10, message: "order paid" },
  { [time]: minuteText(1), host: "a", level: "error", ms: 30, message: "card was declined" },
  { [time]: minuteText(1), host: "b", level: "info", ms: 50, message: "order sent" },
  { [time]: minuteText(3), host: "b", level: "error", ms: 70, message: "card has expired" },
];

async function bulk(path: string, body: string | Buffer, headers: object = {}): Promise<void> {
  const allHeaders = { "content-type": "application/x-ndjson", ...headers };
  const response = await send({ url: url() }, `POST ${path}`, body, allHeaders);
  expect(response).toMatchObject({ status: 200, body: { errors: false } });
  await call("POST /_refresh");
}

/** Sends the search of a Grafana panel that shows five minutes. */
async function panel(index: string, query: string, body: object): Promise<unknown> {
  const range = { [time]: { gte: minuteMs(0), lte: minuteMs(4), format: "epoch_millis" } };
  const filter = [{ range }, { query_string: { analyze_wildcard: true, query } }];
  const { responses } = await call<{ responses: { error?: object }[] }>(
    "POST /_msearch?max_concurrent_shard_requests=5",
    jsonLines([
      { ignore_unavailable: true, index, search_type: "query_then_fetch" },
      { size: 0, query: { bool: { filter } }, ...body },
    ]),
  );
  expect(responses[0]?.error).toBeUndefined();
  return responses[0];
}

function perMinute(aggs: object = {}, intervalName = "interval"): object {
  const bounds = { min: minuteMs(0), max: minuteMs(4) };
  const options = { min_doc_count: 0, extended_bounds: bounds, format: "epoch_millis" };
  return { date_histogram: { field: time, [intervalName]: "1m", ...options }, aggs };
}

function minuteCounts(...counts: number[]): object {
  return { buckets: counts.map((count, at) => ({ key: minuteMs(at), doc_count: count })) };
}

describe("Grafana's data source", () => {
  const index = "grafana";
  const aggregate = async (aggregation: object): Promise<unknown> => {
    const response = await panel(index, "*", { aggs: { 2: aggregation } });
    return (response as { aggregations: { 2: unknown } }).aggregations[2];
  };

  beforeAll(async () => {
    await call(`PUT /${index}`, { settings: { number_of_shards: 2 } });
    await bulk(`/${index}/_bulk`, jsonLines(lines.flatMap((line) => [{ index: {} }, line])));
  });

  it("finds the version, the time field and the other fields", async () => {
    expect(await call("GET /")).toMatchObject({ version: { distribution: "opensearch" } });
    expect(await call(`GET /${index}/_mapping/field/${time}`)).toMatchObject({
      [index]: { mappings: { [time]: { mapping: { [time]: { type: "date" } } } } },
    });
    expect(await call(`GET /${index}/_mapping`)).toMatchObject({
      [index]: { mappings: { properties: { ms: { type: "long" }, host: { type: "text" } } } },
    });
  });

  it("shows log lines and their histogram", async () => {
    const response = await panel(index, 'level:error AND (decl* OR message:"has expired")', {
      size: 500,
      sort: [{ [time]: { order: "desc", unmapped_type: "boolean" } }, { _doc: { order: "desc" } }],
      docvalue_fields: [time],
      fields: [{ field: time, format: "strict_date_optional_time_nanos" }],
      script_fields: {},
      aggs: { 1: perMinute() },
    });
    const hits = [3, 1].map((at) => ({ _source: lines[at], fields: { [time]: [minuteText(at)] } }));
    const aggregations = { 1: minuteCounts(0, 1, 0, 1, 0) };
    expect(response).toMatchObject({ hits: { hits }, aggregations });
  });

  it.each(["interval", "fixed_interval"])("draws a series for each host with %s", async (name) => {
    const terms = { field: "host.keyword", size: 10, order: { 1: "desc" }, min_doc_count: 1 };
    const aggs = { 1: { avg: { field: "ms" } }, 3: perMinute({}, name) };
    expect(await aggregate({ terms, aggs })).toMatchObject({
      buckets: [
        { key: "b", 1: { value: 60 }, 3: minuteCounts(0, 1, 0, 1, 0) },
        { key: "a", 1: { value: 20 }, 3: minuteCounts(1, 1, 0, 0, 0) },
      ],
    });
  });

  it("draws metrics and their changes", async () => {
    const metrics = {
      1: { sum: { field: "ms" } },
      3: { derivative: { buckets_path: "1" } },
      4: { cumulative_sum: { buckets_path: "_count" } },
      5: { percentiles: { field: "ms", percents: ["50", "99"] } },
      6: { cardinality: { field: "host.keyword" } },
      7: { extended_stats: { field: "ms" } },
    };
    expect(await aggregate(perMinute(metrics))).toMatchObject({
      buckets: [
        { 1: { value: 10 }, 5: { values: { "50.0": 10, "99.0": 10 } } },
        { 3: { value: 70 }, 6: { value: 2 }, 7: { std_deviation: 10 } },
        { 1: { value: 0 }, 4: { value: 3 }, 7: { avg: null } },
        { 1: { value: 70 } },
        { 4: { value: 4 } },
      ],
    });
  });

  it("groups by query strings and by numbers", async () => {
    const filters = { slow: { query_string: { query: "ms:>=30", analyze_wildcard: true } } };
    const aggs = { 3: { histogram: { field: "ms", interval: 50, min_doc_count: 0 } } };
    const buckets = [
      { key: 0, doc_count: 1 },
      { key: 50, doc_count: 2 },
    ];
    expect(await aggregate({ filters: { filters }, aggs })).toMatchObject({
      buckets: { slow: { 3: { buckets } } },
    });
  });

  it("lists the values of a variable", async () => {
    const terms = { field: "level.keyword", size: 500, order: { _key: "asc" } };
    const buckets = [{ key: "error" }, { key: "info" }];
    expect(await aggregate({ terms })).toMatchObject({ buckets });
  });
});

it("Telegraf's metrics can be filtered by a tag and aggregated", async () => {
  const tag = { type: "keyword", ignore_above: 512 };
  const numbers = ["long", "double"].map((type) => ({
    [type]: { match_mapping_type: type, mapping: { type: "float", index: false } },
  }));
  await call("PUT /_template/telegraf", {
    index_patterns: ["telegraf-*"],
    settings: {
      "index.auto_expand_replicas": "0-1",
      "index.codec": "best_compression",
      "index.mapping.total_fields.limit": 5000,
      "index.refresh_interval": "10s",
    },
    mappings: {
      properties: { [time]: { type: "date" }, measurement_name: { type: "keyword" } },
      dynamic_templates: [
        { tags: { path_match: "tag.*", match_mapping_type: "string", mapping: tag } },
        ...numbers,
        { others: { match: "*", mapping: { norms: false } } },
      ],
    },
  });
  const metrics = lines.flatMap(({ [time]: at, host, ms }) => [
    { index: {} },
    { [time]: at, measurement_name: "cpu", tag: { host: `Web-${host}` }, cpu: { idle: ms / 4 } },
  ]);
  await bulk("/telegraf-2026.03.01/_bulk", jsonLines(metrics));
  const aggs = { 1: { max: { field: "cpu.idle" } } };
  expect(await panel("telegraf-*", 'tag.host:"Web-a"', { aggs })).toMatchObject({
    hits: { total: { value: 2 } },
    aggregations: { 1: { value: 7.5 } },
  });
});

it("Fluent Bit's lines are found by time", async () => {
  const action = { create: { _index: "fluent-bit" } };
  await bulk("/_bulk", jsonLines(lines.flatMap((line) => [action, line])));
  expect(await panel("fluent-bit", "order", { aggs: { 1: perMinute() } })).toMatchObject({
    aggregations: { 1: minuteCounts(1, 1, 0, 0, 0) },
  });
});

it("Vector's compressed lines with nanoseconds are found by time", async () => {
  await call("GET /_cluster/health");
  const events = lines.flatMap(({ [time]: at, message }) => [
    { index: { _index: "vector-2026.03.01" } },
    { timestamp: at.replace("Z", "123456Z"), source_type: "file", message },
  ]);
  await bulk("/_bulk?timeout=60s", gzipSync(jsonLines(events)), { "content-encoding": "gzip" });
  const query = { range: { timestamp: { gte: "2026-03-01T13:02:00+01:00" } } };
  expect(await call("POST /vector-*/_search", { query, sort: ["timestamp"] })).toMatchObject({
    hits: { hits: [{ _source: { message: "card has expired" }, sort: [minuteMs(3)] }] },
  });
});

it("Filebeat OSS 7 finds version 7, stores its template, and writes without a type", async () => {
  await reportVersion("7.10.2");
  const keyword = { type: "keyword", ignore_above: 1024 };
  await call("PUT /_template/filebeat-7.12.1", {
    index_patterns: ["filebeat-7.12.1-*"],
    order: 1,
    settings: { index: { refresh_interval: "5s", query: { default_field: ["message"] } } },
    mappings: {
      _meta: { beat: "filebeat", version: "7.12.1" },
      date_detection: false,
      dynamic_templates: [{ strings: { match_mapping_type: "string", mapping: keyword } }],
      properties: { [time]: { type: "date" }, message: { type: "text", norms: false } },
    },
  });
  await call("HEAD /_template/filebeat-7.12.1");
  const action = { create: { _index: "filebeat-7.12.1-2026.03.01" } };
  await bulk("/_bulk", jsonLines(lines.flatMap((line) => [action, line])));
  expect(await panel("filebeat-*", "card AND host:b", { size: 10 })).toMatchObject({
    hits: { hits: [{ _source: lines[3] }] },
  });
});

describe("OpenSearch Dashboards 2.19", () => {
  it("finds its minor version on each node", async () => {
    await reportVersion("2.19.0");
    const fields = "nodes.*.version,nodes.*.http.publish_address,nodes.*.ip";
    const { nodes } = await call<{ nodes: Record<string, { version: string }> }>(
      `GET /_nodes?filter_path=${fields}`,
    );
    const minors = Object.values(nodes).map(({ version }) => version.replace(/\.\d+$/, ""));
    expect(new Set(minors)).toEqual(new Set(["2.19"]));
  });

  it("suggests the values of a field", async () => {
    await bulk("/discover/_bulk", jsonLines(lines.flatMap((line) => [{ index: {} }, line])));
    const terms = { field: "level.keyword", include: "e.*", execution_hint: "map", shard_size: 10 };
    const response = await call("POST /discover/_search", {
      size: 0,
      timeout: "1000ms",
      terminate_after: 100_000,
      query: { bool: { filter: [] } },
      aggs: { suggestions: { terms } },
    });
    expect(response).toMatchObject({
      terminated_early: false,
      aggregations: { suggestions: { buckets: [{ key: "error", doc_count: 2 }] } },
    });
  });
});

it("Fluentd reloads the addresses of the nodes, and writes to each", async () => {
  const { nodes } = await call<{ nodes: Record<string, { http?: { publish_address: string } }> }>(
    "GET /_nodes/http",
  );
  const found = Object.values(nodes).flatMap(({ http }) =>
    http === undefined ? [] : [`http://${http.publish_address}`],
  );
  expect(found.toSorted()).toEqual(urls().toSorted());
  const body = jsonLines([{ index: { _index: "fluentd" } }, lines[0]]);
  for (const nodeUrl of found) {
    const headers = { "content-type": "application/x-ndjson" };
    const response = await send({ url: nodeUrl }, "POST /_bulk?refresh=true", body, headers);
    expect(response).toMatchObject({ status: 200, body: { errors: false } });
  }
  expect(await call("GET /fluentd/_count")).toMatchObject({ count: found.length });
});

it("Graylog reads the time range of an index, and sorts and counts by source", async () => {
  const analyzer = { analyzer_keyword: { tokenizer: "keyword", filter: "lowercase" } };
  const source = { type: "text", analyzer: "analyzer_keyword", fielddata: true };
  await call("PUT /graylog_0", {
    settings: { number_of_shards: 2, analysis: { analyzer } },
    mappings: {
      properties: { source, timestamp: { type: "date", format: "uuuu-MM-dd HH:mm:ss.SSS" } },
    },
  });
  const messages = lines.flatMap(({ [time]: at, host, message }) => [
    { index: {} },
    { timestamp: at.replace("T", " ").replace("Z", ""), source: `Web-${host}`, message },
  ]);
  await bulk("/graylog_0/_bulk", jsonLines(messages));
  const ends = { min: { min: { field: "timestamp" } }, max: { max: { field: "timestamp" } } };
  const aggs = { range: { filter: { exists: { field: "timestamp" } }, aggs: ends } };
  expect(
    await call("POST /graylog_0/_search?search_type=dfs_query_then_fetch", { size: 0, aggs }),
  ).toMatchObject({
    aggregations: { range: { min: { value: minuteMs(0) }, max: { value: minuteMs(3) } } },
  });
  const bySource = { sort: { source: "desc" }, aggs: { sources: { terms: { field: "source" } } } };
  expect(await call("POST /graylog_0/_search", bySource)).toMatchObject({
    hits: { hits: ["web-b", "web-b", "web-a", "web-a"].map((key) => ({ sort: [key] })) },
    aggregations: {
      sources: { buckets: ["web-a", "web-b"].map((key) => ({ key, doc_count: 2 })) },
    },
  });
});

it("Temporal's late write does not replace a newer state of a workflow", async () => {
  const at = (version: number): object => ({ _id: "order~1", version, version_type: "external" });
  const write = async (...actions: object[]): Promise<unknown> => {
    const headers = { "content-type": "application/x-ndjson" };
    const route = "POST /temporal_visibility_v1/_bulk?refresh=true";
    return (await send({ url: url() }, route, jsonLines(actions), headers)).body;
  };
  const running = [{ index: at(1_048_580) }, { ExecutionStatus: "Running" }];
  const completed = [{ index: at(1_048_600) }, { ExecutionStatus: "Completed" }];
  expect(await write(...completed, ...running)).toMatchObject({
    items: [{ index: { status: 201, _version: 1_048_600 } }, { index: { status: 409 } }],
  });
  expect(await call("GET /temporal_visibility_v1/_search")).toMatchObject({
    hits: { hits: [{ _source: { ExecutionStatus: "Completed" } }] },
  });
  expect(await write({ delete: at(1_048_700) }, ...running)).toMatchObject({
    items: [{ delete: { result: "deleted" } }, { index: { status: 409 } }],
  });
  expect(await call("GET /temporal_visibility_v1/_count")).toMatchObject({ count: 0 });
});
