/**
 * `npm run upgrade -- --from COMMIT|FOLDER`: a cluster of a released build is upgraded to this one,
 * one member after the other, and taken back again, while clients write and read through every
 * member. Each mixed cluster loses its leader, so that both builds elect each other's members.
 * `--from all` does so for every release of which data directories are kept. `--data-nodes`
 * replaces the data nodes of a cluster instead, while clients write documents to new indices.
 * `--moving` upgrades clusters that are in the middle of a move between Raft and Kubernetes.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";

import { builtProgram } from "./build.js";
import { upgradeMoves } from "./moving.js";
import { rollNodes } from "./node-rolling.js";
import { rollThrough, type RollingOptions } from "./rolling.js";

const usage =
  "usage: npm run upgrade -- --from COMMIT|FOLDER|all [--data-nodes | --moving] [--steady SECONDS]";
const fixtures = fileURLToPath(new URL("../../fixtures", import.meta.url));
const usageExitCode = 64;
const steadySecondsMax = 3600;

const undo: (() => void)[] = [];
process.on("exit", () => {
  for (const one of undo.reverse()) one();
});
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => process.exit(128 + constants.signals[signal]));
}
process.exitCode = await main(process.argv.slice(2));

async function main(args: readonly string[]): Promise<number> {
  const options = read(args);
  if (options === undefined) {
    console.error(usage);
    return usageExitCode;
  }
  const { from, steadySeconds, roll } = options;
  const steadyMs = steadySeconds * 1000;
  if (from !== "all") {
    const isGood = await rollFrom(from, { roll, steadyMs, say: print });
    print(isGood ? "upgrade: passed" : "upgrade: FAILED");
    return isGood ? 0 : 1;
  }
  let failedCount = 0;
  for (const commit of releases()) {
    const lines: string[] = [];
    const startMs = performance.now();
    const isGood = await rollFrom(commit, { roll, steadyMs, say: (line) => lines.push(line) });
    if (!isGood) for (const line of lines) print(line);
    failedCount += isGood ? 0 : 1;
    const seconds = Math.round((performance.now() - startMs) / 1000);
    print(`upgrade from ${commit}: ${isGood ? "passed" : "FAILED"} in ${String(seconds)} s`);
  }
  return failedCount === 0 ? 0 : 1;
}

/** Upgrades a cluster of another build. Returns true if nothing failed. */
async function rollFrom(
  from: string,
  { roll, steadyMs, say }: Pick<RollingOptions, "steadyMs" | "say"> & Pick<Options, "roll">,
): Promise<boolean> {
  const directory = mkdtempSync(join(tmpdir(), "quidditch-upgrade-"));
  const remove = (): void => {
    rmSync(directory, { recursive: true, force: true });
  };
  undo.push(remove);
  try {
    const oldProgram = builtProgram(from, directory);
    const onExit = (one: () => void): number => undo.push(one);
    const problems = await roll({ oldProgram, steadyMs, say, onExit });
    for (const problem of problems) say(`PROBLEM: ${problem}`);
    return problems.length === 0;
  } catch (thrown) {
    say(thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown));
    return false;
  } finally {
    remove();
  }
}

/** Commits of which data directories are kept, the oldest first. */
function releases(): readonly string[] {
  const folders = readdirSync(fixtures, { withFileTypes: true });
  const names = folders.filter((one) => one.isDirectory()).map(({ name }) => name);
  const sorted = spawnSync("git", ["rev-list", "--no-walk=sorted", "--reverse", ...names, "--"], {
    cwd: fixtures,
    encoding: "utf8",
  });
  if (sorted.status !== 0) throw new Error(`the clone lacks a release: ${sorted.stderr}`);
  const commits = sorted.stdout.trim().split("\n");
  return commits.map((commit) => names.find((name) => commit.startsWith(name)) ?? commit);
}

function print(line: string): void {
  console.log(line);
}

interface Options {
  readonly from: string;
  readonly steadySeconds: number;
  readonly roll: typeof rollThrough;
}

function read(args: readonly string[]): Options | undefined {
  try {
    const { values } = parseArgs({
      args: [...args],
      options: {
        from: { type: "string" },
        "data-nodes": { type: "boolean", default: false },
        moving: { type: "boolean", default: false },
        steady: { type: "string", default: "3" },
      },
    });
    const steadySeconds = Number(values.steady);
    const isValid = steadySeconds > 0 && steadySeconds <= steadySecondsMax;
    const rolling = values["data-nodes"] ? rollNodes : rollThrough;
    const roll = values.moving ? upgradeMoves : rolling;
    return values.from && isValid ? { from: values.from, steadySeconds, roll } : undefined;
  } catch (thrown) {
    console.error(String(thrown));
    return undefined;
  }
}
