/** Runs the named scenarios, or all, on the Kubernetes node. main.ts describes the arguments. */
import assert from "node:assert/strict";
import { inspect, parseArgs } from "node:util";

import { dataScenarios } from "./data-scenarios.js";
import { deleteNamespace, install } from "./installation.js";
import { lifeScenarios } from "./life-scenarios.js";
import type { Observed } from "./load.js";
import { skippedProcedures } from "./manual.js";
import { masterScenarios } from "./master-scenarios.js";
import { adminCredentials, attempt, run } from "./release.js";

const { values, positionals } = parseArgs({
  options: {
    slow: { type: "boolean" },
    share: { type: "string", default: "1/1" },
    "earlier-chart": { type: "string", default: "" },
  },
  allowPositionals: true,
});
const installed = { ...dataScenarios, ...masterScenarios };
const fresh = lifeScenarios(values["earlier-chart"]);
const known = Object.keys({ ...installed, ...fresh });
const [share = NaN, sharesCount = NaN] = values.share.split("/").map(Number);
const names = (positionals.length === 0 ? known : positionals).filter(
  (_, at) => at % sharesCount === share - 1,
);
const isNamed = ([name]: readonly [string, unknown]): boolean => names.includes(name);

async function play(name: string, scenario: () => Promise<Observed | undefined>): Promise<void> {
  const startMs = performance.now();
  const { writesCount, longestWriteMs = 0, longestChangeMs } = (await scenario()) ?? {};
  const parts = [
    `${name}: passed in ${Math.round((performance.now() - startMs) / 1000)} s`,
    writesCount && `${writesCount} writes, ${Math.round(longestWriteMs)} ms at most`,
    longestChangeMs && `a connected client waited ${Math.round(longestChangeMs)} ms at most`,
  ];
  process.stdout.write(`${parts.filter(Boolean).join("; ")}\n`);
}

async function playAll(): Promise<void> {
  const unknown = positionals.find((name) => !known.includes(name));
  assert.equal(unknown, undefined, `the scenarios are ${known.join(", ")}`);
  assert.notEqual(names.length, 0, "--share takes a part and the number of parts, such as 2/4");
  await run("kubectl label node node1 topology.kubernetes.io/zone=north --overwrite");
  if (values.slow) await run("kubectl apply -f test/support/kubernetes/slow-pods.yaml");
  const chosen = Object.entries(installed).filter(isNamed);
  if (chosen.length > 0) await play("install", () => deleteNamespace().then(() => install()));
  for (const [name, scenario] of chosen) {
    await play(name, async () => scenario(await adminCredentials()));
  }
  for (const [name, scenario] of Object.entries(fresh).filter(isNamed)) {
    await play(name, () => deleteNamespace().then(scenario));
  }
  if (known.every((name) => names.includes(name))) assert.deepEqual(skippedProcedures(), []);
}

try {
  await playAll();
} catch (error) {
  const { output } = await attempt(
    "kubectl -n search get pods,jobs; kubectl -n search logs job/quidditch-change-masters",
  );
  process.stdout.write(`${inspect(error)}\n${output}`);
  process.exit(1);
}
process.exit(0);
