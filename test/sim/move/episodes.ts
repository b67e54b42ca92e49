/** Draws the steps of the operator: attempts to move, each with faults that are aimed at it. */
import type { Random } from "../../../src/common/base/random.js";
import { between, chance, exponential, pick, wholeBetween } from "../seeded.js";
import { drawBurst } from "../site/aimed-faults.js";
import type { SiteConfig } from "../site/config.js";
import { raceMs } from "../site/racing-copies.js";
import { type Drill, drawStep, type Step } from "../site/part.js";
import type { TriggerEvent } from "../site/triggers.js";

type Steps = Omit<Step, "no">[];

const strayKinds = [
  "moveAnywhere",
  "moveAnywhere",
  "cancel",
  "cancelAnywhere",
  "startTakeover",
  "startTakeover",
  "deployPods",
  "grow",
  "grow",
  "retireMachines",
  "addFlag",
];
const aimedKinds = [
  "cancel",
  "cancel",
  "cancel",
  "cancelAnywhere",
  "moveAnywhere",
  "startTakeover",
  "lateWrite",
  "lateWrite",
  "lostAnswer",
  "slowWrites",
  "stallDisks",
  "freezePods",
  "transfers",
  "writeEverywhere",
  "raft.transfer",
  "raft.kill",
  "raft.power",
  "raft.pause",
  "raft.isolate",
  "raft.killAll",
  "raft.stop",
  "link.cutOff",
  "link.late",
  "pod.kill",
  "pod.killAll",
  "pod.cutOff",
  "pod.etcdStall",
  "pod.apiRestart",
];
/** Steps for the time in which one side is closed, and the other one does not lead yet. */
const closedKinds = [
  ["cancel", "cancel", "slowWrites"],
  ["cancel", "stallDisks"],
  ["transfers", "slowWrites"],
  ["transfers", "slowWrites", "cancel"],
  ["cancel", "raft.kill"],
  ["cancel"],
  ["cancel"],
];

const fenceKinds = [
  "stallDisks",
  "stallDisks",
  "lateWrite",
  "cancel",
  "raft.transfer",
  "raft.kill",
];

export function drawEpisodes(random: Random, { stormMs }: SiteConfig): Steps {
  const steps: Steps = [];
  const everyMs = pick(random, [6000, 10_000, 15_000]);
  for (let atMs = between(random, 1500, 5000); atMs < stormMs;) {
    steps.push(...drawEpisode(random, atMs));
    atMs += between(random, 0.5, 1.5) * everyMs;
  }
  const strayEveryMs = pick(random, [1500, 4000, 12_000]);
  const kinds = strayKinds.filter(() => chance(random, 0.6));
  for (let atMs = 1000; kinds.length > 0 && atMs < stormMs;) {
    atMs += exponential(random, strayEveryMs);
    steps.push(drawStep(random, pick(random, kinds), atMs, 0));
  }
  return steps;
}

function drawEpisode(random: Random, atMs: number): Steps {
  const moveMs = atMs + between(random, 0, 1500);
  const prepareMs = chance(random, 0.75) ? atMs : moveMs + exponential(random, 3000);
  const pollsMs = pick(random, [0, 0, 2000, 10_000]);
  const steps = [
    drawStep(random, "prepare", prepareMs, 0),
    drawStep(random, "move", moveMs, pollsMs),
  ];
  if (chance(random, 0.4)) {
    const kinds = ["freezePods", ...pick(random, closedKinds)];
    steps.push(...drawBurst(random, moveMs, { event: "closed", count: 1 }, kinds));
    const fence = { event: "fenceWrite", count: wholeBetween(random, 1, 3) } as const;
    steps.push(...drawBurst(random, moveMs, fence, [pick(random, fenceKinds)]));
  } else if (chance(random, 0.25)) {
    const burst = drawBurst(random, moveMs, { event: "closed", count: 1 }, ["deposeWriters"]);
    steps.push(...burst.map((step) => ({ ...step, lastsMs: step.lastsMs + raceMs })));
  }
  for (let left = random.below(3); left > 0; left -= 1) {
    const event = pick(random, [
      "raftWrite",
      "raftWrite",
      "podWrite",
      "closed",
      "moveLog",
      "cancel",
    ] as const);
    const count = event === "closed" || event === "cancel" ? 1 : wholeBetween(random, 1, 6);
    const kinds = Array.from({ length: wholeBetween(random, 1, 3) }, () =>
      pick(random, aimedKinds),
    );
    steps.push(...drawBurst(random, moveMs, { event, count }, kinds));
  }
  if (chance(random, 0.5))
    steps.push(drawStep(random, "grow", moveMs + between(random, 1000, 3000), 0));
  return steps;
}

/** The entry that reopens Raft after a cancellation times out, and is committed later. */
export const stallReopening: Drill = {
  name: "stallReopening",
  lastsMs: 15_000,
  suits: ({ startsOn, mastersCount }) => startsOn === "raft" && mastersCount > 1,
  draw: (random) => {
    const moveMs = 5000;
    const aimed = (kind: string, event: TriggerEvent, lastsMs = 0): Steps[number] => ({
      ...drawStep(random, kind, moveMs, lastsMs),
      who: -1,
      trigger: { event, count: 1, delayMs: 0 },
    });
    return [
      drawStep(random, "prepare", 2000, 0),
      drawStep(random, "move", moveMs, 0),
      aimed("freezePods", "closed", 2000),
      aimed("cancel", "closed"),
      aimed("stallDisks", "fenceWrite"),
    ];
  },
};

/** The leader that accepted a move leads again after its cancellation, before any new request. */
export const reelectAfterCancellation: Drill = {
  name: "reelectAfterCancellation",
  lastsMs: 20_000,
  suits: stallReopening.suits,
  draw: (random) =>
    [
      drawStep(random, "move", 3000, 0),
      drawStep(random, "cancel", 4000, 0),
      drawStep(random, "transfers", 5000, 5000),
      drawStep(random, "prepare", 7000, 0),
    ].map((step) => ({ ...step, who: -1 })),
};
