/**
 * A leader whose wall clock jumps makes the same decisions at the same moments, because all its
 * waits use a monotonic clock.
 */
import { describe, expect, it } from "vitest";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";
import { intentSet } from "../../../support/state/commands.js";

const secondMs = 1_000;
const hourMs = 3_600 * secondMs;
const copies = { numberOfShards: 3, numberOfReplicas: 1, delayedTimeoutMs: 15 * secondMs };
const restart = { intent: "restart" } as const;

/** Each of two indices has lost copies: n1 restarts as announced, n2 is gone. */
async function beforeTheJump(): Promise<LeaderFixture> {
  const harness = await LeaderFixture.start({ capable: 4 });
  harness.plane.useClock(harness.clock);
  for (const [name, without] of Object.entries({ restarted: "n2", lost: "n1" })) {
    const custom = { "index.routing.allocation.exclude._id": without };
    await harness.createIndex(name, { ...copies, custom });
  }
  await harness.clock.advance(5 * secondMs);
  const expiresAtMs = harness.plane.nowMs() + 30 * secondMs;
  await harness.propose(intentSet("n1", { ...restart, expiresAtMs }));
  harness.node("n1").kill();
  harness.node("n2").kill();
  await harness.clock.advance(10 * secondMs);
  // Failures are retried with growing delays.
  for (const nodeId of ["n3", "n4"]) {
    harness.node(nodeId).errorsToReturn.push(...Array.from({ length: 6 }, () => "no room"));
  }
  await harness.createIndex("late", { numberOfShards: 1 });
  await harness.clock.advance(secondMs);
  return harness;
}

/** Everything that is proposed from now on, with the second in which it was. */
async function decisionsOf(harness: LeaderFixture, lastsMs: number): Promise<string[]> {
  const seen: string[] = [];
  const { appliedCommands } = harness.plane;
  const startMs = harness.clock.monotonicMs();
  let known = appliedCommands.length;
  for (let passedMs = 0; passedMs < lastsMs; passedMs += secondMs) {
    await harness.clock.advance(secondMs);
    const second = (harness.clock.monotonicMs() - startMs) / secondMs;
    for (const { kind } of appliedCommands.slice(known)) seen.push(`${String(second)} ${kind}`);
    known = appliedCommands.length;
  }
  return seen;
}

describe("a jump of the wall clock", () => {
  it("changes neither a leader's decisions nor their timing", async () => {
    const [steady, ahead, back] = await Promise.all(
      [0, hourMs, -hourMs].map(async (jumpMs) => {
        const harness = await beforeTheJump();
        harness.clock.wallOffsetMs = jumpMs;
        return decisionsOf(harness, 35 * secondMs);
      }),
    );
    expect(steady?.filter((line) => line.endsWith("node.intentClear"))).toHaveLength(1);
    expect(steady?.filter((line) => line.endsWith("shard.failed")).length).toBeGreaterThan(0);
    expect(ahead).toEqual(steady);
    // Timestamps advance at nearly the pace of the monotonic clock until they are correct again.
    const inTens = (line: string): string => line.replace(/^(\d)(?=\d)\d/, "$1x");
    expect(back?.map(inTens)).toEqual(steady?.map(inTens));
  });

  it("does not shorten a node's planned restart window, even across leader changes", async () => {
    const harness = await LeaderFixture.start({ capable: 1 });
    const { clock, plane } = harness;
    plane.useClock(clock);
    const isAnnounced = (): boolean => plane.fixture.state.intents.size === 1;
    const expiresAtMs = plane.nowMs() + 40 * secondMs;
    await harness.propose(intentSet("n1", { ...restart, expiresAtMs }));
    await clock.advance(20 * secondMs);
    clock.wallOffsetMs = hourMs;
    await harness.createIndex("logs", {});
    // The clock of the next leader is right, and that of the one after it an hour late.
    for (const aheadMs of [0, -hourMs]) {
      plane.setLeading(false);
      clock.wallOffsetMs = aheadMs;
      plane.setLeading(true);
      await clock.advance(15 * secondMs);
      expect(isAnnounced()).toBe(true);
    }
    await clock.advance(25 * secondMs);
    expect(isAnnounced()).toBe(true);
    await clock.advance(2 * secondMs);
    expect(isAnnounced()).toBe(false);
  });
});
