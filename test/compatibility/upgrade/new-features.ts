/** Checks that new features name the missing step of an upgrade, and work after the last step. */
import { send } from "../../support/node/http-requests.js";
import type { StartedNode, ProcessCluster } from "../../support/process-cluster.js";
import { eventually } from "../../support/processes.js";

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
