/**
 * `npm run pods [-- [--slow] [--share=K/N] SCENARIO...]` runs the chart on a real Kubernetes with
 * one node. Needs root. With --slow, each new master or data node needs a minute to start. --share
 * selects the K-th of N parts of the scenarios.
 */
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { builtCheckout } from "../../compatibility/upgrade/build.js";

const root = join(import.meta.dirname, "../../..");
const skippedExit = 77;

if (process.getuid?.() !== 0 || !existsSync("/sys/fs/cgroup/memory")) {
  process.stdout.write("skipped: npm run pods needs root and cgroup v1\n");
  process.exit(skippedExit);
}
const directory = mkdtempSync(join(tmpdir(), "quidditch-pods-"));

function cluster(verb: string, ...command: readonly string[]): boolean {
  const script = join(root, "test/support/kubernetes/cluster.sh");
  const options = { cwd: root, stdio: "inherit" } as const;
  return spawnSync(script, [verb, directory, ...command], options).status === 0;
}

// Ctrl-C ends only the running step, so that the cluster is always stopped.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => undefined);
const scenarios = [...process.execArgv, join(root, "test/e2e/pods/scenarios.ts")];
const given = process.argv.slice(2);
const names = given.filter((word) => !word.startsWith("-"));
const needsEarlier = names.length === 0 || names.some((name) => name.startsWith("from-0.5"));
const earlier = needsEarlier ? builtCheckout("5c680e8", directory) : undefined;
if (earlier !== undefined) given.push(`--earlier-chart=${earlier}/config/kubernetes`);
const hasPassed =
  cluster("start") &&
  (earlier === undefined || cluster("load", earlier)) &&
  cluster("run", process.execPath, ...scenarios, ...given);
cluster("stop");
if (hasPassed) rmSync(directory, { recursive: true });
else process.stdout.write(`the logs of Kubernetes and of the pods are in ${directory}/log\n`);
process.exit(hasPassed ? 0 : 1);
