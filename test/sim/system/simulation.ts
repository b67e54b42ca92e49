/**
 * The mode `system`: the real controller, placement, findings, rollout and data nodes under
 * faults, with a careless operator. The masters are one state in memory, whose leader changes.
 */
import { requestMsMax } from "../../../src/node/library/replication/limits.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { openCluster } from "../controller-run.js";
import type { Outcome, SimMode } from "../mode.js";
import { chance, pick, streamOf } from "../seeded.js";
import { followAdvice, requiredOfAdvice } from "./advice.js";
import { allowRebalanceKey, requiredOfBalance } from "./balance.js";
import { claimActions, requiredOfClaims } from "./claims.js";
import { requiredOfClients, writeUntil } from "./clients.js";
import { drawSystem, type SystemConfig } from "./config.js";
import { requiredOfDashboard } from "./dashboard.js";
import { massLossDelayMs } from "./delays.js";
import { barBalancing } from "./drills/barred-balancing.js";
import { drills, libraryDrills, requiredOfDrills } from "./drills/table.js";
import { faultActions } from "./faults.js";
import { compareCopies, lostDocuments, openWork } from "./final-check.js";
import { requiredOfKinds } from "./kinds.js";
import { requiredOfLibraryClients } from "./library-clients.js";
import { libraryFaults, requiredOfLibraryFaults } from "./library-faults.js";
import { requiredOfMemory } from "./memory.js";
import { operatorActions, requiredOfOperator, rolloutOf } from "./operator.js";
import { checkProtections, requiredOfProtections } from "./protections.js";
import { type Action, Scene, stepOf } from "./scene.js";
import { checkStatus, requiredOfStatus } from "./status.js";

const actions: Readonly<Record<string, Action>> = {
  ...operatorActions,
  ...faultActions,
  ...claimActions,
  followAdvice,
};
/** Checks and the requests that they need are more frequent than the other steps. */
const kinds = [
  ...Object.keys(actions),
  ...Object.keys(claimActions),
  "CreateIndex",
  "CreateIndex",
  "SetNodeIntent",
  "SetNodeIntent",
  "destroyEmptyNodes",
  "followAdvice",
  "followAdvice",
  "followAdvice",
];
const choices = { kinds, drills: Object.keys(drills) };
const libraryChoices = {
  kinds: [...Object.keys(libraryFaults), "diverge"],
  drills: [...Object.keys(libraryDrills), ...Object.keys(libraryDrills)],
};
const allActions = { ...actions, ...libraryFaults };
const allDrills = { ...drills, ...libraryDrills };
const roundMs = 10_000;
const roundsCountMax = 100;
const drillMsMax = 30 * 60_000;

export const systemMode: SimMode = {
  name: "system",
  draw: (seed) => drawSystem(seed, choices, libraryChoices),
  simulate,
  required: [
    ...requiredOfOperator,
    ...requiredOfClaims,
    ...requiredOfStatus,
    ...requiredOfDashboard,
    ...requiredOfAdvice,
    ...requiredOfClients,
    ...requiredOfDrills,
    ...requiredOfProtections,
    ...requiredOfBalance,
    ...requiredOfMemory,
    ...requiredOfKinds,
    ...requiredOfLibraryClients,
    ...requiredOfLibraryFaults,
    "claim: equal copies",
    "claim: delayed",
    "copy rebuilt after its delay",
    "node restarted by a rollout",
    "backup restored",
  ],
  largeSeedsCount: 300,
};

async function simulate(seed: number, dropped: ReadonlySet<number>): Promise<Outcome> {
  const { config, plan } = drawSystem(seed, choices, libraryChoices);
  const scene = await openScene(seed, config);
  const { cluster, findings } = scene;
  const startMs = scene.nowMs;
  writeUntil(scene, streamOf(seed, "writes"), startMs + config.stormMs);
  for (const fault of plan.faults.filter(({ no }) => !dropped.has(no))) {
    if (await scene.pass(Math.max(0, startMs + fault.atMs - scene.nowMs))) break;
    scene.stepsCount += 1;
    scene.run(fault.kind, () => allActions[fault.kind]?.(scene, stepOf(fault)));
    if (fault.no % 3 === 0) scene.run("status", () => checkStatus(scene));
    for (const text of cluster.duplicatePrimaries()) findings.add("one primary", text);
  }
  if (!findings.isFailed()) await finish(scene, seed);
  scene.clients.checkHistories();
  scene.dashboard.finish();
  rolloutOf(scene)?.kill();
  return scene.outcome(cluster.plane.appliedCommands.length);
}

async function openScene(seed: number, config: SystemConfig): Promise<Scene> {
  const cluster = await openCluster(seed);
  const { clock } = cluster;
  const scene = new Scene(cluster, config);
  scene.coverage.count("command: cluster.init");
  watch(scene);
  await scene.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  const changes = {
    "cluster.routing.allocation.mass_loss_delay": `${String(massLossDelayMs)}ms`,
    ...(config.hasZones && { "cluster.routing.allocation.awareness.attributes": "zone" }),
    ...(config.allowRebalance !== "always" && { [allowRebalanceKey]: config.allowRebalance }),
  };
  await scene.propose({ kind: "cluster.settings", changes });
  for (const nodeId of scene.machines.ids) scene.machines.start(nodeId);
  await clock.advance(3000);
  return scene;
}

function watch(scene: Scene): void {
  const { plane } = scene.cluster;
  plane.watch(undefined, {
    onDelta: (delta) => {
      scene.coverage.count(`command: ${plane.appliedCommands.at(-1)?.kind ?? ""}`);
      scene.delays.onDelta(delta);
      scene.memory.onDelta(delta);
      scene.kinds.onDelta(delta);
      scene.dashboard.onDelta(delta);
      checkProtections(scene, delta);
      for (const change of delta.changes) {
        if (change.kind === "index" && change.before?.uuid !== change.after?.uuid)
          scene.namesChangedMs = scene.nowMs;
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

function loseDuringCreation(scene: Scene, nodeId: string): void {
  const { machines } = scene;
  machines.dead.add(nodeId);
  scene.run("the last loss", () => machines.cutOff([nodeId], 3000));
  scene.run("the last loss", async () => {
    await scene.createIndex("last3", 2);
    machines.crash(nodeId);
  });
}

function tend(scene: Scene, round: number, removedId: string): void {
  const { machines } = scene;
  for (const nodeId of machines.ids) {
    // A Go node registers only at its start.
    const isForgotten = machines.isGo(nodeId) && !scene.state.nodes.has(nodeId);
    if (isForgotten && machines.isKnown) machines.crash(nodeId);
    machines.start(nodeId);
  }
  if (round === 6) rolloutOf(scene)?.kill();
  if (round % 12 === 0) scene.run("retry", () => scene.call("RetryFailed", {}));
  if (round === 12 && machines.dead.has(removedId)) {
    scene.run("removal", () => scene.call("RemoveNode", { node_id: removedId }));
  }
  scene.run("status", () => checkStatus(scene));
}

/** In half of the runs, a node dies for good while an index is created. Then the drill follows. */
async function finish(scene: Scene, seed: number): Promise<void> {
  const { machines, findings, config } = scene;
  const random = streamOf(seed, "the end");
  const victim = pick(random, machines.ids);
  scene.note("the faults end");
  if (chance(random, 0.5)) loseDuringCreation(scene, victim);
  await settle(scene, 14, seed % 2 === 0 ? victim : "");
  if (findings.isFailed() || machines.ids.every((id) => machines.dead.has(id) || machines.isGo(id)))
    return;
  await runDrill(scene, config.drill, async () => {
    const step = { no: 0, atMs: 0, kind: config.drill, who: seed, amount: 0, lastsMs: 5000 };
    await allDrills[config.drill]?.(scene, stepOf(step));
    await followAdvice(scene, stepOf(step));
  });
  if (findings.isFailed() || config.allowRebalance === "always") return;
  await runDrill(scene, "barBalancing", () => barBalancing(scene));
}

/** Each drill has its own final check, because a later drill could repair what it has left. */
async function runDrill(scene: Scene, name: string, drill: () => Promise<void>): Promise<void> {
  scene.note(`the drill ${name} starts`);
  let isDone = false;
  scene.run(name, async () => {
    await drill();
    isDone = true;
  });
  const hasEnded = await scene.pass(drillMsMax, () => isDone);
  scene.findings.expect(hasEnded, "liveness", () => `the drill ${name} does not end`);
  await settle(scene, 2, "");
}

/** The last reads show a lost write, or a deleted document that has returned. */
async function openRequests(scene: Scene): Promise<string[]> {
  if (scene.config.libraryNodesCount === 0) return [];
  if (!scene.clients.isIdle) return ["a request does not end"];
  let isRead: boolean | undefined;
  scene.run("the last reads", async () => (isRead = await scene.clients.readAll()));
  await scene.cluster.clock.advanceUntil(() => isRead !== undefined, 2 * requestMsMax);
  return isRead === true ? [] : ["a usable shard cannot be read"];
}

/** Runs the final check until it passes. The operator only starts nodes, and retries copies. */
async function settle(scene: Scene, roundsCountMin: number, removedId: string): Promise<void> {
  const { machines, findings } = scene;
  let open: string[] = [];
  for (let round = 1, version = -1; round <= roundsCountMax; round += 1) {
    if (await scene.pass(roundMs)) return;
    tend(scene, round, removedId);
    open = scene.state.version === version ? openWork(scene) : ["the version still rises"];
    ({ version } = scene.state);
    if (round < roundsCountMin || open.length > 0 || !machines.isCalm || !scene.hasLeader) continue;
    open = await openRequests(scene);
    if (open.length > 0 || scene.state.version !== version) continue;
    for (const text of lostDocuments(scene)) findings.add("documents", text);
    compareCopies(scene);
    return;
  }
  findings.add("liveness", open.slice(0, 5).join("; ") || "the faults have not ended");
}
