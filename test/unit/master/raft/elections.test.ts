/**
 * Elections, by section of the Raft paper (5.1 terms, 5.2 elections, 5.4.1 who may lead) and of the
 * dissertation (4.2.3 disruptive members, 6.2 a leader without a quorum, 9.6 pre-votes). Tests one
 * member. The messages of the others are scripted. Clusters are in cluster.test.ts.
 */
import { describe, expect, it } from "vitest";
import { createRandom } from "../../../../src/common/base/random.js";
import type { MemberId, Role } from "../../../../src/master/raft/types.js";
import { ScriptedMember, ofKind } from "../../../support/raft/scripted-member.js";
import type { ScriptedMemberOptions } from "../../../support/raft/scripted-member.js";

/** A member of three brought into a role in term 1 (a pre-candidate in term 0). */
function inRole(role: Role, options: ScriptedMemberOptions = {}): ScriptedMember {
  const config = { preVote: role === "preCandidate", ...options.config };
  const solo = new ScriptedMember({ ...options, config });
  if (role === "leader") solo.elect();
  else if (role === "follower") solo.receiveAppend(2, { term: 1 });
  else solo.campaign();
  expect(solo.role).toBe(role);
  return solo;
}

const roles: readonly Role[] = ["follower", "preCandidate", "candidate", "leader"];
const voting = ["vote", "preVote"] as const;

describe("a member (Raft paper 5.1, 5.2)", () => {
  it("starts as a follower that knows no leader", () => {
    expect(new ScriptedMember().view).toMatchObject({ role: "follower", leader: 0, term: 0 });
  });

  it.each(roles)("follows the leader of a higher term (initial role: %s)", (role) => {
    const solo = inRole(role);
    solo.receiveAppend(3, { term: 5 });
    expect(solo.view).toMatchObject({ role: "follower", term: 5, leader: 3, vote: 0 });
  });

  it.each(roles)("ignores messages from an old term (role: %s)", (role) => {
    const solo = inRole(role, { term: 6, terms: [1] });
    const before = solo.view;
    solo.receiveAppend(2, { term: 2, prev: [1, 1], terms: [2], commit: 2 });
    solo.receive(2, "heartbeat", { term: 2, commit: 1, readRound: 0 });
    solo.receive(3, "voteResponse", { term: 2, reject: false });
    expect(solo.view).toEqual(before);
  });

  it.each(roles)(
    "is a follower after granting a vote in a higher term (initial role: %s)",
    (role) => {
      const solo = inRole(role);
      const sent = solo.receive(3, "vote", {
        term: 9,
        lastLogIndex: 5,
        lastLogTerm: 8,
        transfer: false,
      });
      expect(ofKind(sent, "voteResponse")).toMatchObject([{ to: 3, term: 9, reject: false }]);
      expect(solo.view).toMatchObject({ role: "follower", term: 9, vote: 3, leader: 0 });
    },
  );

  it.each(roles)("remains a %s when it grants a pre-vote", (role) => {
    const solo = inRole(role);
    const { term, vote, leader } = solo.view;
    const request = { term: 9, lastLogIndex: 5, lastLogTerm: 8, transfer: false };
    const sent = solo.receive(3, "preVote", request);
    expect(ofKind(sent, "preVoteResponse")).toMatchObject([{ to: 3, term: 9, reject: false }]);
    expect(solo.view).toMatchObject({ role, term, vote, leader });
  });

  it.each([
    ["candidate", "append"],
    ["candidate", "heartbeat"],
    ["candidate", "snapshot"],
    ["preCandidate", "heartbeat"],
  ] as const)(
    "changes from %s to follower when it receives the leader's %s message",
    (role, kind) => {
      const solo = inRole(role, { term: 3 });
      if (kind === "append") solo.receiveAppend(2, {});
      else if (kind === "heartbeat") solo.receiveHeartbeat(2);
      else {
        const { membership } = solo.view;
        solo.receive(2, "snapshot", { snapshot: { logIndex: 4, term: 2, membership } });
      }
      expect(solo.view).toMatchObject({ role: "follower", leader: 2 });
    },
  );
});

describe("an election timeout (Raft paper 5.2)", () => {
  it.each(["follower", "candidate"] as const)("makes a %s campaign in a new term", (role) => {
    const solo = inRole(role, { extraTimeoutTicks: 4 });
    expect(ofKind(solo.tick(13), "vote")).toEqual([]);
    const sent = solo.tick(1);
    expect(solo.view).toMatchObject({ role: "candidate", term: 2, vote: 1, leader: 0 });
    expect(ofKind(sent, "vote").map(({ to, term }) => [to, term])).toEqual([
      [2, 2],
      [3, 2],
    ]);
  });

  it.each([1, 5, 14])(
    "never expires while heartbeats arrive in time (ticks between heartbeats: %i)",
    (ticks) => {
      const solo = inRole("follower", { extraTimeoutTicks: 5 });
      for (let round = 0; round < 5; round += 1) {
        solo.tick(ticks);
        solo.receiveHeartbeat(2);
      }
      expect(solo.view).toMatchObject({ role: "follower", term: 1, leader: 2 });
    },
  );

  it("is uniformly distributed between 1 and 2 times the configured value", () => {
    const solo = new ScriptedMember({ random: createRandom(3) });
    const seen = new Map<number, number>();
    for (let round = 0; round < 1000; round += 1) {
      solo.receiveAppend(2, { term: solo.term + 1 });
      let ticks = 0;
      for (; solo.role === "follower"; ticks += 1) solo.tick();
      seen.set(ticks, (seen.get(ticks) ?? 0) + 1);
    }
    const expected = Array.from({ length: 10 }, (_, at) => 10 + at);
    expect([...seen.keys()].sort((a, b) => a - b)).toEqual(expected);
    for (const count of seen.values()) expect(count).toBeGreaterThan(50);
  });

  it("seldom expires on two of five members in the same tick", () => {
    let collisions = 0;
    const roundCount = 300;
    for (let round = 0; round < roundCount; round += 1) {
      const ids = [1, 2, 3, 4, 5];
      const solos = ids.map(
        (id) => new ScriptedMember({ id, voters: ids, random: createRandom(round * 10 + id) }),
      );
      let campaigns = 0;
      while (campaigns === 0) {
        for (const solo of solos) solo.tick();
        campaigns = solos.filter(({ role }) => role === "candidate").length;
      }
      if (campaigns > 1) collisions += 1;
    }
    expect(collisions / roundCount).toBeLessThan(0.4);
  });

  it.each([
    ["a learner", { voters: [2, 3], learners: [1] }],
    ["a non-member", { voters: [2, 3] }],
    ["a member that has no member list yet", { voters: [] }],
  ])("does not start a campaign on %s", (_, options) => {
    const solo = new ScriptedMember(options);
    expect(solo.tick(60)).toEqual([]);
    solo.campaign();
    expect(solo.view).toMatchObject({ role: "follower", term: 0 });
  });

  it("does not start a campaign until a received snapshot is durable", () => {
    const solo = new ScriptedMember({ term: 2 });
    const { membership } = solo.view;
    solo.deliver(2, "snapshot", { snapshot: { logIndex: 8, term: 1, membership } });
    solo.takeReady();
    for (let tick = 0; tick < 60; tick += 1) solo.node.tick();
    expect(solo.role).toBe("follower");
    solo.node.persisted(1);
    for (let tick = 0; tick < 60; tick += 1) solo.node.tick();
    expect(solo.role).toBe("candidate");
  });
});

describe("an election campaign (Raft paper 5.2)", () => {
  const rows: readonly (readonly [string, number, Readonly<Record<number, boolean>>, Role])[] = [
    ["is won with 1 of 1 votes", 1, {}, "leader"],
    ["stays undecided with 1 of 2 votes", 2, {}, "candidate"],
    ["is won with 2 of 2 votes", 2, { 2: true }, "leader"],
    ["is lost with 1 of 2 votes and 1 rejection", 2, { 2: false }, "follower"],
    ["stays undecided with 1 of 3 votes", 3, {}, "candidate"],
    ["is won with 2 of 3 votes", 3, { 2: true }, "leader"],
    ["is won with 3 of 3 votes", 3, { 2: true, 3: true }, "leader"],
    ["stays undecided with 1 of 3 votes and 1 rejection", 3, { 2: false }, "candidate"],
    ["is lost with 1 of 3 votes and 2 rejections", 3, { 2: false, 3: false }, "follower"],
    ["stays undecided with 2 of 4 votes", 4, { 2: true }, "candidate"],
    ["is won with 3 of 4 votes", 4, { 2: true, 3: true }, "leader"],
    ["is lost with 2 of 4 votes and 2 rejections", 4, { 2: true, 3: false, 4: false }, "follower"],
    ["stays undecided with 1 of 5 votes", 5, {}, "candidate"],
    ["stays undecided with 2 of 5 votes", 5, { 2: true }, "candidate"],
    ["is won with 3 of 5 votes", 5, { 2: true, 3: true }, "leader"],
    ["is won with 5 of 5 votes", 5, { 2: true, 3: true, 4: true, 5: true }, "leader"],
    ["stays undecided with 1 of 5 votes and 2 rejections", 5, { 2: false, 3: false }, "candidate"],
    ["is lost with 1 of 5 votes and 3 rejections", 5, { 2: false, 3: false, 4: false }, "follower"],
    [
      "is lost with 2 of 5 votes and 3 rejections",
      5,
      { 2: true, 3: false, 4: false, 5: false },
      "follower",
    ],
  ];
  it.each(rows)("%s", (_, size, votes, role) => {
    const voters = Array.from({ length: size }, (_, at) => at + 1);
    const solo = new ScriptedMember({ voters });
    solo.campaign();
    for (const [from, granted] of Object.entries(votes)) {
      solo.receive(Number(from), "voteResponse", { reject: !granted, term: 1 });
    }
    expect(solo.view).toMatchObject({ role, term: 1 });
  });

  it("counts only the first response of each member", () => {
    const solo = new ScriptedMember({ voters: [1, 2, 3, 4, 5] });
    solo.campaign();
    for (let round = 0; round < 4; round += 1) solo.receive(2, "voteResponse", { reject: false });
    expect(solo.role).toBe("candidate");
    solo.receive(2, "voteResponse", { reject: true });
    solo.receive(3, "voteResponse", { reject: false });
    expect(solo.role).toBe("leader");
  });

  it("ignores votes from learners and non-members", () => {
    const solo = new ScriptedMember({ voters: [1, 2, 3], learners: [4] });
    solo.campaign();
    solo.receive(4, "voteResponse", { reject: false });
    solo.receive(9, "voteResponse", { reject: false });
    expect(solo.role).toBe("candidate");
  });

  it("needs a majority of both the old and the new voters in a joint configuration", () => {
    const membership = {
      voters: [1, 2, 3],
      votersOutgoing: [1, 4, 5],
      learners: [6],
      learnersNext: [],
      autoLeave: false,
    };
    const solo = new ScriptedMember({ membership });
    expect(ofKind(solo.campaign(), "vote").map(({ to }) => to)).toEqual([2, 3, 4, 5]);
    solo.receive(2, "voteResponse", { reject: false });
    solo.receive(3, "voteResponse", { reject: false });
    expect(solo.role).toBe("candidate");
    solo.receive(5, "voteResponse", { reject: false });
    expect(solo.role).toBe("leader");
  });

  it.each([
    { terms: [1], last: [1, 1] },
    { terms: [1, 2], last: [2, 2] },
    { terms: [1, 1, 4], last: [3, 4] },
  ])(
    "sends the index ($last.0) and term ($last.1) of the last log entry in its vote requests",
    ({ terms, last }) => {
      const solo = new ScriptedMember({ terms });
      const named = ofKind(solo.campaign(), "vote").map((vote) => [
        vote.lastLogIndex,
        vote.lastLogTerm,
      ]);
      expect(named).toEqual([last, last]);
    },
  );

  it("is not started by a member that is already the leader", () => {
    const solo = inRole("leader");
    expect(solo.campaign()).toEqual([]);
    expect(solo.view).toMatchObject({ role: "leader", term: 1 });
  });

  it("cannot start while a membership change is committed but not applied", () => {
    for (const transition of ["auto", "jointExplicit"] as const) {
      const leader = ScriptedMember.leader();
      leader.acknowledgeAll();
      const steps = [{ kind: "addVoter", member: 4 }] as const;
      leader.node.proposeMembership({ transition, steps, context: new Uint8Array(0) });
      const [append] = ofKind(leader.settle(), "append");
      const entries = append?.entries ?? [];
      const solo = new ScriptedMember({ id: 2 });
      solo.receiveAppend(1, { term: 1, terms: [1], commit: 1 });
      solo.deliver(1, "append", { prevLogIndex: 1, prevLogTerm: 1, entries, commit: 2 });
      const first = solo.takeReady();
      solo.node.persisted(first.mark);
      solo.node.stepLocal({ kind: "hup" });
      expect(solo.role).toBe("follower");
      solo.settle();
      solo.campaign();
      expect(solo.role).toBe("candidate");
    }
  });
});

describe("a vote (Raft paper 5.2, 5.4.1)", () => {
  it.each([
    { vote: 0, from: 2, reject: false, is: "granted", past: "not voted" },
    { vote: 0, from: 3, reject: false, is: "granted", past: "not voted" },
    { vote: 2, from: 2, reject: false, is: "granted", past: "voted for member 2" },
    { vote: 3, from: 3, reject: false, is: "granted", past: "voted for member 3" },
    { vote: 2, from: 3, reject: true, is: "refused", past: "voted for member 2" },
    { vote: 3, from: 2, reject: true, is: "refused", past: "voted for member 3" },
    { vote: 1, from: 2, reject: true, is: "refused", past: "voted for member 1" },
  ])("is $is to the candidate with ID $from if the voter has $past in this term", (row) => {
    const solo = new ScriptedMember({ term: 1, vote: row.vote });
    const request = { lastLogIndex: 0, lastLogTerm: 0, transfer: false };
    const sent = solo.receive(row.from, "vote", request);
    expect(ofKind(sent, "voteResponse")).toMatchObject([
      { to: row.from, term: 1, reject: row.reject },
    ]);
  });

  it("is not granted to another member once the term has a known leader", () => {
    const solo = new ScriptedMember({ term: 1 });
    solo.receiveHeartbeat(2);
    const request = { lastLogIndex: 0, lastLogTerm: 0, transfer: false };
    expect(ofKind(solo.receive(3, "vote", request), "voteResponse")).toMatchObject([
      { reject: true },
    ]);
  });

  describe.each(voting)("requested in a %s message", (kind) => {
    it.each([
      {
        terms: [],
        last: [0, 0],
        reject: false,
        does: "is granted if candidate and voter both have an empty log",
      },
      {
        terms: [1],
        last: [1, 1],
        reject: false,
        does: "is granted if candidate and voter have equal logs",
      },
      {
        terms: [1],
        last: [2, 1],
        reject: false,
        does: "is granted if the candidate has a longer log with the same last term",
      },
      {
        terms: [1, 1],
        last: [1, 1],
        reject: true,
        does: "is refused if the candidate has a shorter log with the same last term",
      },
      {
        terms: [1],
        last: [1, 2],
        reject: false,
        does: "is granted if the candidate has an equally long log with a higher last term",
      },
      {
        terms: [1],
        last: [2, 2],
        reject: false,
        does: "is granted if the candidate has a longer log with a higher last term",
      },
      {
        terms: [1, 1],
        last: [1, 2],
        reject: false,
        does: "is granted if the candidate has a shorter log with a higher last term",
      },
      {
        terms: [2],
        last: [1, 1],
        reject: true,
        does: "is refused if the candidate has an equally long log with a lower last term",
      },
      {
        terms: [2],
        last: [2, 1],
        reject: true,
        does: "is refused if the candidate has a longer log with a lower last term",
      },
      {
        terms: [2, 2],
        last: [1, 1],
        reject: true,
        does: "is refused if the candidate has a shorter log with a lower last term",
      },
      {
        terms: [2, 2],
        last: [1, 3],
        reject: false,
        does: "is granted if the candidate has a shorter log that ends in the voter's current term",
      },
      {
        terms: [2],
        last: [0, 0],
        reject: true,
        does: "is refused if only the candidate has an empty log",
      },
    ])("$does", (row) => {
      const { terms, last, reject } = row;
      const solo = new ScriptedMember({ terms, term: 3 });
      const [lastLogIndex = 0, lastLogTerm = 0] = last;
      const request = { term: 4, lastLogIndex, lastLogTerm, transfer: false };
      const sent = solo.receive(2, kind, request);
      const term = reject && kind === "preVote" ? 3 : 4;
      expect(ofKind(sent, `${kind}Response`)).toMatchObject([{ to: 2, reject, term }]);
      const voted = kind === "vote" && !reject ? 2 : 0;
      expect(solo.view.vote).toBe(voted);
    });
  });

  it.each([
    ["a learner", { voters: [2, 3], learners: [1] }],
    [
      "a member that has not yet learned of its promotion to voter",
      { voters: [2], learners: [1, 3] },
    ],
  ])("can be granted by %s", (_, options) => {
    const solo = new ScriptedMember(options);
    const request = { term: 2, lastLogIndex: 4, lastLogTerm: 1, transfer: false };
    const sent = solo.receive(2, "vote", request);
    expect(ofKind(sent, "voteResponse")).toMatchObject([{ term: 2, reject: false }]);
  });

  it("is persisted before the response is sent, even if the term is unchanged", () => {
    const solo = new ScriptedMember({ term: 4 });
    solo.deliver(2, "vote", { lastLogIndex: 0, lastLogTerm: 0, transfer: false });
    const ready = solo.takeReady();
    expect(ready).toMatchObject({ hardState: { term: 4, vote: 2 }, mustSync: true, sendNow: [] });
  });

  it("resets the election timer of the member that grants it, unlike a pre-vote", () => {
    const request = { lastLogIndex: 9, lastLogTerm: 9, transfer: false };
    const voter = new ScriptedMember();
    voter.tick(9);
    voter.receive(2, "vote", { ...request, term: 1 });
    voter.tick(9);
    expect(voter.role).toBe("follower");
    const asked = new ScriptedMember();
    asked.tick(9);
    asked.receive(2, "preVote", { ...request, term: 1 });
    asked.tick(1);
    expect(asked.role).toBe("candidate");
  });
});

describe("a candidate's vote for itself", () => {
  it.each([false, true])(
    "is ignored once another member has won the election (preVote=%s)",
    (preVote) => {
      const solo = new ScriptedMember({ config: { preVote } });
      solo.node.stepLocal({ kind: "hup" });
      const { mark } = solo.takeReady();
      solo.deliver(2, "heartbeat", { term: 1, commit: 0, readRound: 0 });
      solo.node.persisted(mark);
      solo.settle();
      expect(solo.view).toMatchObject({ role: "follower", leader: 2 });
    },
  );

  it("does not carry over from the pre-vote to the real election", () => {
    const solo = new ScriptedMember({ config: { preVote: true } });
    solo.node.stepLocal({ kind: "hup" });
    const preVote = solo.takeReady();
    solo.deliver(2, "preVoteResponse", { term: 1, reject: false });
    solo.deliver(3, "preVoteResponse", { term: 1, reject: false });
    expect(solo.role).toBe("candidate");
    solo.node.persisted(preVote.mark);
    expect(solo.role).toBe("candidate");
    const vote = solo.takeReady();
    solo.node.persisted(vote.mark);
    expect(solo.role).toBe("candidate");
    solo.deliver(2, "voteResponse", { term: 1, reject: false });
    expect(solo.role).toBe("leader");
  });

  it("wins the election in a single-member cluster, with or without pre-vote", () => {
    for (const preVote of [false, true]) {
      const solo = new ScriptedMember({ voters: [1], config: { preVote } });
      solo.node.stepLocal({ kind: "hup" });
      expect(solo.role).not.toBe("leader");
      solo.settle();
      expect(solo.view).toMatchObject({ role: "leader", term: 1, commit: 1, applied: 1 });
    }
  });
});

describe("a pre-vote (Raft thesis 9.6)", () => {
  function preCandidate(voters: readonly MemberId[] = [1, 2, 3]): ScriptedMember {
    const solo = new ScriptedMember({ voters, term: 4, terms: [4], config: { preVote: true } });
    solo.campaign();
    return solo;
  }

  it("is requested for the next term without changing the requester's term or vote", () => {
    const solo = new ScriptedMember({ term: 4, vote: 2, config: { preVote: true } });
    const sent = solo.campaign();
    expect(solo.view).toMatchObject({ role: "preCandidate", term: 4, vote: 2, leader: 0 });
    expect(ofKind(sent, "preVote").map(({ term }) => term)).toEqual([5, 5]);
  });

  it("starts the real election if a majority grants it", () => {
    const solo = preCandidate();
    const sent = solo.receive(2, "preVoteResponse", { term: 5, reject: false });
    expect(solo.view).toMatchObject({ role: "candidate", term: 5, vote: 1 });
    expect(ofKind(sent, "vote").map(({ to, term }) => [to, term])).toEqual([
      [2, 5],
      [3, 5],
    ]);
  });

  it("makes the requester a follower in its unchanged term if a majority rejects it", () => {
    const solo = preCandidate();
    solo.receive(2, "preVoteResponse", { term: 4, reject: true });
    solo.receive(3, "preVoteResponse", { term: 4, reject: true });
    expect(solo.view).toMatchObject({ role: "follower", term: 4 });
  });

  it("makes the requester adopt a higher term that it receives in a rejection", () => {
    const solo = preCandidate();
    solo.receive(2, "preVoteResponse", { term: 8, reject: true });
    expect(solo.view).toMatchObject({ role: "follower", term: 8, vote: 0 });
  });

  it("is rejected with the voter's current term if it is requested for an old term", () => {
    const solo = new ScriptedMember({ term: 7 });
    const request = { term: 3, lastLogIndex: 9, lastLogTerm: 9, transfer: false };
    const sent = solo.receive(2, "preVote", request);
    expect(ofKind(sent, "preVoteResponse")).toMatchObject([{ to: 2, term: 7, reject: true }]);
  });

  it.each(["follower", "candidate", "leader"] as const)(
    "has no effect if it is granted after the requester has become a %s",
    (role) => {
      const solo = inRole(role);
      const before = solo.view;
      for (const from of [2, 3]) solo.receive(from, "preVoteResponse", { term: 2, reject: false });
      expect(solo.view).toMatchObject({ role, term: before.term, vote: before.vote });
    },
  );

  it("is ignored if the term for which it was granted has already started", () => {
    const solo = preCandidate();
    solo.receiveAppend(3, { term: 5, prev: [1, 4] });
    solo.campaign();
    solo.receive(2, "preVoteResponse", { term: 5, reject: false });
    expect(solo.view).toMatchObject({ role: "preCandidate", term: 5 });
    solo.receive(2, "preVoteResponse", { term: 6, reject: false });
    expect(solo.view).toMatchObject({ role: "candidate", term: 6 });
  });

  it("counts only for the term for which it was granted", () => {
    const solo = preCandidate([1, 2, 3, 4, 5]);
    solo.receive(2, "preVoteResponse", { term: 5, reject: false });
    solo.receiveAppend(3, { term: 6, prev: [1, 4] });
    solo.campaign();
    solo.receive(4, "preVoteResponse", { term: 5, reject: false });
    solo.receive(5, "preVoteResponse", { term: 7, reject: false });
    expect(solo.role).toBe("preCandidate");
    solo.receive(4, "preVoteResponse", { term: 7, reject: false });
    expect(solo.view).toMatchObject({ role: "candidate", term: 7 });
  });
});

describe("leader stickiness (Raft thesis 4.2.3)", () => {
  const request = { term: 6, lastLogIndex: 9, lastLogTerm: 5, transfer: false };

  it.each(voting)(
    "a follower ignores %s requests for one election timeout after a heartbeat",
    (kind) => {
      const solo = new ScriptedMember({
        term: 3,
        extraTimeoutTicks: 9,
        config: { checkQuorum: true },
      });
      solo.receiveHeartbeat(2);
      solo.tick(9);
      expect(solo.receive(3, kind, request)).toEqual([]);
      expect(solo.term).toBe(3);
      solo.tick(1);
      const sent = solo.receive(3, kind, request);
      expect(ofKind(sent, `${kind}Response`)).toMatchObject([{ reject: false }]);
    },
  );

  it.each(voting)("a leader ignores %s requests", (kind) => {
    const solo = inRole("leader", { config: { checkQuorum: true } });
    expect(solo.receive(3, kind, request)).toEqual([]);
    expect(solo.role).toBe("leader");
  });

  it("a follower with an active leader still grants a vote for a leadership transfer", () => {
    const solo = new ScriptedMember({ term: 3, config: { checkQuorum: true } });
    solo.receiveHeartbeat(2);
    const sent = solo.receive(3, "vote", { ...request, transfer: true });
    expect(ofKind(sent, "voteResponse")).toMatchObject([{ term: 6, reject: false }]);
  });

  it("a follower grants pre-votes as soon as it loses its connection to the leader", () => {
    const solo = new ScriptedMember({ term: 3, config: { checkQuorum: true, preVote: true } });
    solo.receiveHeartbeat(2);
    solo.node.stepLocal({ kind: "forgetLeader" });
    expect(solo.view).toMatchObject({ role: "follower", term: 3, leader: 0 });
    const sent = solo.receive(3, "preVote", { ...request, term: 4 });
    expect(ofKind(sent, "preVoteResponse")).toMatchObject([{ term: 4, reject: false }]);
    solo.receiveHeartbeat(2);
    expect(solo.view.leader).toBe(2);
  });

  it("losing the connection to the leader does not reset a follower's election timer", () => {
    const solo = new ScriptedMember({ term: 3 });
    solo.receiveHeartbeat(2);
    solo.tick(9);
    solo.node.stepLocal({ kind: "forgetLeader" });
    solo.tick(1);
    expect(solo.role).toBe("candidate");
  });

  it.each(["leader", "candidate"] as const)(
    "a %s ignores the event that makes a follower forget its leader",
    (role) => {
      const solo = inRole(role);
      const { leader, term } = solo.view;
      solo.node.stepLocal({ kind: "forgetLeader" });
      expect(solo.view).toMatchObject({ role, leader, term });
    },
  );
});

describe("a message from the leader of an old term", () => {
  const answered: readonly (readonly [string, ScriptedMemberOptions["config"], boolean])[] = [
    ["no reply if preVote and checkQuorum are off", { preVote: false, checkQuorum: false }, false],
    ["a reply with the new term if preVote is on", { preVote: true, checkQuorum: false }, true],
    ["a reply with the new term if checkQuorum is on", { preVote: false, checkQuorum: true }, true],
  ];
  it.each(answered)("gets %s", (_, config, isAnswered) => {
    for (const kind of ["append", "heartbeat"] as const) {
      const solo = new ScriptedMember({ term: 5, config: config ?? {} });
      const sent =
        kind === "append"
          ? solo.receiveAppend(2, { term: 2 })
          : solo.receive(2, "heartbeat", { term: 2, commit: 0, readRound: 0 });
      const terms = ofKind(sent, "appendResponse").map(({ term, to }) => [term, to]);
      expect(terms).toEqual(isAnswered ? [[5, 2]] : []);
    }
  });

  it("makes that leader step down once a candidate replies", () => {
    const leader = inRole("leader", { config: { checkQuorum: true } });
    const stuck = new ScriptedMember({ id: 3, term: 6, config: { checkQuorum: true } });
    stuck.campaign();
    const beats = ofKind(leader.tick(1), "heartbeat").filter(({ to }) => to === 3);
    expect(beats.length).toBe(1);
    for (const beat of beats) stuck.node.step(beat);
    for (const answer of stuck.settle()) leader.node.step(answer);
    expect(leader.view).toMatchObject({ role: "follower", term: 7 });
  });
});

describe("a leader with checkQuorum off", () => {
  it("stays leader even if no follower replies", () => {
    const three = ScriptedMember.leader();
    three.tick(50);
    expect(three.role).toBe("leader");
  });
});

describe("a leader that checks its quorum (Raft thesis 6.2)", () => {
  it.each([
    { does: "steps down", who: "no member", answers: [], role: "follower" },
    { does: "steps down", who: "only a learner", answers: [4], role: "follower" },
    { does: "stays leader", who: "one of two followers", answers: [2], role: "leader" },
    { does: "stays leader", who: "each follower", answers: [2, 3], role: "leader" },
  ])("$does if $who replies within an election timeout", ({ answers, role }) => {
    const solo = ScriptedMember.leader({ learners: [4], config: { checkQuorum: true } });
    solo.acknowledgeAll();
    solo.tick(10);
    for (let tick = 0; tick < 9; tick += 1) {
      solo.tick(1);
      for (const from of answers) solo.receive(from, "heartbeatResponse", { readRound: 0 });
    }
    solo.tick(1);
    expect(solo.view).toMatchObject({ role, term: 1, leader: role === "leader" ? 1 : 0 });
  });

  it("steps down if only the new voters of a joint configuration reply", () => {
    const membership = {
      voters: [1, 2, 3],
      votersOutgoing: [1, 4, 5],
      learners: [],
      learnersNext: [],
      autoLeave: false,
    };
    const solo = ScriptedMember.leader({ membership, config: { checkQuorum: true } });
    solo.acknowledgeAll();
    solo.tick(10);
    solo.receive(2, "heartbeatResponse", { readRound: 0 });
    solo.receive(3, "heartbeatResponse", { readRound: 0 });
    solo.tick(10);
    expect(solo.role).toBe("follower");
  });

  it("stays leader without replies if it is the only voter", () => {
    const alone = ScriptedMember.leader({ voters: [1], config: { checkQuorum: true } });
    alone.tick(50);
    expect(alone.role).toBe("leader");
  });

  it("gives a newly added voter one election timeout to reply", () => {
    const solo = ScriptedMember.leader({ voters: [1], config: { checkQuorum: true } });
    solo.settle();
    solo.tick(9);
    const steps = [{ kind: "addVoter", member: 2 }] as const;
    solo.node.proposeMembership({ transition: "auto", steps, context: new Uint8Array(0) });
    solo.settle();
    expect(solo.view.membership.voters).toEqual([1, 2]);
    solo.tick(1);
    expect(solo.role).toBe("leader");
    solo.tick(10);
    expect(solo.role).toBe("follower");
  });
});
