/** A sample of seeds: each passes every check, and two runs of it are the same run. */
import { describe, expect, it } from "vitest";

import { runSeed } from "../../sim/batch.js";
import { drawConfig } from "../../sim/config.js";
import { modeNames } from "../../sim/mode.js";
import { modes } from "../../sim/modes.js";
import { drawPlan, numbersOf, without } from "../../sim/plan.js";
import { casesCount } from "../../support/cases.js";

/** CI also runs `npm run sim`, which has hundreds of seeds and repeats every tenth. */
const seedsCount = casesCount({ all: 1, long: 60 });
const runs = modeNames.flatMap((name) =>
  Array.from({ length: seedsCount }, (_, seed) => ({ name, seed })),
);

describe("the simulator", () => {
  it.each(runs)(
    "reproducibly passes a run with random faults (--mode $name --seed $seed)",
    async ({ name, seed }) => {
      const report = await runSeed(seed, { dropped: new Set(), isTwice: true, mode: modes[name] });
      expect(report.violation).toBeUndefined();
      expect(report.eventsCount).toBeGreaterThan(100);
    },
    120_000,
  );

  it.each(["move", "disaster"] as const)(
    "migrates the cluster state from Raft to Kubernetes storage and back (--mode %s)",
    async (name) => {
      const seen = new Set<string>();
      for (const seed of [1, 2, 3, 5, 6, 8]) {
        const { violation, counts } = await modes[name].simulate(seed, new Set());
        expect(violation).toBeUndefined();
        for (const event of counts.keys()) seen.add(event);
      }
      expect(seen).toContain("cluster moved to kubernetes");
      expect(seen).toContain("cluster moved to raft");
    },
    60_000,
  );

  it("covers Helm upgrades that change the masters' storage backend and count", async () => {
    const seen = new Set<string>();
    for (const seed of [1, 2, 3, 4]) {
      const { violation, counts } = await modes.chart.simulate(seed, new Set());
      expect(violation).toBeUndefined();
      for (const event of counts.keys()) seen.add(event);
    }
    for (const side of ["raft", "kubernetes"]) expect(seen).toContain(`cluster moved to ${side}`);
    for (const verb of ["adding", "removing"]) expect(seen).toContain(`Job: ${verb} the member`);
  }, 60_000);

  it("passes a run in which a node creates a replica that is already marked as failed (seed 410126569)", async () => {
    expect((await modes.raft.simulate(410126569, new Set())).violation).toBeUndefined();
  }, 60_000);

  it("passes a run in which a node creates a replica whose allocation was cancelled (seed 424)", async () => {
    expect((await modes.raft.simulate(424, new Set())).violation).toBeUndefined();
  });

  it.each([
    ["a node creates a shard copy after the index was deleted", "raft", 435269507],
    ["a rejoined node acts on an outdated shard assignment", "raft", 435269292],
    ["a leader is re-elected between two health checks of the masters", "lost-masters", 51180654],
    [
      "a lagging master rebuilds the stored cluster state after an etcd restore",
      "disaster",
      142826166,
    ],
    ["a lagging master recreates a log that was deleted from Kubernetes", "disaster", 142826252],
    ["a master crashes while migrating the cluster state to Kubernetes", "move", 471230514],
  ] as const)(
    "passes a run in which %s (--mode %s --seed %i)",
    async (_, name, seed) => {
      expect((await modes[name].simulate(seed, new Set())).violation).toBeUndefined();
    },
    60_000,
  );

  // 971: an empty disk meets only a member without spares. 983: members change on a full disk.
  it.each([971, 983])("passes a run in which masters are lost (seed %i)", async (seed) => {
    const { violation } = await modes["lost-masters"].simulate(seed, new Set());
    expect(violation).toBeUndefined();
  });

  it("produces a different event trace if the seed changes or faults are omitted", async () => {
    const all = await runSeed(1, { dropped: new Set(), isTwice: false });
    const other = await runSeed(2, { dropped: new Set(), isTwice: false });
    const some = await runSeed(1, { dropped: new Set([1, 2, 3]), isTwice: false });
    expect(new Set([all.traceHash, other.traceHash, some.traceHash]).size).toBe(3);
  }, 60_000);
});

describe("the simulator's plan of faults and requests", () => {
  it("numbers its steps consecutively from 1", () => {
    const numbers = numbersOf(drawPlan(3, drawConfig(3)));
    expect(numbers).toEqual(numbers.map((_, at) => at + 1));
    expect(numbers.length).toBeGreaterThan(20);
  });

  it("can drop steps without changing the remaining steps", () => {
    const plan = drawPlan(3, drawConfig(3));
    const rest = without(plan, new Set([1, 5]));
    expect(numbersOf(rest)).toEqual(numbersOf(plan).filter((no) => no !== 1 && no !== 5));
    expect(rest.requests).toEqual(plan.requests.filter(({ no }) => no !== 5));
  });
});
