/** The steps of the Raft clusters and of masters that wait to take over a cluster. */
import { planNewLog } from "../../../src/master/kubernetes/log/log-fences.js";
import {
  nextMoveStep,
  type ApiLogSummary,
} from "../../../src/master/kubernetes/moving/move-steps.js";
import { nextTakeoverStep } from "../../../src/master/kubernetes/moving/takeover-steps.js";
import type { BackendMove } from "../../../src/common/model/backend-move-record.js";
import {
  fencedFields,
  isPending,
  moveFrom,
  type MoveEvent,
  unrecordedMoveId,
} from "../../../src/master/state/backend-move.js";
import {
  appending,
  arrived,
  conflicts,
  describe,
  read,
  sending,
  slotAt,
  slotOf,
  startingLog,
  surveyOf,
} from "./api.js";
import {
  acknowledging,
  applied,
  type Entry,
  isOpen,
  type Job,
  limited,
  ownUuid,
  progress,
  type RaftGroup,
  ringSize,
  type Step,
  type World,
} from "./model.js";

/** One Raft cluster in a world. */
interface Scene {
  readonly world: World;
  readonly at: number;
  readonly raft: RaftGroup;
}

export function* raftSteps(world: World): Generator<Step, void> {
  for (const [at, raft] of world.rafts.entries()) {
    const steps = raft === undefined ? takeoverSteps(world, at) : groupSteps({ world, at, raft });
    for (const step of steps) yield { ...step, name: `r${String(at)}: ${step.name}` };
  }
}

function* takeoverSteps(world: World, at: number): Generator<Step, void> {
  const { view, isDamaged } = read(world);
  const { cluster, leader } = view.machine;
  if (at === 0 || isDamaged || cluster.clusterUuid !== ownUuid) return;
  if (world.flights.some(({ taker }) => taker === at)) return;
  const step = nextTakeoverStep(view.machine, at);
  const moveId = cluster.backendMove?.id ?? unrecordedMoveId;
  if (step === "take") {
    const entry = {
      kind: "epoch",
      leader: { epoch: leader.epoch + 1, memberId: at },
      moveId,
    } as const;
    yield progress(
      "sends its takeover",
      sending(world, { requests: appending(world, view, entry, at), taker: at }),
    );
  } else if (step === "resume") {
    const raft = { machine: view.machine, uncommitted: [], job: undefined, unrecorded: undefined };
    const requests = appending(
      world,
      view,
      { kind: "event", event: { step: "finish", id: moveId } },
      at,
    );
    yield progress(
      "serves",
      sending({ ...world, rafts: world.rafts.with(at, raft) }, { requests }),
    );
  }
}

function changed({ world, at, raft }: Scene, fields: Partial<RaftGroup>): World {
  return { ...world, rafts: world.rafts.with(at, { ...raft, ...fields }) };
}

function proposing(scene: Scene, entry: Entry, job: Job | undefined): World {
  return changed(scene, { uncommitted: [...scene.raft.uncommitted, entry], job });
}

function moveOf({ machine, unrecorded }: RaftGroup): BackendMove | undefined {
  const move = moveFrom(machine.cluster, "raft");
  return move?.id === unrecordedMoveId ? { ...move, phase: unrecorded ?? move.phase } : move;
}

function* groupSteps(scene: Scene): Generator<Step, void> {
  const { raft } = scene;
  const { machine, job } = raft;
  const [entry, ...uncommitted] = raft.uncommitted;
  if (entry !== undefined)
    yield progress(`commits ${nameOf(entry)}`, committing(scene, entry, { uncommitted }));
  yield* clientSteps(scene);
  if (!isPending(moveOf(raft)) && job === undefined) return;
  yield* jobSteps(scene);
  // The old leader keeps sending its requests, and its uncommitted entries are lost.
  const leader = { ...machine.leader, epoch: machine.leader.epoch + 1 };
  const elected = changed(scene, {
    machine: { ...machine, leader },
    uncommitted: [],
    job: undefined,
    unrecorded: undefined,
  });
  const requests = job?.at === "writing" ? job.requests : [];
  yield* limited("elections", "elects a leader", sending(elected, { requests }));
}

function committing(scene: Scene, entry: Entry, fields: Partial<RaftGroup> = {}): World {
  const before = scene.raft.machine;
  const machine = applied(before, entry);
  return acknowledging(changed(scene, { ...fields, machine }), before, machine);
}

function* clientSteps(scene: Scene): Generator<Step, void> {
  const { raft } = scene;
  const move = moveOf(raft);
  if (isOpen(raft.machine) && raft.uncommitted.length === 0) {
    yield* limited("writes", "acknowledges a write", committing(scene, { kind: "write" }));
  }
  if (isOpen(raft.machine) && !isPending(move)) {
    const request = { kind: "event", event: { step: "request" } } as const;
    yield* limited("requests", "accepts a request", proposing(scene, request, raft.job));
  }
  if (!isPending(move)) return;
  const cancelling =
    move.id === unrecordedMoveId
      ? changed(scene, { unrecorded: "cancelling" })
      : proposing(scene, { kind: "event", event: { step: "cancel" } }, raft.job);
  yield* limited("cancels", "accepts a cancellation", cancelling);
}

function* jobSteps(scene: Scene): Generator<Step, void> {
  const { world, raft } = scene;
  const { job } = raft;
  const idle = changed(scene, { job: undefined });
  switch (job?.at) {
    case undefined: {
      const reading = changed(scene, { job: { at: "read", ...read(world) } });
      // The runner waits for its own proposals, unless they time out.
      if (!raft.uncommitted.some(isOfRunner)) yield progress("reads the log", reading);
      else yield* limited("timeouts", "reads the log after a timeout", reading);
      return;
    }
    case "read":
      yield progress(
        "surveys the log",
        changed(scene, { job: { at: "surveyed", log: summaryOf(job, world) } }),
      );
      return;
    case "surveyed":
      yield decision(scene, job.log);
      return;
    case "writing": {
      const [request, ...requests] = job.requests;
      if (request === undefined || conflicts(world, request)) {
        yield progress("finds a conflict", idle);
        return;
      }
      const next = changed(scene, { job: requests.length === 0 ? job.next : { ...job, requests } });
      yield progress(`sends ${describe(request)}`, arrived(next, request));
      yield* limited("timeouts", "gets no response", sending(idle, { requests: [request] }));
      return;
    }
    case "copied":
      yield progress(
        "proposes close",
        proposing(scene, eventOf({ step: "close", id: job.moveId }), { ...job, at: "closing" }),
      );
      return;
    case "closing":
      yield* closingSteps(scene, job);
      return;
    case "fenced":
      yield progress("proposes reopen", proposing(scene, reopening(job.moveId), undefined));
  }
}

function* closingSteps(
  scene: Scene,
  { moveId, last }: Extract<Job, { readonly last: unknown }>,
): Generator<Step, void> {
  const { world, at, raft } = scene;
  const idle = changed(scene, { job: undefined });
  if (raft.uncommitted.some(isOfRunner)) {
    yield* limited("timeouts", "gets no result for close", idle);
    return;
  }
  const move = moveOf(raft);
  const position = last.position + 1;
  const found = slotAt(world, position);
  if (move?.id !== moveId || move.phase !== "closed" || (found?.position ?? 0) >= position) {
    yield progress("ends its copy", idle);
    return;
  }
  const slot = slotOf(position, { kind: "copied", cluster: raft.machine.cluster }, at, last.id);
  const requests = [{ kind: "put", slot, over: found?.id.toString() }] as const;
  yield progress(
    "sends the last entries",
    changed(scene, { job: { at: "writing", requests, next: undefined } }),
  );
}

function summaryOf(
  { view, isDamaged }: Extract<Job, { readonly at: "read" }>,
  world: World,
): ApiLogSummary {
  const { machine, position } = view;
  const holdsNothing = machine.cluster.writesCount === 0;
  const cluster = { ...machine.cluster, clusterName: "" };
  return {
    cluster,
    holdsNothing,
    leader: machine.leader,
    position,
    isDamaged,
    survey: surveyOf(world),
  };
}

function decision(scene: Scene, log: ApiLogSummary): Step {
  const { at, raft } = scene;
  const { machine } = raft;
  const move = moveOf(raft);
  const idle = changed(scene, { job: undefined });
  if (!isPending(move)) return progress("finds no move", idle);
  const { id: moveId } = move;
  const { kind } = nextMoveStep({ ...machine.cluster, move }, log);
  const entry = { kind: "epoch", leader: machine.leader, moveId } as const;
  const plan = planNewLog(log.survey, ringSize);
  const writing = (next: Job | undefined, { cluster } = machine): World => {
    const requests = startingLog(plan, { entry, writer: at }, { ...machine, cluster });
    return changed(scene, { job: { at: "writing", requests, next } });
  };
  const worlds: Record<typeof kind, () => World> = {
    copy: () => writing({ at: "copied", moveId, last: slotOf(plan.claim.position, entry, at) }),
    handOver: () => writing(undefined),
    fence: () =>
      writing(
        { at: "fenced", moveId },
        { ...machine, cluster: { ...machine.cluster, ...fencedFields(move) } },
      ),
    reopen: () => proposing(scene, reopening(moveId), undefined),
    finish: () =>
      moveId === unrecordedMoveId
        ? changed(scene, { job: undefined, unrecorded: "finished" })
        : proposing(scene, eventOf({ step: "finish", id: moveId }), undefined),
    refuse: () => proposing(scene, eventOf({ step: "refuse", id: moveId, reason: "" }), undefined),
    awaitLeader: () => idle,
    blocked: () => idle,
  };
  return progress(`decides: ${kind}`, worlds[kind]());
}

function eventOf(event: MoveEvent): Entry {
  return { kind: "event", event };
}

function reopening(id: number): Entry {
  return id === unrecordedMoveId ? { kind: "reopenUnrecorded" } : eventOf({ step: "reopen", id });
}

function isOfRunner(entry: Entry): boolean {
  return entry.kind !== "event" || "id" in entry.event;
}

function nameOf(entry: Entry): string {
  return entry.kind === "event" ? entry.event.step : entry.kind;
}
