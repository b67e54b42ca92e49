/**
 * Events that a large batch must contain, because a batch proves nothing about events that never
 * happened. The names are those that the simulation passes to `Coverage.count`.
 */
import { libraryPrimary } from "./data-nodes.js";
import { type FaultKind, lossKinds } from "./fault-kinds.js";
import { requiredOfJournals } from "./journal/journals.js";

/** Counter of each kind of fault. A fault only counts if it had a target or an effect. */
export const seenAs: Readonly<Record<FaultKind, string>> = {
  kill: "fault: kill",
  power: "fault: power",
  powerInCall: "power lost in a disk call",
  killInForward: "unconfirmed proposal committed by the next leader",
  killAll: "fault: killAll",
  powerAll: "fault: powerAll",
  pause: "fault: pause",
  isolate: "fault: isolate",
  halves: "fault: halves",
  oneWay: "fault: oneWay",
  bridge: "fault: bridge",
  lossy: "fault: lossy",
  repeating: "fault: repeating",
  slowWire: "fault: slowWire",
  clockJump: "fault: clockJump",
  slowDisk: "disk: slow",
  fullDisk: "disk: full",
  failedSync: "disk: failed",
  transfer: "transfer done",
  stop: "master stopped in good order",
  nodeKill: "fault: nodeKill",
  nodePower: "fault: nodePower",
  nodeSilent: "fault: nodeSilent",
  nodeCut: "fault: nodeCut",
  nodeIntent: "node.intent: done",
  lateReplicas: "replica created late",
  lose: "fault: lose",
  wipe: "fault: wipe",
  suspend: "fault: suspend",
  addMember: "member operation done: add",
  removeMember: "member operation done: remove",
  replaceMember: "member operation done: replace",
  promoteMember: "member operation done: promote",
  transferTo: "member operation done: transfer",
};

/** Events around new indices that a batch of either mode must contain. */
export const requiredOfNewIndices: readonly string[] = [
  libraryPrimary,
  "replica created late",
  "empty replica started",
  "empty replica late",
  "document in the first moment",
  "document before its primary is ready",
  "document without a late replica",
];

const seenLosses: readonly string[] = lossKinds.map((kind) => seenAs[kind]);

/** Events that a batch with lost masters must contain. */
export const requiredOfLostMasters: readonly string[] = [
  ...seenLosses,
  "fault: kill",
  "vote moved to a spare",
  "votes suspended",
  "suspended vote moved",
  "votes restored",
  "vote moved to another zone",
  "erased master replaced",
  "all founders erased",
  "a quorum alone",
  "member operation done: replace",
  "joint configuration",
  "isolated leader asked",
];

/** Events that a batch of the mode `raft` must contain. */
export const requiredOfRaft: readonly string[] = [
  ...Object.values(seenAs).filter((name) => !seenLosses.includes(name)),
  ...requiredOfNewIndices,
  ...requiredOfJournals,
  "leader elected",
  "log: leader-silent",
  "log: election-timeout-raised",
  "epoch begun",
  "leadership transfer asked",
  "snapshot fetch begun",
  "snapshot installed",
  "log compacted",
  "torn tail cut",
  "power lost",
  "master exited 75",
  "slow disk hand-over",
  "proposal forwarded",
  "outcome hidden by install",
  "proposal superseded",
  "read retried",
  "read answered",
  "write acknowledged",
  "write failed: leader_lost",
  "watch resumed",
  "watch started over",
  "replica promoted",
  "log: placement-planned",
  "copy relocating",
  "copy moved",
  "copy swapped",
  "copy promoted",
  "copy lost",
  "copy resumed",
  "copy left a drained node",
  "lost copy replaced after its delay",
  "primary acts in a new term",
  "document acknowledged",
  "document looked for",
  "AdoptIndex done",
  "DiscardIndex done",
  "configuration changed",
  "joint configuration",
  "removed member ended",
  "isolated leader asked",
  "leader beside a cut link",
  "wire: cut",
  "wire: lost",
  "wire: repeated",
  "log: state-rebuild",
  "log: snapshot-fetch-failed",
];

/** Returns the required events that have no count. */
export function missing(
  counts: ReadonlyMap<string, number>,
  required: readonly string[],
): string[] {
  return required.filter((name) => (counts.get(name) ?? 0) === 0);
}

/** Formats the counts as a table. */
export function formatCounts(
  counts: ReadonlyMap<string, number>,
  required: readonly string[],
): string[] {
  const names = [...new Set([...counts.keys(), ...required])].sort();
  const width = Math.max(...names.map((name) => name.length));
  return names.map((name) => `  ${name.padEnd(width)}  ${String(counts.get(name) ?? 0)}`);
}
