/** Checks that new features name the missing step of an upgrade, and work after the last step. */
import { join } from "node:path";

import { runAdmin } from "../../support/admin-program.js";
import { send } from "../../support/node/http-requests.js";
import type { StartedNode, ProcessCluster } from "../../support/process-cluster.js";
import { eventually } from "../../support/processes.js";
import { untilGreen } from "../../support/node/cluster-requests.js";

type Server = Pick<StartedNode, "url">;
type Request = readonly [route: string, body?: object];

const patienceMs = 60_000;
const policy = { default_state: "kept", states: [{ name: "kept", actions: [], transitions: [] }] };
const putPolicy: Request = ["PUT /_plugins/_ism/policies/kept", { policy }];
const putStream: Request = ["PUT /_data_stream/events"];
const putTemplate: Request = [
  "PUT /_index_template/events",
  { index_patterns: ["events"], data_stream: {} },
];
const putRepository: Request = [
  "PUT /_snapshot/backups",
  { type: "fs", settings: { location: "backups" } },
];

/** @param at A master of this build. The others, including the leader, can run the old one. */
export async function requireUpgradeHints(cluster: ProcessCluster, at: number): Promise<void> {
  // Loggers store such a template even if they use no stream, and older releases accept it.
  await requireResponse(cluster.masterHttp(at), putTemplate, [200], "acknowledged");
  for (const request of [putRepository, putStream, putPolicy]) {
    // The status is 501 if the leader does not know the call.
    await requireResponse(cluster.masterHttp(at), request, [400, 501], "upgrade finish");
  }
}

/** After `upgrade finish`, a node of the old build would still take a stream for an alias. */
export async function requireNodeHint(cluster: ProcessCluster, oldNodeId: string): Promise<void> {
  await requireResponse(cluster.masterHttp(0), putStream, [400], oldNodeId);
}

/** Needs the template from {@link requireUpgradeHints}. Leaves no index. */
export async function requireNewFeatures(cluster: ProcessCluster): Promise<void> {
  const master = cluster.masterHttp(0);
  await requireResponse(master, putPolicy, [201], "kept");
  await requireResponse(master, putStream, [200], "acknowledged");
  await requireResponse(master, ["DELETE /_data_stream/events"], [200], "acknowledged");
}

async function requireResponse(
  server: Server,
  [route, body]: Request,
  statuses: readonly number[],
  part: string,
): Promise<void> {
  const response = await eventually(
    "the leader responds",
    async () => {
      const one = await send(server, route, body);
      return one.status === 503 ? undefined : one;
    },
    patienceMs,
  );
  const text = JSON.stringify(response.body);
  if (statuses.includes(response.status) && text.includes(part)) return;
  const expected = `${statuses.join(" or ")} with "${part}"`;
  throw new Error(`${route}: expected ${expected}, got ${response.status} ${text}`);
}

/** The first node runs this build, and the others release 0.7. Each has a primary of a new index. */
export async function requireNoIgnoredOptions(cluster: ProcessCluster): Promise<void> {
  const node = cluster.node(0);
  // Without this limit, a node may get no primary of the index.
  const limit = "routing.allocation.total_shards_per_node";
  const settings = {
    number_of_shards: 2 * cluster.nodes.length,
    number_of_replicas: 0,
    [limit]: 2,
  };
  await cluster.createIndex("versioned", { settings });
  const replicated = { number_of_replicas: 1, [limit]: null };
  await requireResponse(node, ["PUT /versioned/_settings", replicated], [200], "true");
  await untilGreen(cluster, "versioned");
  const results = new Set<string>();
  for (let id = 0; id < 40; id++) {
    const path = `/versioned/_doc/${id}`;
    const { status, body } = await send(node, `PUT ${path}?version=7&version_type=external`, {});
    const stored = await send<{ _version?: number }>(node, `GET ${path}`);
    const hasHint = JSON.stringify(body).includes("upgrade all data nodes");
    results.add(`${status} ${hasHint} ${stored.body._version}`);
  }
  const found = [...results].sort().join();
  if (found !== "201 false 7,503 true undefined") {
    const copies = JSON.stringify(
      (await send(node, "GET /_cat/shards/versioned?format=json")).body,
    );
    throw new Error(`writes with external versions gave ${found}; the copies are ${copies}`);
  }
  for (const option of ["terminate_after=1", "track_scores&sort=_id"])
    await requireResponse(
      node,
      [`GET /versioned/_search?${option}`],
      [200],
      "upgrade all data nodes",
    );
  await send(node, "DELETE /versioned");
  await cluster.createIndex("filtered", { mappings: { _source: { excludes: ["a"] } } });
  const file = join(cluster.directory, "filtered.ndjson");
  const exported = await runAdmin(
    "index",
    "export",
    "filtered",
    file,
    "--url",
    cluster.node(1).url,
  );
  if (exported.code !== 0)
    throw new Error(`an export through release 0.7 failed: ${exported.stderr}`);
  await send(node, "DELETE /filtered");
}
