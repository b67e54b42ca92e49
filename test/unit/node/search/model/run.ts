/**
 * Checks the histories of a range of seeds, and prints the first difference.
 *
 *     npx node --import ./test/support/ts-imports.mjs test/unit/node/search/model/run.ts FIRST LAST [MUTANT]
 */
import { AssertionError } from "node:assert";
import { assertDefined } from "../../../../../src/common/base/assert.js";
import { applyMutant } from "../../../../sim/mutants/mutant.js";
import { blockMutants } from "./mutants.js";

const [first, last, name] = process.argv.slice(2);
if (name !== undefined)
  applyMutant(
    assertDefined(
      blockMutants.find((one) => one.name === name),
      "the mutant exists",
    ),
  );
const { checkHistory } = await import("./history.js");
const { checkPhases } = await import("./phases.js");
let seed = Number(first);
try {
  for (; seed <= Number(last); seed++) {
    await checkPhases(seed);
    checkHistory(seed);
  }
} catch (error) {
  if (!(error instanceof AssertionError)) throw error;
  process.stdout.write(`seed ${seed} differs: ${error.message}\n`);
  process.exitCode = 1;
}
