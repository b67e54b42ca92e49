/** Learners vote only after they have kept up without interruption. Absences are counted. */
import { describe, expect, it } from "vitest";

import { promoteLagEntriesMax, steadyChecksMin } from "../../../../../src/master/cluster/limits.js";
import {
  MemberWatch,
  type Observation,
} from "../../../../../src/master/cluster/raft-backend/membership/member-watch.js";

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

describe("a learner", () => {
  it.each<[string, (check: number) => State, number]>([
    [
      "is ready for promotion once it has kept up with the log for enough consecutive checks",
      () => ({}),
      steadyChecksMin,
    ],
    [
      "is ready for promotion if it lags by exactly the maximum number of entries",
      () => ({ lagEntriesCount: promoteLagEntriesMax }),
      6,
    ],
    ["is not ready for promotion if it is too far behind", () => behind, -1],
    ["is not ready for promotion if it does not respond", () => silent, -1],
    [
      "restarts its wait for promotion if it briefly falls behind",
      (check) => (check === 3 ? behind : {}),
      9,
    ],
    [
      "restarts its wait for promotion if it briefly stops responding",
      (check) => (check === 4 ? silent : {}),
      10,
    ],
  ])("%s", (_, stateAt, expected) => {
    expect(steadyAt(stateAt)).toBe(expected);
  });

  it.each<[string, (check: number) => number, number]>([
    [
      "is not ready for promotion with an empty log, even if its lag is within the limit",
      () => 0,
      -1,
    ],
    [
      "begins its wait for promotion only when it receives its first log entries",
      (check) => (check < 3 ? 0 : 40 + check),
      8,
    ],
    [
      "is not ready for promotion if it stops accepting entries, even while its lag is within the limit",
      (check) => Math.min(43, 40 + check),
      -1,
    ],
    [
      "is ready for promotion if it keeps up with a log that has few entries",
      (check) => 40 + check,
      steadyChecksMin,
    ],
  ])("%s", (_, matchAt, expected) => {
    const lastAt = (check: number): number => 40 + check;
    const stateAt = (check: number): State => ({ lagEntriesCount: lastAt(check) - matchAt(check) });
    expect(steadyAt(stateAt, lastAt)).toBe(expected);
  });
});

describe("the leader's periodic health check of members", () => {
  const leader = { term: 1, lastLogIndex: 10, voters, lostAfterChecks };
  const seen = (watch: MemberWatch): unknown => watch.members.get(4);

  it("lets a member's recorded downtime decay only while the member is caught up", () => {
    const watch = new MemberWatch();
    const absences = [{}, silent, silent, silent, {}, behind, {}, {}, {}].map((state) => {
      watch.check([observe(4, state)], leader);
      return watch.members.get(4)?.awayChecks;
    });
    expect(absences).toEqual([0, 1, 2, 3, 2, 2, 1, 0, 0]);
    expect(seen(watch)).toMatchObject({ interruptionsCount: 2, steadyChecks: 2 });
  });

  it.each([
    ["an unreachable member", silent],
    ["a healthy member", {}],
  ])("discards the history of %s after a new election", (_, state) => {
    const [reelected, fresh] = [new MemberWatch(), new MemberWatch()];
    for (let check = 0; check < 20; check += 1) reelected.check([observe(4, state)], leader);
    for (const watch of [reelected, fresh])
      watch.check([observe(4, state)], { ...leader, term: 3 });
    expect(seen(reelected)).toEqual(seen(fresh));
    expect(reelected.checksSinceChange).toBe(0);
  });

  it.each([
    ["caps a member's recorded downtime when the member returns after a day", 86_400, [9, 8, 7]],
    ["lets recorded downtime decay even after a member was considered lost", 10, [9, 8, 7]],
    ["lets recorded downtime decay gradually once a short outage ends", 9, [8, 7, 6]],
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

  it("resets a member's recorded downtime when the set of voters changes", () => {
    const watch = new MemberWatch();
    for (const at of [1, 2, 3]) {
      watch.check([observe(4, silent)], leader);
      expect(seen(watch)).toMatchObject({ awayChecks: at - 1 });
    }
    watch.check([observe(4, silent)], { ...leader, voters: [1, 2, 4] });
    expect(seen(watch)).toMatchObject({ awayChecks: 0 });
    expect(watch.checksSinceChange).toBe(0);
  });

  it("counts a member's uptime from zero after the health history is cleared", () => {
    const watch = new MemberWatch();
    for (let check = 0; check < 9; check += 1) watch.check([observe(4)], leader);
    watch.forget();
    watch.check([observe(4)], leader);
    expect(seen(watch)).toMatchObject({ steadyChecks: 0 });
  });

  it("measures how long a new learner has waited for promotion", () => {
    const watch = new MemberWatch();
    const joining = [0, 5, 4, 4, 0].map((lagEntriesCount, check) => {
      watch.check([observe(4, { lagEntriesCount, isJoining: check > 0 })], leader);
      return watch.members.get(4)?.joiningChecks;
    });
    expect(joining).toEqual([0, 0, 1, 2, 3]);
  });
});
