/**
 * The entry point of the Raft core, which has no I/O and no clock. Its caller, the driver, passes
 * ticks, messages and proposals to {@link RaftNode}, and collects the effects with `ready()`, in
 * batches (`Ready`) with a sequence number (`mark`).
 */
import { assert } from "../../common/base/assert.js";
import { startCampaign } from "./elections.js";
import {
  becomeFollower,
  type Core,
  createCore,
  emit,
  isPromotable,
  leadershipOf,
  send,
} from "./core.js";
import {
  addRead,
  maybeLeaveJoint,
  mustStepDown,
  onLeaderLocal,
  onMembershipSwitched,
  proposeChange,
  proposeNormal,
  startTransfer,
  tickLeader,
} from "./leader.js";
import {
  assertMembership,
  changeMembership,
  committedMembershipChange,
  isEncodable,
  isMember,
} from "./membership.js";
import { onMessage, stepInTerm } from "./step.js";
import {
  type Entry,
  type HardState,
  type LocalInput,
  type MemberId,
  type MembershipChange,
  type Message,
  noMember,
  type ProgressView,
  type ProposeResult,
  type RaftConfig,
  type RaftNodeApi,
  type RaftPosition,
  type RaftView,
  type Ready,
  type Refusal,
  type RestoredState,
  type SnapshotMeta,
  type SoftState,
} from "./types.js";
import { acknowledgeOwnLog, flushAppends, flushReads } from "./replication.js";

export class RaftNode implements RaftNodeApi {
  readonly #core: Core;

  constructor(config: RaftConfig, restored: RestoredState) {
    this.#core = createCore(config, restored);
  }

  tick(): void {
    const core = this.#core;
    if (core.role === "leader") {
      tickLeader(core);
      return;
    }
    core.electionElapsedTicks += 1;
    if (core.electionElapsedTicks < core.electionTimeoutTicks || !isPromotable(core)) return;
    core.electionElapsedTicks = 0;
    startCampaign(core, "timeout");
  }

  step(message: Message): void {
    onMessage(this.#core, message);
  }

  stepLocal(input: LocalInput): void {
    const core = this.#core;
    if (input.kind === "hup") startCampaign(core, "timeout");
    else if (core.role === "leader") onLeaderLocal(core, input);
    else if (input.kind === "forgetLeader" && core.role === "follower") this.#forgetLeader();
    else if (input.kind === "withdraw" && core.role === "preCandidate") {
      becomeFollower(core, core.term, noMember);
    }
  }

  propose(payloads: readonly Uint8Array[]): ProposeResult {
    assert(payloads.length > 0, "a proposal has at least one payload");
    if (this.#core.role === "leader") return proposeNormal(this.#core, payloads);
    return this.#notLeader();
  }

  proposeMembership(change: MembershipChange): ProposeResult {
    if (this.#core.role === "leader") return proposeChange(this.#core, change);
    return isEncodable(change) ? this.#notLeader() : { ok: false, reason: "invalidChange" };
  }

  readIndex(requestId: number): ProposeResult | { readonly ok: true } {
    const core = this.#core;
    if (core.role === "leader") {
      if (leadershipOf(core).reads.full) return { ok: false, reason: "uncommittedFull" };
      addRead(core, { from: core.memberId, requestId });
      return { ok: true };
    }
    if (core.leader === noMember) return { ok: false, reason: "noLeader" };
    send(core, { kind: "readIndex", from: core.memberId, to: core.leader, term: 0, requestId });
    return { ok: true };
  }

  transferLeadership(to: MemberId): { readonly ok: boolean; readonly reason?: Refusal } {
    const core = this.#core;
    if (to === noMember) return { ok: false, reason: "unknownMember" };
    if (core.role === "leader") {
      const reason = startTransfer(core, to);
      return reason === undefined ? { ok: true } : { ok: false, reason };
    }
    if (core.leader === noMember) return { ok: false, reason: "noLeader" };
    if (!isMember(core.membership, to)) return { ok: false, reason: "unknownMember" };
    // In this message, `from` names the intended new leader, and term 0 marks a forwarded request.
    send(core, { kind: "transferLeader", from: to, to: core.leader, term: 0 });
    return { ok: true };
  }

  hasReady(): boolean {
    return hasReady(this.#core);
  }

  ready(): Ready {
    const before = this.#core.reported.mark;
    const ready = takeReady(this.#core);
    assert(ready.mark === before + 1, "marks increase by one");
    assert(
      !hasReady(this.#core) || ready.committed.length > 0,
      "only committed entries can remain after a Ready",
    );
    return ready;
  }

  persisted(mark: number): void {
    assert(mark <= this.#core.reported.mark, "only batches that were handed out are durable");
    onPersisted(this.#core, mark);
  }

  applied(logIndex: number): void {
    onApplied(this.#core, logIndex);
  }

  compact(snapshot: SnapshotMeta, compactTo: number): void {
    assertMembership(snapshot.membership);
    this.#core.log.compact(snapshot, compactTo);
    assert(
      this.#core.log.firstLogIndex <= this.#core.log.applied + 1,
      "only applied entries are compacted",
    );
  }

  inspect(): RaftView {
    const core = this.#core;
    const { log, leadership } = core;
    assert((leadership !== undefined) === (core.role === "leader"), "only leaders have leadership");
    assert(log.firstLogIndex <= log.lastLogIndex + 1, "the log length is not negative");
    return {
      memberId: core.memberId,
      role: core.role,
      term: core.term,
      vote: core.vote,
      leader: core.leader,
      commit: log.commit,
      applied: log.applied,
      firstLogIndex: log.firstLogIndex,
      lastLogIndex: log.lastLogIndex,
      stableLogIndex: log.stable,
      snapshotLogIndex: log.snapshot.logIndex,
      membership: core.membership,
      transferTarget: leadership?.transferTarget ?? noMember,
      progress: this.#progressViews(),
      logBytes: log.bytes,
    };
  }

  standing(): RaftPosition {
    const { memberId, role, term, log } = this.#core;
    return { memberId, role, term, commit: log.commit, lastLogIndex: log.lastLogIndex };
  }

  termAt(logIndex: number): number | undefined {
    return this.#core.log.termAt(logIndex);
  }

  #progressViews(): readonly ProgressView[] {
    const { leadership } = this.#core;
    if (leadership === undefined) return [];
    const views = [...leadership.progress.values()].map((progress) => progress.view());
    return views.sort((a, b) => a.member - b.member);
  }

  #forgetLeader(): void {
    const core = this.#core;
    assert(core.role === "follower", "only a follower has a leader to forget");
    if (core.leader === noMember) return;
    emit(core, "leader-forgotten", { leader: core.leader, term: core.term });
    core.leader = noMember;
  }

  #notLeader(): ProposeResult {
    return { ok: false, reason: this.#core.leader === noMember ? "noLeader" : "notLeader" };
  }
}

/** True if there are effects for the driver; diagnostic events alone do not count. */
function hasReady(core: Core): boolean {
  const { outbox, log } = core;
  if (outbox.sendNow.length > 0 || outbox.sendAfterPersist.length > 0) return true;
  if (outbox.toSelf.length > 0 || outbox.readStates.length > 0) return true;
  if (log.hasToPersist() || log.hasCommitted()) return true;
  if (leaderHasWork(core)) return true;
  return hardStateChanged(core) || softStateChanged(core);
}

/** Moves all queued effects into a new Ready, so that each is returned exactly once. */
function takeReady(core: Core): Ready {
  const { outbox, reported, log } = core;
  flushLeader(core);
  const mark = reported.mark + 1;
  const hardState = takeHardState(core);
  const softState = takeSoftState(core);
  const needsVoteSync = hardState !== undefined && termOrVoteDiffers(reported.hardState, hardState);
  const toSelf = outbox.toSelf;
  const { snapshot, entries } = log.takeToPersist(mark, toSelf);
  const ready: Ready = {
    mark,
    hardState,
    entries,
    snapshot,
    mustSync: needsVoteSync || entries.length > 0 || snapshot !== undefined,
    sendNow: sortedByReceiver(outbox.sendNow),
    sendAfterPersist: sortedByReceiver(outbox.sendAfterPersist),
    committed: log.takeCommitted(core.config.committedBytesMax),
    readStates: outbox.readStates,
    softState,
    events: outbox.events,
  };
  for (const entry of ready.committed) {
    if (entry.kind === "membership") core.handedOutChanges.push(entry);
  }
  reported.mark = mark;
  if (hardState !== undefined) reported.hardState = hardState;
  if (softState !== undefined) reported.softState = softState;
  clearOutbox(core);
  assert(!log.hasToPersist(), "a Ready includes all data that must be persisted");
  assert(ready.committed.length === 0 || !log.installing, "a snapshot is applied before entries");
  return ready;
}

/**
 * Once the Ready batches up to number `mark` are durable, this member's own vote and entries in
 * them count towards the quorum, and a snapshot in them counts as applied.
 */
function onPersisted(core: Core, mark: number): void {
  const { log } = core;
  for (;;) {
    const batch = log.completeBatch(mark);
    if (batch === undefined) break;
    if (batch.snapshot !== undefined) onSnapshotInstalled(core, batch.snapshot);
    for (const ownVote of batch.toSelf) stepInTerm(core, ownVote);
  }
  if (core.role === "leader") acknowledgeOwnLog(core);
}

function leaderHasWork(core: Core): boolean {
  if (core.role !== "leader") return false;
  const { appendsWanted, reads } = leadershipOf(core);
  return appendsWanted || reads.roundWanted;
}

/** Queues the leader's appends and read heartbeats only now, so that requests share messages. */
function flushLeader(core: Core): void {
  if (core.role !== "leader") return;
  const { appendsWanted, reads } = leadershipOf(core);
  if (appendsWanted) flushAppends(core);
  if (reads.roundWanted) flushReads(core);
}

function hardStateChanged(core: Core): boolean {
  const { hardState } = core.reported;
  return (
    core.term !== hardState.term ||
    core.vote !== hardState.vote ||
    core.log.commit !== hardState.commit
  );
}

function takeHardState(core: Core): HardState | undefined {
  if (!hardStateChanged(core)) return undefined;
  const { term, vote } = core;
  const { hardState } = core.reported;
  const sameTerm = term === hardState.term;
  assert(!sameTerm || hardState.vote === 0 || vote === hardState.vote, "one vote in a term");
  return { term, vote, commit: core.log.commit };
}

function termOrVoteDiffers(before: HardState, after: HardState): boolean {
  return after.term !== before.term || after.vote !== before.vote;
}

function softStateChanged(core: Core): boolean {
  const { softState } = core.reported;
  return (
    core.role !== softState.role || core.leader !== softState.leader || core.term !== softState.term
  );
}

function takeSoftState(core: Core): SoftState | undefined {
  if (!softStateChanged(core)) return undefined;
  const { role, leader, term } = core;
  return { role, leader, term };
}

/** The sort is stable, so the messages for one receiver keep their order. */
function sortedByReceiver(messages: Message[]): readonly Message[] {
  if (messages.length > 1) messages.sort((a, b) => a.to - b.to);
  assert((messages[0]?.to ?? 1) > 0, "a message has a receiver");
  return messages;
}

function clearOutbox(core: Core): void {
  const { outbox } = core;
  outbox.sendNow = [];
  outbox.sendAfterPersist = [];
  outbox.toSelf = [];
  outbox.readStates = [];
  outbox.events = [];
}

function onApplied(core: Core, logIndex: number): void {
  const { log } = core;
  for (;;) {
    const entry = core.handedOutChanges[0];
    if (entry === undefined || entry.logIndex > logIndex) break;
    core.handedOutChanges.shift();
    switchMembership(core, entry);
  }
  log.appliedTo(logIndex);
  if (core.role === "leader") maybeLeaveJoint(core);
}

/** The configuration of a snapshot replaces all changes before it. */
function onSnapshotInstalled(core: Core, snapshot: SnapshotMeta): void {
  assert(core.role !== "leader", "a leader installs no snapshot");
  assert(snapshot.logIndex <= core.log.applied, "the entries of a snapshot are applied");
  core.membership = snapshot.membership;
  core.handedOutChanges = core.handedOutChanges.filter(
    ({ logIndex }) => logIndex > snapshot.logIndex,
  );
  assert(core.handedOutChanges.length === 0, "no membership change is pending after a snapshot");
}

function switchMembership(core: Core, entry: Entry): void {
  assert(entry.logIndex > core.log.applied, "a change takes effect once");
  const change = committedMembershipChange(entry.data);
  const outcome = changeMembership(core.membership, change);
  assert(outcome.ok, "a committed change is valid for the previous configuration");
  core.membership = outcome.membership;
  emit(core, "membership-changed", {
    logIndex: entry.logIndex,
    voters: outcome.membership.voters.join(","),
    votersOutgoing: outcome.membership.votersOutgoing.join(","),
    learners: outcome.membership.learners.join(","),
  });
  if (core.role !== "leader") return;
  if (mustStepDown(core)) becomeFollower(core, core.term, noMember);
  else onMembershipSwitched(core);
}
