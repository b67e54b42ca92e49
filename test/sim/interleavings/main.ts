/**
 * `npm run search`: explores all interleavings of moves, cancellations, takeovers and rewrites
 * within the bounds of each scenario. The product is loaded only after a mutant was applied.
 */
import { spawnSync } from "node:child_process";
import { parseArgs } from "node:util";

import { applyMutant } from "../mutants/mutant.js";
import { searchMutants } from "./mutants.js";

const usage = `usage: npm run search -- [SCENARIO...]   explore these scenarios, or all
       npm run search -- --mutants        check that the search finds each known bug
       npm run search -- --mutant NAME    show the shortest counterexample for one bug`;

process.exitCode = await main();

async function main(): Promise<number> {
  const options = {
    mutants: { type: "boolean" },
    mutant: { type: "string" },
    help: { type: "boolean" },
  } as const;
  let parsed;
  try {
    parsed = parseArgs({ options, allowPositionals: true });
  } catch (thrown) {
    return misused(thrown instanceof Error ? thrown.message : String(thrown));
  }
  const { values, positionals } = parsed;
  if (values.help === true) return print(usage, 0);
  if (values.mutants === true) return findMutants();
  if (values.mutant === undefined) return search(positionals);
  const mutant = searchMutants.find(({ name }) => name === values.mutant);
  if (mutant === undefined) return misused(`there is no mutant ${values.mutant}`);
  applyMutant(mutant);
  return search([mutant.scenario]);
}

async function search(names: readonly string[]): Promise<number> {
  const { explore } = await import("./explore.js");
  const { scenarios, startOf } = await import("./scenarios.js");
  const known = scenarios.map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    return misused(`there is no scenario ${unknown}; there are ${known.join(", ")}`);
  const results = scenarios
    .filter(({ name }) => names.length === 0 || names.includes(name))
    .map((scenario) => {
      const { statesCount, stepsCount, violation } = explore(startOf(scenario));
      print(`${scenario.name}: ${String(statesCount)} states, ${String(stepsCount)} steps`);
      if (violation !== undefined)
        print([`violation: ${violation.text}`, ...violation.steps].join("\n  "));
      return violation === undefined;
    });
  return summarize(results);
}

function findMutants(): number {
  const results = searchMutants.map(({ name, violation }) => {
    const args = [...process.execArgv, import.meta.filename, "--mutant", name];
    const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
    const isFound = stdout.includes(`violation: ${violation}\n`);
    print(isFound ? `${name}: ${violation}` : `${name}: NOT FOUND\n${stdout}${stderr}`);
    return isFound;
  });
  return summarize(results);
}

function summarize(results: readonly boolean[]): number {
  const failedCount = results.filter((hasPassed) => !hasPassed).length;
  const text = `${String(results.length - failedCount)} passed, ${String(failedCount)} failed`;
  return print(text, failedCount === 0 ? 0 : 1);
}

function print(text: string, status = 0): number {
  process.stdout.write(`${text}\n`);
  return status;
}

function misused(text: string): number {
  process.stderr.write(`${text}\n${usage}\n`);
  return 64;
}
