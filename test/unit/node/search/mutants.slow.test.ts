import { execFile } from "node:child_process";
import { expect, it } from "vitest";
import { blockMutants } from "./model/mutants.js";

const program = ["--import", "./test/support/ts-imports.mjs", "test/unit/node/search/model/run.ts"];
/** Only a late seed detects these mutants. The earlier seeds would use up the time limit. */
const firstSeeds = new Map([
  ["keeps-moved-documents", 9],
  ["loses-misfits-beside-digits", 4],
  ["takes-all-digits-for-numbers", 10],
]);

it.each(blockMutants)(
  "the comparison with a plain scan detects the mutant $name",
  async ({ name }) => {
    const seeds = [String(firstSeeds.get(name) ?? 0), "11"];
    const output = await new Promise((resolve) => {
      execFile(process.execPath, [...program, ...seeds, name], (_, stdout, stderr) => {
        resolve(stdout + stderr);
      });
    });
    expect(output).toMatch(/^seed \d+ differs/);
  },
  120_000,
);
