/**
 * Known bugs of other Raft implementations that whole clusters rarely show. Random faults in the
 * consensus core alone must find them.
 */
import type { Mutant } from "./mutant.js";

/** This many seeds take about ten seconds. */
const seedsMax = 1000;

export const coreMutants: readonly Mutant[] = [
  {
    // The log of a new leader may hold an uncommitted change, so two changes can overlap.
    name: "change-before-the-first-commit",
    file: "master/raft/leader.ts",
    find: "pendingMembershipLogIndex: lastLogIndex,",
    replace: "pendingMembershipLogIndex: 0,",
    seedsMax,
  },
  {
    // Entries count as durable because the truncated ones at their positions were synced.
    name: "late-completion-counts-for-what-replaced-it",
    file: "master/raft/log.ts",
    find: "if (batch !== undefined) batch.validTo = Math.min(batch.validTo, logIndex - 1);",
    replace: "if (batch !== undefined) batch.validTo = Math.max(batch.validTo, 0);",
    seedsMax,
  },
  {
    // One sync can complete several batches. The others then never count as durable.
    name: "completion-of-several-batches-loses-all-but-one",
    file: "master/raft/log.ts",
    find: "if (batch === undefined || batch.mark > mark) return undefined;",
    replace: "if (batch === undefined || batch.mark !== mark) return undefined;",
    seedsMax,
  },
  {
    // The followers ignore the target of a leadership transfer, so the transfer fails.
    name: "lease-refuses-whom-the-leader-sends",
    file: "master/raft/step.ts",
    find: "if (!message.transfer && isInLease(core)) {",
    replace: "if (isInLease(core)) {",
    seedsMax,
  },
  {
    // New entries keep the target of the transfer from catching up.
    name: "writes-while-leadership-is-handed-over",
    file: "master/raft/leader.ts",
    find: 'if (transferTarget !== noMember) return "transferring";',
    replace: "",
    seedsMax,
  },
  {
    // A quorum may need the vote of a learner that has not applied its promotion yet.
    name: "who-does-not-know-of-its-promotion-does-not-vote",
    file: "master/raft/elections.ts",
    find: "const free = core.vote === message.from || undecided || future;",
    replace:
      "const free = (core.vote === message.from || undecided || future) && " +
      "core.membership.voters.includes(core.memberId);",
    seedsMax,
  },
  {
    name: "newcomer-begins-without-the-founders",
    file: "master/raft/follower.ts",
    find: "const outsider = core.membership.voters.length === 0 && prevLogIndex === 0;",
    replace: "const outsider = false;",
    seedsMax,
  },
  {
    // The member misses the changes in the snapshot, and counts the wrong quorum.
    name: "snapshot-leaves-the-old-members",
    file: "master/raft/node.ts",
    find: "  core.membership = snapshot.membership;\n",
    replace: "",
    seedsMax,
  },
  {
    // The candidate counts votes in an outdated configuration.
    name: "campaign-before-a-committed-change-is-applied",
    file: "master/raft/elections.ts",
    find: "  if (hasUnappliedChange(core)) {\n    emit(",
    replace: "  if (core.log.applied < 0) {\n    emit(",
    seedsMax,
  },
  {
    // The second entry tries to leave a configuration that is no longer joint.
    name: "joint-configuration-is-left-many-times",
    file: "master/raft/leader.ts",
    find: "if (refuseChange(core, leaveJointChange) !== undefined) return;",
    replace: "",
    seedsMax,
  },
  {
    name: "longer-log-of-an-older-term-may-lead",
    file: "master/raft/log.ts",
    find: "if (lastTerm !== this.lastTerm) return lastTerm > this.lastTerm;",
    replace: "",
    seedsMax,
  },
  {
    name: "outgoing-half-does-not-count-for-commit",
    file: "master/raft/quorum.ts",
    find: "if (votersOutgoing.length === 0) return incoming;",
    replace: "if (votersOutgoing.length >= 0) return incoming;",
    seedsMax,
  },
  {
    name: "outgoing-half-does-not-vote",
    alsoMode: "lost-masters",
    foundBy: "core alone: one leader in",
    file: "master/raft/quorum.ts",
    find: "const outgoing = majorityVote(votersOutgoing, voteOf);",
    replace: "const outgoing = incoming;",
    seedsMax,
  },
  {
    // A leader may send a snapshot from an earlier term. Its members must apply, too.
    name: "snapshot-of-an-older-term-brings-no-members",
    file: "master/raft/node.ts",
    find: "if (batch.snapshot !== undefined) onSnapshotInstalled(core, batch.snapshot);",
    replace: "if (batch.snapshot?.term === core.term) onSnapshotInstalled(core, batch.snapshot);",
    seedsMax,
  },
  {
    // The only electable member keeps an old term, and never wins a pre-vote.
    name: "refused-pre-candidate-learns-no-term",
    file: "master/raft/step.ts",
    find: "      if (message.reject) becomeFollower(core, message.term, noMember);\n",
    replace: "",
    // One seed in eight hundred.
    seedsMax: 4 * seedsMax,
  },
  {
    // After a crash, the applied state can be ahead of the log.
    name: "entries-are-applied-before-they-are-durable",
    file: "master/raft/log.ts",
    find: "const end = Math.min(this.#commit, this.stable);",
    replace: "const end = this.#commit;",
    seedsMax,
  },
  {
    name: "append-behind-another-term",
    file: "master/raft/log.ts",
    find: "if (this.termAt(prevLogIndex) !== prevLogTerm) return undefined;",
    replace: "if ((this.termAt(prevLogIndex) ?? -1) < 0 * prevLogTerm) return undefined;",
    seedsMax,
  },
  {
    // A member with a higher term ignores the leader, and can never rejoin.
    name: "old-leader-learns-no-term",
    file: "master/raft/step.ts",
    find: '(kind === "heartbeat" || kind === "append") && (checkQuorum || preVote)',
    replace: '(kind === "heartbeat" || kind === "append") && (checkQuorum && !checkQuorum)',
    seedsMax: 500,
  },
];
