/** The steps of the masters in Kubernetes mode. */
import { mayWrite } from "../../../src/master/cluster/machine/machine.js";
import { planNewLog } from "../../../src/master/kubernetes/log/log-fences.js";
import { rewriteProblem } from "../../../src/master/kubernetes/log/rewrite-rules.js";
import { moveFrom, unrecordedMoveId } from "../../../src/master/state/backend-move.js";
import { backendOf } from "../../../src/common/model/model.js";
import { appending, read, sending, startingLog, surveyOf } from "./api.js";
import {
  type Entry,
  isOpen,
  limited,
  ownUuid,
  type Pod,
  progress,
  ringSize,
  type Step,
  type View,
  type World,
} from "./model.js";

/** Raft clusters use the writer numbers below this one. */
const firstWriter = 8;

export function* podSteps(world: World): Generator<Step, void> {
  for (const [at, pod] of world.pods.entries()) {
    if (world.flights.some((flight) => flight.pod === at)) continue;
    const steps = pod.isRewriting ? rewriteSteps(world, at, pod) : ordinarySteps(world, at, pod);
    for (const step of steps) yield { ...step, name: `k${String(at)}: ${step.name}` };
  }
}

function* ordinarySteps(before: World, at: number, pod: Pod): Generator<Step, void> {
  const { view, isDamaged } = read(before, pod.view);
  const changed = (fields: Partial<Pod>): World => ({
    ...before,
    pods: before.pods.with(at, { ...pod, view, ...fields }),
  });
  const world = changed({});
  if (before.budget.rewrites > 0) yield progress("reads the log", world);
  if (before.wasDeleted) {
    yield* limited(
      "rewrites",
      "begins a rewrite",
      changed({ published: view.position, isRewriting: true }),
    );
  }
  if (isDamaged) return;
  const writing = (entry: Entry): World =>
    sending(world, { requests: appending(world, view, entry, firstWriter + at), pod: at });
  yield* writeSteps(view, writing);
}

function* writeSteps({ machine }: View, writing: (entry: Entry) => World): Generator<Step, void> {
  const { cluster, leader } = machine;
  if (!mayWrite(machine, "kubernetes", "command")) {
    if (!mayWrite(machine, "kubernetes", "epoch")) return;
    const next = { epoch: leader.epoch + 1, memberId: firstWriter, home: "kubernetes" } as const;
    const leading = writing({ kind: "epoch", leader: next, moveId: unrecordedMoveId });
    if (leader.epoch > 0) yield progress("sends its first entry", leading);
    else yield* limited("foundings", "creates a cluster", leading);
    return;
  }
  if (isOpen(machine)) yield* limited("writes", "sends a write", writing({ kind: "write" }));
  if (cluster.clusterUuid !== ownUuid) return;
  const id = moveFrom(cluster, "kubernetes")?.id ?? unrecordedMoveId;
  if (backendOf(cluster) === "kubernetes") {
    yield* limited(
      "requests",
      "sends a request",
      writing({ kind: "event", event: { step: "request" } }),
    );
    return;
  }
  yield* limited(
    "cancels",
    "sends a cancellation",
    writing({ kind: "event", event: { step: "cancel" } }),
  );
  yield progress("sends the expiry", writing({ kind: "event", event: { step: "expire", id } }));
}

function* rewriteSteps(before: World, at: number, pod: Pod): Generator<Step, void> {
  const world = { ...before, pods: before.pods.with(at, { ...pod, isRewriting: false }) };
  if (pod.view === undefined) return;
  const { position, machine, checksum } = pod.view;
  const survey = surveyOf(world);
  const checksumAt = (one: number): number | undefined => (one === position ? checksum : undefined);
  const leader = { ...machine.leader, nodeId: "" };
  const self = {
    cluster: machine.cluster,
    leader,
    position,
    isDamaged: true,
    checksumAt,
    acceptsDataLoss: false,
  };
  if (rewriteProblem(self, survey) !== undefined) {
    yield progress("rejects the rewrite", world);
    return;
  }
  const first = { entry: { kind: "rewrite" }, writer: firstWriter + at } as const;
  const requests = startingLog(planNewLog(survey, 2 * ringSize), first, machine);
  yield progress("rewrites the log", sending(world, { requests }));
}
