/** When a follower suspects its leader, depending on the heartbeats that it has seen. */
import { describe, expect, it } from "vitest";

import { silenceMsMin, wrongSuspicionHoldMs } from "../../../../../src/master/cluster/limits.js";
import { SilenceWatch } from "../../../../../src/master/cluster/raft-backend/replica/silence-watch.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

const fixedTimeoutMs = 1000;
const longMs = 600_000;

class Follower {
  readonly clock = new VirtualClock();
  readonly watch: SilenceWatch;
  readonly suspectedAtMs: number[] = [];
  readonly #tickMs: number;
  /** Each leader has its number as its term. */
  leader = 1;

  constructor(tickMs = 100) {
    this.#tickMs = tickMs;
    this.watch = new SilenceWatch({
      clock: this.clock,
      logger: silentLogger,
      tickMs,
      fixedTimeoutMs,
      leader: () => this.leader,
      onSilent: () => this.suspectedAtMs.push(this.clock.monotonicMs()),
    });
  }

  wait(ms: number, afterTick?: () => void): this {
    for (let leftMs = ms; leftMs > 0; leftMs -= this.#tickMs) {
      this.clock.advanceSync(this.#tickMs);
      this.watch.onTick();
      afterTick?.();
    }
    return this;
  }

  hear(ms: number, from = this.leader, kind: "heartbeat" | "append" = "heartbeat"): this {
    return this.wait(ms, () => {
      this.watch.onMessage({ kind, from, term: from });
    });
  }

  /** No timer runs and no message is handled in this time. */
  stall(ms: number): this {
    this.clock.advanceSync(ms);
    return this;
  }

  /** Lets the leader turn silent. Undefined means that only the fixed timeout applies. */
  timeoutMs(): number | undefined {
    const startMs = this.clock.monotonicMs();
    this.wait(3 * fixedTimeoutMs);
    const [first, ...more] = this.suspectedAtMs.filter((atMs) => atMs > startMs);
    expect(more).toEqual([]);
    return first === undefined ? undefined : first - startMs;
  }
}

describe("a follower's adaptive election timeout", () => {
  it.each([
    [10, silenceMsMin],
    [100, silenceMsMin],
    [200, 700],
    [300, undefined],
  ])("with regular heartbeats every %i ms is %s ms", (tickMs, expected) => {
    expect(new Follower(tickMs).hear(3000).timeoutMs()).toBe(expected);
  });

  it("is the fixed one for a new leader", () => {
    const follower = new Follower().hear(longMs);
    follower.leader = 2;
    expect(follower.hear(1000).timeoutMs()).toBeUndefined();
  });

  it.each<[string, (follower: Follower) => Follower]>([
    ["a late heartbeat", (follower) => follower.wait(100)],
    ["appends that delay a heartbeat", (follower) => follower.hear(100, 1, "append")],
    [
      "a busy event loop under another leader",
      (follower) => Object.assign(follower.stall(100), { leader: 2 }),
    ],
  ])("rises after %s, and falls again", (_, disturb) => {
    const timeoutAfter = (ms: number): number | undefined =>
      disturb(new Follower().hear(longMs)).hear(ms).timeoutMs();
    expect(timeoutAfter(2000)).toBeGreaterThan(2 * silenceMsMin);
    expect(timeoutAfter(longMs)).toBe(silenceMsMin);
  });

  it("soon forgets the delays of its own start", () => {
    expect(new Follower().hear(500).stall(300).hear(10_000).timeoutMs()).toBeLessThan(400);
  });

  it.each([10, 30, 60])("rises after a delay of only %i ms, a sign of a busy machine", (ms) => {
    const follower = new Follower().hear(longMs).stall(ms).hear(1000);
    expect(follower.timeoutMs()).toBeGreaterThan(silenceMsMin + 3 * ms);
  });

  it("never counts its own pause as silence of the leader", () => {
    for (let pauseMs = 10; pauseMs < 5000; pauseMs += 30) {
      const follower = new Follower().hear(3000).wait(100).stall(pauseMs).hear(1000);
      expect([pauseMs, follower.suspectedAtMs]).toEqual([pauseMs, []]);
    }
  });

  it.each([
    [500, 2000, undefined],
    [500, wrongSuspicionHoldMs - 5000, undefined],
    [500, wrongSuspicionHoldMs, silenceMsMin],
    [2500, 2000, silenceMsMin],
  ])("after a replaced leader returns in %i ms, and %i ms later, is %s", (awayMs, ms, expected) => {
    const follower = new Follower().hear(longMs).wait(awayMs);
    follower.leader = 2;
    follower.hear(100).watch.onMessage({ kind: "appendResponse", from: 1, term: 2 });
    expect(follower.hear(ms).timeoutMs()).toBe(expected);
  });

  it("ignores the heartbeats of an earlier leader", () => {
    const follower = Object.assign(new Follower(), { leader: 2 }).hear(3000).hear(1000, 1);
    expect(follower.suspectedAtMs).toEqual([3000 + silenceMsMin]);
  });
});
