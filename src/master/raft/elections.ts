/** Raft elections: this member's campaigns, and its votes in the campaigns of others. */
import { assert } from "../../common/base/assert.js";
import {
  becomeCandidate,
  becomeFollower,
  becomePreCandidate,
  type Core,
  emit,
  isPromotable,
  send,
  sendAfterPersist,
} from "./core.js";
import { becomeLeader } from "./leader.js";
import { votingMembers } from "./membership.js";
import { voteResult } from "./quorum.js";
import { noMember, type VoteMessage, type VoteResponseMessage } from "./types.js";

/** A campaign for a transfer of leadership skips the pre-vote. */
export type CampaignReason = "timeout" | "transfer";

export function startCampaign(core: Core, reason: CampaignReason): void {
  if (core.role === "leader") return;
  if (!isPromotable(core)) {
    emit(core, "campaign-refused", { cause: "not-promotable" });
    return;
  }
  if (hasUnappliedChange(core)) {
    emit(core, "campaign-refused", { cause: "unapplied-change" });
    return;
  }
  if (core.config.preVote && reason === "timeout") campaignForPreVotes(core);
  else campaignForVotes(core, reason);
}

/**
 * True if a membership change is committed but not applied here. It may already be in effect on
 * other members. Votes under the old configuration could elect a second leader.
 */
function hasUnappliedChange(core: Core): boolean {
  const { log } = core;
  assert(log.applied >= log.firstLogIndex - 1, "only applied entries are compacted");
  for (let at = log.applied + 1; at <= log.commit; at += 1) {
    if (log.entryAt(at).kind === "membership") return true;
  }
  return false;
}

function campaignForPreVotes(core: Core): void {
  becomePreCandidate(core);
  askForVotes(core, "preVote", "timeout");
}

function campaignForVotes(core: Core, reason: CampaignReason): void {
  becomeCandidate(core);
  askForVotes(core, "vote", reason);
}

/**
 * Requests for votes wait until this member's own vote (queued in `toSelf`) is durable. Otherwise
 * the member could lose its vote in a crash, campaign again in the same term, and become leader
 * twice in one term with different entries.
 */
function askForVotes(core: Core, kind: "vote" | "preVote", reason: CampaignReason): void {
  const term = kind === "preVote" ? core.term + 1 : core.term;
  const { lastLogIndex, lastTerm: lastLogTerm } = core.log;
  const transfer = reason === "transfer";
  const queue = kind === "vote" ? sendAfterPersist : send;
  for (const to of votingMembers(core.membership)) {
    const from = core.memberId;
    if (to === from)
      core.outbox.toSelf.push({ kind: `${kind}Response`, from, to, term, reject: false });
    else queue(core, { kind, from, to, term, lastLogIndex, lastLogTerm, transfer });
  }
}

/**
 * Adopts the commit position from a response that rejects this member's vote request, if both logs
 * have the same term at that log position. The term of the message does not matter, because a
 * committed entry stays committed.
 *
 * Example: a leader commits its own removal and steps down before the others learn of the commit.
 * The others still need its vote, but the former leader rejects their requests because its log is
 * longer. Once they have its commit position, they end their campaigns, apply the removal, and no
 * longer need that vote.
 */
export function learnCommit(core: Core, message: VoteResponseMessage): void {
  const { commit = 0, commitTerm = 0 } = message;
  const { log } = core;
  if (!message.reject || core.role === "leader" || commit <= log.commit) return;
  if (commitTerm === 0 || log.termAt(commit) !== commitTerm) return;
  log.commitTo(commit);
  emit(core, "commit-learned", { commit, from: message.from });
  if (core.role !== "follower" && hasUnappliedChange(core)) {
    becomeFollower(core, core.term, noMember);
  }
}

/**
 * Counts a vote or pre-vote, unless it was granted for an earlier campaign, and acts once the
 * election is won or lost.
 */
export function onVoteResponse(core: Core, message: VoteResponseMessage): void {
  assert(core.role !== "leader", "a leader does not count votes");
  const expected = core.role === "candidate" ? "voteResponse" : "preVoteResponse";
  if (core.role === "follower" || message.kind !== expected) return;
  const grantedTerm = core.role === "candidate" ? core.term : core.term + 1;
  if (!message.reject && message.term !== grantedTerm) return;
  if (!core.votes.has(message.from)) core.votes.set(message.from, !message.reject);
  const { voters, votersOutgoing } = core.membership;
  const outcome = voteResult(voters, votersOutgoing, core.voteOf);
  if (outcome === "lost") becomeFollower(core, core.term, noMember);
  if (outcome !== "won") return;
  if (core.role === "preCandidate") campaignForVotes(core, "timeout");
  else becomeLeader(core);
}

/**
 * True if the leader was active within the last election timeout (its lease), so that an election
 * is not needed (Raft dissertation, 4.2.3).
 */
export function isInLease(core: Core): boolean {
  const { checkQuorum, electionTimeoutTicks } = core.config;
  return (
    checkQuorum && core.leader !== noMember && core.electionElapsedTicks < electionTimeoutTicks
  );
}

/**
 * Grants or rejects a vote, and holds the response until the vote is durable. Learners vote too,
 * because the candidate may know of their promotion before they do.
 */
export function onVoteRequest(core: Core, message: VoteMessage): void {
  assert(message.term >= core.term, "a vote request of an old term is rejected earlier");
  assert(message.kind === "preVote" || message.term === core.term, "a vote is for this term");
  const undecided = core.vote === noMember && core.leader === noMember;
  const future = message.kind === "preVote" && message.term > core.term;
  const free = core.vote === message.from || undecided || future;
  const grant = free && core.log.isUpToDate(message.lastLogIndex, message.lastLogTerm);
  const { from, term, kind } = message;
  emit(core, grant ? "vote-granted" : "vote-refused", { candidate: from, term, kind });
  respondToVote(core, message, grant ? "grant" : "reject");
  if (!grant || kind === "preVote") return;
  core.electionElapsedTicks = 0;
  core.vote = from;
}

/**
 * A granted vote carries the term of the request, because a pre-vote is for a future term. A
 * rejection carries the term of this member, so that an outdated candidate can update its term.
 */
export function respondToVote(
  core: Core,
  message: VoteMessage,
  response: "grant" | "reject",
): void {
  const reject = response === "reject";
  assert(message.from !== core.memberId, "a member sends no vote request to itself");
  assert(reject || message.term >= core.term, "no vote is granted for an old term");
  const { log } = core;
  const ownCommit = { commit: log.commit, commitTerm: log.termAt(log.commit) ?? 0 };
  sendAfterPersist(core, {
    kind: message.kind === "vote" ? "voteResponse" : "preVoteResponse",
    from: core.memberId,
    to: message.from,
    term: reject ? core.term : message.term,
    reject,
    ...(reject ? ownCommit : undefined),
  });
}
