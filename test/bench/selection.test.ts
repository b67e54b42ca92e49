/** Tests which benchmarks a command selects, and when their run fails. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "vitest";

import { type Benchmark, benchmarks } from "./benchmarks.js";
import { Lifetime } from "./lifetime.js";
import { type Outcome, runBenchmarks, selectedBy } from "./selection.js";

const defaults = { rounds: undefined, hasBaseline: false };

describe("the selection of benchmarks", () => {
  it("has each benchmark in `all`, with its own number of rounds", () => {
    const selected = selectedBy("all", defaults).map(({ name, rounds }) => [name, rounds]);
    expect(selected).toEqual([...benchmarks].map(([name, one]) => [name, one.defaultRounds]));
  });

  it("can name each benchmark that a file in test/bench exports", () => {
    const folder = import.meta.dirname;
    const exported = readdirSync(folder)
      .filter((file) => file.endsWith(".ts") && !file.endsWith(".test.ts"))
      .map((file) => readFileSync(join(folder, file), "utf8"))
      .flatMap((text) => text.match(/(?<=export async function )bench\w+/g) ?? []);
    expect(exported).toContain("benchWrite");
    expect([...benchmarks.values()].map(({ run }) => run.name)).toEqual(
      expect.arrayContaining(exported),
    );
  });

  it("lets a missed bar fail only a benchmark that was named", () => {
    const failing = (wanted: string): string[] =>
      selectedBy(wanted, defaults).flatMap(({ name, benchmark }) =>
        benchmark.failsBelowBars === true ? name : [],
      );
    expect([failing("stalls"), failing("all")]).toEqual([["stalls"], []]);
  });
});

describe("a run of several benchmarks", () => {
  const missed: Benchmark["run"] = () =>
    Promise.resolve({ lines: [], verdicts: [{ bar: "fast", measured: "slow", met: false }] });

  function outcomeOf(...all: Omit<Benchmark, "defaultRounds">[]): Promise<Outcome> {
    const selections = all.map((one, at) => {
      return { name: `b${at}`, benchmark: { ...one, defaultRounds: 1 }, rounds: 1 };
    });
    const run = { isQuick: true, isUpdate: false, lifetime: new Lifetime(), say: () => undefined };
    return runBenchmarks(selections, run);
  }

  it("fails if one throws, and still runs the next", async () => {
    const failing = { run: () => Promise.reject(new Error("a call failed")) };
    const { hasFailed, lines, verdicts } = await outcomeOf(failing, { run: missed });
    expect(hasFailed).toBe(true);
    expect(lines.join("\n")).toContain("a call failed");
    expect(verdicts.map(({ bar }) => bar)).toEqual(["b0", "fast"]);
  });

  it("keeps the earlier results if the cleanup of a benchmark fails", async () => {
    const stuck: Benchmark["run"] = (run) => {
      run.lifetime.add({ close: () => Promise.reject(new Error("busy")) });
      return missed(run);
    };
    const { hasFailed, verdicts } = await outcomeOf({ run: missed }, { run: stuck });
    expect(hasFailed).toBe(true);
    expect(verdicts.map(({ bar }) => bar)).toEqual(["fast", "b1"]);
  });

  it.each([true, false])("obeys failsBelowBars: %s for a missed bar", async (failsBelowBars) => {
    expect((await outcomeOf({ run: missed, failsBelowBars })).hasFailed).toBe(failsBelowBars);
  });
});
