/**
 * Pure functions that validate a membership operation and turn it into a Raft configuration change.
 * leader-admin.ts runs the resulting {@link Plan}. `canStop` tells whether a removed member may
 * shut down.
 *
 * The directory is the replicated list of member records. A new member (newcomer) always starts as
 * a learner, and its record says what follows: with `promotes` it becomes a voter once it has
 * caught up, `replaces` names the member that is then removed, and a `spare` stays on standby.
 */
import { counted } from "../../../../common/base/counted.js";
import type { ErrorCode } from "../../../../common/base/errors.js";
import { comparableAddress, isLoopback } from "../../../../common/base/host-port.js";
import { shellWord } from "../../../../common/base/text.js";
import type { MemberRequest, PeerProbeResponse } from "../../../peers/types.js";
import { changeMembership } from "../../../raft/membership.js";
import { majorityCount, voteResult } from "../../../raft/quorum.js";
import {
  type MemberId,
  type MembershipChange,
  type MembershipStep,
  noMember,
} from "../../../raft/types.js";
import { isEnabled, upgradeNeeded } from "../../../state/versions.js";
import { clusterMembersMax } from "../../limits.js";
import {
  copyText,
  type Directory,
  encodeNote,
  type MemberRecord,
  type MembershipNote,
  recordOf,
} from "../../machine/member-directory.js";
import { followsRestart, isPlaceholderId } from "../../member.js";
import { assert } from "../../../../common/base/assert.js";

export type Plan =
  | {
      readonly kind: "change";
      readonly change: MembershipChange;
      /** The member that is added, changed or removed. */
      readonly memberId: MemberId;
      /** Description for people, for example "removing m3". */
      readonly what: string;
    }
  /** The members are already as requested. */
  | { readonly kind: "done"; readonly memberId: MemberId }
  /** The change removes the leader, so another member must become the leader and run it. */
  | { readonly kind: "handOver" }
  | { readonly kind: "refuse"; readonly code: ErrorCode; readonly message: string };

export type ChangePlan = Extract<Plan, { kind: "change" }>;

type Refusal = Extract<Plan, { kind: "refuse" }>;

export interface PlanView {
  readonly directory: Directory;
  /** ID of the leader, which makes the plan. */
  readonly selfId: MemberId;
  readonly clusterUuid: string;
  /** Feature version of the cluster, which enables newer kinds of log entries (default: 1). */
  readonly featureVersion?: number;
  /** Feature version that new members must support (default: `featureVersion`). */
  readonly requiredVersion?: number;
  /** Requester to record in the log (default: the leader). */
  readonly origin?: string;
}

export interface LearnerProgress {
  readonly isReachable: boolean;
  readonly lagEntriesCount: number;
  /** False until the learner has confirmed an entry or a snapshot. */
  readonly hasLog?: boolean;
}

/** Name of a member in messages, with its ID if two members have the same name. */
export function labelOf({ members }: Directory, memberId: MemberId): string {
  const record = members.find((member) => member.memberId === memberId);
  if (record === undefined) return `member ${String(memberId)}`;
  const isUnique = members.filter((member) => member.nodeId === record.nodeId).length === 1;
  return isUnique ? record.nodeId : `${record.nodeId} (id ${String(memberId)})`;
}

export function planAdd(
  view: PlanView,
  newcomer: PeerProbeResponse,
  request: Extract<MemberRequest, { kind: "add" }>,
): Plan {
  const refusal = refuseNewcomer(view, newcomer, { address: request.peerAddress });
  if (refusal !== undefined) return refusal;
  const { spare = false, suffrage } = request;
  const { featureVersion = 1 } = view;
  const upgrade = spare && upgradeNeeded({ featureVersion }, "spares", "a spare");
  if (upgrade) return refuse(upgrade.code, upgrade.message);
  const add = {
    ...recordFor(view, newcomer, request.peerAddress),
    promotes: suffrage === "voter" && !spare,
    replaces: noMember,
    ...(spare && { spare }),
  };
  return addLearner(view, add, `adding ${newcomer.nodeId}${spare ? " as a spare" : ""}`);
}

/** Records the zone only if the feature `spares` is active, because older releases lack zones. */
function recordFor(
  { featureVersion = 1 }: PlanView,
  { memberId, nodeId, zone }: PeerProbeResponse,
  address: string,
): Pick<MemberRecord, "memberId" | "nodeId" | "address" | "zone"> {
  const hasZone = zone !== undefined && isEnabled({ featureVersion }, "spares");
  return { memberId, nodeId, address, ...(hasZone && { zone }) };
}

export function planReplace(
  view: PlanView,
  newcomer: PeerProbeResponse,
  request: Extract<MemberRequest, { kind: "replace" }>,
): Plan {
  const old = recordOf(view.directory, request.memberId);
  if (old === undefined) return unknownMember(view.directory, request.memberId);
  const address = request.peerAddress;
  const refusal = refuseNewcomer(view, newcomer, { address, old });
  if (refusal !== undefined) return refusal;
  const earlier = view.directory.members.find((member) => member.replaces === old.memberId);
  if (earlier !== undefined) {
    const message = `${labelOf(view.directory, earlier.memberId)} already replaces ${old.nodeId}: remove it first`;
    return refuse("wrong_state", message);
  }
  return planToReplace(view, old, recordFor(view, newcomer, address));
}

/**
 * Replaces a member's previous identity (its old member ID) after its disk was found damaged or
 * empty. Both identities must have the same address, unless a revival or restore has kept the place
 * for this master; otherwise, an operator must replace the member.
 * If the addresses differ and the previous identity still runs (`isOldRunning`), the error
 * says that the requester runs on a copy of the previous identity's data directory.
 */
export function planRejoin(
  view: PlanView,
  newcomer: PeerProbeResponse,
  request: Extract<MemberRequest, { kind: "rejoin" }>,
  isOldRunning: boolean,
): Plan {
  const { directory } = view;
  const { newMemberId, nodeId, peerAddress } = request;
  if (recordOf(directory, newMemberId) !== undefined)
    return { kind: "done", memberId: newMemberId };
  const old = previousIdentityOf(directory, request);
  if (old === undefined) return unknownMember(directory, request.memberId);
  const { memberId } = old;
  const namesake = directory.members.find((one) => one.nodeId === nodeId && !isSamePlace(one, old));
  if (namesake !== undefined) return refuse("invalid_argument", nameTakenText(namesake));
  const hasMoved = !isSame(old.address, peerAddress);
  if (hasMoved && isOldRunning) {
    return refuse("wrong_state", copyText(old, peerAddress));
  }
  if (hasMoved && !isKeptPlace(directory, { ...request, memberId })) {
    const message = `${labelOf(directory, memberId)} is at ${old.address}, not at ${peerAddress}: replace it with \`quidditch-admin member replace\``;
    return refuse("wrong_state", message);
  }
  if (directory.removed.includes(newMemberId)) return removedNewcomer(newMemberId, peerAddress);
  const outdated = refuseOutdated(view, newcomer, peerAddress);
  if (outdated !== undefined) return outdated;
  if (newcomer.memberId !== newMemberId) {
    const message = `the member at ${peerAddress} has ID ${String(newcomer.memberId)}, not ${String(newMemberId)}`;
    return refuse("wrong_state", message);
  }
  const add = recordFor(view, { ...newcomer, nodeId }, peerAddress);
  // An earlier rejoin may have added a learner that is not promoted yet. If it has the same
  // address, the new identity replaces that learner.
  const earlier = directory.members.find((member) => member.replaces === memberId);
  if (earlier === undefined) return planToReplace(view, old, add);
  if (isSame(earlier.address, peerAddress)) return planToReplace(view, earlier, add);
  const message = `${labelOf(directory, earlier.memberId)} at ${earlier.address} already replaces ${old.nodeId}`;
  return refuse("wrong_state", message);
}

/** Two restores of one backup can give the same placeholder ID to different masters. */
function previousIdentityOf(
  directory: Directory,
  { memberId, nodeId }: Extract<MemberRequest, { kind: "rejoin" }>,
): MemberRecord | undefined {
  const own = isPlaceholderId(memberId)
    ? directory.members.find((one) => isPlaceholderId(one.memberId) && one.nodeId === nodeId)
    : undefined;
  return own ?? recordOf(directory, memberId);
}

function isSamePlace(one: MemberRecord, other: MemberRecord): boolean {
  return one === other || one.replaces === other.memberId || other.replaces === one.memberId;
}

function nameTakenText({ address, nodeId }: MemberRecord): string {
  return `the member at ${address} already has node ID ${nodeId}: give the new one another --node-id`;
}

function isKeptPlace(
  { membership }: Directory,
  { memberId, reason }: Extract<MemberRequest, { kind: "rejoin" }>,
): boolean {
  return membership.learners.includes(memberId) && followsRestart(reason);
}

/** Marks a learner for promotion, which {@link planPromotion} carries out later. */
export function planPromote(
  view: PlanView,
  memberId: MemberId,
  progress: LearnerProgress,
  lagEntriesMax: number,
): Plan {
  const { directory } = view;
  const record = recordOf(directory, memberId);
  if (record === undefined) return unknownMember(directory, memberId);
  const label = labelOf(directory, memberId);
  if (!directory.membership.learners.includes(memberId)) {
    return refuse("wrong_state", `${label} is already a voter`);
  }
  if (record.promotes && record.spare !== true) return { kind: "done", memberId };
  if (!progress.isReachable) {
    const message = `${label} cannot be promoted: it is not reachable`;
    return refuse("wrong_state", message);
  }
  if (progress.lagEntriesCount > lagEntriesMax) {
    if (progress.hasLog === false) {
      return refuse("wrong_state", `${label} cannot be promoted yet: it has not copied the state`);
    }
    const behind = `${counted(progress.lagEntriesCount, "entry", "entries")} behind`;
    const message = `${label} cannot be promoted yet: it is ${behind}, at most ${String(lagEntriesMax)} are allowed`;
    return refuse("wrong_state", message);
  }
  const what = `promoting ${label}`;
  const set = [{ memberId, promotes: true, ...(record.spare && { spare: false }) }];
  return planChange(view, { what, memberId, steps: [{ kind: "update", member: memberId }], set });
}

export function planUpdate(
  view: PlanView,
  atNewAddress: Pick<PeerProbeResponse, "memberId" | "nodeId">,
  request: Extract<MemberRequest, { kind: "update" }>,
): Plan {
  const { directory } = view;
  const { memberId, peerAddress: address } = request;
  const record = recordOf(directory, memberId);
  if (record === undefined) return unknownMember(directory, memberId);
  if (record.address === address) return { kind: "done", memberId };
  const label = labelOf(directory, memberId);
  if (atNewAddress.memberId !== memberId) {
    const who = `${atNewAddress.nodeId} (id ${String(atNewAddress.memberId)})`;
    const message = `the member at ${address} is ${who}, not ${label}`;
    return refuse("invalid_argument", message);
  }
  const what = `moving ${label} from ${record.address} to ${address}`;
  const set = [{ memberId, address }];
  return planChange(view, { what, memberId, steps: [{ kind: "update", member: memberId }], set });
}

export function planRemove(view: PlanView, memberId: MemberId): Plan {
  const { directory, selfId } = view;
  if (recordOf(directory, memberId) === undefined) return unknownMember(directory, memberId);
  const { voters } = directory.membership;
  const label = labelOf(directory, memberId);
  if (voters.includes(memberId) && voters.length === 1) {
    const message = `${label} is the only voter, and a cluster needs at least one: add another member first`;
    return refuse("wrong_state", message);
  }
  if (memberId === selfId) return { kind: "handOver" };
  const what = `removing ${label}`;
  return planChange(view, { what, memberId, steps: [{ kind: "remove", member: memberId }] });
}

/**
 * Makes a learner a voter. If the learner replaces an old member, the same change removes the old
 * member. If the old member has lost its vote in the meantime, it is still removed, but the learner
 * stays a learner.
 */
export function planPromotion(view: PlanView, record: MemberRecord): Plan {
  const { directory, selfId } = view;
  const { memberId, replaces } = record;
  const label = labelOf(directory, memberId);
  const { voters } = directory.membership;
  const addVoter: MembershipStep = { kind: "addVoter", member: memberId };
  const old = voters.includes(replaces) ? undefined : recordOf(directory, replaces);
  if (old !== undefined) return takePlace(view, record, old);
  if (!voters.includes(replaces)) {
    return planChange(view, { what: `promoting ${label}`, memberId, steps: [addVoter] });
  }
  if (replaces === selfId && voters.length > 1) return { kind: "handOver" };
  const what = `replacing ${labelOf(directory, replaces)} by ${label}`;
  const steps: MembershipStep[] = [addVoter, { kind: "remove", member: replaces }];
  return planChange(view, { what, memberId, steps, transition: "jointImplicit" });
}

/**
 * Removes the learner `old` and copies its `promotes`, `replaces` and `spare` to its replacement.
 */
function takePlace(view: PlanView, { memberId }: MemberRecord, old: MemberRecord): Plan {
  const { promotes, replaces, spare = false } = old;
  const [from, to] = [old.memberId, memberId].map((id) => labelOf(view.directory, id));
  const what = `replacing ${from ?? ""} by ${to ?? ""}`;
  const set = [{ memberId, promotes, replaces, spare }];
  const steps: MembershipStep[] = [{ kind: "remove", member: old.memberId }];
  return planChange(view, { what, memberId, steps, set });
}

/**
 * Returns an error message if the change would leave no reachable quorum. In a joint configuration,
 * both halves need a quorum.
 */
export function quorumProblem(
  directory: Directory,
  planned: ChangePlan,
  isReachable: (member: MemberId) => boolean,
): string | undefined {
  const outcome = changeMembership(directory.membership, planned.change);
  if (!outcome.ok) return `${planned.what} is an invalid membership change: ${outcome.problem}`;
  const { voters, votersOutgoing } = outcome.membership;
  const before = directory.membership.voters;
  const isSame = voters.length === before.length && voters.every((id) => before.includes(id));
  if (isSame && votersOutgoing.length === 0) return undefined;
  const note = planned.what;
  const problem = majorityProblem(directory, voters, isReachable);
  if (problem !== undefined) return `${note} leaves the voters ${problem}`;
  const outgoing = majorityProblem(directory, votersOutgoing, isReachable);
  return outgoing === undefined ? undefined : `${note} requires the current voters ${outgoing}`;
}

function majorityProblem(
  directory: Directory,
  voters: readonly MemberId[],
  isReachable: (member: MemberId) => boolean,
): string | undefined {
  const reachable = voters.filter(isReachable);
  const needed = voters.length === 0 ? 0 : majorityCount(voters.length);
  if (reachable.length >= needed) return undefined;
  const names = (members: readonly MemberId[]): string =>
    members.map((member) => labelOf(directory, member)).join(", ");
  const status =
    reachable.length === 0
      ? "none is reachable"
      : `only ${names(reachable)} ${reachable.length === 1 ? "is" : "are"} reachable`;
  return `${names(voters)}: ${String(needed)} of ${String(voters.length)} are required, ${status}`;
}

/** A member that lacks the cluster's feature version would exit at the first entry that uses it. */
function refuseOutdated(
  { featureVersion = 1, requiredVersion = featureVersion }: PlanView,
  { nodeId, featureVersion: supported = 1 }: PeerProbeResponse,
  address: string,
): Refusal | undefined {
  if (supported >= requiredVersion) return undefined;
  const message =
    `${nodeId} at ${address} supports feature versions up to ${String(supported)}, ` +
    `but this cluster has ${String(requiredVersion)}: start it with the release of the other members`;
  return refuse("wrong_state", message);
}

function refuseNewcomer(
  view: PlanView,
  newcomer: PeerProbeResponse,
  at: { readonly address: string; readonly old?: MemberRecord },
): Refusal | undefined {
  const { directory, clusterUuid } = view;
  const { address, old } = at;
  const { memberId, nodeId, bootstrapRecord } = newcomer;

  if (recordOf(directory, memberId) !== undefined) {
    return refuse(
      "invalid_argument",
      `${labelOf(directory, memberId)} at ${address} is already a member`,
    );
  }
  if (directory.removed.includes(memberId)) return removedNewcomer(memberId, address);
  if (bootstrapRecord !== undefined) {
    const whose =
      bootstrapRecord.clusterUuid === clusterUuid
        ? "this cluster"
        : `cluster ${bootstrapRecord.clusterUuid}`;
    return refuse(
      "invalid_argument",
      `${nodeId} at ${address} already belongs to ${whose}: give it an empty data directory`,
    );
  }
  // A master with an empty disk waits for the place of its previous identity without --join.
  const isReturning = old?.nodeId === nodeId && isSame(old.address, address);
  if (!newcomer.joining && !isReturning) {
    return refuse(
      "wrong_state",
      `${nodeId} at ${address} is not waiting to join: start it with --join`,
    );
  }
  const others = directory.members.filter((member) => member.memberId !== old?.memberId);
  const namesake = others.find((member) => member.nodeId === nodeId);
  if (namesake !== undefined) return refuse("invalid_argument", nameTakenText(namesake));
  const sameAddress = others.find((member) => isSame(member.address, address));
  if (sameAddress !== undefined)
    return refuse("invalid_argument", addressTakenText(sameAddress, address, old));
  const local = others.find((member) => isLoopback(member.address) && !isLoopback(address));
  if (local !== undefined) {
    const where = `${local.nodeId} is recorded at ${local.address}, which ${nodeId} cannot reach`;
    const remedy = `\`quidditch-admin member update ${shellWord(local.nodeId)} HOST:PORT\``;
    return refuse("wrong_state", `${where}: update its address first (${remedy})`);
  }
  if (others.length >= clusterMembersMax) {
    return refuse(
      "wrong_state",
      `the cluster already has ${String(clusterMembersMax)} members, the maximum`,
    );
  }
  return refuseOutdated(view, newcomer, address);
}

function isSame(address: string, other: string): boolean {
  return comparableAddress(address) === comparableAddress(other);
}

/**
 * An `old` voter stays until its replacement has caught up. An `old` learner is replaced
 * immediately.
 */
function planToReplace(
  view: PlanView,
  old: MemberRecord,
  newcomer: Pick<MemberRecord, "memberId" | "nodeId" | "address" | "zone">,
): Plan {
  const { directory } = view;
  const what = `replacing ${labelOf(directory, old.memberId)} by ${newcomer.nodeId}`;
  if (!directory.membership.learners.includes(old.memberId)) {
    return addLearner(view, { ...newcomer, promotes: true, replaces: old.memberId }, what);
  }
  const { promotes, replaces, spare } = old;
  const add = { ...newcomer, promotes, replaces, ...(spare && { spare }) };
  const steps: MembershipStep[] = [
    { kind: "addLearner", member: newcomer.memberId },
    { kind: "remove", member: old.memberId },
  ];
  return planChange(view, {
    what,
    memberId: add.memberId,
    steps,
    add,
    transition: "jointImplicit",
  });
}

function addLearner(view: PlanView, add: MemberRecord, what: string): Plan {
  const steps: MembershipStep[] = [{ kind: "addLearner", member: add.memberId }];
  return planChange(view, { what, memberId: add.memberId, steps, add });
}

interface PlannedChange extends Pick<MembershipNote, "add" | "set"> {
  readonly what: string;
  readonly memberId: MemberId;
  readonly steps: readonly MembershipStep[];
  readonly transition?: MembershipChange["transition"];
}

/** The Raft change carries the changes of the member records (`add`, `set`) as its `context`. */
export function planChange(
  { origin = "leader" }: PlanView,
  { what, memberId, steps, transition = "auto", ...records }: PlannedChange,
): ChangePlan {
  assert(steps.length > 0, "a plan changes something");
  const context = encodeNote({ ...records, what, origin });
  return { kind: "change", change: { transition, steps, context }, memberId, what };
}

function refuse(code: ErrorCode, message: string): Refusal {
  return { kind: "refuse", code, message };
}

function unknownMember({ removed }: Directory, memberId: MemberId): Plan {
  const message = removed.includes(memberId)
    ? `member ${String(memberId)} was already removed`
    : `there is no member ${String(memberId)}`;
  return refuse("node_not_found", message);
}

function removedNewcomer(memberId: MemberId, address: string): Refusal {
  const message = `member ${String(memberId)} at ${address} was removed from this cluster: give it an empty data directory, and start it with --join`;
  return refuse("wrong_state", message);
}

/**
 * Returns true if this removed member can stop. `refusers` are the members that have rejected its
 * connection; they have durably recorded the removal. While the remaining voters that are not
 * refusers could form a quorum, this member must keep running: they may not know of the removal,
 * and may need its vote to elect a leader. A refuser that is not in this member's directory has
 * joined after the removal, so one such refuser is enough to stop.
 */
export function canStop(
  { directory, selfId }: Pick<PlanView, "directory" | "selfId">,
  refusers: ReadonlySet<MemberId>,
): boolean {
  if ([...refusers].some((refuser) => recordOf(directory, refuser) === undefined)) return true;
  const staying = directory.membership.voters.filter((voter) => voter !== selfId);
  return isVoteUnneeded(staying, refusers);
}

/** True if the voters that are not `refusers`, and so may not know of a removal, are no quorum. */
export function isVoteUnneeded(
  staying: readonly MemberId[],
  refusers: ReadonlySet<MemberId>,
): boolean {
  const voteOf = (voter: MemberId): false | undefined => (refusers.has(voter) ? false : undefined);
  return staying.length > 0 && voteResult(staying, [], voteOf) === "lost";
}

/** One master cannot replace both the member with its name and the member with its address. */
function addressTakenText(
  { nodeId }: MemberRecord,
  address: string,
  old: MemberRecord | undefined,
): string {
  const remedy =
    old === undefined
      ? "replace that member"
      : `remove that member first (\`quidditch-admin member remove ${shellWord(nodeId)}\`)`;
  return `${nodeId} already has the address ${address}: ${remedy}`;
}
