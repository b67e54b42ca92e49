/** The time that is stamped on entries after a clock ran ahead and was corrected. */
import { afterEach, describe, expect, it } from "vitest";
import { ClusterTime } from "../../../../../src/master/cluster/machine/machine.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { indexCreate, intentSet } from "../../../../support/state/commands.js";

const dayMs = 24 * 3_600_000;
const minuteMs = 60_000;

describe("the clock that stamps log entries", () => {
  it("equals the wall clock if the last log timestamp is in the past", () => {
    const clock = new VirtualClock();
    const machine = { state: { timeMs: clock.wallMs() - minuteMs } };
    const time = new ClusterTime(clock, machine);
    clock.advanceSync(500);
    expect(time.nowMs()).toBe(clock.wallMs());
  });

  it("advances from the last log timestamp if that timestamp is in the future", () => {
    const clock = new VirtualClock();
    const machine = { state: { timeMs: 0 } };
    const time = new ClusterTime(clock, machine);
    const stampedMs = clock.wallMs() + dayMs;
    machine.state.timeMs = stampedMs;
    time.update();
    clock.advanceSync(minuteMs);
    expect(time.nowMs()).toBe(stampedMs + 0.96 * minuteMs);
    clock.advanceSync(25 * dayMs);
    expect(time.nowMs()).toBe(clock.wallMs());
    clock.wallOffsetMs = 2 * dayMs;
    expect(time.nowMs()).toBe(clock.wallMs());
  });
});

describe("the time limit that an operator sets for a node's restart", () => {
  let cluster: SimCluster;
  afterEach(() => cluster.close());

  it("is not shortened after the leader's clock jumps forward and back", async () => {
    cluster = await SimCluster.formed({ size: 1 });
    const plane = cluster.plane(0);
    const options = { origin: "test", budgetMs: 8000 };
    cluster.clock.wallOffsetMs = dayMs;
    await cluster.settle(plane.propose(indexCreate("a"), options));
    cluster.clock.wallOffsetMs = 0;
    const expiresAtMs = plane.nowMs() + 20 * minuteMs;
    const intent = intentSet("n1", { intent: "restart", expiresAtMs });
    expect((await cluster.settle(plane.propose(intent, options))).result).toMatchObject({
      ok: true,
    });
    const [set] = [...plane.local().state.intents.values()];
    expect(expiresAtMs - (set?.sinceMs ?? 0)).toBeGreaterThan(19 * minuteMs);
    expect(expiresAtMs - (set?.sinceMs ?? 0)).toBeLessThanOrEqual(20 * minuteMs);
    expect(cluster.logFields.map(({ event }) => event)).not.toContain("time-ahead");
    await cluster.stop(0);
    await cluster.restart(0);
    await cluster.leader();
    expect(cluster.logFields.map(({ event }) => event)).toContain("time-ahead");
  });
});
