import { expect, it } from "vitest";
import { mutate, sourceOf } from "../../../sim/mutants/mutant.js";
import { blockMutants } from "./model/mutants.js";
import { describeHistories } from "./histories.suite.js";

describeHistories([0]);

it.each(blockMutants)("the mutant $name applies to the present source", (mutant) => {
  expect(mutate(mutant, sourceOf(mutant))).not.toHaveProperty("problem");
});
