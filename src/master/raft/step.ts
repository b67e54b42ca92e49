/**
 * Validates each incoming Raft message, compares its term, and passes it to elections.ts, leader.ts
 * or follower.ts. A message's higher term is adopted only in this file.
 */
import { assert } from "../../common/base/assert.js";
import { respondToVote, isInLease, learnCommit, onVoteRequest } from "./elections.js";
import { becomeFollower, type Core, emit, sendAfterPersist } from "./core.js";
import { stepFollower } from "./follower.js";
import { stepLeader } from "./leader.js";
import { noMember } from "./types.js";
import type { AppendMessage, MemberId, Message } from "./types.js";

export function onMessage(core: Core, message: Message): void {
  const problem = ignoreReason(core, message);
  if (problem !== undefined) {
    emit(core, "message-ignored", { from: message.from, kind: message.kind, problem });
    return;
  }
  stepInTerm(core, message);
}

/** Compares the term of a valid message, or of this member's vote for itself, and dispatches it. */
export function stepInTerm(core: Core, message: Message): void {
  assert(message.to === core.memberId, "the message is for this member");
  if (message.kind === "voteResponse" || message.kind === "preVoteResponse") {
    learnCommit(core, message);
  }
  // Requests that a follower forwards to the leader (reads and transfers) carry no term.
  const forwarded = message.term === 0;
  if (!forwarded && message.term < core.term) {
    onOldTerm(core, message);
    return;
  }
  if (message.term > core.term && !onNewTerm(core, message)) return;
  if (message.kind === "vote" || message.kind === "preVote") onVoteRequest(core, message);
  else if (core.role === "leader") stepLeader(core, message);
  else stepFollower(core, message);
}

/**
 * A message with a higher term makes this member a follower, unless it requests or grants a
 * pre-vote. Returns false for a vote request that must be ignored because the leader is active.
 */
function onNewTerm(core: Core, message: Message): boolean {
  switch (message.kind) {
    case "vote":
    case "preVote":
      if (!message.transfer && isInLease(core)) {
        emit(core, "vote-ignored-in-lease", { candidate: message.from, term: message.term });
        return false;
      }
      if (message.kind === "vote") becomeFollower(core, message.term, noMember);
      break;
    case "preVoteResponse":
      if (message.reject) becomeFollower(core, message.term, noMember);
      break;
    default:
      becomeFollower(core, message.term, leaderOf(message));
  }
  assert(
    core.role !== "leader" || message.kind.startsWith("preVote"),
    "newer terms end leadership",
  );
  return true;
}

function leaderOf(message: Message): MemberId {
  const { kind, from } = message;
  return kind === "append" || kind === "heartbeat" || kind === "snapshot" ? from : noMember;
}

/**
 * Sends the current term to an outdated leader or pre-candidate. That member might never learn the
 * term otherwise: pre-votes do not change terms, and members with an active leader ignore vote
 * requests.
 */
function onOldTerm(core: Core, message: Message): void {
  const { kind, from } = message;
  const { checkQuorum, preVote } = core.config;
  if (kind === "preVote") {
    respondToVote(core, message, "reject");
  } else if ((kind === "heartbeat" || kind === "append") && (checkQuorum || preVote)) {
    sendAfterPersist(core, {
      kind: "appendResponse",
      from: core.memberId,
      to: from,
      term: core.term,
      logIndex: 0,
      reject: false,
      hintLogIndex: 0,
      hintTerm: 0,
    });
  }
}

function ignoreReason(core: Core, message: Message): string | undefined {
  if (message.to !== core.memberId) return "not-for-this-member";
  if (message.from === core.memberId && message.kind !== "transferLeader") return "from-itself";
  if (message.from === noMember) return "no-sender";
  if (!Number.isSafeInteger(message.term) || message.term < 0) return "impossible-term";
  const { kind } = message;
  const forwarded = kind === "readIndex" || kind === "transferLeader";
  if (!forwarded && message.term === 0) return "no-term";
  if (kind === "append" && !isWellFormedAppend(message)) return "malformed-append";
  if (kind === "snapshot" && message.snapshot.term > message.term) return "malformed-snapshot";
  return undefined;
}

function isWellFormedAppend(message: AppendMessage): boolean {
  let logIndex = message.prevLogIndex;
  let term = message.entries.length > 0 ? message.prevLogTerm : 0;
  if (logIndex < 0 || term < 0) return false;
  for (const entry of message.entries) {
    if (entry.logIndex !== logIndex + 1 || entry.term < term) return false;
    logIndex = entry.logIndex;
    term = entry.term;
  }
  return message.entries.length === 0 || term <= message.term;
}
