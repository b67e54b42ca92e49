/**
 * The mode `lifecycle`: random policies manage a data stream and a rollover alias for months. A run
 * has either a drill and a storm of faults, or no faults and a comparison with the previews.
 */
import type { Drawn, Outcome, SimMode } from "../mode.js";
import { faultActions, type Requests, runFault } from "../replication/faults.js";
import { runStorm, type StartRequest, type StartStep } from "../replication/storm.js";
import { chance, exponential, pick, streamOf } from "../seeded.js";
import { drawSteps } from "../snapshots/config.js";
import { snapshotFaults } from "../snapshots/faults.js";
import { dayMs, drawConfig, type LifecycleConfig } from "./config.js";
import { DrillIndex } from "./drill-index.js";
import { drills } from "./drills.js";
import { lifecycleFaults } from "./faults.js";
import { finalCheck } from "./final-check.js";
import { createTarget, operatorActions, putPolicy, writeIndexOf } from "./operator.js";
import { drawStates } from "./policies.js";
import { openStage, type Stage } from "./stage.js";

const runMsMax = 2_000_000;
const calmMs = 180 * dayMs;
const faultKinds = [
  ...Object.keys(lifecycleFaults),
  ...["restart", "restartAll", "restartInWrite", "cutFromMasters", "loseResponses", "delay"],
  ...["changeLeader", "deposeLeader", "fillDisk", "unreliableStore", "missingMount"],
];
const stepKinds = [
  ...["rollover", "replica_count", "allocation", "read_only", "read_write", "force_merge"],
  ...["index_priority", "close", "open", "snapshot", "delete", "transition", "announce"],
];

export const lifecycleMode: SimMode = {
  name: "lifecycle",
  draw,
  simulate,
  required: [
    ...faultKinds.map((kind) => `fault: ${kind}`),
    ...Object.keys(drills).map((name) => `drill: ${name}`),
    ...stepKinds.map((kind) => `step: ${kind}`),
    ...["rollover", "transition", "snapshot", "delete"].map((kind) => `previewed: ${kind}`),
    ...["on time", "late", "with a snapshot"].map((kind) => `deletion: ${kind}`),
    ...["confirmation", "hold"].map((end) => `deletion: after the ${end}`),
    ...["add", "remove", "change", "retry"].map((kind) => `command: lifecycle.${kind}`),
    "command: lifecyclePolicy.delete",
    "command: stream.delete",
    "outdated step",
  ],
  largeSeedsCount: 400,
};

function draw(seed: number): Drawn & { readonly config: LifecycleConfig } {
  const config = drawConfig(seed, Object.keys(drills));
  const random = streamOf(seed, "steps");
  const kinds = ["deposeLeader", ...faultKinds.filter(() => chance(random, 0.5))];
  const steps = [
    ...drawSteps(random, kinds, 4000, config.stormMs),
    ...drawSteps(random, Object.keys(operatorActions), 2500, config.stormMs),
    ...drawSteps(random, ["skipToNextStep"], 1500, config.stormMs),
  ];
  const faults = steps.sort((a, b) => a.atMs - b.atMs).map((step, at) => ({ ...step, no: at + 1 }));
  return { config, plan: { faults, requests: [] } };
}

async function simulate(seed: number, dropped: ReadonlySet<number>): Promise<Outcome> {
  const { config, plan } = draw(seed);
  const stage = await openStage(seed, config);
  const { scene } = stage;
  const steps = plan.faults.filter(({ no }) => !dropped.has(no));
  let hasEnded = false;
  scene.run("the run", async () => {
    await scene.open();
    if (config.drill !== undefined) await runDrill(stage, config.drill);
    for (const target of config.targets) {
      await putPolicy(scene, target, drawStates(scene.random, config.isCalm));
      if (writeIndexOf(scene, target) === undefined) await createTarget(scene, target);
    }
    await (config.isCalm
      ? runCalmMonths(stage)
      : runStorm(stage.scene, {
          steps,
          waiter: stage.scene,
          begin: (request, startMs) => beginStorm(stage, request, startMs),
          allowsLateFaults: true,
        }));
    await finalCheck(stage);
    hasEnded = true;
  });
  if (!(await scene.pass(runMsMax, () => hasEnded))) scene.findings.add("liveness", "it hangs");
  for (const { name } of scene.indices) scene.note(`${name}: ${scene.waitOf(name)?.message}`);
  return scene.outcome(stage.ledger.linesCount + scene.cluster.plane.appliedCommands.length);
}

async function runDrill(stage: Stage, name: string): Promise<void> {
  stage.scene.note(`drill: ${name}`);
  stage.scene.coverage.count(`drill: ${name}`);
  const index = new DrillIndex(stage);
  await drills[name]?.(index, stage);
  await index.untilDeleted();
}

async function runCalmMonths({ scene, shipper, previews }: Stage): Promise<void> {
  const { targets, routingAgeMsMax } = scene.config;
  const endMs = scene.wallMs + calmMs;
  const writers = (): string[] => targets.map((one) => writeIndexOf(scene, one)?.name ?? "");
  for (;;) {
    const filled = writers();
    for (const target of targets) {
      await shipper.write(target, 1, routingAgeMsMax);
      await shipper.write(target, 1);
    }
    // A preview assumes that a write index has a document before its rollover is due.
    await scene.untilIdle(filled);
    if (filled.join() !== writers().join()) continue;
    if (scene.wallMs > endMs) break;
    await previews.read();
    if (!scene.skipToNextStep()) scene.skip(10 * dayMs);
    await scene.wait(scene.random.below(400));
  }
  previews.close();
}

function beginStorm(stage: Stage, request: StartRequest, startMs: number): StartStep {
  const { scene, shipper } = stage;
  const { config, random, store } = scene;
  const write = (): Promise<boolean> =>
    chance(random, 0.7)
      ? shipper.write(pick(random, config.targets), 2, config.routingAgeMsMax)
      : shipper.update(scene.index.name);
  const burst = (): void => {
    request(write);
  };
  const requests: Requests = { write, burst };
  request(async () => {
    while (scene.nowMs < startMs + config.stormMs) {
      burst();
      await scene.wait(exponential(random, config.requestEveryMs));
    }
  });
  return (step) => {
    const { kind } = step;
    const action = operatorActions[kind];
    const fault = async (): Promise<unknown> =>
      lifecycleFaults[kind]?.(stage, step) ??
      snapshotFaults[kind]?.({ home: scene, store, random }, step) ??
      faultActions[kind]?.(scene, step, requests);
    if (kind === "skipToNextStep") scene.skipToNextStep();
    else if (action === undefined) runFault(scene, kind, fault);
    else request(() => action(scene, pick(random, scene.indices), pick(random, config.targets)));
  };
}
