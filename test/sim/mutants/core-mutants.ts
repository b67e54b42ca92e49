/**
 * Known mistakes of other consensus cores that whole clusters seldom show: the core alone, under
 * random disorder, has to find them.
 */
import type { Mutant } from "./mutant.js";

/** They take some ten seconds. */
const seedsMax = 1000;

export const coreMutants: readonly Mutant[] = [
  {
    name: "change-before-the-first-commit",
    pitfall: 2,
    file: "raft/leader.ts",
    find: "pendingMembershipLogIndex: lastLogIndex,",
    replace: "pendingMembershipLogIndex: 0,",
    seedsMax,
  },
  {
    name: "late-completion-counts-for-what-replaced-it",
    pitfall: 12,
    file: "raft/log.ts",
    find: "if (batch !== undefined) batch.validTo = Math.min(batch.validTo, logIndex - 1);",
    replace: "if (batch !== undefined) batch.validTo = Math.max(batch.validTo, 0);",
    seedsMax,
  },
  {
    name: "completion-of-several-batches-loses-all-but-one",
    pitfall: 13,
    file: "raft/log.ts",
    find: "if (batch === undefined || batch.mark > mark) return undefined;",
    replace: "if (batch === undefined || batch.mark !== mark) return undefined;",
    seedsMax,
  },
  {
    name: "lease-refuses-whom-the-leader-sends",
    pitfall: 24,
    file: "raft/step.ts",
    find: "if (!message.transfer && isInLease(core)) {",
    replace: "if (isInLease(core)) {",
    seedsMax,
  },
  {
    name: "writes-while-leadership-is-handed-over",
    pitfall: 25,
    file: "raft/leader.ts",
    find: 'if (transferTarget !== noMember) return "transferring";',
    replace: "",
    seedsMax,
  },
  {
    name: "who-does-not-know-of-its-promotion-does-not-vote",
    pitfall: 29,
    file: "raft/elections.ts",
    find: "const free = core.vote === message.from || undecided || future;",
    replace:
      "const free = (core.vote === message.from || undecided || future) && " +
      "core.membership.voters.includes(core.memberId);",
    seedsMax,
  },
  {
    name: "newcomer-begins-without-the-founders",
    pitfall: 0,
    file: "raft/follower.ts",
    find: "const outsider = core.membership.voters.length === 0 && prevLogIndex === 0;",
    replace: "const outsider = false;",
    seedsMax,
  },
  {
    name: "snapshot-leaves-the-old-members",
    pitfall: 31,
    file: "raft/node.ts",
    find: "  core.membership = snapshot.membership;\n",
    replace: "",
    seedsMax,
  },
  {
    name: "campaign-before-a-committed-change-is-applied",
    pitfall: 33,
    file: "raft/elections.ts",
    find: "  if (hasUnappliedChange(core)) {\n    emit(",
    replace: "  if (core.log.applied < 0) {\n    emit(",
    seedsMax,
  },
  {
    name: "joint-configuration-is-left-many-times",
    pitfall: 34,
    file: "raft/leader.ts",
    find: "if (refuseChange(core, leaveJointChange) !== undefined) return;",
    replace: "",
    seedsMax,
  },
  {
    name: "longer-log-of-an-older-term-may-lead",
    pitfall: 0,
    file: "raft/log.ts",
    find: "if (lastTerm !== this.lastTerm) return lastTerm > this.lastTerm;",
    replace: "",
    seedsMax,
  },
  {
    name: "outgoing-half-does-not-count-for-commit",
    pitfall: 0,
    file: "raft/quorum.ts",
    find: "if (votersOutgoing.length === 0) return incoming;",
    replace: "if (votersOutgoing.length >= 0) return incoming;",
    seedsMax,
  },
  {
    name: "outgoing-half-does-not-vote",
    pitfall: 0,
    alsoMode: "lost-masters",
    foundBy: "core alone: one leader in",
    file: "raft/quorum.ts",
    find: "const outgoing = majorityVote(votersOutgoing, voteOf);",
    replace: "const outgoing = incoming;",
    seedsMax,
  },
  {
    name: "snapshot-of-an-older-term-brings-no-members",
    pitfall: 14,
    file: "raft/node.ts",
    find: "if (batch.snapshot !== undefined) onSnapshotInstalled(core, batch.snapshot);",
    replace: "if (batch.snapshot?.term === core.term) onSnapshotInstalled(core, batch.snapshot);",
    seedsMax,
  },
  {
    name: "refused-pre-candidate-learns-no-term",
    pitfall: 22,
    file: "raft/step.ts",
    find: "      if (message.reject) becomeFollower(core, message.term, noMember);\n",
    replace: "",
    // One seed in eight hundred.
    seedsMax: 4 * seedsMax,
  },
  {
    name: "entries-are-applied-before-they-are-durable",
    pitfall: 9,
    file: "raft/log.ts",
    find: "const end = Math.min(this.#commit, this.stable);",
    replace: "const end = this.#commit;",
    seedsMax,
  },
  {
    name: "append-behind-another-term",
    pitfall: 0,
    file: "raft/log.ts",
    find: "if (this.termAt(prevLogIndex) !== prevLogTerm) return undefined;",
    replace: "if ((this.termAt(prevLogIndex) ?? -1) < 0 * prevLogTerm) return undefined;",
    seedsMax,
  },
];
