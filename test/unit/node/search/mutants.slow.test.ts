import { execFile } from "node:child_process";
import { expect, it } from "vitest";
import { blockMutants } from "./model/mutants.js";

const program = ["--import", "./test/support/ts-imports.mjs", "test/unit/node/search/model/run.ts"];

it.each(blockMutants)(
  "the comparison with a plain scan detects the mutant $name",
  async ({ name }) => {
    const output = await new Promise((resolve) => {
      execFile(process.execPath, [...program, "0", "11", name], (_, stdout, stderr) => {
        resolve(stdout + stderr);
      });
    });
    expect(output).toMatch(/^seed \d+ differs/);
  },
  120_000,
);
