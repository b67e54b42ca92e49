/** test/support/conda-program.sh, with a stand-in for micromamba. */
import { spawnSync, type SpawnSyncReturns } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, expect, it } from "vitest";

const script = fileURLToPath(new URL("../support/conda-program.sh", import.meta.url));
let folder = "";

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "quidditch-conda-"));
  for (const name of ["bash", "cut", "flock", "ln", "mkdir", "rm", "sha256sum"]) {
    const { stdout } = spawnSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" });
    symlinkSync(stdout.trim(), join(folder, name));
  }
});

afterEach(() => {
  rmSync(folder, { recursive: true });
});

/** The stand-in records its arguments, installs a program `tool`, and exits with `status`. */
function provideMicromamba(status: number): void {
  const lines = [
    "#!/bin/sh",
    `echo "$*" >> ${folder}/calls`,
    'while [ "$1" != --prefix ]; do shift; done',
    'mkdir -p "$2/bin" && ln -s /bin/sh "$2/bin/tool"',
    `exit ${String(status)}`,
  ];
  writeFileSync(join(folder, "micromamba"), lines.join("\n"), { mode: 0o755 });
}

function run(...args: readonly string[]): SpawnSyncReturns<string> {
  return spawnSync(script, args, { encoding: "utf8", env: { PATH: folder, HOME: folder } });
}

function calls(): string[] {
  return readFileSync(join(folder, "calls"), "utf8").trim().split("\n");
}

it("conda-program.sh installs each version once, from conda-forge only", () => {
  provideMicromamba(0);
  const paths = ["tools=1", "tools=1", "tools=2"].map((one) => run("tool", one).stdout.trim());
  expect(paths.map((path) => existsSync(path))).toEqual([true, true, true]);
  expect(new Set(paths).size).toBe(2);
  expect(calls().map((call) => call.slice(call.indexOf("--override-channels")))).toEqual([
    "--override-channels --channel conda-forge tools=1",
    "--override-channels --channel conda-forge tools=2",
  ]);
});

it("conda-program.sh repeats an installation that failed halfway", () => {
  provideMicromamba(1);
  expect(run("tool", "tools")).toMatchObject({ status: 1, stdout: "" });
  provideMicromamba(0);
  expect(run("tool", "tools").status).toBe(0);
  expect(calls()).toHaveLength(2);
});

it("conda-program.sh fails if the packages do not contain the program", () => {
  provideMicromamba(0);
  const { status, stderr } = run("other", "tools");
  expect(status).toBe(1);
  expect(stderr).toContain("there is no program other in tools");
});

it("conda-program.sh fails without micromamba", () => {
  const { status, stderr } = run("tool", "tools");
  expect(status).toBe(1);
  expect(stderr).toContain("micromamba is not on the PATH");
});
