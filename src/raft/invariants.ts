/**
 * Assertions on the Raft state of one member. Tests use both checks. The driver also runs
 * {@link checkStep} in production, once per tick.
 */
import { assert } from "../base/assert.js";
import { allMembers, assertMembership } from "./membership.js";
import { noMember } from "./types.js";
import type { ProgressView, RaftView } from "./types.js";

export function checkState(view: RaftView): void {
  assertMembership(view.membership);
  assert(view.applied <= view.commit, "only committed entries are applied");
  assert(view.commit <= view.lastLogIndex, "only entries in the log are committed");
  assert(view.stableLogIndex <= view.lastLogIndex, "only entries in the log are durable");
  assert(view.firstLogIndex <= view.lastLogIndex + 1, "a log may be empty, never negative");
  assert(view.firstLogIndex >= 1, "positions begin at one");
  assert(view.firstLogIndex <= view.snapshotLogIndex + 1, "compacted entries are in the snapshot");
  assert(view.snapshotLogIndex <= view.commit, "a snapshot is of committed state");
  assert(view.logBytes >= 0, "sizes are not negative");
  assert(
    view.lastLogIndex >= view.firstLogIndex || view.logBytes === 0,
    "an empty log holds no bytes",
  );
  checkRole(view);
}

function checkRole(view: RaftView): void {
  const leads = view.role === "leader";
  assert(!leads || view.leader === view.memberId, "a leader follows itself");
  assert(leads || view.leader !== view.memberId, "only a leader follows itself");
  assert(leads || view.progress.length === 0, "only a leader keeps progress");
  assert(leads || view.transferTarget === noMember, "only a leader hands over");
  const campaigns = view.role === "candidate" || view.role === "preCandidate";
  assert(!campaigns || view.leader === noMember, "a campaign is without a leader");
  assert(view.role !== "candidate" || view.vote === view.memberId, "a candidate votes for itself");
  assert(!leads || view.vote === view.memberId, "a leader voted for itself");
  if (!leads) return;
  const members = view.progress.map(({ member }) => member).join();
  assert(members === allMembers(view.membership).join(), "progress is kept of exactly the members");
  for (const progress of view.progress) checkProgress(view, progress);
}

function checkProgress(view: RaftView, progress: ProgressView): void {
  assert(progress.match < progress.next, "entries that match were sent before");
  assert(progress.match <= view.lastLogIndex, "only entries in the log match");
  assert(progress.next <= view.lastLogIndex + 1, "nothing beyond the log is sent");
  const learner = view.membership.learners.includes(progress.member);
  assert(progress.isLearner === learner, "a learner is known as one");
  assert(progress.inflightCount > 0 || progress.inflightBytes === 0, "an empty window is empty");
  assert(
    progress.state === "replicate" || progress.inflightCount === 0,
    "only a pipeline has appends in flight",
  );
  const own = progress.member === view.memberId;
  assert(!own || progress.match <= view.stableLogIndex, "a leader counts only its durable entries");
}

/** Checks two states of a running member, the earlier one first. */
export function checkStep(before: RaftView, after: RaftView): void {
  assert(before.memberId === after.memberId, "both views are of the same member");
  assert(after.term >= before.term, "a term never goes back");
  assert(after.commit >= before.commit, "the commit position never goes back");
  assert(after.applied >= before.applied, "the applied position never goes back");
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
    assert(match >= 0, "a match is a position");
    assert(match >= (matches.get(member) ?? 0), "a match never goes back within a leadership");
  }
}
