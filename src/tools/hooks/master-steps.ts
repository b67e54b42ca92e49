/**
 * The next step from the masters that run to those of a revision of the chart, as a pure function.
 * A Job can die after each step, and the next Job can have another plan. These rules hold:
 *
 * - A workload is deleted only after the leader of the other mode has confirmed that no move runs.
 * - A Raft pod is removed only after its member.
 * - A volume is deleted only if a Job has released it for the cluster that has a leader now, and if
 *   its pod is no member of that cluster.
 *
 * The only durable records of a Job are an annotation on the StatefulSet during a change, and one
 * on each volume that may be deleted.
 */
import { shellWord } from "../../common/base/text.js";
import { isEnabled } from "../../master/state/versions.js";
import { claimOf, numberOf } from "./master-facts.js";
import type { Leader, MastersPlan, Member, Mode, Seen, Workload } from "./master-facts.js";

/** `release` has the pods whose volumes are released before the step. */
export type MasterStep =
  | { readonly kind: "done" }
  | { readonly kind: "wait" | "reject"; readonly why: string }
  /** Starts the masters of the plan on the data that they find. */
  | { readonly kind: "start" }
  | { readonly kind: "startRaft"; readonly takesOver: boolean; readonly set: Required<Workload> }
  | { readonly kind: "markChange"; readonly firstNewNumber: number }
  | { readonly kind: "move"; readonly release: readonly string[] }
  | { readonly kind: "cancelMove"; readonly address: string }
  | { readonly kind: "deleteWorkload"; readonly mode: Mode; readonly release: readonly string[] }
  | { readonly kind: "deleteVolume" | "addMember"; readonly pod: string }
  | { readonly kind: "removeMember"; readonly member: Member; readonly release: readonly string[] }
  | { readonly kind: "endChange"; readonly release: readonly string[] }
  | { readonly kind: "finishUpgrade" };

export interface Situation extends Seen {
  readonly plan: MastersPlan;
  /** The `takesOver` of this Job's last `startRaft`. An earlier Job can have had other values. */
  readonly startedWith: boolean | undefined;
}

type Led = Situation & { readonly leader: Leader };

const silentMs = 5_000;
const done: MasterStep = { kind: "done" };
const leaderless = wait(
  "waiting for a leader. If the masters have one, this upgrade may change TLS: do that separately",
);

export function nextMasterStep(now: Situation): MasterStep {
  const { plan, workloads } = now;
  const hasOther = workloads[otherOf(plan.mode)] !== undefined;
  if (hasOther && !plan.keepsBoth) return modeStep(now);
  const isElsewhere = workloads[plan.mode] === undefined || now.leader?.mode === otherOf(plan.mode);
  if (hasOther && isElsewhere) {
    return reject(`set controlPlane.${otherOf(plan.mode)}.enabled=false to move the cluster`);
  }
  const set = workloads.raft;
  return plan.mode === "raft" && set !== undefined ? countStep(now, set) : done;
}

/** The step towards `upgrade finish`, which must wait until Kubernetes has replaced all masters. */
export function nextUpgradeStep({ pods, leader }: Seen, release: string): MasterStep {
  // A master without a cluster reports no release, and does not hold up the upgrade.
  const old = pods.find((pod) => pod.state !== "empty" && pod.release !== release);
  if (old !== undefined) return wait(`waiting until ${old.name} runs release ${release}`);
  return leader === undefined ? wait("waiting for a leader") : { kind: "finishUpgrade" };
}

function modeStep(now: Situation): MasterStep {
  const { plan, leader } = now;
  const conflict = conflictStep(now, "the Deployment or the StatefulSet");
  if (conflict !== undefined) return conflict;
  if (leader === undefined) return leaderlessModeStep(now);
  const led = { ...now, leader };
  if (leader.mode === plan.mode) return deleteWorkload(led, otherOf(plan.mode));
  if (!plan.mayMove) {
    return reject(
      "the cluster is in Raft mode, and controlPlane.mode=auto starts no move. Run `helm upgrade` " +
        "with controlPlane.mode=k8s to move the cluster, or with controlPlane.mode=raft to keep it there",
    );
  }
  if (!isEnabled(leader, "moveRecord")) {
    return reject(
      "finish the upgrade first: set controlPlane.finishUpgrade in a separate `helm upgrade` that keeps the mode",
    );
  }
  if (plan.mode === "raft") return toRaftStep(led);
  return { kind: "move", release: leader.members.map((member) => member.node_id) };
}

/** With two clusters, the observed leader can belong to either. */
function conflictStep({ pods }: Seen, objects: string): MasterStep | undefined {
  const uuids = new Set(pods.flatMap((pod) => (pod.state === "member" ? pod.clusterUuid : [])));
  if (uuids.size < 2) return undefined;
  const remedy = `delete ${objects} of the cluster that you do not need`;
  return reject(`the masters have different clusters (${[...uuids].join(", ")}): ${remedy}`);
}

function leaderlessModeStep({ plan, workloads, pods }: Situation): MasterStep {
  const others = pods.filter(({ mode }) => mode !== plan.mode);
  const lacksCluster = others.every(({ state }) => state === "empty" || state === "moved");
  const isStarted = (workloads[plan.mode]?.count ?? 0) > 0;
  if (others.length > 0 && lacksCluster && !isStarted) return { kind: "start" };
  // In the other direction, the masters cancel a move automatically.
  const closed = pods.find(
    (pod) => pod.mode === "raft" && pod.state === "moved" && pod.believesToLead,
  );
  const cancels = plan.mode === "raft" && closed !== undefined;
  return cancels ? { kind: "cancelMove", address: closed.address } : leaderless;
}

function toRaftStep(now: Led): MasterStep {
  const { plan, pods } = now;
  const set = now.workloads.raft;
  // A pod with a higher number can be left from an earlier StatefulSet, and is terminating.
  const ownPods = pods.filter(({ name }) => numberOf(name, plan) < (set?.count ?? 0));
  const isRetired = ownPods.some(({ mode, state }) => mode === "raft" && state === "moved");
  if (set !== undefined && (isRetired || !now.takesOver)) return deleteWorkload(now, "raft");
  const cleanup = volumeStep(now, podsOf(plan).slice(set?.count ?? 0));
  if (cleanup !== undefined) return cleanup;
  if (set !== undefined && now.startedWith === true) return { kind: "move", release: [] };
  const firstNewNumber = set?.firstNewNumber ?? set?.count ?? 0;
  return { kind: "startRaft", takesOver: true, set: { count: 1, firstNewNumber } };
}

function deleteWorkload(now: Led, mode: Mode): MasterStep {
  return { kind: "deleteWorkload", mode, release: mode === "raft" ? releasable(now, 0) : [] };
}

/** The pods from this number on whose volumes have nothing but this cluster. */
function releasable({ plan, workloads, pods, volumes, leader }: Led, first: number): string[] {
  const { count = 0, firstNewNumber = Infinity } = workloads.raft ?? {};
  return volumes.flatMap(({ pod }) => {
    const number = numberOf(pod, plan);
    const isNew = number >= firstNewNumber && number < count;
    const isOwn = pods.some((one) => one.name === pod && one.clusterUuid === leader.clusterUuid);
    return number >= first && (isNew || isOwn) ? pod : [];
  });
}

function countStep(now: Situation, set: Workload): MasterStep {
  const { plan, leader } = now;
  const isChanging = set.firstNewNumber !== undefined;
  if (!isChanging && set.count === plan.raftCount) return done;
  const conflict = conflictStep(now, "the volumes and the pods");
  if (conflict !== undefined) return conflict;
  if (leader?.mode !== "raft") return leaderlessCountStep(now, set);
  const led = { ...now, leader };
  const step = growthStep(led, set) ?? removalStep(led, set);
  if (step !== undefined) return step;
  return isChanging ? { kind: "endChange", release: releasable(led, plan.raftCount) } : done;
}

function leaderlessCountStep({ plan, pods, volumes }: Situation, set: Workload): MasterStep {
  const states = new Set(pods.flatMap(({ mode, state }) => (mode === "raft" ? state : [])));
  const wasFounded = states.has("member") || states.has("moved") || !states.has("empty");
  if (!wasFounded && set.firstNewNumber === undefined) return done;
  // The missing majority can be on the volumes of pods that `kubectl scale` has removed.
  const members = new Set(pods.flatMap(({ memberNames }) => memberNames));
  const stopped = podsOf(plan)
    .slice(set.count)
    .filter((pod) => set.count === 0 || members.has(pod));
  const canReturn = volumes.some(({ pod }) => stopped.includes(pod));
  return canReturn ? { kind: "start" } : leaderless;
}

/** Returns undefined if no pod must be added. */
function growthStep(now: Led, set: Workload): MasterStep | undefined {
  const { plan, leader, pods } = now;
  const missing = missingPods(now);
  const adds = plan.addsMembers || set.firstNewNumber !== undefined;
  // With `join`, unknown volumes are left to the operator, but released ones are still deleted.
  const cleanup = renewalStep(now, set) ?? (adds ? volumeStep : deletionStep)(now, missing);
  if (cleanup !== undefined || !adds) return cleanup;
  const lacksPods = missing.length > 0 || set.count < plan.raftCount;
  if (lacksPods && now.startedWith !== false) {
    const count = Math.max(set.count, plan.raftCount);
    const firstNewNumber = Math.min(set.firstNewNumber ?? Infinity, set.count);
    return { kind: "startRaft", takesOver: false, set: { count, firstNewNumber } };
  }
  const learner = keptMembers(now).find((one) => one.promotes && !one.spare && !isVoter(one));
  const waiting = pods.find(({ name, state }) => missing.includes(name) && state === "empty");
  if (waiting !== undefined) return { kind: "addMember", pod: waiting.name };
  if (missing.length > 0) return wait(`waiting for the start of ${missing.join(", ")}`);
  if (learner !== undefined) return wait(`waiting until ${learner.node_id} is a voter`);
  return leader.isJoint ? wait("waiting for the end of a change of the voters") : undefined;
}

/**
 * Extends the mark to the volumes of removed members that this change replaces with new ones. The
 * mark must not reach a volume with unknown data.
 */
function renewalStep(now: Led, { firstNewNumber = 0 }: Workload): MasterStep | undefined {
  const { plan, leader, volumes } = now;
  const below = volumes.filter(({ pod }) => numberOf(pod, plan) < firstNewNumber);
  const unused = below.filter(({ pod }) => leader.members.every((one) => one.node_id !== pod));
  const unknown = unused.filter(({ releasedBy }) => releasedBy !== leader.clusterUuid);
  const lastUnknown = Math.max(-1, ...unknown.map(({ pod }) => numberOf(pod, plan)));
  const numbers = unused.map(({ pod }) => numberOf(pod, plan));
  const first = Math.min(...numbers.filter((number) => number > lastUnknown));
  return first < plan.raftCount ? { kind: "markChange", firstNewNumber: first } : undefined;
}

/** Returns undefined if no member must be removed. */
function removalStep(now: Led, set: Workload): MasterStep | undefined {
  const kept = keptMembers(now);
  const surplus = now.leader.members.filter((member) => !kept.includes(member));
  // The leader comes last, because it must hand over to a member that stays.
  const member = surplus.find((one) => !one.is_leader) ?? surplus[0];
  if (member === undefined) return undefined;
  const problem = surplus.some(isVoter) ? majorityProblem(now) : undefined;
  if (problem !== undefined) {
    return reject(`cannot lower controlPlane.raft.replicas to ${now.plan.raftCount}: ${problem}`);
  }
  if (set.firstNewNumber === undefined) return { kind: "markChange", firstNewNumber: set.count };
  return { kind: "removeMember", member, release: [member.node_id] };
}

function majorityProblem(now: Led): string | undefined {
  const kept = keptMembers(now);
  const [missing] = missingPods(now);
  if (missing !== undefined) return `${missing} is no member: add it first`;
  const learner = kept.find((member) => !isVoter(member));
  if (learner !== undefined) return `${learner.node_id} has no vote: promote it first`;
  const silent = kept.filter((one) => !one.is_leader && !((one.last_contact_ms ?? NaN) < silentMs));
  if (2 * silent.length < kept.length) return undefined;
  return `the rest has no majority without ${silent.map((one) => one.node_id).join(", ")}`;
}

/** Returns undefined if these pods, which are no members, can start on their volumes. */
function volumeStep(now: Led, names: readonly string[]): MasterStep | undefined {
  const usedCount = now.workloads.raft?.count ?? 0;
  const unknown = now.volumes
    .filter(({ pod }) => names.includes(pod) && numberOf(pod, now.plan) >= usedCount)
    .filter((one) => !one.isDeleted && !isReleased(one, now))
    .map(({ pod }) => claimOf(pod));
  if (unknown.length > 0) {
    const remedy = `If you do not need their data: kubectl delete pvc ${unknown.map(shellWord).join(" ")}`;
    return reject(
      `new masters need empty volumes, and earlier masters have left theirs. ${remedy}`,
    );
  }
  return deletionStep(now, names);
}

function isReleased({ releasedBy }: Seen["volumes"][number], now: Led): boolean {
  return releasedBy === now.leader.clusterUuid;
}

/** Returns undefined if none of these pods has a released volume. */
function deletionStep(now: Led, names: readonly string[]): MasterStep | undefined {
  const volumes = now.volumes.filter(({ pod }) => names.includes(pod));
  const usedCount = now.workloads.raft?.count ?? 0;
  const released = volumes.find((one) => isReleased(one, now) && !one.isDeleted);
  if (released !== undefined) return { kind: "deleteVolume", pod: released.pod };
  const deleted = volumes.find(({ isDeleted }) => isDeleted);
  if (deleted === undefined) return undefined;
  // A pod keeps its deleted volume.
  const isHeld = numberOf(deleted.pod, now.plan) < usedCount;
  return isHeld
    ? { kind: "deleteVolume", pod: deleted.pod }
    : wait(`waiting for the deletion of ${claimOf(deleted.pod)}`);
}

function podsOf({ name, raftCount }: MastersPlan): string[] {
  return Array.from({ length: raftCount }, (_, number) => `${name}-${number}`);
}

function missingPods({ plan, leader }: Led): string[] {
  return podsOf(plan).filter((pod) => leader.members.every((member) => member.node_id !== pod));
}

/** Includes members that run outside the chart. */
function keptMembers({ plan, leader }: Led): Member[] {
  return leader.members.filter((member) => !(numberOf(member.node_id, plan) >= plan.raftCount));
}

function isVoter({ suffrage }: Member): boolean {
  return suffrage === "SUFFRAGE_VOTER";
}

function otherOf(mode: Mode): Mode {
  return mode === "raft" ? "k8s" : "raft";
}

function wait(why: string): MasterStep {
  return { kind: "wait", why };
}

function reject(why: string): MasterStep {
  return { kind: "reject", why };
}
