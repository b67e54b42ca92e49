/** Compares the warning with real losses in random clusters that fill slowly, or do not. */
import { describe, expect, it } from "vitest";
import { createRandom, type Random } from "../../../../../src/common/base/random.js";
import { DiskModel, gib } from "../../../../support/placement/disk-model.js";
import { hourMs, LossCheckFixture } from "../../../../support/placement/loss-check-fixture.js";

const patienceMs = 900_000;
/** A warning that comes earlier than this before the harm is false. It is twice the forecast. */
const earlyDaysMax = 28;

function between(random: Random, least: number, most: number): number {
  return least + ((most - least) * random.below(1_000)) / 1_000;
}

/** Nodes with disks of different sizes, in three zones or in none, and shards of different sizes. */
class Run {
  readonly random: Random;
  readonly model = new DiskModel();
  /** Lowest level at which a real loss leaves copies unassigned. */
  readonly harmfulLevel: number;
  readonly #losses: string[][] = [];
  readonly #shards: { key: string; bytes: number; pace: number }[] = [];
  readonly #cycle: { share: number; isSaw: boolean; noise: number };

  constructor(seed: number) {
    const random = createRandom(seed);
    this.random = random;
    const hasZones = seed % 2 === 0;
    const zones = hasZones ? ["a", "b", "c"] : ["n"];
    const count = hasZones ? 2 + random.below(2) : 4 + random.below(4);
    if (hasZones)
      this.model.driver.ok({
        kind: "cluster.settings",
        changes: { "cluster.routing.allocation.awareness.attributes": "zone" },
      });
    for (const zone of zones) {
      const nodeIds = Array.from({ length: count }, (_, n) => `${zone}${String(n)}`);
      const traits = hasZones ? { labels: { zone } } : {};
      for (const id of nodeIds) this.model.addNode(id, traits, between(random, 90, 110) * gib);
      this.#losses.push(...nodeIds.map((nodeId) => [nodeId]));
      if (hasZones) this.#losses.unshift(nodeIds);
    }
    this.model.otherBytes = between(random, 0, 10) * gib;
    for (let index = 0; index < 4; index += 1) {
      const replicas = hasZones ? 1 : 1 + random.below(2);
      const [bytes, pace] = [between(random, 0.5, 1.5) * gib, between(random, 0.7, 1.3)];
      for (const key of this.model.addIndex(`i${String(index)}`, 6 + random.below(6), replicas)) {
        this.#shards.push({ key, bytes: bytes * between(random, 0.8, 1.2), pace });
      }
    }
    const [share, noise] = [between(random, 0.02, 0.1), between(random, 0.002, 0.015)];
    this.#cycle = { share, isSaw: random.below(2) === 0, noise };
    this.harmfulLevel = this.#findHarmfulLevel();
  }

  /** Indices grow at different paces. */
  setLevel(level: number): void {
    for (const { key, bytes, pace } of this.#shards)
      this.model.sizes.set(key, bytes * level ** pace);
  }

  /** Returns the factor of the daily cycle and the noise. The cycle peaks at 1. */
  swing(hour: number): number {
    const { share, isSaw, noise } = this.#cycle;
    const depth = isSaw ? (23 - (hour % 24)) / 23 : (1 + Math.cos((hour * Math.PI) / 12)) / 2;
    return (1 - share * depth) * (1 + between(this.random, -noise, noise));
  }

  isLossHarmful(level: number): boolean {
    this.setLevel(level);
    return this.#losses.some((nodeIds) => this.model.unassignedAfterLoss(nodeIds) > 0);
  }

  watch(): LossCheckFixture {
    const { driver } = this.model;
    return new LossCheckFixture({
      view: () => driver.view,
      leaderStats: () => driver.leaderStats,
    });
  }

  async warnsAt(watch: LossCheckFixture, level: number): Promise<boolean> {
    this.setLevel(level);
    const findings = await watch.findingsAfter(hourMs);
    expect(watch.errors).toEqual([]);
    return findings.some(({ severity }) => severity === "warning");
  }

  #findHarmfulLevel(): number {
    let [safe, harmful] = [1, 32];
    while (harmful / safe > 1.01) {
      const level = Math.sqrt(safe * harmful);
      if (this.isLossHarmful(level)) harmful = level;
      else safe = level;
    }
    return harmful;
  }
}

interface Filled {
  /** Days from the first warning to the first day with harm. */
  readonly leadDays: number;
  /** Days for which the warning had lasted without a gap when that day began. */
  readonly steadyDays: number;
}

/** The cluster grows by 0.4 to 1.2 % a day. A real loss is tried at the peak of each day. */
async function fill(seed: number): Promise<Filled> {
  const run = new Run(seed);
  const perDay = between(run.random, 0.004, 0.012);
  const [warned, steady]: number[][] = [[], []];
  let watch = run.watch();
  for (let day = 0; day < 80; day += 1) {
    // In every fourth run, another master becomes the leader.
    if (day === 24 && seed % 4 === 1) watch = run.watch();
    const steadyDays = day - (steady?.[0] ?? day);
    let peak = 0;
    for (let hour = 24 * day; hour < 24 * (day + 1); hour += 1) {
      const level = run.harmfulLevel * (1 + perDay * (hour / 24 - 36)) * run.swing(hour);
      peak = Math.max(peak, level);
      if (await run.warnsAt(watch, level))
        for (const days of [warned, steady]) days?.push(hour / 24);
      else steady?.splice(0);
    }
    if (peak > 0.93 * run.harmfulLevel && run.isLossHarmful(peak)) {
      return { leadDays: day - (warned?.[0] ?? day), steadyDays };
    }
  }
  throw new Error("no loss does harm");
}

/** Shapes of the usage without lasting growth. Their peak is 1. */
const shapes: readonly ((day: number) => number)[] = [
  () => 1,
  // One import.
  (day) => (day < 2.5 ? 0.8 : 1),
  // Less data on weekends.
  (day) => (day % 7 < 5 ? 1 : 0.93),
  // Old data is deleted.
  (day) => 1 - 0.005 * day,
];

/** The peaks stay 5 to 15 % below the harm for 16 days. Returns true if there was a warning. */
async function stay(seed: number): Promise<boolean> {
  const run = new Run(seed);
  const top = run.harmfulLevel * between(run.random, 0.85, 0.95);
  const shape = shapes[Math.floor(seed / 2) % shapes.length] ?? (() => 1);
  const watch = run.watch();
  let [peak, hasWarned] = [0, false];
  for (let hour = 0; hour < 16 * 24; hour += 1) {
    const level = top * shape(hour / 24) * run.swing(hour);
    peak = Math.max(peak, level);
    if (await run.warnsAt(watch, level)) hasWarned = true;
  }
  expect(run.isLossHarmful(peak)).toBe(false);
  return hasWarned;
}

export function describeGrowth(seeds: readonly number[]): void {
  describe("the early warning about too little disk space to survive an outage", () => {
    it(
      `stays on for at least a day before the shortage in each of ${seeds.length} random clusters with growing data`,
      async () => {
        const runs: Filled[] = [];
        for (const seed of seeds) runs.push(await fill(seed));
        expect(runs.filter(({ steadyDays }) => steadyDays < 1)).toEqual([]);
        expect(runs.filter(({ leadDays }) => leadDays > earlyDaysMax).length).toBeLessThanOrEqual(
          1,
        );
      },
      patienceMs,
    );
  });
}

export function describeFalseAlarms(seeds: readonly number[]): void {
  describe("the early warning about too little disk space to survive an outage", () => {
    it(
      `is a false alarm in at most one of ${seeds.length} random clusters with enough space`,
      async () => {
        const warned: number[] = [];
        for (const seed of seeds) if (await stay(seed)) warned.push(seed);
        expect(warned.length).toBeLessThanOrEqual(1);
      },
      patienceMs,
    );
  });
}
