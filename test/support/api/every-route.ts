/**
 * Requests every route of the OpenAPI document once, reads before writes. The server uses a fake
 * control plane with indices, recovering copies and templates.
 */
import type { Command } from "../../../src/state/commands.js";
import { HttpWrites } from "./http-writes.js";

export interface Answered {
  /** As `GET /{index}/_settings`. */
  readonly route: string;
  readonly status: number;
  /** Media type, without its parameters. */
  readonly type: string;
  readonly text: string;
}

/** The fields of the OpenAPI document that tests read. */
export interface Document {
  readonly openapi: string;
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: Readonly<Record<string, Readonly<Record<string, ResponseOf>>>>;
}

export interface Operation {
  readonly summary?: string;
  readonly parameters?: readonly Readonly<Record<string, unknown>>[];
  readonly requestBody?: object;
  readonly responses: Readonly<Record<string, ResponseOf>>;
}

interface ResponseOf {
  readonly $ref?: string;
  readonly content?: Readonly<Record<string, { readonly schema: object }>>;
}

const template = { index_patterns: ["x*"], composed_of: ["part"], priority: 3 };

/** Default values of path parameters. */
const parts: Readonly<Record<string, string>> = {
  index: "logs",
  name: "all",
  nodes: "_all",
  nodeId: "_all",
  metrics: "_all",
  repository: "_all",
  snapshot: "s",
  task_id: "n1:1",
  metric: "_all",
  index_metric: "_all",
  indices: "logs",
  attribute: "zone",
  block: "write",
  alias: "all",
  id: "all",
  fields: "at",
  thread_pool_patterns: "all",
};

/** Paths that need other values than the defaults. */
const reads: Readonly<Record<string, string>> = {
  "/_index_template/{name}": "/_index_template/t1",
  "/_component_template/{name}": "/_component_template/part",
  "/_template/{name}": "/_template/old",
  "/_data_stream/{name}": "/_data_stream/*",
  "/_data_stream/{name}/_stats": "/_data_stream/*/_stats",
  "/_nodes/stats/{metric}/{index_metric}": "/_nodes/stats/indices/docs",
  "/_nodes/{nodeId}/stats/{metric}/{index_metric}": "/_nodes/_all/stats/indices/docs",
  "/_cluster/allocation/explain": "/_cluster/allocation/explain?include_yes_decisions=true",
};

const mapping = { properties: { at: { type: "date" } } };
const actions = [{ add: { index: "logs", alias: "more" } }, { remove_index: { index: "gone" } }];

/** [route, path, body], in this order. */
const writes: readonly (readonly [route: string, path: string, body?: object])[] = [
  ["PUT /{index}", "/gone?wait_for_active_shards=0", { mappings: mapping }],
  ["POST /_aliases", "/_aliases", { actions }],
  ...["_alias", "_aliases"].flatMap((word) =>
    ["PUT", "POST", "DELETE"].map(
      (method) => [`${method} /{index}/${word}/{name}`, `/logs/${word}/one`] as const,
    ),
  ),
  ["PUT /_alias", "/_alias", { index: "logs", alias: "two" }],
  ...["_alias", "_aliases"].flatMap(
    (word) =>
      [
        [`PUT /${word}/{name}`, `/${word}/two`, { index: "logs" }],
        [`POST /${word}/{name}`, `/${word}/two`, { index: "logs" }],
        [`PUT /{index}/${word}`, `/logs/${word}`, { alias: "two" }],
      ] as const,
  ),
  ...["_mapping", "_mappings"].flatMap((word) =>
    ["PUT", "POST"].map(
      (method) => [`${method} /{index}/${word}`, `/logs/${word}`, mapping] as const,
    ),
  ),
  ["PUT /{index}/_settings", "/logs/_settings", { "index.blocks.write": true }],
  ["PUT /_settings", "/_settings", { "index.blocks.write": null }],
  ["POST /{index}/_close", "/logs/_close"],
  ["POST /{index}/_open", "/logs/_open?wait_for_active_shards=0"],
  ["PUT /{index}/_block/{block}", "/logs/_block/write"],
  ["POST /{index}/_rollover/{newIndex}", "/all/_rollover/logs-2?wait_for_active_shards=0"],
  ["POST /{index}/_rollover", "/all/_rollover?dry_run=true"],
  ["POST /_index_template/_simulate", "/_index_template/_simulate", { ...template, priority: 4 }],
  ["POST /_index_template/_simulate/{name}", "/_index_template/_simulate/t1"],
  ["POST /_index_template/_simulate_index/{name}", "/_index_template/_simulate_index/x1"],
  ...["PUT", "POST"].flatMap(
    (method) =>
      [
        [`${method} /_component_template/{name}`, "/_component_template/p2", { template: {} }],
        [`${method} /_index_template/{name}`, "/_index_template/t2", { index_patterns: ["z*"] }],
        [`${method} /_template/{name}`, "/_template/o2", { index_patterns: ["z*"] }],
      ] as const,
  ),
  ["DELETE /_index_template/{name}", "/_index_template/t2"],
  ["DELETE /_component_template/{name}", "/_component_template/p2"],
  ["DELETE /_template/{name}", "/_template/o2"],
  [
    "PUT /_cluster/settings",
    "/_cluster/settings",
    { persistent: { "cluster.routing.allocation.enable": "all" } },
  ],
  ["POST /_cluster/reroute", "/_cluster/reroute?explain=true", { commands: [] }],
  [
    "POST /_cluster/voting_config_exclusions",
    "/_cluster/voting_config_exclusions?node_names=master-1",
  ],
  [
    "POST /_cluster/voting_config_exclusions/{node_name}",
    "/_cluster/voting_config_exclusions/master-1",
  ],
  ["DELETE /_cluster/voting_config_exclusions", "/_cluster/voting_config_exclusions"],
  [
    "PUT /_cluster/decommission/awareness/{attribute}/{value}",
    "/_cluster/decommission/awareness/zone/a",
  ],
  ["DELETE /_cluster/decommission/awareness", "/_cluster/decommission/awareness"],
  [
    "PUT /_cluster/routing/awareness/{attribute}/weights",
    "/_cluster/routing/awareness/zone/weights",
    { weights: { a: "1" }, _version: -1 },
  ],
  [
    "DELETE /_cluster/routing/awareness/{attribute}/weights",
    "/_cluster/routing/awareness/zone/weights",
    { _version: -1 },
  ],
  [
    "DELETE /_cluster/routing/awareness/weights",
    "/_cluster/routing/awareness/weights",
    { _version: -1 },
  ],
  [
    "POST /_cluster/allocation/explain",
    "/_cluster/allocation/explain?include_yes_decisions=true",
    { index: "logs", shard: 1, primary: true },
  ],
  ["POST /_search", "/_search", { size: 0 }],
  ...["_flush", "_flush/synced", "_refresh"].flatMap((word) => [
    [`POST /${word}`, `/${word}`] as const,
    [`POST /{index}/${word}`, `/logs/${word}`] as const,
  ]),
  ["POST /_dangling/{index_uuid}", "/_dangling/lost?accept_data_loss=true"],
  ["DELETE /_dangling/{index_uuid}", "/_dangling/stray-uuid?accept_data_loss=true"],
  ["POST /_nodes/reload_secure_settings", "/_nodes/reload_secure_settings"],
  ["POST /_nodes/{nodeId}/reload_secure_settings", "/_nodes/_all/reload_secure_settings", {}],
  ["POST /_tasks/_cancel", "/_tasks/_cancel"],
  ["POST /_tasks/{task_id}/_cancel", "/_tasks/n1:1/_cancel"],
  ["DELETE /{index}", "/logs"],
  ["POST /{index}/_undelete", "/logs/_undelete?without_aliases=true"],
];

export async function askEveryRoute(): Promise<{
  readonly document: Document;
  readonly answers: readonly Answered[];
}> {
  const server = new HttpWrites();
  await server.start();
  const ask = async (route: string, path: string, body?: object): Promise<Answered> => {
    const [method = ""] = route.split(" ");
    const response = await fetch(`http://127.0.0.1:${String(server.port)}${path}`, {
      method,
      ...(body && { headers: { "content-type": "application/json" }, body: JSON.stringify(body) }),
    });
    const [type = ""] = (response.headers.get("content-type") ?? "").split(";");
    return { route, status: response.status, type, text: await response.text() };
  };
  try {
    const awareness = "cluster.routing.allocation.awareness";
    const zones = {
      [`${awareness}.attributes`]: "zone",
      [`${awareness}.force.zone.values`]: "a,b",
    };
    server.controlPlane.accept({ kind: "cluster.settings", changes: zones });
    await ask("PUT ", "/_component_template/part", { template: { settings: {} } });
    await ask("PUT ", "/_index_template/t1", template);
    await ask("PUT ", "/_template/old", { index_patterns: ["y*"] });
    const index = {
      settings: { number_of_shards: 2, number_of_replicas: 1 },
      aliases: { all: {} },
    };
    await ask("PUT ", "/logs?wait_for_active_shards=0", { ...index, mappings: mapping });
    startCopies(server);
    const document = JSON.parse((await ask("GET ", "/_openapi.json")).text) as Document;
    const answers: Answered[] = [];
    for (const path of Object.keys(document.paths)) {
      if (document.paths[path]?.["get"] === undefined) continue;
      const filled =
        reads[path] ?? path.replace(/\{(\w+)\}/g, (_, name: string) => parts[name] ?? "");
      answers.push(await ask(`GET ${path}`, `${filled}${queryFor(path)}`));
    }
    // Our list of dangling indices has more fields than the types of OpenSearch's client.
    server.showDangling("lost", "n1");
    server.showDangling("stray", "n2");
    for (const one of writes) answers.push(await ask(...one));
    return { document, answers };
  } finally {
    await server.stop();
  }
}

function queryFor(path: string): string {
  if (path.startsWith("/_cat/")) return "?format=json";
  return /hot_?threads$/.test(path) ? "?interval=1ms" : "";
}

/** Gives shard 0 a started primary and a replica that recovers from it. */
function startCopies({ controlPlane }: HttpWrites): void {
  const uuid = (): string => controlPlane.state.indices.get("logs")?.uuid ?? "";
  const assign = (nodeId: string, slot: number, source: "empty" | "peer"): void => {
    const record = controlPlane.state.indices.get("logs")?.shards[0];
    const ref = { indexName: "logs", indexUuid: uuid(), shard: 0, slot };
    const command: Command = {
      kind: "shard.assign",
      epoch: 0,
      reason: "test",
      plan: "",
      origin: "operator",
      assignments: [
        {
          ...ref,
          nodeId,
          allocationId: `logs-${nodeId}`,
          action: "assign",
          source,
          expectedShardVersion: record?.version ?? 0,
        },
      ],
    };
    controlPlane.accept(command);
  };
  assign("n1", 0, "empty");
  const started = { indexName: "logs", indexUuid: uuid(), shard: 0, allocationId: "logs-n1" };
  controlPlane.accept({ kind: "shard.started", items: [{ ...started, primaryTerm: 0 }] });
  assign("n2", 1, "peer");
}
