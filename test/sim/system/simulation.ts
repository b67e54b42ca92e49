/**
 * The mode `system`: the real controller, placement, findings, rollout and reference nodes under
 * faults, with a careless operator. The masters are one state in memory, whose leader changes.
 */
import { createHash } from "node:crypto";

import { featureVersionMax } from "../../../src/state/versions.js";
import { SimulatedCluster } from "../../support/devnode/simulated-cluster.js";
import type { Outcome, SimMode } from "../mode.js";
import { chance, exponential, pick, streamOf } from "../seeded.js";
import { checkStatus, claimActions, requiredOfClaims } from "./claims.js";
import { drawSystem, type SystemConfig } from "./config.js";
import { massLossDelayMs } from "./delays.js";
import { faultActions } from "./faults.js";
import { lostDocuments, openWork } from "./final-check.js";
import { operatorActions, requiredOfOperator, rolloutOf } from "./operator.js";
import { type Action, Scene, stepOf } from "./scene.js";

const actions: Readonly<Record<string, Action>> = {
  ...operatorActions,
  ...faultActions,
  ...claimActions,
};
/** Checks and the requests that they need are more frequent than the other steps. */
const kinds = [
  ...Object.keys(actions),
  ...Object.keys(claimActions),
  ...["CreateIndex", "CreateIndex", "SetNodeIntent", "SetNodeIntent", "destroyEmptyNodes"],
];
const roundMs = 10_000;
const roundsCountMax = 100;

export const systemMode: SimMode = {
  name: "system",
  draw: (seed) => drawSystem(seed, kinds),
  simulate,
  required: [
    ...requiredOfOperator,
    ...requiredOfClaims,
    "claim: delayed",
    "copy rebuilt after its delay",
    "node restarted by a rollout",
    "backup restored",
    "write with old routing",
  ],
  largeSeedsCount: 300,
};

async function simulate(seed: number, dropped: ReadonlySet<number>): Promise<Outcome> {
  const { config, plan } = drawSystem(seed, kinds);
  const scene = await openScene(seed, config);
  const { cluster, findings, coverage, timeline } = scene;
  const pass = (ms: number): Promise<boolean> =>
    cluster.clock.passUntil(() => findings.isFailed(), ms);
  const startMs = scene.nowMs;
  writeUntil(scene, seed, startMs + config.stormMs);
  for (const fault of plan.faults.filter(({ no }) => !dropped.has(no))) {
    if (await pass(Math.max(0, startMs + fault.atMs - scene.nowMs))) break;
    scene.run(fault.kind, () => actions[fault.kind]?.(scene, stepOf(fault)));
    if (fault.no % 3 === 0) scene.run("status", () => checkStatus(scene));
    for (const text of cluster.rivals()) findings.add("one primary", text);
  }
  if (!findings.isFailed()) await settle(scene, seed, pass);
  for (const text of findings.isFailed() ? [] : lostDocuments(scene))
    findings.add("documents", text);
  rolloutOf(scene)?.kill();
  scene.monitor.close();
  return {
    violation: findings.first,
    traceHash: createHash("sha256").update(timeline.join("\n")).digest("hex").slice(0, 16),
    simulatedMs: scene.nowMs,
    eventsCount: timeline.length + cluster.plane.proposed.length,
    counts: coverage.counts,
    timeline,
  };
}

async function openScene(seed: number, config: SystemConfig): Promise<Scene> {
  const cluster = await SimulatedCluster.withNodes(seed, 0);
  const { clock, plane } = cluster;
  // Times in the state are whole numbers.
  clock.wallMs = () => 1_700_000_000_000 + Math.floor(clock.monotonicMs());
  plane.useClock(clock);
  plane.cluster.isThorough = false;
  const scene = new Scene(cluster, config);
  scene.coverage.count("command: cluster.init");
  watch(scene);
  await scene.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  const changes = {
    "cluster.routing.allocation.mass_loss_delay": `${String(massLossDelayMs)}ms`,
    ...(config.hasZones && { "cluster.routing.allocation.awareness.attributes": "zone" }),
  };
  await scene.propose({ kind: "cluster.settings", changes });
  for (const nodeId of scene.machines.ids) scene.machines.start(nodeId);
  await clock.pass(3000);
  return scene;
}

function watch(scene: Scene): void {
  const { plane } = scene.cluster;
  plane.watch(undefined, {
    onDelta: (delta) => {
      scene.coverage.count(`command: ${plane.proposed.at(-1)?.kind ?? ""}`);
      scene.delays.onDelta(delta);
      for (const change of delta.changes) {
        if (change.kind === "node")
          scene.note(`  ${change.nodeId} is ${change.after?.status ?? "gone"}`);
        if (change.kind !== "move") continue;
        const { indexName, shard, event, allocationId, fromNode, toNode, reason } = change.after;
        const copy = `${indexName}/${String(shard)} ${allocationId.replace(/-+$/, "")}`;
        scene.note(`  ${copy} ${event} ${fromNode}>${toNode}: ${reason}`);
      }
    },
    onSnapshot: () => undefined,
    onEnd: () => undefined,
  });
}

/** Half of the writes go to any copy that acts as a primary, as with an old routing table. */
function writeUntil(scene: Scene, seed: number, endMs: number): void {
  const { cluster, machines, config } = scene;
  const random = streamOf(seed, "writes");
  const writeAnywhere = async (id: string): Promise<void> => {
    const node = cluster.node(pick(random, machines.ids));
    const acting = node.heldShards().filter(({ actingTerm }) => actingTerm !== undefined);
    if (acting.length === 0) return;
    const { indexName, indexUuid, shard } = pick(random, acting);
    const request = {
      index_name: indexName,
      index_uuid: indexUuid,
      shard_id: shard,
      document_id: id,
      body: Buffer.from("x"),
    };
    const isDone = await node.handle("PutDocument", request).then(
      () => true,
      () => false,
    );
    if (!isDone) return;
    cluster.acknowledged.set(`${indexUuid}/${String(shard)}/${id}`, {
      indexUuid,
      shard,
      id,
      body: "x",
    });
    scene.coverage.count("write with old routing");
  };
  scene.run("clients", async () => {
    for (let count = 1; scene.nowMs < endMs; count += 1) {
      const id = `d${String(count)}`;
      const place = chance(random, 0.5) ? scene.someShard(random) : undefined;
      scene.run("write", () =>
        place
          ? cluster.write(place.index.name, place.shard.number, { id, body: "x" })
          : writeAnywhere(id),
      );
      await scene.wait(exponential(random, config.writeEveryMs));
    }
  });
}

function loseDuringCreation(scene: Scene, nodeId: string): void {
  const { machines } = scene;
  machines.dead.add(nodeId);
  scene.run("the last loss", () => machines.cutOff([nodeId], 3000));
  scene.run("the last loss", async () => {
    const settings = { number_of_shards: 3, number_of_replicas: 2 };
    await scene.call("CreateIndex", { index_name: "last", settings, wait_for_active_shards: 0 });
    machines.crash(nodeId);
  });
}

function tend(scene: Scene, round: number, removedId: string): void {
  const { machines } = scene;
  for (const nodeId of machines.ids) machines.start(nodeId);
  if (round === 6) rolloutOf(scene)?.kill();
  if (round % 12 === 0) scene.run("retry", () => scene.call("RetryFailed", {}));
  if (round === 12 && machines.dead.has(removedId)) {
    scene.run("removal", () => scene.call("RemoveNode", { node_id: removedId }));
  }
  scene.run("status", () => checkStatus(scene));
}

/** In half of the runs, a node dies for good while an index is created. The operator only retries. */
async function settle(
  scene: Scene,
  seed: number,
  pass: (ms: number) => Promise<boolean>,
): Promise<void> {
  const { machines, findings } = scene;
  const random = streamOf(seed, "the end");
  const victim = pick(random, machines.ids);
  scene.note("the faults end");
  if (chance(random, 0.5)) loseDuringCreation(scene, victim);
  let open: string[] = [];
  for (let round = 1, version = -1; round <= roundsCountMax; round += 1) {
    if (await pass(roundMs)) return;
    tend(scene, round, seed % 2 === 0 ? victim : "");
    open = scene.state.version === version ? openWork(scene) : ["the version still rises"];
    if (round > 13 && open.length === 0 && machines.isKnown && scene.hasLeader) return;
    ({ version } = scene.state);
  }
  findings.add("liveness", open.slice(0, 5).join("; ") || "the faults have not ended");
}
