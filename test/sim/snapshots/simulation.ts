/**
 * The mode `snapshots`: two clusters take, restore, test and delete snapshots in one repository.
 * A storm of random faults and requests is followed by one drill, and by the final check.
 */
import type { Drawn, Outcome, SimMode } from "../mode.js";
import { faultActions, type Requests, runFault } from "../replication/faults.js";
import { checkHistory } from "../replication/history-check.js";
import { runStorm, type StartRequest, type StartStep } from "../replication/storm.js";
import { chance, exponential, pick, streamOf } from "../seeded.js";
import { chainDrills } from "./chain-drills.js";
import { drawConfig, drawSteps, type SnapshotsConfig, policyName } from "./config.js";
import { nodeFaultKinds, snapshotFaults, storeFaults } from "./faults.js";
import { finalCheck, settle } from "./final-check.js";
import { beginSnapshot, operatorActions, putPolicy } from "./operator.js";
import type { Site } from "./site.js";
import { openStage, type Stage, startSite } from "./stage.js";
import { sweepDrills } from "./sweep-drills.js";
import { loseCluster } from "./lost-cluster.js";
import { jumpClock, metadataChanges } from "./metadata-changes.js";

const drills = { ...chainDrills, ...sweepDrills };
const lastingRetentions = [{ max_count: 2 }, { max_age: "10m" }];
const runMsMax = 1_000_000;

export const snapshotsMode: SimMode = {
  name: "snapshots",
  draw,
  simulate,
  required: [
    ...[...nodeFaultKinds, ...Object.keys(snapshotFaults)].map((kind) => `fault: ${kind}`),
    ...Object.keys(drills).map((name) => `drill: ${name}`),
    ...["lost request", "lost response", "slow", "late", "repeated"].map((one) => `store: ${one}`),
    ...["success", "partial", "failed", "cancelled"].map((outcome) => `snapshot: ${outcome}`),
    ...["new", "continued", "replaced"].map((kind) => `chain: ${kind}`),
    ...["manifest", "marker", "chains", "records"].map((kind) => `deleted: ${kind}`),
    ...["own snapshot", "foreign snapshot", "complete moment", "whole cluster"].map(
      (kind) => `restore: ${kind}`,
    ),
    "restored: mark",
    "restored: later state",
    "second manifest",
    "extra snapshot",
    "anchor",
    "format raised",
    "fault: jumpClock",
    "deletion by a policy",
    "primary forced",
    "change by query",
    "command: index.switchFormat",
    "command: repository.identify",
    "command: snapshotPolicy.enable",
    "command: snapshotPolicy.ran",
  ],
  largeSeedsCount: 400,
};

function draw(seed: number): Drawn & { readonly config: SnapshotsConfig } {
  const config = drawConfig(seed, Object.keys(drills));
  const random = streamOf(seed, "steps");
  const ofNodes = config.isCalm
    ? []
    : ["deposeLeader", ...nodeFaultKinds.filter(() => chance(random, 0.3))];
  // A lost cluster needs some snapshots that stay.
  const actions = Object.keys(operatorActions).filter(
    (kind) => !config.isLost || kind !== "delete",
  );
  const steps = [
    ...drawSteps(random, [...ofNodes, ...Object.keys(storeFaults)], 3500, config.stormMs),
    ...drawSteps(random, actions, 1600, config.stormMs),
    ...drawSteps(
      random,
      [config.isLost ? "jumpClock" : "skipTime"],
      9000 * (config.isLost ? 2 : 1),
      config.stormMs,
    ),
    ...(config.isLost ? drawSteps(random, Object.keys(metadataChanges), 900, config.stormMs) : []),
  ];
  const faults = steps.sort((a, b) => a.atMs - b.atMs).map((step, at) => ({ ...step, no: at + 1 }));
  return { config, plan: { faults, requests: [] } };
}

async function simulate(seed: number, dropped: ReadonlySet<number>): Promise<Outcome> {
  const { config, plan } = draw(seed);
  const stage = await openStage(seed, config);
  const { home, away, history } = stage;
  let hasEnded = false;
  home.run("the run", async () => {
    await Promise.all([startSite(home, history), startSite(away, [])]);
    if (config.hasPolicy)
      await putPolicy(stage, config.isLost ? pick(stage.random, lastingRetentions) : undefined);
    if (config.hasPolicy) await home.call("CreateSnapshot", { policy: policyName });
    await beginSnapshot(stage);
    await runStorm(home, {
      steps: plan.faults.filter(({ no }) => !dropped.has(no)),
      waiter: home,
      begin: (request, startMs) => beginStorm(stage, request, startMs),
    });
    checkHistory(home.findings, history);
    await (config.isLost ? loseCluster(stage) : runDrill(stage));
    hasEnded = true;
  });
  if (!(await home.pass(runMsMax, () => hasEnded))) home.findings.add("liveness", "the run hangs");
  return home.outcome(history.length);
}

async function runDrill(stage: Stage): Promise<void> {
  const { home, config } = stage;
  await settle(stage);
  home.note(`drill: ${config.drill}`);
  home.coverage.count(`drill: ${config.drill}`);
  await drills[config.drill]?.(stage);
  await settle(stage);
  await finalCheck(stage);
}

function beginStorm(stage: Stage, request: StartRequest, startMs: number): StartStep {
  const { home, away, config } = stage;
  const clients = [1, 2].map((number) => home.client(stage.history, home.index, number));
  const requests: Requests = {
    burst: () => {
      for (const client of clients) request(() => client.act());
    },
    write: async (action, id) => clients[0]?.write([id], action),
  };
  for (const client of clients) {
    request(async () => {
      while (home.nowMs < startMs + config.stormMs) {
        const calledAtMs = home.nowMs;
        await client.act();
        const isDelayed = config.isCalm && home.nowMs - calledAtMs > 2000;
        home.findings.expect(!isDelayed, "independence", () => "the repository delays a client");
        await home.wait(exponential(client.random, config.requestEveryMs));
      }
    });
  }
  request(async () => {
    while (config.isLost && home.nowMs < startMs + config.stormMs) {
      stage.past.askStatus();
      await home.wait(200);
    }
  });
  if (config.converts) for (const site of [home, away]) request(() => convert(stage, site));
  return (step) => {
    const { kind, who } = step;
    stage.backups.push(home.state);
    const action = operatorActions[kind];
    const change = config.isLost ? metadataChanges[kind] : undefined;
    if (change) request(() => change(stage));
    else if (kind === "jumpClock") runFault(home, kind, () => jumpClock(stage, step.lastsMs));
    else if (action) {
      requests.burst();
      request(() => action(stage, who % 4 === 0 ? away : home));
    } else {
      runFault(
        home,
        kind,
        async () =>
          snapshotFaults[kind]?.(stage, step) ?? faultActions[kind]?.(home, step, requests),
      );
    }
  };
}

/** Restarts each node with an engine that has disk format 2, and that guesses a field. */
async function convert({ random }: Stage, site: Site): Promise<void> {
  for (const node of site.nodes) {
    await site.wait(random.below(4000));
    node.format2 = {
      hasImages: true,
      fieldOf: (body) => [`g${body.length % 3}`, "long"],
      conversionMs: pick(random, [50, 3000]),
      onUnmarked: () => {
        site.findings.add("directory mark", `${node.nodeId} writes format 2 without it`);
      },
    };
    node.crash("process");
    site.start(node);
  }
}
