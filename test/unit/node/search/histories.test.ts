import { expect, it } from "vitest";
import { mutate, sourceOf } from "../../../sim/mutants/mutant.js";
import { casesCount } from "../../../support/cases.js";
import { checkHistory } from "./model/history.js";
import { blockMutants } from "./model/mutants.js";

const seeds = Array.from({ length: casesCount({ fast: 1, all: 12, long: 400 }) }, (_, at) => at);

it.each(seeds)(
  "searches equal a plain scan after each random change (seed %i)",
  checkHistory,
  120_000,
);

it.each(blockMutants)("the mutant $name applies to the present source", (mutant) => {
  expect(mutate(mutant, sourceOf(mutant))).not.toHaveProperty("problem");
});
