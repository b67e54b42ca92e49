/** Quorum arithmetic against tables and against a naive counting of the same question. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { committedIndex, majorityCount, voteResult } from "../../../../src/master/raft/quorum.js";
import type { VoteOutcome } from "../../../../src/master/raft/quorum.js";

const infinite = Number.POSITIVE_INFINITY;

function ackedOf(acked: Readonly<Record<number, number>>): (member: number) => number | undefined {
  return (member) => acked[member];
}

describe("the commit index of a set of voters", () => {
  const rows = [
    {
      name: "is infinite if there are no voters",
      voters: [],
      outgoing: [],
      acked: {},
      expected: infinite,
    },
    {
      name: "is 0 if the only voter has acknowledged nothing",
      voters: [1],
      outgoing: [],
      acked: {},
      expected: 0,
    },
    {
      name: "is the index that the only voter has acknowledged",
      voters: [1],
      outgoing: [],
      acked: { 1: 12 },
      expected: 12,
    },
    {
      name: "is the lower acknowledged index if there are two voters",
      voters: [1, 2],
      outgoing: [],
      acked: { 1: 12, 2: 5 },
      expected: 5,
    },
    {
      name: "is the lower acknowledged index if only 2 of 3 voters have responded",
      voters: [1, 2, 3],
      outgoing: [],
      acked: { 1: 5, 3: 12 },
      expected: 5,
    },
    {
      name: "is the median acknowledged index if there are three voters",
      voters: [1, 2, 3],
      outgoing: [],
      acked: { 1: 100, 2: 101, 3: 102 },
      expected: 101,
    },
    {
      name: "is the highest index that 3 of 4 voters have acknowledged",
      voters: [1, 2, 3, 4],
      outgoing: [],
      acked: { 1: 9, 2: 8, 3: 7, 4: 6 },
      expected: 7,
    },
    {
      name: "is the lowest acknowledged index if only 3 of 5 voters have responded",
      voters: [1, 2, 3, 4, 5],
      outgoing: [],
      acked: { 1: 1, 2: 2, 3: 3 },
      expected: 1,
    },
    {
      name: "is the lower of the old and the new voters' commit indexes in a joint configuration",
      voters: [1, 2, 3],
      outgoing: [3, 4, 5],
      acked: { 1: 9, 2: 9, 3: 1, 4: 5 },
      expected: 1,
    },
    {
      name: "depends only on the old voters if a joint configuration has no new voters",
      voters: [],
      outgoing: [1],
      acked: { 1: 4 },
      expected: 4,
    },
  ];
  it.each(rows)("$name", (row) => {
    expect(committedIndex(row.voters, row.outgoing, ackedOf(row.acked))).toBe(row.expected);
  });

  it("agrees with a naive implementation for random voters and acknowledgements", async () => {
    const members = fc.uniqueArray(fc.integer({ min: 1, max: 12 }), { maxLength: 9 });
    const acks = fc.dictionary(fc.integer({ min: 1, max: 12 }).map(String), fc.nat(6));
    await fc.assert(
      fc.property(members, members, acks, (voters, outgoing, acked) => {
        const of = (member: number): number | undefined => acked[String(member)];
        const naive = Math.min(naiveCommitted(voters, of), naiveCommitted(outgoing, of));
        expect(committedIndex(voters, outgoing, of)).toBe(naive);
      }),
      { seed: 1, numRuns: 2000 },
    );
  });
});

describe("the result of an election", () => {
  const rows: readonly {
    when: string;
    voters: number[];
    outgoing: number[];
    votes: Readonly<Record<number, boolean>>;
    expected: VoteOutcome;
  }[] = [
    { when: "there are no voters", voters: [], outgoing: [], votes: {}, expected: "won" },
    {
      when: "the only voter has not voted",
      voters: [1],
      outgoing: [],
      votes: {},
      expected: "pending",
    },
    {
      when: "the only voter votes no",
      voters: [1],
      outgoing: [],
      votes: { 1: false },
      expected: "lost",
    },
    {
      when: "1 of 2 voters votes yes and the other has not voted",
      voters: [1, 2],
      outgoing: [],
      votes: { 1: true },
      expected: "pending",
    },
    {
      when: "one of two voters votes yes and the other votes no",
      voters: [1, 2],
      outgoing: [],
      votes: { 1: true, 2: false },
      expected: "lost",
    },
    {
      when: "2 of 3 voters vote yes",
      voters: [1, 2, 3],
      outgoing: [],
      votes: { 1: true, 2: true },
      expected: "won",
    },
    {
      when: "2 of 4 voters vote yes, 1 votes no, and 1 has not voted",
      voters: [1, 2, 3, 4],
      outgoing: [],
      votes: { 1: true, 2: true, 3: false },
      expected: "pending",
    },
    {
      when: "2 of 4 voters vote no",
      voters: [1, 2, 3, 4],
      outgoing: [],
      votes: { 1: true, 2: false, 3: false },
      expected: "lost",
    },
    {
      when: "only the new voters of a joint configuration have voted",
      voters: [1, 2, 3],
      outgoing: [4],
      votes: { 1: true, 2: true },
      expected: "pending",
    },
    {
      when: "the old voters of a joint configuration vote no",
      voters: [1, 2, 3],
      outgoing: [4],
      votes: { 1: true, 2: true, 4: false },
      expected: "lost",
    },
    {
      when: "both the old and the new voters of a joint configuration vote yes",
      voters: [1, 2, 3],
      outgoing: [4],
      votes: { 1: true, 2: true, 4: true },
      expected: "won",
    },
  ];
  it.each(rows)("is '$expected' if $when", (row) => {
    const voteOf = (member: number): boolean | undefined => row.votes[member];
    expect(voteResult(row.voters, row.outgoing, voteOf)).toBe(row.expected);
  });

  it("follows the same majority rule as the commit index, for random voters and votes", async () => {
    const members = fc.uniqueArray(fc.integer({ min: 1, max: 9 }), { minLength: 1, maxLength: 7 });
    const cast = fc.dictionary(fc.integer({ min: 1, max: 9 }).map(String), fc.boolean());
    await fc.assert(
      fc.property(members, members, cast, (voters, outgoing, votes) => {
        const of = (member: number): boolean | undefined => votes[String(member)];
        const granted = (member: number): number => (of(member) === true ? 1 : 0);
        const possible = (member: number): number => (of(member) === false ? 0 : 1);
        const won = committedIndex(voters, outgoing, granted) === 1;
        const open = committedIndex(voters, outgoing, possible) === 1;
        const expected = won ? "won" : open ? "pending" : "lost";
        expect(voteResult(voters, outgoing, of)).toBe(expected);
      }),
      { seed: 1, numRuns: 2000 },
    );
  });
});

describe("the size of a majority", () => {
  it.each([
    [1, 1],
    [2, 2],
    [3, 2],
    [4, 3],
    [5, 3],
  ])("in a cluster of %i is %i", (count, expected) => {
    expect(majorityCount(count)).toBe(expected);
  });

  it("cannot be computed for zero voters", () => {
    expect(() => majorityCount(0)).toThrow("an empty set has no majority");
  });
});

/** The largest value that more than half of the members reach. */
function naiveCommitted(
  voters: readonly number[],
  of: (member: number) => number | undefined,
): number {
  if (voters.length === 0) return infinite;
  let best = 0;
  for (const candidate of voters.map((member) => of(member) ?? 0)) {
    const reached = voters.filter((member) => (of(member) ?? 0) >= candidate).length;
    if (reached * 2 > voters.length) best = Math.max(best, candidate);
  }
  return best;
}
