/** When a member campaigns after its leader's connection was lost. */
import { describe, expect, it } from "vitest";

import { createRandom } from "../../../../../src/common/base/random.js";
import { Failover } from "../../../../../src/master/cluster/raft-backend/replica/failover.js";
import {
  failoverAttemptsMax,
  failoverJitterMs,
  failoverRetryMs,
  failoverSpreadMs,
  failoverTurnMs,
} from "../../../../../src/master/cluster/limits.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

function harness(seed: number): {
  readonly clock: VirtualClock;
  readonly failover: Failover;
  /** When it campaigned, in ms since the loss. */
  readonly campaigns: number[];
  readonly state: { leaderless: boolean; lastGrantMs: number; forgot: number; withdrew: number };
} {
  const clock = new VirtualClock();
  const campaigns: number[] = [];
  const state = { leaderless: true, lastGrantMs: Number.NEGATIVE_INFINITY, forgot: 0, withdrew: 0 };
  const host = {
    isLeaderless: () => state.leaderless,
    awaitsVotes: () => false,
    forgetLeader: () => {
      state.forgot += 1;
    },
    campaign: () => {
      campaigns.push(clock.monotonicMs());
    },
    withdraw: () => {
      state.withdrew += 1;
    },
    lastGrantMs: () => state.lastGrantMs,
  };
  return { clock, failover: new Failover(host, clock, createRandom(seed)), campaigns, state };
}

const longMs = 10_000;

describe("a follower that loses its connection to the leader", () => {
  it("lets the preferred successor start an election first", () => {
    for (let seed = 1; seed <= 50; seed += 1) {
      const [first, second] = [harness(seed), harness(seed * 31)];
      first.failover.onLeaderLost(0);
      second.failover.onLeaderLost(1);
      first.clock.advanceSync(longMs);
      second.clock.advanceSync(longMs);
      expect(first.state.forgot).toBe(1);
      expect(first.campaigns[0]).toBeLessThanOrEqual(failoverJitterMs);
      expect(second.campaigns[0]).toBeGreaterThanOrEqual(failoverTurnMs);
      expect(second.campaigns[0]).toBeLessThanOrEqual(failoverTurnMs + failoverJitterMs);
    }
  });

  it("starts a limited number of elections, with short pauses between them", () => {
    const { clock, failover, campaigns } = harness(3);
    failover.onLeaderLost(0);
    clock.advanceSync(longMs);
    expect(campaigns).toHaveLength(failoverAttemptsMax);
    for (const [at, when] of campaigns.entries()) {
      const pause = when - (campaigns[at - 1] ?? when - failoverRetryMs);
      expect(pause).toBeGreaterThanOrEqual(failoverRetryMs);
      expect(pause).toBeLessThanOrEqual(failoverRetryMs + failoverSpreadMs);
    }
  });

  it("delays its own election if it has just granted a vote", () => {
    const { clock, failover, campaigns, state } = harness(4);
    state.lastGrantMs = clock.monotonicMs();
    failover.onLeaderLost(1);
    clock.advanceSync(failoverTurnMs + failoverJitterMs);
    expect(campaigns).toEqual([]);
    clock.advanceSync(longMs);
    expect(campaigns.length).toBeGreaterThan(0);
  });

  it.each(["before its first campaign", "between two campaigns"])(
    "cancels its planned elections if a new leader appears %s",
    (when) => {
      const { clock, failover, campaigns, state } = harness(5);
      failover.onLeaderLost(0);
      if (when === "between two campaigns") clock.advanceSync(failoverJitterMs);
      const before = campaigns.length;
      state.leaderless = false;
      clock.advanceSync(longMs);
      expect(campaigns).toHaveLength(before);
    },
  );

  it("yields to an earlier member only during its early campaigns", () => {
    const { clock, failover, state } = harness(7);
    failover.onLeaderLost(1);
    failover.onGrantedToEarlier();
    expect(state.withdrew).toBe(1);
    clock.advanceSync(longMs);
    failover.onGrantedToEarlier();
    expect(state.withdrew).toBe(1);
  });

  it.each([20, 140, 300])("lets an election finish with round trips of %i ms", (roundTripMs) => {
    const { clock, failover, campaigns } = harness(8);
    failover.onLeaderLost(0);
    clock.advanceSync(roundTripMs);
    failover.onElection();
    const before = campaigns.length;
    clock.advanceSync(1.5 * roundTripMs);
    expect(campaigns).toHaveLength(before);
    clock.advanceSync(longMs);
    expect(campaigns).toHaveLength(failoverAttemptsMax);
  });

  it("starts only one election if the loss is reported twice", () => {
    const { clock, failover, campaigns } = harness(6);
    failover.onLeaderLost(0);
    failover.onLeaderLost(0);
    clock.advanceSync(failoverJitterMs);
    expect(campaigns).toHaveLength(1);
    failover.close();
    clock.advanceSync(longMs);
    expect(campaigns).toHaveLength(1);
  });
});
