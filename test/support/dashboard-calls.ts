/**
 * The HTTP requests of two web UIs for OpenSearch, elasticvue 1 and cerebro 0.9, with the response
 * fields that they read. An end-to-end test replays them in order, on a cluster with a node `n1`.
 * The requests create an index and a template, both named `made`.
 */

type FieldType = "string" | "number" | "object" | "boolean" | "string or null";
/** Expected types by dotted path in the response. `*` matches every key or list item. */
type FieldTypes = Readonly<Record<string, FieldType>>;

interface DashboardCall {
  /** Method and path, such as `GET /_nodes`. */
  readonly request: string;
  readonly body?: object;
  readonly fields?: FieldTypes;
  /** Default: 200. */
  readonly status?: number;
}

// `sc` is `segments.count`, and `cd` is `creation.date`.
const indexColumns = "index,health,status,uuid,pri,rep,docs.count,store.size,sc,cd";
const shardColumns = "index,shard,prirep,state,node,docs,store,ip,unassigned.reason";
const nodeColumns =
  "ip,id,name,heap.percent,heap.current,heap.max,ram.percent,ram.current,ram.max,node.role," +
  "master,cpu,load_1m,load_5m,load_15m,disk.used_percent,disk.used,disk.total";
const createIndexBody = { settings: { number_of_shards: "1", number_of_replicas: "1" } };
const acknowledged: FieldTypes = { acknowledged: "boolean" };

const elasticvue: readonly DashboardCall[] = [
  { request: "GET /", fields: { "version.number": "string", cluster_name: "string" } },
  {
    request: "POST /_search",
    body: { size: 0 },
    fields: { "hits.total.value": "number", "hits.hits": "object" },
  },
  { request: "GET /_cluster/health", fields: { status: "string", number_of_nodes: "number" } },
  {
    request: "GET /_cluster/stats",
    fields: {
      status: "string",
      "nodes.count.total": "number",
      "nodes.count.master": "number",
      "nodes.count.data": "number",
      "indices.count": "number",
      "indices.shards.total": "number",
      "indices.shards.primaries": "number",
      "indices.docs.count": "number",
      "indices.store.size_in_bytes": "number",
    },
  },
  { request: "PUT /made", body: createIndexBody, fields: acknowledged },
  {
    request: `GET /_cat/indices/?h=${indexColumns}&bytes=b`,
    fields: { "*.index": "string", "*.pri": "string", "*.cd": "string", "*.sc": "string or null" },
  },
  { request: "GET /_cat/indices/ma*?h=index", fields: { "*.index": "string" } },
  {
    request: `GET /_cat/shards/?h=${shardColumns}`,
    fields: { "*.index": "string", "*.shard": "string", "*.node": "string or null" },
  },
  {
    request: `GET /_cat/nodes?h=${nodeColumns}&full_id=true`,
    fields: { "*.id": "string", "*.master": "string", "*.node.role": "string" },
  },
  {
    request: "GET /_nodes",
    fields: { "nodes.*.name": "string", "nodes.*.version": "string", "nodes.*.roles": "object" },
  },
  { request: "GET /_cat/recovery?s=start_time_millis:desc" },
  {
    request: "GET /_recovery",
    fields: { "*.shards.*.stage": "string", "*.shards.*.index.size.percent": "string" },
  },
  { request: "GET /_template" },
  { request: "GET /_index_template", fields: { index_templates: "object" } },
  { request: "GET /_snapshot" },
  { request: "GET /_snapshot/none/_all", status: 404 },
  { request: "HEAD /made" },
  { request: "PUT /made/_alias/other", fields: acknowledged },
  { request: "GET /made/_alias", fields: { "made.aliases.other": "object" } },
  { request: "DELETE /made/_alias/other", fields: acknowledged },
  { request: "GET /made", fields: { "made.settings.index.uuid": "string" } },
  { request: "GET /made/_stats", fields: { "indices.made.total.docs.count": "number" } },
  { request: "GET /made/_settings", fields: { "made.settings.index": "object" } },
  {
    request: "PUT /made/_settings",
    body: { "index.refresh_interval": "5s" },
    fields: acknowledged,
  },
  { request: "POST /_cluster/reroute", body: { commands: [] }, fields: acknowledged },
  { request: "POST /made/_close", fields: acknowledged },
  { request: "POST /made/_open", fields: acknowledged },
  { request: "DELETE /made", fields: acknowledged },
];

const nodeStatsFields: FieldTypes = {
  "nodes.*.name": "string",
  "nodes.*.host": "string",
  "nodes.*.jvm.mem.heap_used_in_bytes": "number",
  "nodes.*.jvm.mem.heap_committed_in_bytes": "number",
  "nodes.*.jvm.mem.heap_max_in_bytes": "number",
  "nodes.*.jvm.mem.heap_used_percent": "number",
  "nodes.*.jvm.mem.heap_used": "string",
  "nodes.*.jvm.mem.heap_max": "string",
  "nodes.*.jvm.uptime_in_millis": "number",
  "nodes.*.process.cpu.percent": "number",
  "nodes.*.os.cpu.percent": "number",
  "nodes.*.fs.total.total_in_bytes": "number",
  "nodes.*.fs.total.free_in_bytes": "number",
};

const cerebro: readonly DashboardCall[] = [
  { request: "PUT /made", body: createIndexBody, fields: acknowledged },
  {
    request: "GET /_cluster/state/master_node,routing_table,blocks",
    fields: {
      master_node: "string",
      "routing_table.indices.*.shards.0": "object",
      "routing_table.indices.*.shards.*.*.state": "string",
      blocks: "object",
    },
  },
  { request: "GET /_nodes/stats/jvm,fs,os,process?human=true", fields: nodeStatsFields },
  {
    request: "GET /_stats/docs,store?ignore_unavailable=true",
    fields: {
      "_all.primaries.docs.count": "number",
      "indices.*.primaries.docs.count": "number",
      "indices.*.total.store.size_in_bytes": "number",
    },
  },
  { request: "GET /_cluster/settings", fields: { persistent: "object", transient: "object" } },
  { request: "GET /_aliases", fields: { "*.aliases": "object" } },
  {
    request: "GET /_cluster/health",
    fields: {
      cluster_name: "string",
      status: "string",
      number_of_nodes: "number",
      active_primary_shards: "number",
      active_shards: "number",
      relocating_shards: "number",
      initializing_shards: "number",
      unassigned_shards: "number",
    },
  },
  {
    request: "GET /_nodes/_all/os,jvm?human=true",
    fields: { "nodes.*.version": "string", "nodes.*.os.available_processors": "number" },
  },
  { request: "GET /_cat/master?format=json", fields: { "*.id": "string" } },
  { request: "GET /_cat/nodes?format=json", fields: { "*.name": "string" } },
  {
    request: "GET /_cat/indices?format=json",
    fields: { "*.index": "string", "*.status": "string" },
  },
  { request: "GET /_nodes/transport", fields: { "nodes.*.name": "string" } },
  { request: "GET /_cluster/state/blocks", fields: { cluster_name: "string", blocks: "object" } },
  {
    request: "GET /made/_stats?level=shards&human=true",
    fields: { "indices.made.shards.0.*.routing.node": "string" },
  },
  { request: "GET /made/_recovery?active_only=true&human=true" },
  { request: "GET /_nodes/n1/stats?human", fields: { "nodes.n1.name": "string" } },
  {
    request: "GET /_cluster/state/metadata/made?human=true",
    fields: {
      "metadata.indices.made.mappings": "object",
      "metadata.indices.made.settings": "object",
    },
  },
  { request: "GET /_mapping", fields: { "*.mappings": "object" } },
  {
    request: "GET /made/_settings?flat_settings=true&include_defaults=true",
    fields: { "made.settings": "object", "made.defaults": "object" },
  },
  {
    request: "GET /_cluster/settings?flat_settings=true&include_defaults=true",
    fields: { defaults: "object" },
  },
  {
    request: "PUT /_cluster/settings",
    body: { transient: { cluster: { routing: { allocation: { enable: "all" } } } } },
    fields: acknowledged,
  },
  {
    request: "POST /_aliases",
    body: { actions: [{ add: { index: "made", alias: "other" } }] },
    fields: acknowledged,
  },
  {
    request: "PUT /_template/made",
    body: { order: 0, index_patterns: ["made-*"], settings: {}, mappings: {}, aliases: {} },
    fields: acknowledged,
  },
  { request: "GET /_template", fields: { "*.index_patterns": "object" } },
  { request: "DELETE /_template/made", fields: acknowledged },
  { request: "DELETE /made", fields: acknowledged },
];

export const dashboardCalls: Readonly<Record<string, readonly DashboardCall[]>> = {
  elasticvue,
  cerebro,
};

/** Sends a request as the dashboards do. Returns a message for each wrong status or field type. */
export async function replayDashboardCall(
  url: string,
  call: DashboardCall,
): Promise<readonly string[]> {
  const { request, body, fields = {}, status = 200 } = call;
  const [method = "", path = ""] = request.split(" ");
  const headers = { accept: "application/json", "content-type": "application/json" };
  const bodyOption = body === undefined ? {} : { body: JSON.stringify(body) };
  const response = await fetch(`${url}${path}`, { method, headers, ...bodyOption });
  const text = await response.text();
  if (response.status !== status) return [`${request}: status ${String(response.status)}: ${text}`];
  const json: unknown = text === "" ? undefined : JSON.parse(text);
  return Object.entries(fields).flatMap(([field, type]) => {
    const found = valuesAt(json, partsOf(field));
    const wrong = found.filter((item) => !hasType(item, type));
    const wrongTexts = found.length === 0 ? ["nothing"] : wrong.map((item) => JSON.stringify(item));
    return wrongTexts.map((actual) => `${request}: ${field} is ${actual}, not a ${type}`);
  });
}

function hasType(value: unknown, type: FieldType): boolean {
  if (type === "string or null") return value === null || typeof value === "string";
  return typeof value === type && value !== null;
}

/** Splits a path at its dots. The `_cat` column `node.role` is one key that contains a dot. */
function partsOf(field: string): readonly string[] {
  const [first = "", ...others] = field.split(".");
  const isCatNodeColumn = field.startsWith("*.node.");
  return isCatNodeColumn ? [first, others.join(".")] : [first, ...others];
}

/** Returns each value that the path matches. A missing field gives `undefined`. */
function valuesAt(value: unknown, [name, ...others]: readonly string[]): readonly unknown[] {
  if (name === undefined) return [value];
  if (typeof value !== "object" || value === null) return [undefined];
  const children = value as Readonly<Record<string, unknown>>;
  const chosen = name === "*" ? Object.values(children) : [children[name]];
  return chosen.flatMap((item) => valuesAt(item, others));
}
