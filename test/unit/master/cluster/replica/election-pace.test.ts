/** The time that an election gets, measured as the real time for ten ticks of the core. */
import { expect, it } from "vitest";

import { ElectionPace } from "../../../../../src/master/cluster/raft-backend/replica/election-pace.js";
import { noMember } from "../../../../../src/master/raft/types.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

const tickMs = 100;

class Member {
  readonly clock = new VirtualClock();
  readonly pace: ElectionPace;
  #term = 1;
  #durableAtMs = 0;

  constructor() {
    const { clock } = this;
    const isVoteDurable = (): boolean => clock.monotonicMs() > this.#durableAtMs;
    const deps = { clock, logger: silentLogger, tickMs, fixedTimeoutMs: 1000, isVoteDurable };
    this.pace = new ElectionPace(deps, this.#term);
  }

  /** Returns the time until the election times out, in whole seconds. */
  campaign(syncMs = 0): number {
    this.#term += 1;
    this.#durableAtMs = this.clock.monotonicMs() + syncMs;
    this.pace.onSoftState({ role: "candidate", leader: noMember, term: this.#term });
    return this.timeoutSecs();
  }

  win(): void {
    this.pace.onSoftState({ role: "leader", leader: 1, term: this.#term });
  }

  timeoutSecs(): number {
    const startMs = this.clock.monotonicMs();
    for (let ticks = 0; ticks < 10; ticks += Number(this.pace.takeTick()))
      this.clock.advanceSync(tickMs);
    return Math.round((this.clock.monotonicMs() - startMs) / 1000);
  }
}

it("doubles after each failed election, up to eight times the fixed timeout", () => {
  const member = new Member();
  expect([1, 2, 3, 4, 5].map(() => member.campaign())).toEqual([1, 2, 4, 8, 8]);
});

it.each([
  [0, 8],
  [1, 4],
  [2, 2],
  [3, 1],
  [600, 1],
])("%i minutes after the last election, the next one gets %i s", (minutes, seconds) => {
  const member = new Member();
  for (let count = 0; count < 4; count += 1) member.campaign();
  member.win();
  expect(member.timeoutSecs()).toBe(1);
  member.clock.advanceSync(minutes * 60_000);
  expect(member.campaign()).toBe(seconds);
});

it("waits for the own vote, and twice as long for the other disks", () => {
  expect(new Member().campaign(4000)).toBe(4 + 8 + 1);
});

it("lets a new leader wait for responses as long as for its votes, but at most 2 s", () => {
  const member = new Member();
  member.campaign(4000);
  member.win();
  member.clock.advanceSync(1900);
  expect(member.pace.awaitsFirstResponses).toBe(true);
  member.clock.advanceSync(200);
  expect(member.pace.awaitsFirstResponses).toBe(false);
});
