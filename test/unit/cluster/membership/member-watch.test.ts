/** Learners vote only after they have kept up without interruption. Absences are counted. */
import { describe, expect, it } from "vitest";

import { promoteLagEntriesMax, steadyChecksMin } from "../../../../src/cluster/limits.js";
import {
  MemberWatch,
  type Observation,
} from "../../../../src/cluster/raft-backend/membership/member-watch.js";

type State = Partial<Omit<Observation, "memberId">>;

const voters = [1, 2, 3];
const lostAfterChecks = 10;
const behind: State = { lagEntriesCount: promoteLagEntriesMax + 1 };
const silent: State = { isReachable: false };

function observe(memberId: number, state: State = {}): Observation {
  return { memberId, isReachable: true, lagEntriesCount: 0, isJoining: false, ...state };
}

/** Returns the number of the first check at which a learner is steady, or -1. */
function steadyAt(
  stateAt: (check: number) => State,
  lastLogIndexAt = (check: number): number => 10_000 + check * promoteLagEntriesMax,
): number {
  const watch = new MemberWatch();
  for (let check = 0; check < 20; check += 1) {
    const lastLogIndex = lastLogIndexAt(check);
    watch.check([observe(4, stateAt(check))], { term: 1, lastLogIndex, voters, lostAfterChecks });
    if ((watch.members.get(4)?.steadyChecks ?? 0) >= steadyChecksMin) return check;
  }
  return -1;
}

describe("promotion of a learner", () => {
  it.each<[string, (check: number) => State, number]>([
    ["is allowed after the minimum number of checks if it keeps up", () => ({}), steadyChecksMin],
    [
      "is allowed if its lag is exactly at the limit",
      () => ({ lagEntriesCount: promoteLagEntriesMax }),
      6,
    ],
    ["is not allowed if it is too far behind", () => behind, -1],
    ["is not allowed if it does not respond", () => silent, -1],
    ["is delayed if it falls behind once", (check) => (check === 3 ? behind : {}), 9],
    ["is delayed if it fails to respond once", (check) => (check === 4 ? silent : {}), 10],
  ])("%s", (_, stateAt, expected) => {
    expect(steadyAt(stateAt)).toBe(expected);
  });

  it.each<[string, (check: number) => number, number]>([
    ["is not allowed if it has no entries", () => 0, -1],
    ["is delayed if it had no entries at first", (check) => (check < 3 ? 0 : 40 + check), 8],
    ["is not allowed if it stops accepting entries", (check) => Math.min(43, 40 + check), -1],
    ["is allowed if it has all entries", (check) => 40 + check, steadyChecksMin],
  ])("%s (the leader has only a few entries)", (_, matchAt, expected) => {
    const lastAt = (check: number): number => 40 + check;
    const stateAt = (check: number): State => ({ lagEntriesCount: lastAt(check) - matchAt(check) });
    expect(steadyAt(stateAt, lastAt)).toBe(expected);
  });
});

describe("the leader's health tracking of members", () => {
  const leader = { term: 1, lastLogIndex: 10, voters, lostAfterChecks };
  const seen = (watch: MemberWatch): unknown => watch.members.get(4);

  it("counts missed checks up while a member is away, and down while it keeps up", () => {
    const watch = new MemberWatch();
    const absences = [{}, silent, silent, silent, {}, behind, {}, {}, {}].map((state) => {
      watch.check([observe(4, state)], leader);
      return watch.members.get(4)?.awayChecks;
    });
    expect(absences).toEqual([0, 1, 2, 3, 2, 2, 1, 0, 0]);
    expect(seen(watch)).toMatchObject({ interruptionsCount: 2, steadyChecks: 2 });
  });

  it.each([
    ["an absent member", silent],
    ["a member that keeps up", {}],
  ])("is reset for %s when the leader is reelected", (_, state) => {
    const [reelected, fresh] = [new MemberWatch(), new MemberWatch()];
    for (let check = 0; check < 20; check += 1) reelected.check([observe(4, state)], leader);
    for (const watch of [reelected, fresh])
      watch.check([observe(4, state)], { ...leader, term: 3 });
    expect(seen(reelected)).toEqual(seen(fresh));
    expect(reelected.checksSinceChange).toBe(0);
  });

  it.each([
    ["caps the count of missed checks if a member returns after a day", 86_400, [9, 8, 7]],
    ["caps the count of missed checks if a member returns exactly at the timeout", 10, [9, 8, 7]],
    ["keeps the count of missed checks if a member returns before the timeout", 9, [8, 7, 6]],
  ])("%s", (_, absentChecks, expected) => {
    const watch = new MemberWatch();
    watch.check([observe(4)], leader);
    for (let check = 0; check < absentChecks; check += 1) watch.check([observe(4, silent)], leader);
    expect(seen(watch)).toMatchObject({ awayChecks: absentChecks });
    const absences = expected.map(() => {
      watch.check([observe(4)], leader);
      return watch.members.get(4)?.awayChecks;
    });
    expect(absences).toEqual(expected);
  });

  it("resets the count of missed checks when the voters change", () => {
    const watch = new MemberWatch();
    for (const at of [1, 2, 3]) {
      watch.check([observe(4, silent)], leader);
      expect(seen(watch)).toMatchObject({ awayChecks: at - 1 });
    }
    watch.check([observe(4, silent)], { ...leader, voters: [1, 2, 4] });
    expect(seen(watch)).toMatchObject({ awayChecks: 0 });
    expect(watch.checksSinceChange).toBe(0);
  });

  it("is reset by forget()", () => {
    const watch = new MemberWatch();
    for (let check = 0; check < 9; check += 1) watch.check([observe(4)], leader);
    watch.forget();
    watch.check([observe(4)], leader);
    expect(seen(watch)).toMatchObject({ steadyChecks: 0 });
  });

  it("counts how long a member has been joining, regardless of its progress", () => {
    const watch = new MemberWatch();
    const joining = [0, 5, 4, 4, 0].map((lagEntriesCount, check) => {
      watch.check([observe(4, { lagEntriesCount, isJoining: check > 0 })], leader);
      return watch.members.get(4)?.joiningChecks;
    });
    expect(joining).toEqual([0, 0, 1, 2, 3]);
  });
});
