/**
 * Assertions on a `RaftView`, a copy of the Raft state of one member. Tests use {@link checkState}
 * and {@link checkStep}. The driver, which does the I/O of the Raft core, also runs {@link
 * checkStep} in production, once per tick.
 */
import { assert } from "../../common/base/assert.js";
import { allMembers, assertMembership } from "./membership.js";
import { noMember } from "./types.js";
import type { ProgressView, RaftView } from "./types.js";

export function checkState(view: RaftView): void {
  assertMembership(view.membership);
  assert(view.applied <= view.commit, "only committed entries are applied");
  assert(view.commit <= view.lastLogIndex, "only entries in the log are committed");
  assert(view.stableLogIndex <= view.lastLogIndex, "only entries in the log are durable");
  assert(view.firstLogIndex <= view.lastLogIndex + 1, "the log length is not negative");
  assert(view.firstLogIndex >= 1, "positions begin at one");
  assert(view.firstLogIndex <= view.snapshotLogIndex + 1, "compacted entries are in the snapshot");
  assert(view.snapshotLogIndex <= view.commit, "a snapshot contains only committed state");
  assert(view.logBytes >= 0, "sizes are not negative");
  assert(
    view.lastLogIndex >= view.firstLogIndex || view.logBytes === 0,
    "an empty log holds no bytes",
  );
  checkRole(view);
}

function checkRole(view: RaftView): void {
  const leads = view.role === "leader";
  assert(!leads || view.leader === view.memberId, "a leader records itself as the leader");
  assert(leads || view.leader !== view.memberId, "only a leader records itself as the leader");
  assert(leads || view.progress.length === 0, "only a leader tracks replication progress");
  assert(leads || view.transferTarget === noMember, "only leaders transfer leadership");
  const campaigns = view.role === "candidate" || view.role === "preCandidate";
  assert(!campaigns || view.leader === noMember, "a candidate has no leader");
  assert(view.role !== "candidate" || view.vote === view.memberId, "a candidate votes for itself");
  assert(!leads || view.vote === view.memberId, "a leader voted for itself");
  if (!leads) return;
  const members = view.progress.map(({ member }) => member).join();
  assert(members === allMembers(view.membership).join(), "the leader tracks exactly the members");
  for (const progress of view.progress) checkProgress(view, progress);
}

function checkProgress(view: RaftView, progress: ProgressView): void {
  assert(progress.match < progress.next, "the match position is below the next position");
  assert(progress.match <= view.lastLogIndex, "the match position is in the log");
  assert(progress.next <= view.lastLogIndex + 1, "nothing beyond the log is sent");
  const learner = view.membership.learners.includes(progress.member);
  assert(progress.isLearner === learner, "isLearner agrees with the membership");
  assert(progress.inflightCount > 0 || progress.inflightBytes === 0, "an empty window has 0 bytes");
  assert(
    progress.state === "replicate" || progress.inflightCount === 0,
    "appends are in flight only in the replicate state",
  );
  const own = progress.member === view.memberId;
  assert(!own || progress.match <= view.stableLogIndex, "a leader counts only its durable entries");
}

/** Checks the change between two states of a member that has not restarted in between. */
export function checkStep(before: RaftView, after: RaftView): void {
  assert(before.memberId === after.memberId, "both views are of the same member");
  assert(after.term >= before.term, "the term never decreases");
  assert(after.commit >= before.commit, "the commit position never decreases");
  assert(after.applied >= before.applied, "the applied position never decreases");
  assert(after.firstLogIndex >= before.firstLogIndex, "compacted entries stay compacted");
  assert(after.snapshotLogIndex >= before.snapshotLogIndex, "snapshots only advance");
  if (after.term !== before.term) return;
  assert(before.vote === noMember || after.vote === before.vote, "one vote in a term");
  if (before.role !== "leader") return;
  assert(after.role === "leader" || after.role === "follower", "a leader does not campaign");
  assert(after.lastLogIndex >= before.lastLogIndex, "a leader only appends to its log");
  if (after.role === "leader") checkMatches(before.progress, after.progress);
}

function checkMatches(before: readonly ProgressView[], after: readonly ProgressView[]): void {
  const matches = new Map(before.map(({ member, match }) => [member, match]));
  for (const { member, match } of after) {
    assert(match >= 0, "match positions are non-negative");
    assert(match >= (matches.get(member) ?? 0), "a match position never decreases within a term");
  }
}
