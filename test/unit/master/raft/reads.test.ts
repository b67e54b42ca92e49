/**
 * Linearizable reads (section 6.4 of the dissertation): what a position must be confirmed by before
 * it is answered, here and for a follower. The messages of the other members are scripted.
 */
import { describe, expect, it } from "vitest";
import { ScriptedMember, parseChange, ofKind } from "../../../support/raft/scripted-member.js";
import { settledLeader } from "../../../support/raft/settled-leader.js";

describe("a linearizable read at a leader", () => {
  it("returns the commit index from the time of the request, once a quorum confirms the leader", () => {
    const solo = settledLeader();
    solo.node.readIndex(7);
    const beats = ofKind(solo.settle(), "heartbeat");
    expect(beats.map(({ to, readRound }) => [to, readRound])).toEqual([
      [2, 1],
      [3, 1],
    ]);
    solo.propose(1);
    solo.settle();
    solo.acknowledge(2, 2);
    expect(solo.readStates).toEqual([]);
    solo.receive(3, "heartbeatResponse", { readRound: 1 });
    expect(solo.readStates).toEqual([{ requestId: 7, logIndex: 1 }]);
  });

  it.each([
    { size: 2, from: [], confirmed: 1, answered: false, does: "keeps waiting" },
    { size: 2, from: [2], confirmed: 2, answered: true, does: "completes" },
    { size: 3, from: [2], confirmed: 2, answered: true, does: "completes" },
    { size: 4, from: [2], confirmed: 2, answered: false, does: "keeps waiting" },
    { size: 5, from: [2], confirmed: 2, answered: false, does: "keeps waiting" },
    { size: 5, from: [2, 5], confirmed: 3, answered: true, does: "completes" },
  ])("$does with confirmation from $confirmed of $size voters, counting the leader", (row) => {
    const solo = settledLeader({ voters: Array.from({ length: row.size }, (_, at) => at + 1) });
    solo.node.readIndex(1);
    solo.settle();
    for (const from of row.from) solo.receive(from, "heartbeatResponse", { readRound: 1 });
    expect(solo.readStates.length).toBe(row.answered ? 1 : 0);
  });

  it("does not count confirmations from learners, or repeated ones from one voter", () => {
    const solo = settledLeader({ voters: [1, 2, 3, 4, 5], learners: [6] });
    solo.node.readIndex(1);
    solo.settle();
    for (const from of [6, 2, 2, 2]) solo.receive(from, "heartbeatResponse", { readRound: 1 });
    expect(solo.readStates).toEqual([]);
    solo.receive(3, "heartbeatResponse", { readRound: 1 });
    expect(solo.readStates.length).toBe(1);
  });

  it("needs a quorum of both the old and the new voters in a joint configuration", () => {
    const membership = {
      voters: [1, 2, 3],
      votersOutgoing: [1, 4, 5],
      learners: [],
      learnersNext: [],
      autoLeave: false,
    };
    const solo = settledLeader({ membership });
    solo.node.readIndex(1);
    solo.settle();
    for (const from of [2, 3]) solo.receive(from, "heartbeatResponse", { readRound: 1 });
    expect(solo.readStates).toEqual([]);
    solo.receive(4, "heartbeatResponse", { readRound: 1 });
    expect(solo.readStates.length).toBe(1);
  });

  it("waits for the first commit of the term, even if older entries are committed", () => {
    const solo = ScriptedMember.leader({ terms: [1, 1, 2], commit: 3, term: 2 });
    solo.node.readIndex(1);
    expect(ofKind(solo.settle(), "heartbeat")).toEqual([]);
    solo.tick(1);
    solo.receive(2, "heartbeatResponse", { readRound: 0 });
    expect(solo.readStates).toEqual([]);
    solo.acknowledge(2, 4);
    solo.receive(2, "heartbeatResponse", { readRound: 1 });
    expect(solo.readStates).toEqual([{ requestId: 1, logIndex: 4 }]);
  });

  it("completes as soon as a single-voter cluster commits the first entry of the term", () => {
    const solo = new ScriptedMember({ voters: [1] });
    solo.node.stepLocal({ kind: "hup" });
    const campaign = solo.takeReady();
    solo.node.persisted(campaign.mark);
    expect(solo.role).toBe("leader");
    solo.node.readIndex(1);
    solo.takeReady();
    expect(solo.readStates).toEqual([]);
    solo.node.persisted(2);
    solo.settle();
    expect(solo.readStates).toEqual([{ requestId: 1, logIndex: 1 }]);
  });

  it("needs its own heartbeat round even if it reuses the ID of a pending read", () => {
    const solo = settledLeader();
    solo.node.readIndex(5);
    solo.settle();
    solo.propose(1);
    solo.settle();
    solo.acknowledge(2, 2);
    solo.node.readIndex(5);
    solo.settle();
    solo.receive(2, "heartbeatResponse", { readRound: 1 });
    expect(solo.readStates).toEqual([{ requestId: 5, logIndex: 1 }]);
    solo.receive(3, "heartbeatResponse", { readRound: 1 });
    expect(solo.readStates.length).toBe(1);
    solo.receive(3, "heartbeatResponse", { readRound: 2 });
    expect(solo.readStates.at(-1)).toEqual({ requestId: 5, logIndex: 2 });
  });

  it("is dropped when leadership is lost, even if the leader is re-elected", () => {
    const solo = settledLeader();
    solo.node.readIndex(1);
    solo.settle();
    solo.receiveAppend(2, { term: 2, prev: [1, 1], terms: [2] });
    solo.elect();
    solo.acknowledgeAll();
    solo.node.readIndex(2);
    solo.settle();
    solo.receive(3, "heartbeatResponse", { readRound: 1, term: 1 });
    expect(solo.readStates).toEqual([]);
    solo.receive(3, "heartbeatResponse", { readRound: 1 });
    expect(solo.readStates).toEqual([{ requestId: 2, logIndex: 3 }]);
  });

  it("stops waiting for a voter that is removed from the cluster", () => {
    const solo = settledLeader({ voters: [1, 2] });
    solo.node.proposeMembership(parseChange("r2"));
    solo.settle();
    solo.node.readIndex(1);
    solo.settle();
    expect(solo.readStates).toEqual([]);
    solo.acknowledge(2, 2);
    expect(solo.view.membership.voters).toEqual([1]);
    expect(solo.readStates).toEqual([{ requestId: 1, logIndex: 1 }]);
  });
});

describe("a linearizable read that a member forwards to the leader", () => {
  it("gets its read index from the leader", () => {
    const solo = new ScriptedMember({ term: 1 });
    solo.receiveHeartbeat(2);
    solo.node.readIndex(4);
    const forwarded = { from: 1, to: 2, term: 0, requestId: 4 };
    expect(ofKind(solo.settle(), "readIndex")).toMatchObject([forwarded]);
    solo.receive(2, "readIndexResponse", { requestId: 4, logIndex: 9 });
    expect(solo.readStates).toEqual([{ requestId: 4, logIndex: 9 }]);
  });

  it("produces a reply to that member, and no local read result on the leader", () => {
    const solo = settledLeader({ learners: [4] });
    solo.receive(4, "readIndex", { requestId: 11, term: 0 });
    const sent = solo.receive(2, "heartbeatResponse", { readRound: 1 });
    expect(ofKind(sent, "readIndexResponse")).toMatchObject([
      { to: 4, requestId: 11, logIndex: 1, term: 1 },
    ]);
    expect(solo.readStates).toEqual([]);
  });

  const joint = { voters: [1, 2, 3], votersOutgoing: [1, 4, 5], learners: [], learnersNext: [] };

  it.each([
    {
      what: "a follower that forms a quorum with the leader (2 voters)",
      options: { voters: [1, 2] },
      from: 2,
      atOnce: true,
      needs: "no",
    },
    {
      what: "a follower that forms a quorum with the leader (3 voters)",
      options: {},
      from: 3,
      atOnce: true,
      needs: "no",
    },
    {
      what: "a follower that forms no quorum with the leader (4 voters)",
      options: { voters: [1, 2, 3, 4] },
      from: 2,
      atOnce: false,
      needs: "a",
    },
    {
      what: "a follower that forms no quorum with the leader (5 voters)",
      options: { voters: [1, 2, 3, 4, 5] },
      from: 2,
      atOnce: false,
      needs: "a",
    },
    { what: "a learner", options: { learners: [4] }, from: 4, atOnce: false, needs: "a" },
    {
      what: "a learner in a single-voter cluster",
      options: { voters: [1], learners: [2] },
      from: 2,
      atOnce: true,
      needs: "no",
    },
    { what: "a removed member", options: {}, from: 9, atOnce: false, needs: "a" },
    {
      what: "a voter in a joint configuration",
      options: { membership: { ...joint, autoLeave: false } },
      from: 2,
      atOnce: false,
      needs: "a",
    },
  ])("triggers $needs heartbeat round if it comes from $what", ({ options, from, atOnce }) => {
    const solo = settledLeader(options);
    const sent = solo.receive(from, "readIndex", { requestId: 11, term: 0 });
    const answers = ofKind(sent, "readIndexResponse");
    expect(answers).toMatchObject(atOnce ? [{ to: from, requestId: 11, logIndex: 1 }] : []);
    expect(ofKind(sent, "heartbeat")).toHaveLength(atOnce ? 0 : solo.view.progress.length - 1);
  });

  it("waits until the leader has committed an entry in its term", () => {
    const solo = ScriptedMember.leader({ terms: [1, 1, 2], commit: 3, term: 2 });
    expect(solo.receive(2, "readIndex", { requestId: 11, term: 0 })).toEqual([]);
    const settled = settledLeader();
    settled.node.readIndex(1);
    settled.settle();
    expect(settled.receive(2, "readIndex", { requestId: 11, term: 0 })).toHaveLength(1);
    expect(settled.readStates).toEqual([]);
  });

  it("gets no result if there is no leader or the response has an old term", () => {
    const solo = new ScriptedMember({ term: 3 });
    expect(solo.node.readIndex(1)).toEqual({ ok: false, reason: "noLeader" });
    solo.receiveHeartbeat(2);
    solo.receive(3, "readIndexResponse", { requestId: 1, logIndex: 9, term: 2 });
    expect(solo.readStates).toEqual([]);
  });
});
