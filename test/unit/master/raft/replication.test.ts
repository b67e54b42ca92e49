/**
 * Log replication, by section of the Raft paper: 5.3 appending and repairing logs, 5.4.2 what a
 * leader may commit; and the flow of appends to one member. Tests one member. The messages of the
 * others are scripted. Clusters are in cluster.test.ts.
 */
import { describe, expect, it } from "vitest";
import type { Message } from "../../../../src/master/raft/types.js";
import {
  ScriptedMember,
  appendTexts,
  parseChange,
  ofKind,
} from "../../../support/raft/scripted-member.js";
import type { ScriptedMemberOptions } from "../../../support/raft/scripted-member.js";

/** A leader of three in term 1 whose first entry is committed everywhere. */
function settledLeader(options: ScriptedMemberOptions = {}): ScriptedMember {
  const solo = ScriptedMember.leader(options);
  solo.acknowledgeAll();
  return solo;
}

describe("a leader's heartbeat (Raft paper 5.2)", () => {
  it("is sent to all members once per interval, including learners", () => {
    const solo = ScriptedMember.leader({
      learners: [4],
      config: { heartbeatTicks: 3, electionTimeoutTicks: 20 },
    });
    expect(solo.tick(2)).toEqual([]);
    expect(ofKind(solo.tick(1), "heartbeat").map(({ to }) => to)).toEqual([2, 3, 4]);
    expect(solo.tick(2)).toEqual([]);
  });

  it("never carries a commit index above the receiver's match index", () => {
    const solo = settledLeader();
    solo.propose(1, 1, 1);
    solo.settle();
    solo.acknowledge(2, 4);
    const commits = ofKind(solo.tick(1), "heartbeat").map(({ to, commit }) => [to, commit]);
    expect(commits).toEqual([
      [2, 4],
      [3, 1],
    ]);
  });
});

describe("a proposed entry (Raft paper 5.3)", () => {
  it("is sent to all followers before it is committed", () => {
    const solo = settledLeader();
    expect(solo.propose(1)).toEqual({ ok: true, firstLogIndex: 2, term: 1 });
    const sent = solo.settle();
    expect(solo.view).toMatchObject({ lastLogIndex: 2, commit: 1 });
    expect([appendTexts(sent, 2), appendTexts(sent, 3)]).toEqual([["1/1 [1] 1"], ["1/1 [1] 1"]]);
  });

  it.each([
    { size: 1, from: [], stored: 1, committed: true, is: "is" },
    { size: 3, from: [], stored: 1, committed: false, is: "is not" },
    { size: 3, from: [2], stored: 2, committed: true, is: "is" },
    { size: 3, from: [2, 3], stored: 3, committed: true, is: "is" },
    { size: 4, from: [2], stored: 2, committed: false, is: "is not" },
    { size: 4, from: [2, 3], stored: 3, committed: true, is: "is" },
    { size: 5, from: [], stored: 1, committed: false, is: "is not" },
    { size: 5, from: [2], stored: 2, committed: false, is: "is not" },
    { size: 5, from: [2, 3], stored: 3, committed: true, is: "is" },
    { size: 5, from: [2, 3, 4, 5], stored: 5, committed: true, is: "is" },
  ])("$is committed if it is stored on $stored of $size voters", (row) => {
    const voters = Array.from({ length: row.size }, (_, at) => at + 1);
    const solo = settledLeader({ voters });
    solo.propose(1);
    solo.settle();
    for (const from of row.from) solo.acknowledge(from, 2);
    expect(solo.view.commit).toBe(row.committed ? 2 : 1);
    expect(solo.applied.at(-1)?.logIndex).toBe(row.committed ? 2 : 1);
  });

  it("is not committed by acknowledgements from learners", () => {
    const solo = settledLeader({ learners: [4, 5] });
    solo.propose(1);
    solo.settle();
    solo.acknowledge(4, 2);
    solo.acknowledge(5, 2);
    expect(solo.view.commit).toBe(1);
  });

  it("is reported as committed to all followers as soon as a quorum has it", () => {
    const solo = settledLeader();
    solo.propose(1);
    solo.settle();
    const sent = solo.acknowledge(2, 2);
    expect([appendTexts(sent, 2), appendTexts(sent, 3)]).toEqual([["2/1 [] 2"], ["2/1 [] 2"]]);
  });

  it("is rejected by non-leaders, and by a leader that was removed from the cluster", () => {
    for (const solo of [
      new ScriptedMember(),
      new ScriptedMember({ voters: [2, 3], learners: [1] }),
    ]) {
      expect(solo.propose(1)).toEqual({ ok: false, reason: "noLeader" });
      solo.receiveHeartbeat(2, 0);
      solo.receive(2, "heartbeat", { term: 1, commit: 0, readRound: 0 });
      expect(solo.propose(1)).toEqual({ ok: false, reason: "notLeader" });
    }
    const removed = settledLeader();
    removed.node.proposeMembership(parseChange("r1"));
    removed.settle();
    removed.acknowledgeAll();
    expect(removed.view.membership.voters).toEqual([2, 3]);
    expect(removed.propose(1)).toEqual({ ok: false, reason: "noLeader" });
  });
});

describe("a new leader (Raft paper 5.4.2)", () => {
  it.each([
    { log: "empty", terms: [] },
    { log: "one entry of the previous term", terms: [2] },
    { log: "two entries of different terms", terms: [1, 2] },
    { log: "one entry of an older term", terms: [1] },
    { log: "five entries of two terms", terms: [1, 1, 2, 2, 2] },
  ])("commits its whole log once a quorum has its no-op entry (initial log: $log)", ({ terms }) => {
    const solo = ScriptedMember.leader({ terms, term: 2 });
    expect(solo.terms).toEqual([...terms, 3]);
    expect(solo.view.commit).toBe(0);
    solo.acknowledge(2, terms.length + 1);
    expect(solo.applied.map(({ term }) => term)).toEqual([...terms, 3]);
  });

  it.each([
    {
      name: "commits nothing if a quorum has only some entries of earlier terms",
      logIndex: 1,
      commit: 0,
    },
    {
      name: "commits nothing if a quorum has all entries of earlier terms, but none of the new term",
      logIndex: 2,
      commit: 0,
    },
    {
      name: "commits up to the first entry of its term once a quorum has that entry",
      logIndex: 3,
      commit: 3,
    },
    {
      name: "commits a newly proposed entry once a quorum has that entry",
      logIndex: 4,
      commit: 4,
    },
  ])("$name", (row) => {
    const solo = ScriptedMember.leader({ terms: [1, 2], term: 2 });
    solo.propose(1);
    solo.settle();
    solo.acknowledge(2, row.logIndex);
    expect(solo.view.commit).toBe(row.commit);
  });

  it("does not count its own entries toward a quorum until they are durable", () => {
    const solo = settledLeader();
    solo.propose(1);
    const ready = solo.takeReady();
    solo.deliver(2, "appendResponse", { logIndex: 2, reject: false, hintLogIndex: 0, hintTerm: 0 });
    expect(solo.view.commit).toBe(1);
    solo.node.persisted(ready.mark);
    expect(solo.view.commit).toBe(2);
  });

  it("does not apply a committed entry until that entry is durable on the leader's own disk", () => {
    const solo = settledLeader();
    solo.propose(1);
    const ready = solo.takeReady();
    for (const from of [2, 3]) {
      solo.deliver(from, "appendResponse", {
        logIndex: 2,
        reject: false,
        hintLogIndex: 0,
        hintTerm: 0,
      });
    }
    expect(solo.view).toMatchObject({ commit: 2, stableLogIndex: 1 });
    expect(solo.takeReady().committed).toEqual([]);
    solo.node.persisted(ready.mark);
    expect(solo.takeReady().committed.map(({ logIndex }) => logIndex)).toEqual([2]);
  });

  it("applies only the locally durable part of the committed entries", () => {
    const solo = settledLeader();
    solo.propose(1);
    const first = solo.takeReady();
    solo.propose(1);
    const second = solo.takeReady();
    for (const from of [2, 3]) {
      const rest = { reject: false, hintLogIndex: 0, hintTerm: 0 };
      solo.deliver(from, "appendResponse", { logIndex: 3, ...rest });
    }
    solo.node.persisted(first.mark);
    expect(solo.view).toMatchObject({ commit: 3, stableLogIndex: 2 });
    expect(solo.takeReady().committed.map(({ logIndex }) => logIndex)).toEqual([2]);
    solo.node.persisted(second.mark);
    expect(solo.takeReady().committed.map(({ logIndex }) => logIndex)).toEqual([3]);
  });

  it("counts entries as durable once an fsync from before its election completes", () => {
    const solo = settledLeader();
    solo.propose(1, 1);
    solo.takeReady();
    solo.deliver(2, "append", { term: 2, prevLogIndex: 1, prevLogTerm: 1, entries: [], commit: 1 });
    solo.takeReady();
    solo.node.stepLocal({ kind: "hup" });
    const campaign = solo.takeReady();
    solo.deliver(3, "voteResponse", { term: 3, reject: false });
    expect(solo.role).toBe("candidate");
    solo.node.persisted(campaign.mark);
    expect(solo.view).toMatchObject({ role: "leader", commit: 1, stableLogIndex: 3 });
    expect(solo.progressOf(1).match).toBe(3);
  });

  it("does not count entries as durable if they were overwritten during their fsync", () => {
    const solo = settledLeader();
    solo.propose(1, 1);
    const overwritten = solo.takeReady();
    const entries = [{ logIndex: 2, term: 2, ...normal }];
    solo.deliver(2, "append", { term: 2, prevLogIndex: 1, prevLogTerm: 1, entries, commit: 1 });
    solo.takeReady();
    solo.node.persisted(overwritten.mark);
    expect(solo.view).toMatchObject({ lastLogIndex: 2, stableLogIndex: 1 });
  });
});

describe("a follower that receives an append (Raft paper 5.3)", () => {
  it.each([
    {
      does: "accepts the append if the logs match",
      prev: [0, 0],
      answer: { logIndex: 1, reject: false },
    },
    {
      does: "accepts the append if the logs match",
      prev: [1, 1],
      answer: { logIndex: 1, reject: false },
    },
    {
      does: "accepts the append if the logs match",
      prev: [2, 2],
      answer: { logIndex: 2, reject: false },
    },
    {
      does: "rejects the append if the logs conflict",
      prev: [2, 1],
      answer: { logIndex: 2, reject: true, hintLogIndex: 1, hintTerm: 1 },
    },
    {
      does: "rejects the append if earlier entries are missing",
      prev: [3, 3],
      answer: { logIndex: 3, reject: true, hintLogIndex: 2, hintTerm: 2 },
    },
  ] as const)("$does (prevLogIndex $prev.0, prevLogTerm $prev.1)", ({ prev, answer }) => {
    const solo = new ScriptedMember({ terms: [1, 2], term: 2, commit: 1 });
    const sent = solo.receiveAppend(2, { term: 3, prev });
    expect(ofKind(sent, "appendResponse")).toMatchObject([{ to: 2, term: 3, ...answer }]);
    expect(solo.terms).toEqual([1, 2]);
  });

  it.each([
    {
      name: "adds a new entry at the end of its log",
      prev: [2, 2],
      terms: [3],
      after: [1, 2, 3],
      written: [3],
    },
    {
      name: "replaces a conflicting last entry",
      prev: [1, 1],
      terms: [3, 4],
      after: [1, 3, 4],
      written: [3, 4],
    },
    {
      name: "changes nothing if the append only repeats the first entry of the log",
      prev: [0, 0],
      terms: [1],
      after: [1, 2],
      written: [],
    },
    {
      name: "replaces its whole log if the first entry conflicts",
      prev: [0, 0],
      terms: [3],
      after: [3],
      written: [3],
    },
    {
      name: "changes nothing if the append only repeats the last entry of the log",
      prev: [1, 1],
      terms: [2],
      after: [1, 2],
      written: [],
    },
    {
      name: "writes only the new entry if the append overlaps its log",
      prev: [0, 0],
      terms: [1, 2, 2],
      after: [1, 2, 2],
      written: [2],
    },
  ] as const)("$name", ({ prev, terms, after, written }) => {
    const solo = new ScriptedMember({ terms: [1, 2], term: 2 });
    const from = solo.readys.length;
    solo.receiveAppend(2, { term: 4, prev, terms });
    expect(solo.terms).toEqual(after);
    const entries = solo.readys.slice(from).flatMap((ready) => ready.entries);
    expect(entries.map(({ term }) => term)).toEqual(written);
  });

  it.each([
    {
      name: "commits a single entry that the leader has committed",
      prev: [0, 0],
      terms: [1],
      commit: 1,
      expected: 1,
    },
    {
      name: "commits several entries at once if the leader has committed them",
      prev: [0, 0],
      terms: [1, 1],
      commit: 2,
      expected: 2,
    },
    {
      name: "does not commit beyond the leader's commit index",
      prev: [0, 0],
      terms: [1, 1],
      commit: 1,
      expected: 1,
    },
    {
      name: "does not commit beyond the last entry of the append",
      prev: [0, 0],
      terms: [1, 1],
      commit: 9,
      expected: 2,
    },
    {
      name: "commits nothing if both its log and the append are empty",
      prev: [0, 0],
      terms: [],
      commit: 3,
      expected: 0,
    },
  ] as const)("$name", (row) => {
    const solo = new ScriptedMember({ term: 1 });
    solo.receiveAppend(2, row);
    expect(solo.view.commit).toBe(row.expected);
    expect(solo.applied.length).toBe(row.expected);
  });

  it("commits only entries that are known to match the leader's log", () => {
    const solo = new ScriptedMember({ terms: [1, 1, 1], term: 1 });
    solo.receiveAppend(2, { term: 2, prev: [1, 1], commit: 3 });
    expect(solo.view.commit).toBe(1);
  });

  it("does not truncate its log if the append repeats only some of the entries", () => {
    const solo = new ScriptedMember({ term: 1 });
    solo.receiveAppend(2, { terms: [1, 1, 1], commit: 1 });
    const sent = solo.receiveAppend(2, { terms: [1] });
    expect(ofKind(sent, "appendResponse")).toMatchObject([{ logIndex: 1, reject: false }]);
    solo.receiveAppend(2, { prev: [1, 1], terms: [1] });
    expect(solo.terms).toEqual([1, 1, 1]);
  });

  it("acknowledges the entries only after they are durable", () => {
    const solo = new ScriptedMember({ term: 1 });
    const rest = { prevLogIndex: 0, prevLogTerm: 0, commit: 1 };
    solo.deliver(2, "append", { ...rest, entries: [{ logIndex: 1, term: 1, ...normal }] });
    const ready = solo.takeReady();
    expect([ready.sendNow, ready.committed]).toEqual([[], []]);
    expect(ready.sendAfterPersist).toMatchObject([{ kind: "appendResponse", logIndex: 1 }]);
  });

  it("rejects the append if it has neither log entries nor a member list yet", () => {
    const solo = new ScriptedMember({ voters: [], term: 1 });
    const sent = solo.receiveAppend(2, { terms: [1, 1], commit: 2 });
    expect(ofKind(sent, "appendResponse")).toMatchObject([{ logIndex: 0, reject: true }]);
    expect(solo.view.lastLogIndex).toBe(0);
  });
});

const normal = { kind: "normal", data: new Uint8Array(1) } as const;

describe("a follower with commit index 2", () => {
  it.each([
    { commit: 3, expected: 3 },
    { commit: 1, expected: 2 },
    { commit: 0, expected: 2 },
  ])(
    "has commit index $expected after a heartbeat with commit index $commit",
    ({ commit, expected }) => {
      const solo = new ScriptedMember({ terms: [1, 2, 3], term: 3, commit: 2 });
      const sent = solo.receiveHeartbeat(2, commit, 7);
      expect(ofKind(sent, "heartbeatResponse")).toMatchObject([{ to: 2, term: 3, readRound: 7 }]);
      expect(solo.view.commit).toBe(expected);
    },
  );
});

describe("repairing a follower's log (Raft paper 5.3)", () => {
  /**
   * A leader in term 8 and a follower talk until both rest; the third member is silent. Returns
   * the follower and how many appends it refused.
   */
  function repair(
    leaderTerms: readonly number[],
    followerTerms: readonly number[],
  ): {
    readonly leader: ScriptedMember;
    readonly follower: ScriptedMember;
    readonly refusals: number;
  } {
    const leader = ScriptedMember.leader({ terms: leaderTerms, term: 7 });
    const follower = new ScriptedMember({ id: 2, terms: followerTerms, term: 7 });
    leader.propose(0);
    let refusals = 0;
    let wire = [...leader.readys.flatMap(({ sendNow }) => sendNow), ...leader.settle()];
    while (wire.length > 0) {
      const answers: Message[] = [];
      for (const message of wire.filter(({ to }) => to === 2)) {
        follower.node.step(message);
        answers.push(...follower.settle());
      }
      wire = [];
      for (const message of answers) {
        if (message.kind === "appendResponse" && message.reject) refusals += 1;
        leader.node.step(message);
        wire.push(...leader.settle());
      }
    }
    return { leader, follower, refusals };
  }

  const figure7 = [1, 1, 1, 4, 4, 5, 5, 6, 6, 6];
  it.each([
    { name: "lacks one entry", terms: [1, 1, 1, 4, 4, 5, 5, 6, 6] },
    { name: "lacks many entries", terms: [1, 1, 1, 4] },
    { name: "is empty", terms: [] },
    { name: "has one extra entry", terms: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6] },
    { name: "has extra entries of a later term", terms: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7] },
    { name: "ends in conflicting entries", terms: [1, 1, 1, 4, 4, 4, 4] },
    { name: "conflicts from the middle on", terms: [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3] },
    { name: "has no matching entry", terms: [2, 2, 2, 2] },
  ])("makes both logs equal if the follower's log $name (figure 7)", ({ terms }) => {
    const { leader, follower } = repair(figure7, terms);
    expect(follower.terms).toEqual([...figure7, 8, 8]);
    expect(follower.terms).toEqual(leader.terms);
    expect(follower.view.commit).toBe(leader.view.commit);
    expect(leader.progressOf(2)).toMatchObject({ state: "replicate", match: 12 });
  });

  const many = (term: number, count: number): number[] => new Array<number>(count).fill(term);
  it.each([
    {
      fault: "60 conflicting entries of one term",
      leader: [...many(1, 2), ...many(5, 50)],
      follower: [...many(1, 2), ...many(3, 60)],
      max: 2,
    },
    {
      fault: "45 missing entries",
      leader: [...many(1, 50), ...many(5, 5)],
      follower: many(1, 10),
      max: 1,
    },
    {
      fault: "30 conflicting entries of three terms",
      leader: many(6, 40),
      follower: [...many(2, 10), ...many(3, 10), ...many(4, 10)],
      max: 2,
    },
    {
      fault: "8 conflicting entries of one term",
      leader: [1, 2, 2, 4, 4, 4, 4],
      follower: [1, 2, 2, 3, 3, 3, 3, 3, 3, 3, 3],
      max: 2,
    },
    {
      fault: "5 conflicting entries of two terms",
      leader: [1, 2, 2, 5, 5, 5],
      follower: [1, 2, 2, 3, 4, 4, 4, 4],
      max: 2,
    },
  ])("needs few retries (at most $max) to fix $fault", (row) => {
    const { leader, follower, refusals } = repair(row.leader, row.follower);
    expect(follower.terms).toEqual(leader.terms);
    expect(refusals).toBeGreaterThan(0);
    expect(refusals).toBeLessThanOrEqual(row.max);
  });

  it("sends a snapshot if the leader has compacted the missing entries", () => {
    const leader = settledLeader();
    leader.propose(1, 1, 1);
    leader.settle();
    leader.acknowledge(2, 4);
    leader.compact(4);
    leader.rejectAppend(3, 1, [0, 0]);
    expect(leader.progressOf(3)).toMatchObject({ state: "replicate" });
    leader.node.stepLocal({ kind: "unreachable", member: 3 });
    const sent = leader.receive(3, "heartbeatResponse", { readRound: 0 });
    expect(ofKind(sent, "snapshot")).toMatchObject([{ to: 3, snapshot: { logIndex: 4 } }]);
  });
});

describe("a response to an append", () => {
  it("changes nothing if it is stale or a duplicate", () => {
    const solo = settledLeader();
    solo.propose(1, 1, 1);
    solo.settle();
    solo.acknowledge(2, 3);
    const before = solo.view.progress;
    solo.acknowledge(2, 2);
    solo.acknowledge(2, 3);
    solo.rejectAppend(2, 2, [1, 1]);
    solo.rejectAppend(2, 0, [0, 0]);
    expect(solo.view.progress).toEqual(before);
  });

  it("does not change the follower's next index if it is a stale rejection", () => {
    const solo = ScriptedMember.leader({ terms: [1, 1, 1, 1], term: 1 });
    expect(solo.progressOf(2)).toMatchObject({ state: "probe", next: 5 });
    expect(solo.rejectAppend(2, 9, [1, 1])).toEqual([]);
    expect(solo.rejectAppend(2, 2, [1, 1])).toEqual([]);
    expect(solo.progressOf(2).next).toBe(5);
    const sent = solo.rejectAppend(2, 4, [2, 1]);
    expect(solo.progressOf(2)).toMatchObject({ state: "probe", next: 3, paused: true });
    expect(appendTexts(sent, 2)).toEqual(["2/1 [1 1 2] 0"]);
  });

  it("is ignored if it is from the leader's earlier term", () => {
    const solo = settledLeader();
    solo.propose(1, 1);
    solo.settle();
    solo.receiveAppend(3, { term: 2, prev: [1, 1], terms: [2, 2] });
    solo.elect();
    expect(solo.view).toMatchObject({ term: 3, lastLogIndex: 4 });
    const rest = { reject: false, hintLogIndex: 0, hintTerm: 0 };
    solo.receive(2, "appendResponse", { logIndex: 3, term: 1, ...rest });
    expect(solo.progressOf(2)).toMatchObject({ match: 0, state: "probe" });
    expect(solo.view.commit).toBe(1);
  });

  it("is ignored if it is from a non-member", () => {
    const solo = settledLeader();
    const before = solo.view;
    solo.acknowledge(9, 1);
    solo.receive(9, "heartbeatResponse", { readRound: 0 });
    expect(solo.view).toEqual(before);
  });

  it("switches replication from probing to pipelining if it reports success", () => {
    const solo = ScriptedMember.leader();
    expect(solo.progressOf(2)).toMatchObject({ state: "probe", paused: true });
    solo.acknowledge(2, 1);
    expect(solo.progressOf(2)).toMatchObject({ state: "replicate", match: 1, next: 2 });
    solo.propose(1);
    solo.settle();
    solo.propose(1);
    solo.settle();
    expect(solo.progressOf(2)).toMatchObject({ next: 4, inflightCount: 2 });
    solo.node.stepLocal({ kind: "unreachable", member: 2 });
    expect(solo.progressOf(2)).toMatchObject({ state: "probe", next: 2, inflightCount: 0 });
  });
});

describe("flow control of appends", () => {
  it("sends one append at a time to a follower whose match index is unknown", () => {
    const solo = ScriptedMember.leader();
    for (let round = 0; round < 3; round += 1) {
      solo.propose(1);
      expect(appendTexts(solo.settle(), 2)).toEqual([]);
    }
    expect(ofKind(solo.tick(1), "heartbeat").length).toBe(2);
    const sent = solo.receive(2, "heartbeatResponse", { readRound: 0 });
    expect(appendTexts(sent, 2)).toEqual(["0/0 [1 1 1 1] 0"]);
    solo.propose(1);
    expect(appendTexts(solo.settle(), 2)).toEqual([]);
  });

  it("pauses at the maximum number of in-flight appends until one is acknowledged", () => {
    const solo = settledLeader({ config: { inflightCountMax: 3 } });
    for (let round = 0; round < 5; round += 1) {
      solo.propose(1);
      solo.settle();
    }
    expect(solo.progressOf(2)).toMatchObject({ inflightCount: 3, next: 5, paused: true });
    for (let logIndex = 2; logIndex <= 5; logIndex += 1) {
      solo.acknowledge(2, logIndex);
      const left = Math.min(3, 6 - logIndex);
      // The two waiting entries are sent together, in the first append with free capacity.
      expect(solo.progressOf(2).inflightCount).toBeLessThanOrEqual(left);
    }
    solo.acknowledge(2, 6);
    expect(solo.progressOf(2)).toMatchObject({ match: 6, inflightCount: 0, inflightBytes: 0 });
  });

  it("counts an append as in flight until the follower acknowledges that append or a later one", () => {
    const solo = settledLeader({ config: { inflightCountMax: 4 } });
    for (let round = 0; round < 4; round += 1) {
      solo.propose(1);
      solo.settle();
    }
    solo.acknowledge(2, 4);
    expect(solo.progressOf(2).inflightCount).toBe(1);
    solo.propose(1);
    solo.settle();
    solo.acknowledge(2, 3);
    expect(solo.progressOf(2).inflightCount).toBe(2);
  });

  it("pauses at the limit of in-flight bytes until appends are acknowledged", () => {
    const config = { inflightBytesMax: 100, appendBytesMax: 60 };
    const solo = settledLeader({ config });
    for (let round = 0; round < 50; round += 1) {
      for (let at = 0; at < 4; at += 1) {
        solo.propose(50);
        solo.settle();
      }
      expect(solo.progressOf(2)).toMatchObject({ inflightCount: 2, inflightBytes: 100 });
      while (solo.progressOf(2).match < solo.view.lastLogIndex) {
        solo.acknowledge(2, solo.progressOf(2).next - 1);
      }
      expect(solo.progressOf(2)).toMatchObject({ inflightCount: 0, inflightBytes: 0 });
      if (round % 7 === 3) solo.node.stepLocal({ kind: "unreachable", member: 2 });
      if (round % 7 === 3) solo.receive(2, "heartbeatResponse", { readRound: 0 });
      if (round % 7 === 3) solo.acknowledge(2, solo.view.lastLogIndex);
    }
  });

  it("lets replication resume after a heartbeat, even if all in-flight appends were lost", () => {
    const solo = settledLeader({ config: { inflightCountMax: 2 } });
    for (let round = 0; round < 4; round += 1) {
      solo.propose(1);
      solo.settle();
    }
    for (let round = 0; round < 3; round += 1) {
      solo.tick(1);
      const sent = solo.receive(2, "heartbeatResponse", { readRound: 0 });
      expect(appendTexts(sent, 2)).toEqual(["3/1 [] 1"]);
    }
    const sent = solo.rejectAppend(2, 3, [1, 1]);
    expect(appendTexts(sent, 2)).toEqual(["1/1 [1 1 1 1] 1"]);
  });

  it("limits the entries and bytes per append, but always allows one entry", () => {
    const config = { appendEntriesCountMax: 2, appendBytesMax: 100, inflightBytesMax: 10_000 };
    const solo = settledLeader({ config });
    solo.propose(1, 1, 1);
    expect(appendTexts(solo.settle(), 2)).toEqual(["1/1 [1 1] 1", "3/1 [1] 1"]);
    solo.propose(80, 80, 500);
    expect(appendTexts(solo.settle(), 2)).toEqual(["4/1 [1] 1", "5/1 [1] 1", "6/1 [1] 1"]);
  });
});

describe("uncommitted entries", () => {
  it("are limited in total size, except for empty entries and a single large entry", () => {
    const solo = settledLeader({ config: { uncommittedBytesMax: 1000 } });
    for (let round = 0; round < 30; round += 1) {
      for (let at = 0; at < 10; at += 1) expect(solo.propose(100).ok).toBe(true);
      expect(solo.propose(100)).toEqual({ ok: false, reason: "uncommittedFull" });
      expect(solo.propose(0, 0).ok).toBe(true);
      solo.settle();
      solo.acknowledgeAll();
      expect(solo.propose(5000).ok).toBe(true);
      expect(solo.propose(1)).toEqual({ ok: false, reason: "uncommittedFull" });
      solo.settle();
      solo.acknowledgeAll();
    }
  });

  it("do not count toward the leader's limit of uncommitted bytes if they are from an earlier term", () => {
    const solo = settledLeader({ config: { uncommittedBytesMax: 1000 } });
    expect(solo.propose(900).ok).toBe(true);
    solo.settle();
    solo.receiveAppend(2, { term: 2, prev: [1, 1], terms: [2] });
    solo.elect();
    expect(solo.propose(1000).ok).toBe(true);
    solo.settle();
    solo.acknowledgeAll();
    expect(solo.propose(1000).ok).toBe(true);
  });
});
