/**
 * Raft log replication: the leader sends entries (in appends), heartbeats and snapshot offers, and
 * calculates the commit position from the acknowledgements. Each round of heartbeats also confirms
 * the linearizable reads that wait for it (read-index.ts).
 */
import { assert, assertDefined } from "../../common/base/assert.js";
import { emit, leadershipOf, send, sendAfterPersist } from "./core.js";
import type { Core } from "./core.js";
import { snapshotOfferElectionTimeoutCount } from "./limits.js";
import { payloadBytes } from "./log.js";
import type { Progress } from "./progress.js";
import { committedIndex } from "./quorum.js";
import type { ReadIndexResponse } from "./read-index.js";
import type { AppendResponseMessage, Entry, HeartbeatResponseMessage, MemberId } from "./types.js";

const noEntries: readonly Entry[] = [];

export type EmptyAppend = "send" | "skip";

/**
 * Sends one append, or offers a snapshot if the entries were compacted. Returns false if nothing
 * was sent. If there are no new entries or too many appends are in flight, the append is empty, and
 * is sent only if `empty` is "send". An empty append reveals that earlier appends were lost,
 * because the follower then rejects it.
 */
export function sendAppend(core: Core, progress: Progress, empty: EmptyAppend): boolean {
  assert(core.role === "leader", "only a leader replicates");
  assert(progress.member !== core.memberId, "a leader does not replicate to itself");
  if (progress.paused) return false;
  const { log, config } = core;
  const prevLogIndex = progress.next - 1;
  const prevLogTerm = log.termAt(prevLogIndex);
  if (prevLogTerm === undefined) return offerSnapshot(core, progress);
  const windowFull = progress.state === "replicate" && progress.inflights.full;
  const entries = windowFull
    ? noEntries
    : log.slice(progress.next, config.appendEntriesCountMax, config.appendBytesMax);
  if (entries.length === 0 && empty === "skip") return false;
  send(core, {
    kind: "append",
    from: core.memberId,
    to: progress.member,
    term: core.term,
    prevLogIndex,
    prevLogTerm,
    entries,
    commit: log.commit,
  });
  progress.sentEntries(entries.length, payloadBytes(entries));
  progress.sentCommit(log.commit);
  return true;
}

/** Sends appends up to the in-flight limit, and returns false if nothing was sent. */
function sendAllAppends(core: Core, progress: Progress): boolean {
  let sent = false;
  while (sendAppend(core, progress, "skip")) sent = true;
  assert(progress.inflights.count <= core.config.inflightCountMax, "in-flight appends are limited");
  return sent;
}

function offerSnapshot(core: Core, progress: Progress): boolean {
  assert(core.role === "leader", "only a leader offers snapshots");
  assert(progress.member !== core.memberId, "a leader does not replicate to itself");
  const { snapshot } = core.log;
  if (!progress.recentActive) return false;
  if (snapshot.logIndex === 0) {
    emit(core, "snapshot-missing", { member: progress.member });
    if (progress.state !== "snapshot") progress.pauseAppends();
    return false;
  }
  progress.becomeSnapshot(snapshot.logIndex, leadershipOf(core).ageTicks);
  emit(core, "snapshot-offered", { member: progress.member, logIndex: snapshot.logIndex });
  send(core, {
    kind: "snapshot",
    from: core.memberId,
    to: progress.member,
    term: core.term,
    snapshot,
  });
  return true;
}

/**
 * Sends new entries to each peer. A peer that gets no entries receives an empty append if that
 * raises its commit position.
 */
export function flushAppends(core: Core): void {
  const leadership = leadershipOf(core);
  assert(leadership.appendsWanted, "appends were requested");
  leadership.appendsWanted = false;
  for (const progress of leadership.peers) {
    const sent = sendAllAppends(core, progress);
    if (!sent && progress.canBumpCommit(core.log.commit)) sendAppend(core, progress, "send");
  }
}

/**
 * The commit position in a heartbeat is at most the position that the receiver has acknowledged,
 * because the receiver's later entries may differ from the leader's. In a cluster of one, waiting
 * reads are confirmed immediately.
 */
export function broadcastHeartbeat(core: Core): void {
  sendHeartbeats(core, leadershipOf(core).peers);
}

function sendHeartbeats(core: Core, peers: readonly Progress[]): void {
  const { reads } = leadershipOf(core);
  const readRound = reads.beginRound();
  assert(!reads.roundWanted, "the round covers every waiting read");
  for (const progress of peers) {
    const commit = Math.min(progress.match, core.log.commit);
    assert(commit <= progress.match, "a heartbeat commits only what is matched");
    send(core, {
      kind: "heartbeat",
      from: core.memberId,
      to: progress.member,
      term: core.term,
      commit,
      readRound,
    });
    progress.sentCommit(commit);
  }
  if (readRound > 0) respondToConfirmedReads(core);
}

/**
 * Starts a round of heartbeats for the waiting reads, with as few members as possible. If one of
 * them does not respond, the next periodic heartbeat repeats the round with all members.
 */
export function flushReads(core: Core): void {
  const { reads, peers } = leadershipOf(core);
  assert(reads.roundWanted, "a read waits for a round");
  sendHeartbeats(core, peersForReadRound(core) ?? peers);
  assert(!reads.roundWanted, "the round covers every waiting read");
}

/**
 * Picks just enough responsive followers for a quorum. Returns undefined if the heartbeats must go
 * to all peers.
 */
function peersForReadRound(core: Core): readonly Progress[] | undefined {
  const { voters, votersOutgoing } = core.membership;
  const { reads, peers } = leadershipOf(core);
  if (votersOutgoing.length > 0) return undefined;
  const responsive = peers.filter(
    ({ member, isLearner, state }) =>
      !isLearner && state === "replicate" && reads.respondedLast(member),
  );
  const othersCount = Math.floor(voters.length / 2) + (voters.includes(core.memberId) ? 0 : 1);
  return responsive.length < othersCount ? undefined : responsive.slice(0, othersCount);
}

export function respondToConfirmedReads(core: Core): void {
  const { reads } = leadershipOf(core);
  const responses = reads.takeConfirmed(core.membership);
  for (const response of responses) respondToRead(core, response);
}

export function respondToRead(core: Core, { from, requestId, logIndex }: ReadIndexResponse): void {
  assert(logIndex <= core.log.commit, "a read returns only committed state");
  if (from === core.memberId) {
    core.outbox.readStates.push({ requestId, logIndex });
    return;
  }
  send(core, {
    kind: "readIndexResponse",
    from: core.memberId,
    to: from,
    term: core.term,
    requestId,
    logIndex,
  });
}

/**
 * Commits entries that a quorum has, if the last one is of the current term. Older entries are
 * committed only together with one of this term (Raft paper, 5.4.2 and figure 8). Returns true if
 * the commit position has changed.
 */
export function maybeCommit(core: Core): boolean {
  const leadership = leadershipOf(core);
  const { log, membership } = core;
  const { voters, votersOutgoing } = membership;
  const logIndex = committedIndex(voters, votersOutgoing, leadership.matchOf);
  if (logIndex <= log.commit || log.termAt(logIndex) !== core.term) return false;
  const before = log.commit;
  reduceUncommittedBytes(core, before, logIndex);
  log.commitTo(logIndex);
  leadership.appendsWanted = true;
  assert(log.commit > before, "the commit position only grows");
  assert(logIndex >= leadership.firstLogIndex, "an entry of the leader's term is committed");
  if (before < leadership.firstLogIndex) leadership.reads.releaseHeld(log.commit);
  return true;
}

function reduceUncommittedBytes(core: Core, before: number, after: number): void {
  const leadership = leadershipOf(core);
  assert(after > before, "the commit position advanced");
  for (let at = Math.max(before + 1, leadership.firstLogIndex); at <= after; at += 1) {
    leadership.uncommittedBytes -= core.log.entryAt(at).data.length;
  }
  assert(leadership.uncommittedBytes >= 0, "the uncommitted size is not negative");
  const all = after === core.log.lastLogIndex;
  assert(
    !all || leadership.uncommittedBytes === 0,
    "if all entries are committed, no bytes are uncommitted",
  );
}

/** Counts the leader's own durable entries towards the quorum. */
export function acknowledgeOwnLog(core: Core): void {
  const leadership = leadershipOf(core);
  const own = leadership.progress.get(core.memberId);
  if (own === undefined) return;
  if (own.maybeUpdate(core.log.stable)) maybeCommit(core);
}

export function onAppendResponse(
  core: Core,
  progress: Progress,
  message: AppendResponseMessage,
): void {
  assert(message.term === core.term, "the response is from the current term");
  assert(progress.member === message.from, "the progress record belongs to the sender");
  progress.recentActive = true;
  if (message.reject) {
    onAppendRejected(core, progress, message);
    return;
  }
  if (message.logIndex > core.log.lastLogIndex) {
    emit(core, "impossible-acknowledgement", { member: message.from, logIndex: message.logIndex });
    return;
  }
  const hasAdvanced = progress.maybeUpdate(message.logIndex);
  // A repeated acknowledgement of `match` still ends probing, because the logs agree there.
  if (!hasAdvanced && !(progress.match === message.logIndex && progress.state === "probe")) return;
  resumeAfterAcknowledgement(core, progress);
  const leadership = leadershipOf(core);
  if (!maybeCommit(core) && progress.canBumpCommit(core.log.commit)) {
    leadership.appendsWanted = true;
  }
  sendAllAppends(core, progress);
  const caughtUp = progress.match === core.log.lastLogIndex;
  if (leadership.transferTarget === progress.member && caughtUp) {
    sendTimeoutNow(core, progress.member);
  }
}

function resumeAfterAcknowledgement(core: Core, progress: Progress): void {
  switch (progress.state) {
    case "probe":
      progress.becomeReplicate();
      break;
    case "snapshot":
      if (progress.match + 1 >= core.log.firstLogIndex) progress.becomeReplicate();
      break;
    case "replicate":
      progress.inflights.freeUpTo(progress.match);
      break;
  }
}

/**
 * Calculates the next position to probe from the terms in both logs, so that each term needs at
 * most one probe (Raft paper, end of 5.3). A member that rejects even the first entry of the log is
 * new, has no Raft configuration yet, and needs a snapshot.
 */
function onAppendRejected(core: Core, progress: Progress, message: AppendResponseMessage): void {
  assert(message.from === progress.member, "the progress record belongs to the sender");
  if (progress.state === "snapshot") return;
  if (message.logIndex === 0 && progress.next === 1) {
    offerSnapshot(core, progress);
    return;
  }
  const { hintLogIndex, hintTerm } = message;
  const probeLogIndex =
    hintTerm > 0 ? core.log.findConflictByTerm(hintLogIndex, hintTerm).logIndex : hintLogIndex;
  if (!progress.maybeDecrementTo(message.logIndex, probeLogIndex)) return;
  emit(core, "append-rejected", {
    member: message.from,
    rejectedLogIndex: message.logIndex,
    nextLogIndex: progress.next,
  });
  if (progress.state === "replicate") progress.becomeProbe();
  sendAppend(core, progress, "send");
}

/**
 * A response shows that the member is reachable, so the leader resends appends or a snapshot offer
 * that may have been lost.
 */
export function onHeartbeatResponse(
  core: Core,
  progress: Progress,
  message: HeartbeatResponseMessage,
): void {
  assert(message.term === core.term, "the response is from the current term");
  assert(progress.member === message.from, "the progress record belongs to the sender");
  const { reads, ageTicks } = leadershipOf(core);
  progress.recentActive = true;
  progress.resumeAppends();
  const retryTicks = snapshotOfferElectionTimeoutCount * core.config.electionTimeoutTicks;
  if (progress.state === "snapshot") {
    if (ageTicks - progress.snapshotOfferedAtTicks >= retryTicks) offerSnapshot(core, progress);
  } else if (progress.match < core.log.lastLogIndex || progress.state === "probe") {
    sendAppend(core, progress, "send");
  }
  if (message.readRound > 0 && reads.acknowledge(message.from, message.readRound)) {
    respondToConfirmedReads(core);
  }
}

export function sendTimeoutNow(core: Core, member: MemberId): void {
  const progress = leadershipOf(core).progress.get(member);
  const known = assertDefined(progress, "the transfer target is a known member");
  assert(known.match === core.log.lastLogIndex, "the transfer target has the whole log");
  emit(core, "transfer-ordered", { member });
  send(core, { kind: "timeoutNow", from: core.memberId, to: member, term: core.term });
}

/** Queues a follower's acknowledgement, which is sent once the append or snapshot is durable. */
export function acknowledgeTo(core: Core, leader: MemberId, logIndex: number): void {
  assert(core.role !== "leader", "a leader sends no acknowledgements");
  assert(logIndex <= core.log.lastLogIndex, "only entries in the log are acknowledged");
  sendAfterPersist(core, {
    kind: "appendResponse",
    from: core.memberId,
    to: leader,
    term: core.term,
    logIndex,
    reject: false,
    hintLogIndex: 0,
    hintTerm: 0,
  });
}
