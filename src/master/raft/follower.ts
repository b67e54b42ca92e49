/** Handles Raft messages on a member that is not the leader. */
import { assert, assertNever } from "../../common/base/assert.js";
import { onVoteResponse, startCampaign } from "./elections.js";
import { acknowledgeTo } from "./replication.js";
import { becomeFollower, type Core, emit, send, sendAfterPersist } from "./core.js";
import { assertMembership } from "./membership.js";
import { noMember } from "./types.js";
import type {
  AppendMessage,
  HeartbeatMessage,
  Message,
  SnapshotMessage,
  SnapshotMeta,
} from "./types.js";

type LeaderMessage = AppendMessage | HeartbeatMessage | SnapshotMessage;

export function stepFollower(core: Core, message: Message): void {
  assert(core.role !== "leader", "a leader does not handle messages as a follower");
  assert(message.to === core.memberId, "the message is for this member");
  if (isFromLeader(message)) {
    followLeader(core, message);
    return;
  }
  switch (message.kind) {
    case "voteResponse":
    case "preVoteResponse":
      onVoteResponse(core, message);
      return;
    case "timeoutNow":
      if (core.role === "follower") startCampaign(core, "transfer");
      return;
    case "readIndexResponse":
      onReadResponse(core, message);
      return;
    case "readIndex":
    case "transferLeader":
      emit(core, "forwarded-to-non-leader", { from: message.from, kind: message.kind });
      return;
    case "appendResponse":
    case "heartbeatResponse":
    case "vote":
    case "preVote":
      return;
    default:
      assertNever(message, "unknown message kind");
  }
}

function isFromLeader(message: Message): message is LeaderMessage {
  const { kind } = message;
  return kind === "append" || kind === "heartbeat" || kind === "snapshot";
}

function followLeader(core: Core, message: LeaderMessage): void {
  assert(message.term === core.term, "only the current leader is followed");
  if (core.role !== "follower") becomeFollower(core, message.term, message.from);
  core.electionElapsedTicks = 0;
  core.leader = message.from;
  assert(core.leader !== core.memberId, "a follower does not lead");
  switch (message.kind) {
    case "append":
      onAppend(core, message);
      return;
    case "heartbeat":
      onHeartbeat(core, message);
      return;
    case "snapshot":
      onSnapshot(core, message);
      return;
    default:
      assertNever(message, "unknown kind of leader message");
  }
}

function onAppend(core: Core, message: AppendMessage): void {
  const { log } = core;
  const { prevLogIndex, prevLogTerm, entries, from } = message;
  // Committed entries already match the leader's log, so the leader can continue after them.
  if (prevLogIndex < log.commit) {
    acknowledgeTo(core, from, log.commit);
    return;
  }
  // A new member without a Raft configuration (`outsider`) rejects even the first entry: the
  // initial members are not in the log, so it needs a snapshot.
  const outsider = core.membership.voters.length === 0 && prevLogIndex === 0;
  const lastNew = outsider ? undefined : log.maybeAppend(prevLogIndex, prevLogTerm, entries);
  if (lastNew === undefined) {
    rejectAppend(core, message);
    return;
  }
  log.commitTo(Math.min(message.commit, lastNew));
  acknowledgeTo(core, from, lastNew);
}

/**
 * Rejects an append, and sends the leader a hint: the highest position at which both logs can
 * agree.
 */
function rejectAppend(core: Core, message: AppendMessage): void {
  const { log } = core;
  assert(message.prevLogIndex >= log.commit, "committed positions are never refused");
  // Every leader has all committed entries, unless a voter has lost data.
  if (message.prevLogIndex === log.commit && message.prevLogTerm !== log.termAt(log.commit)) {
    emit(core, "committed-conflict", { commit: log.commit, leaderTerm: message.prevLogTerm });
  }
  const from = Math.min(message.prevLogIndex, log.lastLogIndex);
  const hint = log.findConflictByTerm(from, message.prevLogTerm);
  assert(hint.logIndex <= message.prevLogIndex, "a hint is not after the rejected position");
  sendAfterPersist(core, {
    kind: "appendResponse",
    from: core.memberId,
    to: message.from,
    term: core.term,
    logIndex: message.prevLogIndex,
    reject: true,
    hintLogIndex: hint.logIndex,
    hintTerm: hint.term,
  });
}

/**
 * Ignores a heartbeat whose commit position is beyond the end of this member's log, which means
 * that this member has lost entries that it had acknowledged.
 */
function onHeartbeat(core: Core, message: HeartbeatMessage): void {
  const { log } = core;
  assert(message.term === core.term, "only the current leader is followed");
  if (message.commit > log.lastLogIndex) {
    emit(core, "impossible-commit", { commit: message.commit, lastLogIndex: log.lastLogIndex });
    return;
  }
  log.commitTo(message.commit);
  send(core, {
    kind: "heartbeatResponse",
    from: core.memberId,
    to: message.from,
    term: core.term,
    readRound: message.readRound,
  });
}

function onSnapshot(core: Core, message: SnapshotMessage): void {
  const { snapshot, from } = message;
  assert(message.term === core.term, "only the current leader is followed");
  const installed = maybeInstall(core, snapshot);
  const event = installed ? "snapshot-installed" : "snapshot-ignored";
  emit(core, event, { logIndex: snapshot.logIndex, commit: core.log.commit });
  acknowledgeTo(core, from, installed ? core.log.lastLogIndex : core.log.commit);
  assert(!installed || core.log.commit === snapshot.logIndex, "a snapshot is committed");
}

/**
 * Replaces the log with a snapshot and returns true, unless the snapshot's last entry is already
 * committed here or in the log. The snapshot's configuration may lack this member, if a later entry
 * adds it.
 */
function maybeInstall(core: Core, snapshot: SnapshotMeta): boolean {
  assert(core.role === "follower", "only a follower installs a snapshot");
  assertMembership(snapshot.membership);
  if (snapshot.logIndex <= core.log.commit) return false;
  if (core.log.termAt(snapshot.logIndex) === snapshot.term) {
    core.log.commitTo(snapshot.logIndex);
    return false;
  }
  core.log.install(snapshot);
  assert(core.log.installing, "the snapshot is not durable yet");
  return true;
}

function onReadResponse(core: Core, response: { requestId: number; logIndex: number }): void {
  assert(core.role !== "leader", "a leader answers its own reads");
  if (core.role !== "follower" || core.leader === noMember) return;
  const { requestId, logIndex } = response;
  core.outbox.readStates.push({ requestId, logIndex });
}
