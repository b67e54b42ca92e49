/** The invariants themselves: a sound view passes, and each broken one is found. */
import { describe, expect, it } from "vitest";
import { checkState, checkStep } from "../../../../src/master/raft/invariants.js";
import { emptyMembership } from "../../../../src/master/raft/membership.js";
import type { ProgressView, RaftView } from "../../../../src/master/raft/types.js";

const progress: ProgressView = {
  member: 1,
  match: 4,
  next: 6,
  state: "replicate",
  paused: false,
  pendingSnapshotLogIndex: 0,
  recentActive: true,
  inflightCount: 0,
  inflightBytes: 0,
  isLearner: false,
};

const view: RaftView = {
  memberId: 1,
  role: "leader",
  term: 3,
  vote: 1,
  leader: 1,
  commit: 4,
  applied: 3,
  firstLogIndex: 2,
  lastLogIndex: 5,
  stableLogIndex: 4,
  snapshotLogIndex: 1,
  membership: { ...emptyMembership, voters: [1] },
  transferTarget: 0,
  progress: [progress],
  logBytes: 9,
};

describe("the invariant check of a Raft member's state", () => {
  it("accepts a consistent state", () => {
    expect(() => {
      checkState(view);
    }).not.toThrow();
  });

  const rows: readonly (readonly [string, Partial<RaftView>, string])[] = [
    ["an uncommitted entry is applied", { applied: 5 }, "only committed entries are applied"],
    [
      "the commit index is beyond the end of the log",
      { commit: 6 },
      "only entries in the log are committed",
    ],
    [
      "the last persisted index is beyond the end of the log",
      { stableLogIndex: 6 },
      "only entries in the log are durable",
    ],
    ["a compacted entry is not in the snapshot", { snapshotLogIndex: 0 }, "in the snapshot"],
    ["a leader records another member as leader", { leader: 2 }, "records itself as the leader"],
    ["a follower records itself as leader", { role: "follower" }, "records itself as the leader"],
    ["a leader voted for another member", { vote: 2 }, "voted for itself"],
    ["a leader has no replication progress for a member", { progress: [] }, "exactly the members"],
    [
      "a member's match index is beyond the leader's log",
      { progress: [{ ...progress, match: 6, next: 7 }] },
      "the match position is in the log",
    ],
    [
      "a member's next index is not above its match index",
      { progress: [{ ...progress, next: 4 }] },
      "below the next position",
    ],
    [
      "a leader's own match index includes an unpersisted entry",
      { progress: [{ ...progress, match: 5 }] },
      "only its durable entries",
    ],
    [
      "appends are pipelined to a member in the probe state",
      { progress: [{ ...progress, state: "probe", inflightCount: 1 }] },
      "in flight",
    ],
    [
      "bytes are counted as in flight although no append is in flight",
      { progress: [{ ...progress, inflightBytes: 3 }] },
      "window has 0 bytes",
    ],
    [
      "a voter is tracked as a learner",
      { progress: [{ ...progress, isLearner: true }] },
      "agrees with the membership",
    ],
  ];
  it.each(rows)("throws if %s", (_, change, message) => {
    expect(() => {
      checkState({ ...view, ...change });
    }).toThrow(message);
  });
});

describe("the invariant check of a Raft member's state transition", () => {
  it("accepts an increase of the term or of the log indexes", () => {
    expect(() => {
      checkStep(view, { ...view, commit: 5, applied: 4, lastLogIndex: 8 });
      checkStep(view, { ...view, term: 4, vote: 0, role: "follower", leader: 0, progress: [] });
    }).not.toThrow();
  });

  const rows: readonly (readonly [string, Partial<RaftView>, string])[] = [
    ["the term decreases", { term: 2 }, "term never decreases"],
    ["the commit index decreases", { commit: 3 }, "commit position never decreases"],
    ["the applied index decreases", { applied: 2 }, "applied position never decreases"],
    ["the vote changes within a term", { vote: 2 }, "one vote"],
    ["a leader becomes a candidate in the same term", { role: "candidate" }, "does not campaign"],
    ["a leader's log shrinks", { lastLogIndex: 4 }, "only appends"],
    [
      "a match index decreases",
      { progress: [{ ...progress, match: 3 }] },
      "match position never decreases",
    ],
    ["the member ID changes", { memberId: 2 }, "the same member"],
  ];
  it.each(rows)("throws if %s", (_, change, message) => {
    expect(() => {
      checkStep(view, { ...view, ...change });
    }).toThrow(message);
  });
});
