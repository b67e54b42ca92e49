/** The mutants and the batches that `.ci/run` gives to the simulator. */
import { describe, expect, it } from "vitest";

import { modeNames } from "../sim/mode.js";
import { modes } from "../sim/modes.js";
import { selectMutants } from "../sim/mutant-selection.js";
import { requiredIn, smallBatches } from "../sim/small-batches.js";
import { longParts, seedsCounts } from "./plans.js";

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
    const words = [...longParts().values()].flat().flatMap((step) => step.commands.flat());
    const shares = words.flatMap((word, at) => {
      const [number = 0, count = 0] = word.split("/").map(Number);
      return words[at - 1] === "--share" ? namesOf({ share: { number, count } }) : [];
    });
    expect(shares.sort()).toEqual(all);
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
  const { all, long } = seedsCounts[name];

  it("require most events in --all, and all events in the long run", () => {
    expect(requiredIn(mode, all).length).toBeGreaterThan(mode.required.length / 2);
    expect(requiredIn(mode, long)).toEqual(mode.required);
    expect(requiredIn(mode, 5)).toEqual([]);
  });

  it("call only required events rare", () => {
    expect(mode.required).toEqual(expect.arrayContaining([...smallBatches[name].rare]));
  });
});
