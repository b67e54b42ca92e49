/**
 * The last part of a run: masters and nodes lose data, and an operator follows the product's
 * advice. At the end, each acknowledged write must be readable, unless its loss was announced.
 */
import { isActive } from "../../../../src/common/model/model.js";
import type { Fault } from "../../plan.js";
import { between, chance, pick, streamOf, wholeBetween } from "../../seeded.js";
import { faultActions, runFault } from "../faults.js";
import type { Scene } from "../scene.js";
import { Disks } from "./disks.js";
import { deleteIndex, mapField, useNewIndex } from "./index-changes.js";
import { adoptInElection } from "./interrupted-adoption.js";
import { idsOf, Ledger } from "./ledger.js";
import {
  eraseMasters,
  eraseMastersAndStopNewestNode,
  oldDiskWithoutMasters,
  restoreBackup,
  restoreBeforeNewestNode,
  restoreBeforeNodes,
  revive,
  takeBackup,
} from "./master-losses.js";
import {
  emptyDisk,
  oldDisk,
  renameNode,
  returnNodes,
  stopNode,
  stopNodesInTurn,
  unmountDisk,
} from "./node-losses.js";
import { followAdvice } from "./operator.js";
import { admin, settle, type Stage } from "./stage.js";
import { Writer } from "./writer.js";

type Step = Fault<string>;

/** Leaves room for the numbers of the storm's faults. */
const firstStepNumber = 1000;
const finalRoundsCountMax = 80;

type Steps = Readonly<Record<string, (stage: Stage, step: Step) => Promise<void>>>;

const repeatedSteps: Steps = {
  takeBackup,
  restoreBackup,
  restoreBeforeNodes,
  restoreBeforeNewestNode,
  revive,
  eraseMasters,
  eraseMastersAndStopNewestNode,
  stopNode,
  loseNewestNode: async (stage) => {
    await stopNodesInTurn(stage);
    await takeAdvice(stage);
  },
  returnNodes,
  renameNode,
  unmountDisk,
  emptyDisk,
  oldDisk,
  oldDiskWithoutMasters,
  useNewIndex,
  mapField,
  deleteIndex,
  trouble,
  advice: takeAdvice,
};

const steps: Steps = { ...repeatedSteps, adoptInElection };

const frequentKinds = ["stopNode", "stopNode", "advice", "advice", "trouble"];

export const requiredOfDisasters: readonly string[] = [
  ...Object.keys(steps).map((kind) => `disaster: ${kind}`),
  ...[
    "index adopt",
    "index adopt --all",
    "index adopt --as",
    "index discard",
    "index undelete",
    "index undelete --as",
    "shard allocate-empty-primary",
    "shard allocate-stale-primary",
    "shard allocate-stale-primary --replace-active",
    "shard promote-remaining",
  ].map((command) => `command: ${command}`),
  ...["cluster.adopt", "cluster.adopted", "index.reconcile"].map((kind) => `applied: ${kind}`),
  "adoption in an election",
  "fault: leader change in a takeover",
  "finding: documents_lost",
  "finding: index_changes_lost",
  "index created by a write",
  "loss: copy discarded",
  "loss: only on lost nodes",
  "mapping compared",
  "old disk",
  "renamed node with copies",
];

/** Each step begins `lastsMs` after the end of the previous one. */
export function drawDisaster(seed: number, atMs: number): Step[] {
  const random = streamOf(seed, "disaster");
  const kinds = [...Object.keys(repeatedSteps).filter(() => chance(random, 0.6)), ...frequentKinds];
  const repeatedCount = wholeBetween(random, 6, 14);
  const endsWithAdoption = chance(streamOf(seed, "last step"), 0.2);
  return Array.from({ length: repeatedCount + Number(endsWithAdoption) }, (_, at) => ({
    no: firstStepNumber + at,
    atMs,
    kind: at < repeatedCount ? pick(random, kinds) : "adoptInElection",
    who: random.below(2 ** 30),
    amount: between(random, 0, 1),
    lastsMs: between(random, 10, pick(random, [1000, 20_000])),
  }));
}

export function isDisasterStep({ no }: Step): boolean {
  return no >= firstStepNumber;
}

export async function runDisaster(
  scene: Scene,
  seed: number,
  plan: readonly Step[],
): Promise<void> {
  const disks = new Disks(scene);
  const ledger = new Ledger(scene, disks);
  const writer = new Writer(scene, ledger, streamOf(seed, "writer"));
  const shared = { scene, disks, ledger, writer, backups: [scene.state] };
  let isWriting = true;
  scene.quietUntilMs = 0;
  scene.traps.clear();
  scene.run("writer", () => writer.runWhile(() => isWriting));
  await scene.wait(10_000);
  for (const node of scene.nodes) disks.takeImage(node);
  for (const step of plan) {
    await scene.wait(step.lastsMs);
    scene.note(`disaster: ${step.kind}`);
    scene.coverage.count(`disaster: ${step.kind}`);
    await steps[step.kind]?.({ ...shared, random: streamOf(step.who, "step") }, step);
    ledger.checkDisks();
  }
  const stage = { ...shared, random: streamOf(seed, "end of the disaster") };
  await returnNodes(stage);
  await writer.paused(() => (isWriting = false));
  await repair(stage);
  await checkReads(stage);
  const kinds = new Set(scene.cluster.plane.appliedCommands.map(({ kind }) => kind));
  for (const kind of kinds) scene.coverage.count(`applied: ${kind}`);
}

async function takeAdvice(stage: Stage): Promise<void> {
  await settle(stage);
  for (let round = 0; round < 3; round += 1) await followAdvice(stage);
}

/** Starts a fault that continues during the next steps. */
function trouble({ scene, disks, random }: Stage, step: Step): Promise<void> {
  const kind = pick(random, ["changeLeader", "slowDisk", "hangDisk", "restart"]);
  const requests = { burst: () => undefined, write: () => Promise.resolve() };
  if (kind !== "restart" || disks.isWhole) {
    runFault(scene, kind, async () => faultActions[kind]?.(scene, step, requests));
  }
  return Promise.resolve();
}

async function repair(stage: Stage): Promise<void> {
  const { scene, ledger, disks } = stage;
  const isRepaired = (): boolean => {
    const { nodes, indices } = scene.state;
    const shards = indices.sortedValues().flatMap((index) => index.shards);
    const isServed = shards.every(({ copies }) => copies.some(isActive));
    const healthy = nodes.sortedValues().filter(({ status }) => status === "healthy");
    return isServed && healthy.every(({ dangling }) => dangling.length === 0);
  };
  await settle(stage);
  for (let round = 0; round < finalRoundsCountMax; round += 1) {
    await settle(stage);
    ledger.checkDisks();
    if (isRepaired()) return;
    await followAdvice(stage);
    const former = disks.formerNodeIds.filter((nodeId) => scene.state.nodes.has(nodeId));
    for (const nodeId of round % 4 === 3 ? former : []) await admin(stage, `node remove ${nodeId}`);
  }
  scene.findings.add("advice", "the suggested commands leave a shard red or dangling");
}

async function checkReads({ scene, ledger, writer }: Stage): Promise<void> {
  const indices = scene.state.indices.sortedValues();
  const unknown = ledger.writes.filter(
    ({ indexUuid, text }) => text !== undefined && !indices.some(({ uuid }) => uuid === indexUuid),
  );
  scene.findings.expect(unknown.length === 0, "lost", () => `no index has ${idsOf(unknown)}`);
  for (const index of indices) {
    const writes = ledger.of(index.uuid);
    const ids = writes.map(({ id }) => id);
    const results = await writer.routerFor(index).read(index.name, ids);
    const wrong = writes.filter(({ text }, at) => {
      const found = results[at];
      if (text === undefined) return found?.result !== "missing";
      return found?.result !== "found" || Buffer.from(found.body).toString() !== text;
    });
    scene.findings.expect(wrong.length === 0, "lost", () => `${index.name} lacks ${idsOf(wrong)}`);
  }
}
