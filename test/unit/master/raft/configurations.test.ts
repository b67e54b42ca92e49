/**
 * Membership changes in force (section 6 of the Raft paper, chapter 4 of the dissertation): when
 * one may be proposed, what it does to a leader, and how a joint configuration is left.
 */
import { describe, expect, it } from "vitest";
import { decodeMembershipChange } from "../../../../src/master/raft/membership.js";
import type { Entry, MemberId, MembershipChange } from "../../../../src/master/raft/types.js";
import { RaftCoreCluster } from "../../../support/raft/raft-core-cluster.js";
import {
  ScriptedMember,
  appendTexts,
  parseChange,
  ofKind,
} from "../../../support/raft/scripted-member.js";
import type { ScriptedMemberOptions } from "../../../support/raft/scripted-member.js";

function settledLeader(options: ScriptedMemberOptions = {}): ScriptedMember {
  const solo = ScriptedMember.leader(options);
  solo.acknowledgeAll();
  return solo;
}

/** Proposes a change and lets all members acknowledge it. */
function carryOut(
  solo: ScriptedMember,
  words: string,
  transition?: MembershipChange["transition"],
): void {
  expect(solo.node.proposeMembership(parseChange(words, transition)).ok).toBe(true);
  solo.settle();
  solo.acknowledgeAll();
}

/** Membership entries that the member has applied, with their positions. */
function changesOf(entries: readonly Entry[]): readonly (readonly [number, number])[] {
  return entries
    .filter(({ kind }) => kind === "membership")
    .map(({ logIndex, data }) => [logIndex, decodeMembershipChange(data)?.steps.length ?? -1]);
}

describe("a membership change", () => {
  it("takes effect when it is applied, not before", () => {
    const solo = settledLeader();
    solo.node.proposeMembership(parseChange("v4"));
    solo.settle();
    expect(solo.view.membership.voters).toEqual([1, 2, 3]);
    solo.acknowledge(2, 2);
    expect(solo.view.membership.voters).toEqual([1, 2, 3, 4]);
  });

  it("is refused until the previous change is applied", () => {
    const solo = settledLeader();
    solo.node.proposeMembership(parseChange("v4"));
    const refused = { ok: false, reason: "changePending" };
    expect(solo.node.proposeMembership(parseChange("v5"))).toEqual(refused);
    solo.settle();
    expect(solo.node.proposeMembership(parseChange("v5"))).toEqual(refused);
    solo.acknowledge(2, 2);
    expect(solo.node.proposeMembership(parseChange("v5")).ok).toBe(true);
  });

  it("is refused by a new leader until all entries from before its election are applied", () => {
    const solo = ScriptedMember.leader({ terms: [1, 1], term: 1 });
    const refused = { ok: false, reason: "unapplied" };
    expect(solo.node.proposeMembership(parseChange("v4"))).toEqual(refused);
    solo.acknowledge(2, 3);
    expect(solo.node.proposeMembership(parseChange("v4")).ok).toBe(true);
  });

  it("is refused until a change that an old leader left in the log is applied", () => {
    const old = settledLeader();
    old.node.proposeMembership(parseChange("v4"));
    const change = ofKind(old.settle(), "append")[0]?.entries ?? [];
    const solo = new ScriptedMember({ id: 2, term: 1, terms: [1], commit: 1 });
    solo.settle();
    solo.receive(1, "append", { prevLogIndex: 1, prevLogTerm: 1, entries: change, commit: 1 });
    solo.elect();
    const refused = { ok: false, reason: "unapplied" };
    expect(solo.node.proposeMembership(parseChange("v5"))).toEqual(refused);
    solo.acknowledgeAll();
    expect(solo.view.membership.voters).toEqual([1, 2, 3, 4]);
    solo.acknowledgeAll();
    expect(solo.node.proposeMembership(parseChange("v5")).ok).toBe(true);
  });

  it.each([
    ["removes all voters", "r1 r2 r3"],
    ["is empty", ""],
    ["demotes all voters", "l1 l2 l3"],
  ])("is refused if it %s", (_, words) => {
    const solo = settledLeader();
    const refused = { ok: false, reason: "invalidChange" };
    expect(solo.node.proposeMembership(parseChange(words))).toEqual(refused);
    expect(solo.view.lastLogIndex).toBe(1);
  });

  it.each([
    ["adding a voter", "v4", { voters: [1, 2, 3, 4], learners: [] }],
    ["adding a learner", "l4", { voters: [1, 2, 3], learners: [4] }],
    ["removing a voter", "r3", { voters: [1, 2], learners: [] }],
    ["demoting a voter", "l3", { voters: [1, 2], learners: [3] }],
    ["updating a voter's metadata", "u3", { voters: [1, 2, 3], learners: [] }],
    ["removing an unknown member", "r9", { voters: [1, 2, 3], learners: [] }],
  ])("makes the leader replicate to exactly the current members after %s", (_, words, expected) => {
    const solo = settledLeader();
    carryOut(solo, words);
    expect(solo.view.membership).toMatchObject(expected);
    const followed = solo.view.progress.map(({ member }) => member);
    expect(followed).toEqual([...expected.voters, ...expected.learners].sort((a, b) => a - b));
  });

  it.each([
    ["adding the same voter again", "v2", { voters: [1, 2, 3], learners: [4] }],
    ["adding the same learner again", "l4", { voters: [1, 2, 3], learners: [4] }],
    ["promoting a learner", "v4", { voters: [1, 2, 3, 4], learners: [] }],
    ["removing a learner", "r4", { voters: [1, 2, 3], learners: [] }],
  ])("does not reset replication progress when %s", (_, words, expected) => {
    const solo = settledLeader({ learners: [4] });
    const known = solo.view.progress.map(({ member, match }) => [member, match]);
    carryOut(solo, words);
    expect(solo.view.membership).toMatchObject(expected);
    for (const [member = 0, match = 0] of known) {
      const still = solo.view.progress.find((one) => one.member === member);
      if (still !== undefined) expect(still.match).toBeGreaterThanOrEqual(match);
    }
  });

  it("makes the leader send an append to added members at once, without waiting for a proposal", () => {
    const solo = settledLeader({ voters: [1] });
    solo.node.proposeMembership(parseChange("v2 v3"));
    const sent = solo.settle();
    expect(solo.view.membership).toMatchObject({ votersOutgoing: [1], autoLeave: true });
    expect([appendTexts(sent, 2), appendTexts(sent, 3)]).toEqual([["1/1 [1] 2"], ["1/1 [1] 2"]]);
  });

  it("commits pending entries that the new, smaller quorum already has", () => {
    const solo = settledLeader({ voters: [1, 2] });
    solo.node.proposeMembership(parseChange("r2"));
    solo.settle();
    solo.propose(1);
    solo.settle();
    expect(solo.view.commit).toBe(1);
    solo.acknowledge(2, 2);
    expect(solo.view).toMatchObject({ commit: 3, applied: 3 });
  });

  it("is neither lost nor applied again after a restart", () => {
    const solo = settledLeader();
    carryOut(solo, "v4");
    const before = solo.view;
    const again = new ScriptedMember({
      membership: before.membership,
      terms: [1, 1],
      commit: 2,
      applied: 2,
    });
    expect(again.view.membership).toEqual(before.membership);
    again.settle();
    expect(again.applied).toEqual([]);
  });
});

describe("a leader", () => {
  it.each([
    ["removal", "r1"],
    ["demotion to learner", "l1"],
  ])("steps down when its own %s is applied", (_, words) => {
    const solo = settledLeader();
    carryOut(solo, words);
    expect(solo.view).toMatchObject({ role: "follower", term: 1, leader: 0 });
    expect(solo.campaign()).toEqual([]);
  });
});

describe("a joint configuration", () => {
  it("is ended automatically by exactly one further log entry", () => {
    const solo = settledLeader();
    solo.node.proposeMembership(parseChange("v4 r3"));
    solo.propose(1, 1, 1);
    solo.settle();
    for (let logIndex = 2; logIndex <= 5; logIndex += 1) {
      solo.propose(1);
      solo.settle();
      solo.acknowledge(2, logIndex);
    }
    for (const from of [2, 4, 3]) solo.acknowledge(from, solo.view.lastLogIndex);
    for (const from of [2, 4]) solo.acknowledge(from, solo.view.lastLogIndex);
    expect(changesOf(solo.applied).map(([, steps]) => steps)).toEqual([2, 0]);
    const [entered = [0], left = [0]] = changesOf(solo.applied);
    expect(left[0]).toBeGreaterThan(entered[0]);
    expect(solo.view.membership).toMatchObject({ voters: [1, 2, 4], votersOutgoing: [] });
  });

  it.each([
    ["automatically", "jointImplicit", true],
    ["only on request", "jointExplicit", false],
  ] as const)("can be set to end %s", (_, transition, byItself) => {
    const solo = settledLeader();
    carryOut(solo, "v4", transition);
    solo.acknowledgeAll();
    expect(solo.view.membership.votersOutgoing).toEqual(byItself ? [] : [1, 2, 3]);
    if (byItself) return;
    for (let round = 0; round < 3; round += 1) {
      solo.propose(1);
      solo.settle();
      solo.acknowledgeAll();
    }
    expect(changesOf(solo.applied).length).toBe(1);
    const invalid = { ok: false, reason: "invalidChange" };
    expect(solo.node.proposeMembership(parseChange("v5"))).toEqual(invalid);
    expect(solo.node.proposeMembership(parseChange("v5", "jointExplicit"))).toEqual(invalid);
    carryOut(solo, "");
    expect(solo.view.membership).toMatchObject({ voters: [1, 2, 3, 4], votersOutgoing: [] });
    expect(solo.node.proposeMembership(parseChange(""))).toEqual(invalid);
  });

  it("commits an entry only with a majority of both the old and the new voters", () => {
    const solo = settledLeader();
    solo.node.proposeMembership(parseChange("v4 v5 r2 r3", "jointExplicit"));
    solo.settle();
    solo.acknowledge(2, 2);
    expect(solo.view.membership).toMatchObject({ voters: [1, 4, 5], votersOutgoing: [1, 2, 3] });
    solo.propose(1);
    solo.settle();
    solo.acknowledge(2, 3);
    solo.acknowledge(3, 3);
    expect(solo.view.commit).toBe(2);
    solo.acknowledge(5, 3);
    expect(solo.view.commit).toBe(3);
  });

  it("is ended automatically by a new leader that inherits it", () => {
    const membership = {
      voters: [1, 2, 4],
      votersOutgoing: [1, 2, 3],
      learners: [],
      learnersNext: [3],
      autoLeave: true,
    };
    const solo = ScriptedMember.leader({ membership, terms: [1], commit: 1, applied: 1, term: 1 });
    expect(solo.view.lastLogIndex).toBe(2);
    solo.acknowledgeAll();
    expect(solo.view.lastLogIndex).toBe(3);
    solo.acknowledgeAll();
    expect(solo.view.membership).toMatchObject({ voters: [1, 2, 4], learners: [3] });
    expect(changesOf(solo.applied)).toEqual([[3, 0]]);
  });

  it("ends even if the leader has reached its size limit for uncommitted entries", () => {
    const solo = settledLeader({ config: { uncommittedBytesMax: 50 } });
    solo.node.proposeMembership(parseChange("v4 v5"));
    expect(solo.propose(40)).toMatchObject({ ok: false });
    solo.settle();
    solo.acknowledge(2, 2);
    expect(solo.view).toMatchObject({ lastLogIndex: 3 });
    for (const from of [2, 4, 5]) solo.acknowledge(from, 3);
    expect(solo.view.membership.votersOutgoing).toEqual([]);
    expect(solo.propose(50).ok).toBe(true);
  });
});

describe("a learner", () => {
  it("replicates the log without taking part in quorums or elections", () => {
    const made = new RaftCoreCluster({ voters: [1], learners: [2], seed: 3 });
    made.member(1).node.stepLocal({ kind: "hup" });
    made.settle();
    made.leader?.node.propose([new Uint8Array(3)]);
    for (let tick = 0; tick < 2; tick += 1) made.tickAll();
    expect([made.member(1).applied, made.member(2).applied]).toEqual([2, 2]);
    made.cutLink(1, 2);
    made.cutLink(2, 1);
    for (let tick = 0; tick < 60; tick += 1) made.tickAll();
    made.member(2).node.stepLocal({ kind: "hup" });
    made.settle();
    expect(made.member(2).node.inspect()).toMatchObject({ role: "follower", term: 1 });
    expect(made.leader?.id).toBe(1);
  });

  it("can become the leader by a transfer after it is promoted", () => {
    const made = new RaftCoreCluster({ voters: [1], learners: [2], seed: 3 });
    made.member(1).node.stepLocal({ kind: "hup" });
    made.settle();
    made.leader?.node.proposeMembership(parseChange("v2"));
    for (let tick = 0; tick < 2; tick += 1) made.tickAll();
    made.member(1).node.transferLeadership(2);
    made.settle();
    expect(made.leader?.id).toBe(2);
  });

  it("cannot campaign after it was demoted from voter", () => {
    const made = new RaftCoreCluster({ voters: [1, 2, 3], seed: 3 });
    made.member(1).node.stepLocal({ kind: "hup" });
    made.settle();
    made.leader?.node.proposeMembership(parseChange("l3"));
    for (let tick = 0; tick < 2; tick += 1) made.tickAll();
    const before = made.member(3).node.inspect();
    expect(before.membership.learners).toEqual([3]);
    made.member(3).node.stepLocal({ kind: "hup" });
    expect(made.member(3).node.inspect()).toEqual(before);
  });
});

describe("a removed member", () => {
  const ids: readonly MemberId[] = [1, 2, 3];

  it("does not disrupt the remaining members if pre-vote is on", () => {
    const made = new RaftCoreCluster({ voters: ids, seed: 4 });
    made.member(1).node.stepLocal({ kind: "hup" });
    made.settle();
    // Member 3 never learns that it was removed, so it keeps campaigning.
    made.cutLink(1, 3);
    made.leader?.node.proposeMembership(parseChange("r3"));
    for (let tick = 0; tick < 100; tick += 1) made.tickAll();
    expect(made.leader?.id).toBe(1);
    expect(made.leader?.node.inspect()).toMatchObject({ term: 1, commit: 2 });
  });
});
