/**
 * Known bugs of other Raft implementations, each as a change of one line. They compile, and each
 * breaks safety, durability or liveness.
 */
import type { Mutant } from "./mutant.js";

/** Numbers of seeds within which a mutant must be found. */
const soonSeeds = 20;
const seldomSeeds = 200;
const rareSeeds = 500;

export const raftMutants: readonly Mutant[] = [
  {
    // A later leader can overwrite an entry of an earlier term, even if a quorum has it.
    name: "old-term-entries-are-counted",
    file: "master/raft/replication.ts",
    find: "if (logIndex <= log.commit || log.termAt(logIndex) !== core.term) return false;",
    replace: "if (logIndex <= log.commit) return false;",
    seedsMax: soonSeeds,
  },
  {
    // An entry is committed when only one of three voters has it.
    name: "best-of-three-instead-of-the-middle",
    file: "master/raft/quorum.ts",
    find: "return Math.max(Math.min(a, b), Math.min(Math.max(a, b), c));",
    replace: "return Math.max(a, b, c);",
    seedsMax: soonSeeds,
  },
  {
    // Two halves of an even number of voters can decide independently.
    name: "half-is-a-majority",
    file: "master/raft/quorum.ts",
    find: "return Math.floor(count / 2) + 1;",
    replace: "return Math.ceil(count / 2);",
    seedsMax: soonSeeds,
  },
  {
    // The acknowledged entries may have been replaced since that term.
    name: "acknowledgement-of-an-old-term",
    file: "master/raft/step.ts",
    find: "if (!forwarded && message.term < core.term) {",
    replace: 'if (!forwarded && message.term < core.term && message.kind !== "appendResponse") {',
    seedsMax: 3 * rareSeeds,
  },
  {
    // A reordered response lowers the position that a follower is known to have.
    name: "delayed-answer-rewinds-the-match",
    file: "master/raft/progress.ts",
    find: "if (logIndex <= this.#match) return false;",
    replace: "if (logIndex === this.#match) return false;",
    seedsMax: rareSeeds,
  },
  {
    // The follower commits entries that may differ from those of the leader.
    name: "heartbeat-commits-beyond-the-match",
    file: "master/raft/replication.ts",
    find: "const commit = Math.min(progress.match, core.log.commit);",
    replace: "const commit = core.log.commit;",
    seedsMax: soonSeeds,
  },
  {
    // The follower needs a snapshot, because the leader has compacted the previous entry.
    name: "append-behind-a-forgotten-position",
    file: "master/raft/replication.ts",
    find: "const prevLogTerm = log.termAt(prevLogIndex);",
    replace: "const prevLogTerm = log.termAt(prevLogIndex) ?? 0;",
    seedsMax: soonSeeds,
  },
  {
    // After a crash, the member can vote again in the same term.
    name: "vote-leaves-before-it-is-durable",
    file: "master/raft/elections.ts",
    find: "sendAfterPersist(core, {",
    replace: "core.outbox.sendNow.push({",
    seedsMax: seldomSeeds,
  },
  {
    // A crash can lose an entry that the leader has counted for a commit.
    name: "acknowledgement-leaves-before-it-is-durable",
    file: "master/raft/replication.ts",
    find: "sendAfterPersist(core, {",
    replace: "core.outbox.sendNow.push({",
    seedsMax: soonSeeds,
  },
  {
    // Two candidates can win the same term.
    name: "two-votes-in-a-term",
    file: "master/raft/elections.ts",
    find: "core.vote = from;",
    replace: "core.vote = noMember;",
    seedsMax: soonSeeds,
  },
  {
    // A crash of the leader can leave a committed entry on a minority of the disks.
    name: "own-log-counts-before-it-is-durable",
    file: "master/raft/replication.ts",
    find: "if (own.maybeUpdate(core.log.stable)) maybeCommit(core);",
    replace: "if (own.maybeUpdate(core.log.lastLogIndex)) maybeCommit(core);",
    seedsMax: soonSeeds,
  },
  {
    // A late message makes committed entries uncommitted again.
    name: "commit-position-goes-back",
    file: "master/raft/log.ts",
    find: "if (logIndex > this.#commit) this.#commit = logIndex;",
    replace: "this.#commit = logIndex;",
    seedsMax: soonSeeds,
  },
  {
    // The leader reaches its limit of uncommitted bytes, and then rejects all writes.
    name: "uncommitted-bytes-leak",
    file: "master/raft/replication.ts",
    find: "leadership.uncommittedBytes -= core.log.entryAt(at).data.length;",
    replace: "leadership.uncommittedBytes -= core.log.entryAt(at).data.length >> 1;",
    seedsMax: soonSeeds,
  },
  {
    // The window of a follower fills up, and replication to it stops.
    name: "bytes-in-flight-leak",
    file: "master/raft/progress.ts",
    find: 'this.#bytes -= assertDefined(this.#sizes[this.#head], "the ring is filled");',
    replace: 'assertDefined(this.#sizes[this.#head], "the ring is filled");',
    seedsMax: soonSeeds,
  },
  {
    // Replication to a follower stops if all appends in flight are lost.
    name: "full-window-is-never-opened-again",
    file: "master/raft/replication.ts",
    find: "  progress.resumeAppends();",
    replace: "",
    seedsMax: seldomSeeds,
  },
  {
    // A heartbeat from before the read does not prove that the member is still the leader.
    name: "read-is-confirmed-by-a-round-before-it",
    file: "master/raft/read-index.ts",
    find: "this.#waiting.push({ ...request, logIndex, round: this.#round + 1 });",
    replace: "this.#waiting.push({ ...request, logIndex, round: this.#round });",
    seedsMax: seldomSeeds,
  },
  {
    // A deposed leader serves stale reads.
    name: "read-is-confirmed-by-nobody",
    file: "master/raft/read-index.ts",
    find: "const confirmed = committedIndex(voters, votersOutgoing, this.#ackedOf);",
    replace: "const confirmed = voters.length + votersOutgoing.length + this.#round;",
    seedsMax: seldomSeeds,
  },
  {
    name: "reads-of-followers-are-never-answered",
    file: "master/raft/follower.ts",
    find: "  core.outbox.readStates.push({ requestId, logIndex });",
    replace: "  assert(requestId + logIndex >= 0, 'the answer is dropped');",
    seedsMax: soonSeeds,
  },
  {
    // A new leader does not know the commit position until it commits in its term.
    name: "read-before-the-first-commit-of-the-term",
    file: "master/raft/leader.ts",
    find: "if (!hasCommittedInTerm(core)) reads.hold(request);",
    replace: "if (commit === 0) reads.hold(request);",
    seedsMax: seldomSeeds,
  },
  {
    // The leader and the reading follower may both be in a minority.
    name: "read-is-confirmed-by-its-question-without-a-quorum",
    file: "master/raft/leader.ts",
    find: 'return voteResult(voters, votersOutgoing, confirms) === "won";',
    replace: 'return voteResult(voters, votersOutgoing, confirms) !== "lost";',
    seedsMax: seldomSeeds,
  },
  {
    // A pre-vote is not recorded, so two candidates can win the same term.
    name: "pre-votes-count-as-votes",
    file: "master/raft/elections.ts",
    find: 'if (core.role === "follower" || message.kind !== expected) return;',
    replace: 'if (core.role === "follower" || expected.length === 0) return;',
    seedsMax: seldomSeeds,
  },
  {
    // The change never ends, and blocks all later changes.
    name: "joint-configuration-is-never-left",
    file: "master/raft/leader.ts",
    find: "if (!core.membership.autoLeave) return;",
    replace: "if (!core.membership.autoLeave || core.term > 0) return;",
    seedsMax: soonSeeds,
  },
  {
    // A follower that needs compacted entries never catches up.
    name: "snapshot-is-never-offered",
    file: "master/raft/replication.ts",
    find: "if (!progress.recentActive) return false;",
    replace: "if (progress.recentActive) return false;",
    seedsMax: soonSeeds,
  },
  {
    // After one lost message, the follower never catches up.
    name: "lost-offer-of-a-snapshot-is-not-repeated",
    file: "master/raft/replication.ts",
    find: "if (ageTicks - progress.snapshotOfferedAtTicks >= retryTicks) offerSnapshot(core, progress);",
    replace: "if (ageTicks < 0 && retryTicks > 0) offerSnapshot(core, progress);",
    seedsMax: seldomSeeds,
  },
  {
    name: "shorter-log-may-lead",
    file: "master/raft/log.ts",
    find: "return lastLogIndex >= this.lastLogIndex;",
    replace: "return lastLogIndex >= 0;",
    seedsMax: soonSeeds,
  },
  {
    name: "conflicting-entries-stay",
    file: "master/raft/log.ts",
    find: "const firstDifferent = entries.findIndex((entry) => this.termAt(entry.logIndex) !== entry.term);",
    replace:
      "const firstDifferent = entries.findIndex((entry) => this.termAt(entry.logIndex) === undefined);",
    seedsMax: soonSeeds,
  },
  {
    // Followers of a healthy leader vote for a member that only lacks one link.
    name: "who-is-cut-off-deposes-the-leader",
    file: "master/raft/elections.ts",
    find: "    checkQuorum && core.leader !== noMember &&",
    replace: "    checkQuorum && core.leader === core.memberId && core.leader !== noMember &&",
    seedsMax: soonSeeds,
  },
];
