/** A process that imports this file first runs with the mutant that `MUTANT` names. */
import { applyMutant } from "../../sim/mutants/mutant.js";
import { mutants } from "./mutants.js";

const mutant = mutants.find(({ name }) => name === globalThis.process.env["MUTANT"]);
if (mutant !== undefined) applyMutant(mutant);
