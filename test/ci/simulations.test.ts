/** The mutants and the batches that `.ci/run` gives to the simulator. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";

import { modeNames } from "../sim/mode.js";
import { modes } from "../sim/modes.js";
import { selectMutants } from "../sim/mutant-selection.js";
import { requiredIn, smallBatches } from "../sim/small-batches.js";

const program = fileURLToPath(new URL("../../.ci/run", import.meta.url));
const script = readFileSync(program, "utf8");

function namesOf(options: Partial<Parameters<typeof selectMutants>[0]>): string[] {
  const defaults = {
    mode: "raft",
    mutant: undefined,
    sample: undefined,
    share: undefined,
  } as const;
  const tasks = selectMutants({ ...defaults, ...options });
  return tasks.map(({ mutant, mode }) => `${mode} ${mutant.name}`);
}

describe("the mutants in CI", () => {
  const all = modeNames.flatMap((mode) => namesOf({ mode })).sort();

  it("are each in exactly one long part", () => {
    const parts = spawnSync(program, ["--parts"], { encoding: "utf8" }).stdout;
    const numbers = [...parts.matchAll(/^mutants-(\d+)$/gm)].map(([, number]) => Number(number));
    const shares = numbers.map((number) => namesOf({ share: { number, count: numbers.length } }));
    expect(shares.flat().sort()).toEqual(all);
  });

  it("have an order that depends only on the commit", () => {
    const order = namesOf({ sample: "4c044e7" });
    expect(namesOf({ sample: "4c044e7" })).toEqual(order);
    expect(namesOf({ sample: "5c680e8" }).slice(0, 5)).not.toEqual(order.slice(0, 5));
    expect(order.toSorted()).toEqual(all);
  });
});

describe.each(modeNames)("the batches of the mode %s", (name) => {
  const mode = modes[name];
  const seedsFrom = (first: string): number =>
    Number(new RegExp(`simulate ${name} ${first} (\\d+) `).exec(script)?.[1]);

  it("require most events on a push, and all events in the long run", () => {
    expect(requiredIn(mode, seedsFrom("1")).length).toBeGreaterThan(mode.required.length / 2);
    expect(requiredIn(mode, seedsFrom("random"))).toEqual(mode.required);
    expect(requiredIn(mode, 5)).toEqual([]);
  });

  it("call only required events rare", () => {
    expect(mode.required).toEqual(expect.arrayContaining([...smallBatches[name].rare]));
  });
});
