/**
 * Snapshots (section 7 of the Raft paper): when a leader offers one, what it does meanwhile, and
 * how the receiver takes it or leaves it. The messages of the other members are scripted.
 */
import { describe, expect, it } from "vitest";
import { emptyMembership } from "../../../../src/master/raft/membership.js";
import type { Membership, SnapshotMeta } from "../../../../src/master/raft/types.js";
import { ScriptedMember, appendTexts, ofKind } from "../../../support/raft/scripted-member.js";
import type { ScriptedMemberOptions } from "../../../support/raft/scripted-member.js";

const three: Membership = { ...emptyMembership, voters: [1, 2, 3] };

function snapshotAt(logIndex: number, term: number, membership = three): SnapshotMeta {
  return { logIndex, term, membership };
}

/** A leader with its log forgotten up to 11; members 2 and 3 are being probed there. */
function compactedLeader(options: ScriptedMemberOptions = {}): ScriptedMember {
  return ScriptedMember.leader({ snapshot: { logIndex: 11, term: 11 }, ...options });
}

/** A {@link compactedLeader} that has offered member 2 its snapshot. */
function offeringLeader(options: ScriptedMemberOptions = {}): ScriptedMember {
  const solo = compactedLeader(options);
  const sent = solo.rejectAppend(2, 11, [0, 0]);
  expect(ofKind(sent, "snapshot")).toMatchObject([{ to: 2, snapshot: { logIndex: 11 } }]);
  return solo;
}

describe("a leader with a lagging member", () => {
  it("sends a snapshot instead of appends to a member that lacks compacted entries", () => {
    const solo = offeringLeader();
    expect(solo.progressOf(2)).toMatchObject({
      state: "snapshot",
      next: 12,
      pendingSnapshotLogIndex: 11,
      paused: true,
    });
  });

  it("sends a snapshot to an inactive member only after that member answers a heartbeat", () => {
    const solo = ScriptedMember.leader();
    solo.acknowledge(2, 1);
    solo.propose(1);
    solo.settle();
    solo.acknowledge(2, 2);
    solo.compact(2);
    expect(ofKind(solo.tick(5), "snapshot")).toEqual([]);
    const sent = solo.receive(3, "heartbeatResponse", { readRound: 0 });
    expect(ofKind(sent, "snapshot")).toMatchObject([{ to: 3, snapshot: { logIndex: 2 } }]);
  });

  it("sends a member no appends and no second snapshot while a snapshot is pending", () => {
    const solo = offeringLeader();
    solo.propose(1);
    const sent = [...solo.settle(), ...solo.acknowledge(3, 13), ...solo.tick(3)];
    expect(appendTexts(sent, 2)).toEqual([]);
    expect(ofKind(sent, "snapshot")).toEqual([]);
    expect(solo.rejectAppend(2, 11, [0, 0])).toEqual([]);
  });

  it("stops sending appends to a member that needs a snapshot if no snapshot exists", () => {
    const solo = ScriptedMember.leader({ voters: [1] });
    expect(solo.view.snapshotLogIndex).toBe(0);
    const joined = ScriptedMember.leader();
    joined.rejectAppend(2, 0, [0, 0]);
    expect(joined.events.at(-1)?.event).toBe("became-leader");
    joined.receive(2, "heartbeatResponse", { readRound: 0 });
    joined.rejectAppend(2, 0, [0, 0]);
    joined.tick(1);
    expect(joined.events.map(({ event }) => event)).toContain("snapshot-missing");
    expect(ofKind(joined.tick(5), "append")).toEqual([]);
  });
});

describe("a snapshot that the leader sends to a follower", () => {
  it("leaves replication to that follower paused if the transfer fails", () => {
    const solo = offeringLeader();
    solo.node.stepLocal({ kind: "snapshotStatus", member: 2, failed: true });
    expect(solo.progressOf(2)).toMatchObject({
      state: "probe",
      next: 1,
      pendingSnapshotLogIndex: 0,
      paused: true,
    });
  });

  it("is followed by log entries once it is delivered and the follower answers a heartbeat", () => {
    const solo = offeringLeader();
    solo.node.stepLocal({ kind: "snapshotStatus", member: 2, failed: false });
    expect(solo.progressOf(2)).toMatchObject({ state: "probe", next: 12, paused: true });
    const sent = solo.receive(2, "heartbeatResponse", { readRound: 0 });
    expect(appendTexts(sent, 2)).toEqual(["11/11 [12] 11"]);
  });

  it("is followed by pipelined entries once it is acknowledged", () => {
    const solo = offeringLeader();
    const sent = solo.acknowledge(2, 11);
    expect(solo.progressOf(2)).toMatchObject({
      state: "replicate",
      match: 11,
      next: 13,
      pendingSnapshotLogIndex: 0,
    });
    expect(appendTexts(sent, 2)).toEqual(["11/11 [12] 11"]);
  });

  it("is followed by a newer snapshot if the leader has compacted more meanwhile", () => {
    const solo = offeringLeader();
    solo.propose(1, 1);
    solo.settle();
    solo.acknowledge(3, 14);
    solo.compact(14);
    solo.acknowledge(2, 11);
    expect(solo.progressOf(2)).toMatchObject({ state: "snapshot", match: 11 });
    for (let tick = 0; tick < 30; tick += 1) solo.tick(1);
    const sent = solo.receive(2, "heartbeatResponse", { readRound: 0 });
    expect(ofKind(sent, "snapshot")).toMatchObject([{ snapshot: { logIndex: 14 } }]);
    solo.acknowledge(2, 14);
    expect(solo.progressOf(2)).toMatchObject({ state: "replicate", match: 14 });
  });

  it("is resent only after several election timeouts if it gets lost", () => {
    const solo = offeringLeader();
    solo.tick(29);
    expect(solo.receive(2, "heartbeatResponse", { readRound: 0 })).toEqual([]);
    solo.tick(1);
    const sent = solo.receive(2, "heartbeatResponse", { readRound: 0 });
    expect(ofKind(sent, "snapshot").length).toBe(1);
    solo.tick(1);
    expect(solo.receive(2, "heartbeatResponse", { readRound: 0 })).toEqual([]);
  });

  it.each(["unreachable", "snapshotStatus"] as const)(
    "stays pending if the leader receives the event '%s' for another follower",
    (kind) => {
      const solo = offeringLeader();
      const before = solo.progressOf(2);
      if (kind === "unreachable") solo.node.stepLocal({ kind, member: 3 });
      else solo.node.stepLocal({ kind, member: 3, failed: false });
      expect(solo.progressOf(2)).toEqual(before);
    },
  );
});

describe("a received snapshot", () => {
  it("counts as committed at once, but as applied only when it is durable", () => {
    const solo = new ScriptedMember({ term: 11, terms: [1, 1] });
    solo.deliver(2, "snapshot", { snapshot: snapshotAt(11, 11) });
    expect(solo.view).toMatchObject({
      commit: 11,
      applied: 0,
      lastLogIndex: 11,
      stableLogIndex: 0,
    });
    const ready = solo.takeReady();
    expect(ready).toMatchObject({ mustSync: true, entries: [], sendNow: [] });
    expect(ready.snapshot).toEqual(snapshotAt(11, 11));
    expect(ready.sendAfterPersist).toMatchObject([{ kind: "appendResponse", logIndex: 11 }]);
    solo.node.persisted(ready.mark);
    expect(solo.view).toMatchObject({ applied: 11, stableLogIndex: 11, firstLogIndex: 12 });
    expect(solo.node.termAt(11)).toBe(11);
  });

  it("makes the receiver a follower of the sender if the sender has a higher term", () => {
    const solo = new ScriptedMember({ term: 1 });
    solo.receive(2, "snapshot", { snapshot: snapshotAt(11, 11), term: 12 });
    expect(solo.view).toMatchObject({ leader: 2, term: 12, role: "follower" });
  });

  it("is not installed if it ends at or below the receiver's commit index", () => {
    const solo = new ScriptedMember({ term: 1, terms: [1, 1, 1], commit: 2 });
    solo.settle();
    for (const logIndex of [1, 2]) {
      const sent = solo.receive(2, "snapshot", { snapshot: snapshotAt(logIndex, 1) });
      expect(ofKind(sent, "appendResponse")).toMatchObject([{ logIndex: 2, reject: false }]);
    }
    expect(solo.terms).toEqual([1, 1, 1]);
  });

  it("changes nothing but the commit index if its last entry is already in the log", () => {
    const solo = new ScriptedMember({ term: 2, terms: [1, 1, 2], commit: 1 });
    const sent = solo.receive(2, "snapshot", { snapshot: snapshotAt(2, 1) });
    expect(solo.view).toMatchObject({ commit: 2, lastLogIndex: 3, snapshotLogIndex: 0 });
    expect(ofKind(sent, "appendResponse")).toMatchObject([{ logIndex: 2 }]);
  });

  it("replaces the whole log if it conflicts with an entry of the log", () => {
    const solo = new ScriptedMember({ term: 3, terms: [1, 1, 1, 1], commit: 1 });
    solo.receive(2, "snapshot", { snapshot: snapshotAt(2, 3) });
    expect(solo.view).toMatchObject({ lastLogIndex: 2, commit: 2, applied: 2 });
    expect(solo.node.termAt(2)).toBe(3);
  });

  it("never replaces committed entries, even if it has a higher term", () => {
    const solo = new ScriptedMember({ term: 3, terms: [1, 1, 1], commit: 3 });
    solo.settle();
    solo.receive(2, "snapshot", { snapshot: snapshotAt(3, 3) });
    expect([solo.terms, solo.view.snapshotLogIndex]).toEqual([[1, 1, 1], 0]);
  });

  it("is installed even if its member list omits the receiver", () => {
    const solo = new ScriptedMember({ term: 3 });
    const before = { ...emptyMembership, voters: [2, 3, 4] };
    const sent = solo.receive(2, "snapshot", { snapshot: snapshotAt(9, 3, before) });
    expect(solo.view).toMatchObject({ commit: 9, snapshotLogIndex: 9, membership: before });
    expect(ofKind(sent, "appendResponse")).toMatchObject([{ logIndex: 9 }]);
    solo.campaign();
    expect(solo.view.role).toBe("follower");
  });

  const outgoing: Membership = { ...three, voters: [2, 3], votersOutgoing: [1, 2, 3] };
  it.each([
    ["voter", { ...emptyMembership, voters: [1, 2, 3, 4] }],
    ["learner", { ...emptyMembership, voters: [2, 3], learners: [1] }],
    ["voter with a pending removal", outgoing],
    ["voter with a pending demotion", { ...outgoing, learnersNext: [1] }],
  ])(
    "changes the membership only once it is durable (receiver's new role: %s)",
    (_, membership) => {
      const solo = new ScriptedMember({ term: 3 });
      solo.deliver(2, "snapshot", { snapshot: snapshotAt(9, 3, membership) });
      expect(solo.view.membership).toEqual(three);
      solo.settle();
      expect(solo.view.membership).toEqual(membership);
    },
  );

  it("lets a learner campaign if it lists that learner as a voter", () => {
    const solo = new ScriptedMember({ voters: [2, 3], learners: [1], term: 3 });
    solo.receive(2, "snapshot", { snapshot: snapshotAt(9, 3) });
    solo.campaign();
    expect(solo.view).toMatchObject({ role: "candidate", term: 4 });
  });

  it("sets the member list of a receiver that has none yet", () => {
    const solo = new ScriptedMember({ voters: [] });
    solo.receive(2, "snapshot", { snapshot: snapshotAt(9, 3), term: 3 });
    expect(solo.view).toMatchObject({ membership: three, applied: 9 });
  });

  it.each([
    ["one after the other", [1, 2]],
    ["at the same time", [2]],
  ])("is replaced by a newer snapshot if both become durable %s", (_, marks) => {
    const solo = new ScriptedMember({ term: 4, terms: [1, 1] });
    const later = { ...emptyMembership, voters: [1, 2, 3, 4] };
    solo.deliver(2, "snapshot", { snapshot: snapshotAt(9, 3) });
    const first = solo.takeReady();
    solo.deliver(2, "snapshot", { snapshot: snapshotAt(15, 4, later) });
    const second = solo.takeReady();
    expect([first.snapshot?.logIndex, second.snapshot?.logIndex]).toEqual([9, 15]);
    for (const mark of marks) solo.node.persisted(mark);
    expect(solo.view).toMatchObject({ applied: 15, stableLogIndex: 15, membership: later });
    solo.receiveAppend(2, { prev: [15, 4], terms: [4], commit: 16 });
    expect(solo.applied.map(({ logIndex }) => logIndex)).toEqual([16]);
  });

  it("is skipped if a newer snapshot arrives before the disk write starts", () => {
    const solo = new ScriptedMember({ term: 4 });
    solo.deliver(2, "snapshot", { snapshot: snapshotAt(9, 3) });
    solo.deliver(2, "snapshot", { snapshot: snapshotAt(15, 4) });
    expect(solo.takeReady().snapshot?.logIndex).toBe(15);
    solo.node.persisted(1);
    expect(solo.view).toMatchObject({ applied: 15, commit: 15, stableLogIndex: 15 });
  });

  it("must be durable before the entries that follow it are applied", () => {
    const solo = new ScriptedMember({ term: 4 });
    solo.deliver(2, "snapshot", { snapshot: snapshotAt(9, 3) });
    const first = solo.takeReady();
    const entry = { logIndex: 10, term: 4, kind: "normal", data: new Uint8Array(1) } as const;
    solo.deliver(2, "append", { prevLogIndex: 9, prevLogTerm: 3, entries: [entry], commit: 10 });
    const second = solo.takeReady();
    expect([first.committed, second.committed]).toEqual([[], []]);
    solo.node.persisted(second.mark);
    expect(solo.takeReady().committed).toEqual([entry]);
  });
});

describe("log compaction", () => {
  it("causes no snapshot for a member that has all compacted entries", () => {
    const solo = ScriptedMember.leader();
    solo.acknowledgeAll();
    solo.propose(1, 1);
    solo.settle();
    solo.acknowledge(2, 3);
    solo.compact(1);
    const sent = solo.acknowledge(3, 2);
    expect(ofKind(sent, "snapshot")).toEqual([]);
    expect(solo.acknowledge(3, 3)).toEqual([]);
    expect(solo.progressOf(3)).toMatchObject({ state: "replicate", match: 3 });
  });

  it("does not prevent the leader from sending the first entry after the snapshot", () => {
    const solo = compactedLeader();
    const sent = solo.receive(3, "heartbeatResponse", { readRound: 0 });
    expect(appendTexts(sent, 3)).toEqual(["11/11 [12] 11"]);
  });
});
