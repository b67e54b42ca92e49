/**
 * Handing leadership over (section 3.10 of the dissertation): who may be the target, what is
 * refused meanwhile, and how it ends when the target does not take over.
 */
import { describe, expect, it } from "vitest";
import type { MemberId } from "../../../../src/master/raft/types.js";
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

/** A settled cluster of three that member 1 leads. */
function cluster(
  voters: readonly MemberId[] = [1, 2, 3],
  learners: readonly MemberId[] = [],
): RaftCoreCluster {
  const made = new RaftCoreCluster({ voters, learners, seed: 5 });
  made.member(1).node.stepLocal({ kind: "hup" });
  made.settle();
  expect(made.leader?.id).toBe(1);
  return made;
}

function isolate(of: RaftCoreCluster, id: MemberId): void {
  for (const other of of.members.keys()) {
    if (other === id) continue;
    of.cutLink(id, other);
    of.cutLink(other, id);
  }
}

describe("a leadership transfer", () => {
  it("sends the TimeoutNow message at once if the target is up to date", () => {
    const solo = settledLeader();
    expect(solo.node.transferLeadership(2)).toEqual({ ok: true });
    expect(ofKind(solo.settle(), "timeoutNow")).toMatchObject([{ to: 2, term: 1 }]);
    expect(solo.view.transferTarget).toBe(2);
  });

  it("sends the target its missing entries before the TimeoutNow message", () => {
    const solo = settledLeader();
    solo.propose(1);
    solo.settle();
    solo.node.stepLocal({ kind: "unreachable", member: 2 });
    solo.node.transferLeadership(2);
    const sent = solo.settle();
    expect([appendTexts(sent, 2), ofKind(sent, "timeoutNow")]).toEqual([["1/1 [1] 1"], []]);
    expect(ofKind(solo.acknowledge(2, 2), "timeoutNow")).toMatchObject([{ to: 2 }]);
  });

  it("sends the TimeoutNow message only after a target that needs a snapshot has caught up", () => {
    const solo = settledLeader();
    solo.propose(1, 1);
    solo.settle();
    solo.acknowledge(2, 3);
    solo.compact(3);
    solo.rejectAppend(3, 1, [0, 0]);
    solo.node.stepLocal({ kind: "unreachable", member: 3 });
    solo.node.transferLeadership(3);
    solo.receive(3, "heartbeatResponse", { readRound: 0 });
    expect(solo.progressOf(3).state).toBe("snapshot");
    expect(ofKind(solo.acknowledge(3, 3), "timeoutNow")).toMatchObject([{ to: 3 }]);
  });

  it.each([
    ["member ID 0", 0, "unknownMember"],
    ["a non-member", 9, "unknownMember"],
    ["a learner", 4, "unknownMember"],
  ])("is refused if the target is %s", (_, to, reason) => {
    const solo = settledLeader({ learners: [4] });
    expect(solo.node.transferLeadership(to)).toEqual({ ok: false, reason });
    expect(solo.propose(1).ok).toBe(true);
  });

  it("changes nothing if the target is the leader itself", () => {
    const solo = settledLeader();
    expect(solo.node.transferLeadership(1)).toEqual({ ok: true });
    expect(solo.view.transferTarget).toBe(0);
    expect(solo.propose(1).ok).toBe(true);
  });

  it("blocks proposals and membership changes, but not reads", () => {
    const solo = settledLeader();
    solo.node.transferLeadership(2);
    expect(solo.propose(1)).toEqual({ ok: false, reason: "transferring" });
    const change = solo.node.proposeMembership(parseChange("v4"));
    expect(change).toEqual({ ok: false, reason: "transferring" });
    expect(solo.view.lastLogIndex).toBe(1);
    solo.node.readIndex(1);
    solo.settle();
    solo.receive(3, "heartbeatResponse", { readRound: 1 });
    expect(solo.readStates.length).toBe(1);
  });

  it("is given up after one election timeout, counted from its beginning", () => {
    const solo = settledLeader();
    solo.tick(7);
    solo.node.transferLeadership(2);
    solo.tick(9);
    expect(solo.view.transferTarget).toBe(2);
    solo.tick(1);
    expect(solo.view).toMatchObject({ role: "leader", transferTarget: 0 });
    expect(solo.propose(1).ok).toBe(true);
  });

  it("does not restart its timeout if it is requested again for the same target", () => {
    const solo = settledLeader();
    solo.node.transferLeadership(2);
    solo.settle();
    solo.tick(5);
    solo.node.transferLeadership(2);
    expect(ofKind(solo.settle(), "timeoutNow")).toEqual([]);
    solo.tick(5);
    expect(solo.view.transferTarget).toBe(0);
  });

  it("gets a full timeout if it replaces a pending transfer to another target", () => {
    const solo = settledLeader();
    solo.node.transferLeadership(2);
    solo.tick(5);
    solo.node.transferLeadership(3);
    expect(ofKind(solo.settle(), "timeoutNow")).toMatchObject([{ to: 3 }]);
    solo.tick(9);
    expect(solo.view.transferTarget).toBe(3);
    solo.tick(1);
    expect(solo.view.transferTarget).toBe(0);
  });

  it("is cancelled by a later transfer to the leader itself", () => {
    const solo = settledLeader();
    solo.node.transferLeadership(2);
    solo.node.transferLeadership(1);
    expect(solo.view.transferTarget).toBe(0);
    expect(solo.propose(1).ok).toBe(true);
  });

  it("ends when the leader steps down", () => {
    const solo = settledLeader();
    solo.node.transferLeadership(2);
    solo.receive(3, "vote", { term: 2, lastLogIndex: 9, lastLogTerm: 1, transfer: false });
    expect(solo.view).toMatchObject({ role: "follower", transferTarget: 0 });
  });

  it.each([
    ["removes", "r2"],
    ["demotes", "l2"],
  ])("is cancelled when a pending membership change %s the target", (_, words) => {
    const solo = settledLeader();
    solo.node.proposeMembership(parseChange(words));
    solo.settle();
    solo.node.transferLeadership(2);
    expect(solo.view.transferTarget).toBe(2);
    solo.acknowledge(3, 2);
    expect(solo.view).toMatchObject({ commit: 2, applied: 2, transferTarget: 0 });
    expect(solo.propose(1).ok).toBe(true);
  });

  it("postpones the automatic end of joint consensus", () => {
    const solo = settledLeader();
    solo.node.proposeMembership(parseChange("v4 v5"));
    solo.settle();
    solo.node.transferLeadership(2);
    solo.acknowledge(2, 2);
    expect(solo.view.membership).toMatchObject({ votersOutgoing: [1, 2, 3], autoLeave: true });
    expect(solo.view.lastLogIndex).toBe(2);
    solo.tick(10);
    expect(solo.view).toMatchObject({ transferTarget: 0, lastLogIndex: 3 });
  });
});

describe("a member that receives a TimeoutNow message", () => {
  it("skips the pre-vote and at once requests votes for a leadership transfer", () => {
    const solo = new ScriptedMember({ term: 3, config: { preVote: true, checkQuorum: true } });
    solo.receiveHeartbeat(2);
    const sent = solo.receive(2, "timeoutNow", {});
    expect(solo.view).toMatchObject({ role: "candidate", term: 4 });
    expect(ofKind(sent, "vote").map(({ transfer }) => transfer)).toEqual([true, true]);
  });

  it.each([
    ["is a learner", { voters: [2, 3], learners: [1] }],
    ["is not in the configuration", { voters: [2, 3] }],
  ])("does not campaign if it %s", (_, options) => {
    const solo = new ScriptedMember({ term: 3, ...options });
    solo.receiveHeartbeat(2);
    solo.receive(2, "timeoutNow", {});
    expect(solo.view).toMatchObject({ role: "follower", term: 3, leader: 2 });
  });

  it("does not campaign if the message has an old term", () => {
    const solo = new ScriptedMember({ term: 3 });
    solo.receive(2, "timeoutNow", { term: 2 });
    expect(solo.role).toBe("follower");
  });

  it("does not campaign if it has not yet applied its promotion to voter", () => {
    const leader = settledLeader({ voters: [1, 3], learners: [2] });
    const target = new ScriptedMember({ id: 2, voters: [1, 3], learners: [2], term: 1 });
    leader.node.proposeMembership(parseChange("v2"));
    leader.settle();
    leader.acknowledge(3, 2);
    expect(leader.view.membership.voters).toEqual([1, 2, 3]);
    leader.acknowledge(2, 2);
    leader.node.transferLeadership(2);
    for (const order of ofKind(leader.settle(), "timeoutNow")) target.node.step(order);
    expect(target.view).toMatchObject({ role: "follower", term: 1 });
    leader.tick(10);
    expect(leader.view.transferTarget).toBe(0);
    expect(leader.propose(1).ok).toBe(true);
  });
});

describe("a leadership transfer in a simulated cluster", () => {
  it("moves the leadership to each up-to-date member in turn", () => {
    const three = cluster();
    for (const to of [3, 1, 2]) {
      expect(three.leader?.node.transferLeadership(to)).toEqual({ ok: true });
      three.settle();
      expect(three.leader?.id).toBe(to);
    }
  });

  it("may be requested by any follower, including the target", () => {
    for (const at of [2, 3]) {
      const three = cluster();
      expect(three.member(at).node.transferLeadership(3)).toEqual({ ok: true });
      three.settle();
      expect(three.leader?.id).toBe(3);
    }
  });

  it("may be requested by a learner, but never makes the learner the leader", () => {
    const four = cluster([1, 2, 3], [4]);
    expect(four.member(4).node.transferLeadership(2)).toEqual({ ok: true });
    four.settle();
    expect(four.leader?.id).toBe(2);
    four.member(4).node.transferLeadership(4);
    four.settle();
    expect(four.leader?.id).toBe(2);
  });

  it("succeeds even if the followers have just received heartbeats", () => {
    const three = cluster();
    for (let tick = 0; tick < 5; tick += 1) three.tickAll();
    three.leader?.node.transferLeadership(2);
    three.settle();
    expect(three.leader?.id).toBe(2);
  });

  it("succeeds after a target that was disconnected has caught up", () => {
    const three = cluster();
    isolate(three, 3);
    three.leader?.node.propose([new Uint8Array(1)]);
    three.settle();
    three.healAll();
    three.leader?.node.transferLeadership(3);
    for (let tick = 0; tick < 3; tick += 1) three.tickAll();
    expect(three.leader?.id).toBe(3);
  });

  it("succeeds if the target was down so long that it needs a snapshot", () => {
    const three = cluster();
    isolate(three, 3);
    three.leader?.node.propose([new Uint8Array(1)]);
    three.settle();
    three.member(1).compact(0);
    three.healAll();
    three.leader?.node.transferLeadership(3);
    for (let tick = 0; tick < 3; tick += 1) three.tickAll();
    expect(three.leader?.id).toBe(3);
  });

  it("leaves the current leader in place if the target is unreachable", () => {
    const three = cluster();
    isolate(three, 3);
    three.leader?.node.transferLeadership(3);
    for (let tick = 0; tick < 15; tick += 1) three.tickAll();
    expect(three.leader?.id).toBe(1);
    expect(three.leader?.node.propose([new Uint8Array(1)]).ok).toBe(true);
  });
});
