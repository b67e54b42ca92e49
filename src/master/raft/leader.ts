/**
 * The Raft leader: starting its term, proposals, reads, the check for a quorum, and transfers of
 * leadership. replication.ts sends entries and counts acknowledgements.
 */
import { assert, assertNever } from "../../common/base/assert.js";
import {
  appendAsLeader,
  becomeFollower,
  type Core,
  emit,
  hasCommittedInTerm,
  type Leadership,
  leadershipOf,
  resetForTerm,
} from "./core.js";
import { payloadBytes } from "./log.js";
import {
  allMembers,
  changeMembership,
  encodeMembershipChange,
  isEncodable,
  isMember,
  isVoter,
  leaveJointChange,
} from "./membership.js";
import { Progress } from "./progress.js";
import { voteResult } from "./quorum.js";
import { ReadQueue } from "./read-index.js";
import type { ReadRequest } from "./read-index.js";
import {
  respondToConfirmedReads,
  respondToRead,
  broadcastHeartbeat,
  flushAppends,
  maybeCommit,
  onAppendResponse,
  onHeartbeatResponse,
  sendAppend,
  sendTimeoutNow,
} from "./replication.js";
import { noMember } from "./types.js";
import type {
  Entry,
  LocalInput,
  MemberId,
  MembershipChange,
  Message,
  ProposeResult,
  Refusal,
} from "./types.js";

type Payload = Pick<Entry, "kind" | "data">;

const emptyPayload: Payload = { kind: "normal", data: new Uint8Array(0) };

/** A new leader appends an empty entry, whose commit also commits all earlier entries. */
export function becomeLeader(core: Core): void {
  assert(core.role === "candidate", "only a candidate is elected");
  assert(core.vote === core.memberId, "a candidate voted for itself");
  resetForTerm(core, core.term);
  core.role = "leader";
  core.leader = core.memberId;
  core.leadership = createLeadership(core);
  emit(core, "became-leader", { term: core.term, lastLogIndex: core.log.lastLogIndex });
  appendAsLeader(core, [emptyPayload]);
}

function createLeadership(core: Core): Leadership {
  const progress = new Map<MemberId, Progress>();
  const { lastLogIndex } = core.log;
  for (const member of allMembers(core.membership)) {
    progress.set(member, createProgress(core, member, lastLogIndex + 1));
  }
  assert(progress.has(core.memberId), "a leader is elected from among the members");
  return {
    progress,
    peers: peersOf(progress, core.memberId),
    firstLogIndex: lastLogIndex + 1,
    reads: new ReadQueue(core.memberId),
    matchOf: (member) => progress.get(member)?.match,
    activeOf: (member) => progress.get(member)?.recentActive,
    transferTarget: noMember,
    // Any entry of an earlier term may be a membership change that is not applied yet.
    pendingMembershipLogIndex: lastLogIndex,
    uncommittedBytes: 0,
    appendsWanted: false,
    ageTicks: 0,
  };
}

function createProgress(core: Core, member: MemberId, next: number): Progress {
  const { config, log, membership } = core;
  const own = member === core.memberId;
  const progress = new Progress({
    member,
    match: own ? log.stable : 0,
    next: own ? log.lastLogIndex + 1 : next,
    isLearner: membership.learners.includes(member),
    inflightCountMax: config.inflightCountMax,
    inflightBytesMax: config.inflightBytesMax,
  });
  if (own) progress.becomeReplicate();
  progress.recentActive = own;
  assert(progress.next <= log.lastLogIndex + 1, "nothing beyond the log is sent");
  return progress;
}

function peersOf(progress: ReadonlyMap<MemberId, Progress>, self: MemberId): readonly Progress[] {
  const peers = [...progress.values()].filter(({ member }) => member !== self);
  peers.sort((a, b) => a.member - b.member);
  return peers;
}

/**
 * After a membership change, tracks the new set of members, whose quorum may already commit entries
 * and confirm reads.
 *
 * The leader sends each new member an append immediately, to find out where its log ends.
 * Otherwise, the first append to a new member could already carry the entry that leaves the joint
 * configuration, while that member's log ends before the change.
 */
export function onMembershipSwitched(core: Core): void {
  const leadership = leadershipOf(core);
  const members = new Set(allMembers(core.membership));
  for (const member of [...leadership.progress.keys()]) {
    if (!members.has(member)) leadership.progress.delete(member);
  }
  for (const member of members) trackMember(core, leadership, member);
  leadership.peers = peersOf(leadership.progress, core.memberId);
  assert(leadership.progress.size === members.size, "the leader tracks exactly the members");
  leadership.appendsWanted = true;
  maybeCommit(core);
  flushAppends(core);
  respondToConfirmedReads(core);
  const { transferTarget } = leadership;
  if (transferTarget === noMember) return;
  if (!isVoter(core.membership, transferTarget)) abortTransfer(core);
}

/** A new member counts as active, so that the next quorum check does not fail because of it. */
function trackMember(core: Core, leadership: Leadership, member: MemberId): void {
  const known = leadership.progress.get(member);
  const isLearner = core.membership.learners.includes(member);
  if (known !== undefined) {
    known.isLearner = isLearner;
    return;
  }
  const progress = createProgress(core, member, Math.max(core.log.lastLogIndex, 1));
  progress.recentActive = true;
  leadership.progress.set(member, progress);
}

export function tickLeader(core: Core): void {
  const leadership = leadershipOf(core);
  const { config } = core;
  core.heartbeatElapsedTicks += 1;
  core.electionElapsedTicks += 1;
  leadership.ageTicks += 1;
  assert(
    core.electionElapsedTicks <= config.electionTimeoutTicks,
    "the elapsed ticks never exceed the election timeout",
  );
  if (core.electionElapsedTicks >= config.electionTimeoutTicks) {
    core.electionElapsedTicks = 0;
    if (config.checkQuorum && !confirmQuorumActive(core)) return;
    if (leadership.transferTarget !== noMember) abortTransfer(core);
  }
  if (core.heartbeatElapsedTicks < config.heartbeatTicks) return;
  core.heartbeatElapsedTicks = 0;
  broadcastHeartbeat(core);
}

/**
 * Steps down and returns false if no quorum was active during an election timeout (Raft
 * dissertation, 6.2).
 */
function confirmQuorumActive(core: Core): boolean {
  const leadership = leadershipOf(core);
  const { voters, votersOutgoing } = core.membership;
  const activeOf = (member: MemberId): boolean => leadership.activeOf(member) ?? false;
  if (voteResult(voters, votersOutgoing, activeOf) !== "won") {
    emit(core, "quorum-lost", { term: core.term });
    becomeFollower(core, core.term, noMember);
    return false;
  }
  for (const progress of leadership.peers) progress.recentActive = false;
  return true;
}

export function stepLeader(core: Core, message: Message): void {
  assert(core.role === "leader", "the message is for a leader");
  assert(message.to === core.memberId, "the message is for this member");
  switch (message.kind) {
    case "readIndex":
      onForwardedRead(core, message);
      return;
    case "transferLeader":
      startTransfer(core, message.from);
      return;
    case "appendResponse":
    case "heartbeatResponse":
      onResponse(core, message);
      return;
    case "append":
    case "heartbeat":
    case "snapshot":
      emit(core, "second-leader", { from: message.from, term: message.term });
      return;
    case "vote":
    case "preVote":
    case "voteResponse":
    case "preVoteResponse":
    case "readIndexResponse":
    case "timeoutNow":
      return;
    default:
      assertNever(message, "unknown message kind");
  }
}

function onResponse(
  core: Core,
  message: Extract<Message, { kind: "appendResponse" | "heartbeatResponse" }>,
): void {
  const progress = leadershipOf(core).progress.get(message.from);
  if (progress === undefined) return;
  assert(message.from !== core.memberId, "a leader does not answer itself");
  assert(progress.member === message.from, "the progress record belongs to the sender");
  if (message.kind === "appendResponse") onAppendResponse(core, progress, message);
  else onHeartbeatResponse(core, progress, message);
}

/** Handles a local report that a member is unreachable or that its snapshot transfer has ended. */
export function onLeaderLocal(core: Core, input: LocalInput): void {
  assert(core.role === "leader", "the report is for a leader");
  if (input.kind === "awaitResponses") core.electionElapsedTicks = 0;
  if (input.kind !== "unreachable" && input.kind !== "snapshotStatus") return;
  const progress = leadershipOf(core).progress.get(input.member);
  if (progress === undefined || input.member === core.memberId) return;
  if (input.kind === "unreachable") {
    if (progress.state === "replicate") progress.becomeProbe();
    return;
  }
  if (progress.state !== "snapshot") return;
  if (input.failed) progress.snapshotFailed();
  else progress.becomeProbe();
  progress.pauseAppends();
  assert(progress.paused, "appends are paused until the member responds");
}

export function proposeNormal(core: Core, payloads: readonly Uint8Array[]): ProposeResult {
  assert(payloads.length > 0, "a proposal has at least one payload");
  return proposePayloads(
    core,
    payloads.map((data) => ({ kind: "normal", data })),
  );
}

export function proposeChange(core: Core, change: MembershipChange): ProposeResult {
  const reason = isEncodable(change) ? refuseChange(core, change) : "invalidChange";
  if (reason !== undefined) return { ok: false, reason };
  const data = encodeMembershipChange(change);
  const result = proposePayloads(core, [{ kind: "membership", data }]);
  assert(!result.ok || result.firstLogIndex === core.log.lastLogIndex, "the change comes last");
  return result;
}

/**
 * Appends the entry that leaves a joint configuration, if `autoLeave` is set and the entry that
 * started the joint configuration is applied. The new entry is exempt from `uncommittedBytesMax`,
 * because the joint configuration cannot end without that entry.
 */
export function maybeLeaveJoint(core: Core): void {
  const leadership = leadershipOf(core);
  if (!core.membership.autoLeave) return;
  if (proposalRefusal(core) !== undefined) return;
  if (refuseChange(core, leaveJointChange) !== undefined) return;
  const data = encodeMembershipChange(leaveJointChange);
  leadership.uncommittedBytes += data.length;
  const firstLogIndex = appendAsLeader(core, [{ kind: "membership", data }]);
  leadership.pendingMembershipLogIndex = firstLogIndex;
  emit(core, "joint-leaving", { logIndex: firstLogIndex });
  assert(firstLogIndex > core.log.applied, "the entry that ends joint consensus is unapplied");
}

function proposePayloads(core: Core, payloads: readonly Payload[]): ProposeResult {
  const leadership = leadershipOf(core);
  const reason = proposalRefusal(core);
  if (reason !== undefined) return { ok: false, reason };
  const bytes = payloadBytes(payloads);
  const { uncommittedBytesMax } = core.config;
  const { uncommittedBytes } = leadership;
  const overLimit = uncommittedBytesMax > 0 && uncommittedBytes + bytes > uncommittedBytesMax;
  // A proposal that alone exceeds the limit is accepted when no other bytes are uncommitted.
  if (overLimit && uncommittedBytes > 0 && bytes > 0) {
    return { ok: false, reason: "uncommittedFull" };
  }
  leadership.uncommittedBytes += bytes;
  const firstLogIndex = appendAsLeader(core, payloads);
  const lastChange = payloads.findLastIndex(({ kind }) => kind === "membership");
  if (lastChange >= 0) leadership.pendingMembershipLogIndex = firstLogIndex + lastChange;
  return { ok: true, firstLogIndex, term: core.term };
}

function proposalRefusal(core: Core): Refusal | undefined {
  const { transferTarget } = leadershipOf(core);
  assert(transferTarget !== core.memberId, "the transfer target is another member");
  if (transferTarget !== noMember) return "transferring";
  return undefined;
}

/** Allows one membership change at a time: two could be decided by quorums that do not overlap. */
function refuseChange(core: Core, change: MembershipChange): Refusal | undefined {
  const { pendingMembershipLogIndex, firstLogIndex } = leadershipOf(core);
  assert(
    pendingMembershipLogIndex <= core.log.lastLogIndex,
    "a pending membership change is in the log",
  );
  if (pendingMembershipLogIndex > core.log.applied) {
    return pendingMembershipLogIndex < firstLogIndex ? "unapplied" : "changePending";
  }
  return changeMembership(core.membership, change).ok ? undefined : "invalidChange";
}

function onForwardedRead(core: Core, request: ReadRequest): void {
  assert(core.role === "leader", "the message is for a leader");
  assert(request.from !== core.memberId, "only other members forward reads");
  if (leadershipOf(core).reads.full) {
    emit(core, "read-dropped", { from: request.from });
    return;
  }
  addRead(core, request);
}

/**
 * Responds to a read immediately, or queues it for the next round of heartbeats (read-index.ts).
 * Before the first commit of this term, reads wait.
 */
export function addRead(core: Core, request: ReadRequest): void {
  const { reads } = leadershipOf(core);
  const { commit } = core.log;
  assert(!reads.full, "no read is added to a full queue");
  if (!hasCommittedInTerm(core)) reads.hold(request);
  else if (isQuorumWithRequester(core, request.from))
    respondToRead(core, { ...request, logIndex: commit });
  else reads.add(request, commit);
}

/**
 * True if a read needs no round of heartbeats, because the requester and this leader are a quorum.
 * The member that requests a read follows this leader, so it had not voted in a later term when the
 * read started. No later leader can therefore have committed anything before the read started.
 * Reads of other members may have started later, so this request does not confirm them.
 */
function isQuorumWithRequester(core: Core, requester: MemberId): boolean {
  const { voters, votersOutgoing } = core.membership;
  const confirms = (member: MemberId): true | undefined =>
    member === core.memberId || member === requester ? true : undefined;
  return voteResult(voters, votersOutgoing, confirms) === "won";
}

/**
 * Starts to transfer leadership to `member`. Proposals are rejected meanwhile, so that the member
 * can catch up. The transfer is aborted after one election timeout.
 */
export function startTransfer(core: Core, member: MemberId): Refusal | undefined {
  const leadership = leadershipOf(core);
  const progress = leadership.progress.get(member);
  if (progress === undefined || progress.isLearner) return "unknownMember";
  if (leadership.transferTarget === member) return undefined;
  if (leadership.transferTarget !== noMember) abortTransfer(core);
  if (member === core.memberId) return undefined;
  core.electionElapsedTicks = 0;
  leadership.transferTarget = member;
  emit(core, "transfer-started", { member });
  if (progress.match === core.log.lastLogIndex) sendTimeoutNow(core, member);
  else sendAppend(core, progress, "send");
  return undefined;
}

function abortTransfer(core: Core): void {
  const leadership = leadershipOf(core);
  assert(leadership.transferTarget !== noMember, "a transfer is under way");
  emit(core, "transfer-aborted", { member: leadership.transferTarget });
  leadership.transferTarget = noMember;
  maybeLeaveJoint(core);
}

export function mustStepDown(core: Core): boolean {
  assert(core.role === "leader", "only a leader steps down");
  const { learners } = core.membership;
  return !isMember(core.membership, core.memberId) || learners.includes(core.memberId);
}
