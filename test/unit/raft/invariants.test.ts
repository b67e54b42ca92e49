/** The invariants themselves: a sound view passes, and each broken one is found. */
import { describe, expect, it } from "vitest";
import { checkState, checkStep } from "../../../src/raft/invariants.js";
import { emptyMembership } from "../../../src/raft/membership.js";
import type { ProgressView, RaftView } from "../../../src/raft/types.js";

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

describe("checkState", () => {
  it("accepts a consistent view of a member", () => {
    expect(() => {
      checkState(view);
    }).not.toThrow();
  });

  const rows: readonly (readonly [Partial<RaftView>, string])[] = [
    [{ applied: 5 }, "only committed entries are applied"],
    [{ commit: 6 }, "only entries in the log are committed"],
    [{ stableLogIndex: 6 }, "only entries in the log are durable"],
    [{ snapshotLogIndex: 0 }, "in the snapshot"],
    [{ leader: 2 }, "records itself as the leader"],
    [{ role: "follower" }, "records itself as the leader"],
    [{ vote: 2 }, "voted for itself"],
    [{ progress: [] }, "exactly the members"],
    [{ progress: [{ ...progress, match: 6, next: 7 }] }, "the match position is in the log"],
    [{ progress: [{ ...progress, next: 4 }] }, "below the next position"],
    [{ progress: [{ ...progress, match: 5 }] }, "only its durable entries"],
    [{ progress: [{ ...progress, state: "probe", inflightCount: 1 }] }, "in flight"],
    [{ progress: [{ ...progress, inflightBytes: 3 }] }, "window has 0 bytes"],
    [{ progress: [{ ...progress, isLearner: true }] }, "agrees with the membership"],
  ];
  it.each(rows)("throws for a view with %j", (change, message) => {
    expect(() => {
      checkState({ ...view, ...change });
    }).toThrow(message);
  });
});

describe("checkStep", () => {
  it("accepts a step in which the term or the log positions advance", () => {
    expect(() => {
      checkStep(view, { ...view, commit: 5, applied: 4, lastLogIndex: 8 });
      checkStep(view, { ...view, term: 4, vote: 0, role: "follower", leader: 0, progress: [] });
    }).not.toThrow();
  });

  const rows: readonly (readonly [Partial<RaftView>, string])[] = [
    [{ term: 2 }, "term never decreases"],
    [{ commit: 3 }, "commit position never decreases"],
    [{ applied: 2 }, "applied position never decreases"],
    [{ vote: 2 }, "one vote"],
    [{ role: "candidate" }, "does not campaign"],
    [{ lastLogIndex: 4 }, "only appends"],
    [{ progress: [{ ...progress, match: 3 }] }, "match position never decreases"],
    [{ memberId: 2 }, "the same member"],
  ];
  it.each(rows)("throws if the next view has %j", (change, message) => {
    expect(() => {
      checkStep(view, { ...view, ...change });
    }).toThrow(message);
  });
});
