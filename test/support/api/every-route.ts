/**
 * Starts a master's HTTP server, and requests each route of its OpenAPI document once, GET routes
 * first. The cluster state has an index, a recovering replica and templates. Tests validate the
 * responses against schemas.
 */
import { policySet, repositorySet, snapshotNode } from "../state/snapshot-commands.js";
import { AllocationSetup } from "./allocation-setup.js";
import { FakeSnapshots, storedIndex } from "./fake-snapshots.js";
import { HttpHarness } from "./http-harness.js";

export interface RouteResponse {
  /** Method and path template, such as `GET /{index}/_settings`. */
  readonly route: string;
  readonly status: number;
  /** Media type, without its parameters. */
  readonly type: string;
  readonly text: string;
}

/** The fields of the OpenAPI document that tests read. */
export interface OpenApiDocument {
  readonly openapi: string;
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: Readonly<Record<string, Readonly<Record<string, ResponseSchema>>>>;
}

export interface Operation {
  readonly summary?: string;
  readonly parameters?: readonly Readonly<Record<string, unknown>>[];
  readonly responses: Readonly<Record<string, ResponseSchema>>;
}

interface ResponseSchema {
  readonly $ref?: string;
  readonly content?: Readonly<Record<string, { readonly schema: object }>>;
}

/** Body of the index template `t1`. It includes the component template `part`. */
const template = { index_patterns: ["x*"], composed_of: ["part"], priority: 3 };

/** Values for the path parameters of GET routes. The index `logs` has the alias `all`. */
const parameterValues: Readonly<Record<string, string>> = {
  index: "logs",
  name: "all",
  nodes: "_all",
  nodeId: "_all",
  metrics: "_all",
  repository: "backups",
  snapshot: "s",
  task_id: "n1:1",
  metric: "_all",
  index_metric: "_all",
  indices: "logs",
  attribute: "zone",
  block: "write",
  alias: "all",
  id: "all",
  fields: "at", // The only field in `mapping`.
  thread_pool_patterns: "all",
};

/** Paths for the GET routes that need other values than `parameterValues`. */
const pathOverrides: Readonly<Record<string, string>> = {
  "/_index_template/{name}": "/_index_template/t1",
  "/_component_template/{name}": "/_component_template/part",
  "/_template/{name}": "/_template/old",
  "/_plugins/_sm/policies/{name}": "/_plugins/_sm/policies/daily",
  "/_plugins/_sm/policies/{name}/_explain": "/_plugins/_sm/policies/daily/_explain",
  "/_data_stream/{name}": "/_data_stream/*",
  "/_data_stream/{name}/_stats": "/_data_stream/*/_stats",
  "/_nodes/stats/{metric}/{index_metric}": "/_nodes/stats/indices/docs",
  "/_nodes/{nodeId}/stats/{metric}/{index_metric}": "/_nodes/_all/stats/indices/docs",
  "/_cluster/allocation/explain": "/_cluster/allocation/explain?include_yes_decisions=true",
};

const mapping = { properties: { at: { type: "date" } } };
const actions = [{ add: { index: "logs", alias: "more" } }, { remove_index: { index: "gone" } }];

type Write = readonly [route: string, path: string, body?: object];

/** Requests for all methods but GET. Later ones use or delete what earlier ones have created. */
const writes: readonly Write[] = [
  ["PUT /{index}", "/gone?wait_for_active_shards=0", { mappings: mapping }],
  ["POST /_aliases", "/_aliases", { actions }],
  ...["_alias", "_aliases"].flatMap((endpoint) =>
    ["PUT", "POST", "DELETE"].map(
      (method) => [`${method} /{index}/${endpoint}/{name}`, `/logs/${endpoint}/one`] as const,
    ),
  ),
  ["PUT /_alias", "/_alias", { index: "logs", alias: "two" }],
  ...["_alias", "_aliases"].flatMap(
    (endpoint) =>
      [
        [`PUT /${endpoint}/{name}`, `/${endpoint}/two`, { index: "logs" }],
        [`POST /${endpoint}/{name}`, `/${endpoint}/two`, { index: "logs" }],
        [`PUT /{index}/${endpoint}`, `/logs/${endpoint}`, { alias: "two" }],
      ] as const,
  ),
  ...["_mapping", "_mappings"].flatMap((endpoint) =>
    ["PUT", "POST"].map(
      (method) => [`${method} /{index}/${endpoint}`, `/logs/${endpoint}`, mapping] as const,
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
  ...["_flush", "_flush/synced", "_refresh"].flatMap((endpoint) => [
    [`POST /${endpoint}`, `/${endpoint}`] as const,
    [`POST /{index}/${endpoint}`, `/logs/${endpoint}`] as const,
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

function snapshotWrites(policySeqNo: number): readonly Write[] {
  const repository = { type: "fs", settings: { location: "other" } };
  const policies = "/_plugins/_sm/policies";
  const policy = {
    creation: { schedule: { cron: { expression: "0 8 * * *" } } },
    snapshot_config: { repository: "backups" },
  };
  const condition = `if_seq_no=${policySeqNo}&if_primary_term=1`;
  return [
    ["PUT /_snapshot/{repository}", "/_snapshot/other", repository],
    ["POST /_snapshot/{repository}", "/_snapshot/other", repository],
    ["POST /_snapshot/{repository}/_verify", "/_snapshot/other/_verify"],
    ["POST /_snapshot/{repository}/_cleanup", "/_snapshot/other/_cleanup"],
    ["DELETE /_snapshot/{repository}", "/_snapshot/other"],
    ["DELETE /_snapshot/{repository}/{snapshot}", "/_snapshot/backups/none*"],
    ["PUT /_snapshot/{repository}/{snapshot}", "/_snapshot/backups/a", { indices: "none*" }],
    ["POST /_snapshot/{repository}/{snapshot}", "/_snapshot/backups/b", { indices: "none*" }],
    [
      "POST /_snapshot/{repository}/{snapshot}/_restore",
      "/_snapshot/backups/s/_restore",
      { rename_pattern: "logs", rename_replacement: "restored" },
    ],
    [`POST ${policies}/{name}`, `${policies}/other`, policy],
    [`PUT ${policies}/{name}`, `${policies}/daily?${condition}`, policy],
    [`POST ${policies}/{name}/_stop`, `${policies}/daily/_stop`],
    [`POST ${policies}/{name}/_start`, `${policies}/daily/_start`],
    [`DELETE ${policies}/{name}`, `${policies}/daily`],
  ];
}

const ism = "/_plugins/_ism";
const lifecyclePolicy = {
  policy: {
    default_state: "kept",
    states: [{ name: "kept", actions: [{ replica_count: { number_of_replicas: 1 } }] }],
  },
};

const lifecycleWrites: readonly Write[] = [
  [`PUT ${ism}/policies/{name}`, `${ism}/policies/other`, lifecyclePolicy],
  [`POST ${ism}/simulate`, `${ism}/simulate`, { policy_id: "other", indices: ["logs"] }],
  [`POST ${ism}/add/{index}`, `${ism}/add/logs`, { policy_id: "other" }],
  [`POST ${ism}/change_policy/{index}`, `${ism}/change_policy/logs`, { policy_id: "all" }],
  [`POST ${ism}/explain`, `${ism}/explain`],
  [`POST ${ism}/explain/{index}`, `${ism}/explain/logs`],
  [`POST ${ism}/retry/{index}`, `${ism}/retry/logs`],
  [`POST ${ism}/remove/{index}`, `${ism}/remove/logs`],
  [`DELETE ${ism}/policies/{name}`, `${ism}/policies/other`],
  ["PUT /_data_stream/{name}", "/_data_stream/events"],
  ["DELETE /_data_stream/{name}", "/_data_stream/events"],
];

/** A new stream does not wait for shards that cannot be allocated. */
const streamTemplate = {
  index_patterns: ["events"],
  data_stream: {},
  template: { settings: { "index.routing.allocation.enable": "none" } },
};

/** Adds a repository, a snapshot and a policy. Returns the sequence number of the policy. */
function addSnapshots({ controlPlane, deps }: HttpHarness): number {
  const fake = new FakeSnapshots(controlPlane.state.clusterUuid);
  fake.add("s", [storedIndex("logs")]);
  deps.leaderQueries.leaderSnapshots = fake.leader;
  controlPlane.accept(snapshotNode("n3"));
  controlPlane.accept(repositorySet({ name: "backups" }));
  controlPlane.accept(policySet({ name: "daily", repository: "backups" }));
  return controlPlane.state.version;
}

export async function requestEveryRoute(): Promise<{
  readonly document: OpenApiDocument;
  readonly responses: readonly RouteResponse[];
}> {
  const server = new HttpHarness();
  await server.start();
  const send = async (route: string, path: string, body?: object): Promise<RouteResponse> => {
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
    const zoneSettings = {
      [`${awareness}.attributes`]: "zone",
      [`${awareness}.force.zone.values`]: "a,b",
    };
    server.controlPlane.accept({ kind: "cluster.settings", changes: zoneSettings });
    // These responses are not returned, so `route` needs only the method.
    await send("PUT ", "/_component_template/part", { template: { settings: {} } });
    await send("PUT ", "/_index_template/t1", template);
    await send("PUT ", "/_template/old", { index_patterns: ["y*"] });
    await send("PUT ", "/_index_template/events", streamTemplate);
    await send("PUT ", `${ism}/policies/all`, lifecyclePolicy);
    const logsBody = {
      settings: { number_of_shards: 2, number_of_replicas: 1 },
      aliases: { all: {} },
    };
    await send("PUT ", "/logs?wait_for_active_shards=0", { ...logsBody, mappings: mapping });
    const setup = new AllocationSetup(server.controlPlane);
    setup.startPrimary("logs");
    setup.assign("logs", 1, "n2"); // The replica of shard 0, which stays in recovery.
    const allWrites = [...writes, ...snapshotWrites(addSnapshots(server)), ...lifecycleWrites];
    const document = JSON.parse((await send("GET ", "/_openapi.json")).text) as OpenApiDocument;
    const responses: RouteResponse[] = [];
    for (const path of Object.keys(document.paths)) {
      if (document.paths[path]?.["get"] === undefined) continue;
      const filledPath =
        pathOverrides[path] ??
        path.replace(/\{(\w+)\}/g, (_, name: string) => parameterValues[name] ?? "");
      responses.push(await send(`GET ${path}`, `${filledPath}${queryFor(path)}`));
    }
    // Adds dangling indices only now: with them, `GET /_dangling` returns fields that are
    // missing from the types of the OpenSearch client.
    server.reportDanglingIndex("lost", "n1");
    server.reportDanglingIndex("stray", "n2");
    for (const write of allWrites) responses.push(await send(...write));
    return { document, responses };
  } finally {
    await server.stop();
  }
}

/** Selects JSON for the `_cat` tables, and a short sampling time for the hot threads routes. */
function queryFor(path: string): string {
  if (path.startsWith("/_cat/")) return "?format=json";
  return /hot_?threads$/.test(path) ? "?interval=1ms" : "";
}
