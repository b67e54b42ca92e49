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
    "is deterministic and finds no violation under random faults (--mode $name --seed $seed)",
    async ({ name, seed }) => {
      const report = await runSeed(seed, { dropped: new Set(), isTwice: true, mode: modes[name] });
      expect(report.violation).toBeUndefined();
      expect(report.eventsCount).toBeGreaterThan(100);
    },
    120_000,
  );

  it.each(["move", "disaster"] as const)(
    "covers migrations of the cluster state between Raft and Kubernetes storage (--mode %s)",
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

  it("finds no violation if a node creates a replica after the master has marked it as failed (seed 410126569)", async () => {
    expect((await modes.raft.simulate(410126569, new Set())).violation).toBeUndefined();
  }, 60_000);

  it("finds no violation if a node creates a replica after the master has cancelled its allocation (seed 424)", async () => {
    expect((await modes.raft.simulate(424, new Set())).violation).toBeUndefined();
  });

  it.each([
    ["a node creates a shard copy after the index was deleted", "raft", 435269507],
    ["a re-registered node creates a shard copy that has already failed", "raft", 435269292],
    ["a leader is re-elected between two checks for lost masters", "lost-masters", 51180654],
    ["a lagging master rewrites the Kubernetes log after an etcd restore", "disaster", 142826166],
    ["a lagging master recreates a log that was deleted from Kubernetes", "disaster", 142826252],
    ["a migration to Kubernetes crashes after overwriting an old log there", "move", 471230514],
  ] as const)(
    "finds no violation if %s (--mode %s --seed %i)",
    async (_, name, seed) => {
      expect((await modes[name].simulate(seed, new Set())).violation).toBeUndefined();
    },
    60_000,
  );

  // 971: an empty disk meets only a member without spares. 983: members change on a full disk.
  it.each([971, 983])("finds no violation if masters are lost (seed %i)", async (seed) => {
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
  it("numbers its items consecutively from 1", () => {
    const numbers = numbersOf(drawPlan(3, drawConfig(3)));
    expect(numbers).toEqual(numbers.map((_, at) => at + 1));
    expect(numbers.length).toBeGreaterThan(20);
  });

  it("keeps the other items unchanged if some items are dropped", () => {
    const plan = drawPlan(3, drawConfig(3));
    const rest = without(plan, new Set([1, 5]));
    expect(numbersOf(rest)).toEqual(numbersOf(plan).filter((no) => no !== 1 && no !== 5));
    expect(rest.requests).toEqual(plan.requests.filter(({ no }) => no !== 5));
  });
});
