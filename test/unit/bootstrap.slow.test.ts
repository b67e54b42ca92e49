/** `npm start` and `npm test` in a folder where small programs replace the demo and vitest. */
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { createHash } from "node:crypto";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";

import { eventually } from "../support/processes.js";

const source = fileURLToPath(new URL("../../src/bootstrap.mjs", import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "quidditch-start-"));

/** Writes its process ID and that of bootstrap.mjs, and stops as the demo does. */
const demo = `
  const stop = () => process.exit();
  for (const event of ["SIGTERM", "SIGHUP", "disconnect"]) process.once(event, stop);
  const ids = process.pid + " " + process.ppid;
  require("node:fs").writeFileSync(process.argv[2] + ".new", ids);
  require("node:fs").renameSync(process.argv[2] + ".new", process.argv[2]);
  setInterval(() => undefined, 1000);`;

function write(name: string, text: string): void {
  mkdirSync(dirname(join(folder, name)), { recursive: true });
  writeFileSync(join(folder, name), text);
}

beforeAll(() => {
  const lock = JSON.stringify({ packages: { "": {} } });
  const scripts = { start: "node src/bootstrap.mjs start" };
  write("package.json", JSON.stringify({ name: "any", version: "1.0.0", scripts }));
  write("package-lock.json", lock);
  write("node_modules/.package-lock.json", lock);
  write("tsconfig.json", "{}");
  write("dist/tools/demo/main.js", demo);
  const printed = "process.env.TEST_RUN, ...process.argv.slice(2)";
  write("node_modules/vitest/vitest.mjs", `console.log(${printed});`);
  mkdirSync(join(folder, "src"));
  mkdirSync(join(folder, "proto"));
  cpSync(source, join(folder, "src/bootstrap.mjs"));
  const node = join(folder, `node_modules/node-linux-${process.arch}/bin/node`);
  mkdirSync(dirname(node), { recursive: true });
  symlinkSync(process.execPath, node);
  // With this stamp, nothing is built.
  const hash = createHash("sha256");
  for (const name of ["package-lock.json", "src/bootstrap.mjs", "tsconfig.json"]) {
    const content = readFileSync(join(folder, name));
    hash.update(`${name}\0${String(content.length)}\0`).update(content);
  }
  write("dist/.stamp", hash.digest("hex"));
});

afterAll(() => {
  rmSync(folder, { recursive: true });
});

function isAlive(pid: number): boolean {
  try {
    // A process that ended and was not waited for has no command line.
    return readFileSync(`/proc/${String(pid)}/cmdline`).length > 0;
  } catch {
    return false;
  }
}

interface Started {
  readonly npm: ChildProcess;
  readonly demo: number;
  readonly bootstrap: number;
}

async function start(name: string): Promise<Started> {
  const file = join(folder, name);
  const npm = spawn("npm", ["start", "--", file], { cwd: folder, stdio: "ignore", detached: true });
  const ids = await eventually("the demo runs", () => {
    try {
      return readFileSync(file, "utf8").split(" ").map(Number);
    } catch {
      return undefined;
    }
  });
  const [demoId = 0, bootstrap = 0] = ids;
  onTestFinished(() => {
    if (isAlive(demoId)) process.kill(demoId, "SIGKILL");
  });
  return { npm, demo: demoId, bootstrap };
}

it.each<[string, (started: Started) => void]>([
  ["SIGTERM to npm", ({ npm }) => npm.kill("SIGTERM")],
  ["SIGHUP to npm", ({ npm }) => npm.kill("SIGHUP")],
  ["SIGHUP to the whole process group", ({ npm }) => process.kill(-(npm.pid ?? 0), "SIGHUP")],
  ["SIGKILL to npm", ({ npm }) => npm.kill("SIGKILL")],
  ["SIGKILL to bootstrap.mjs", ({ bootstrap }) => process.kill(bootstrap, "SIGKILL")],
  ["SIGKILL to the demo", ({ demo: pid }) => process.kill(pid, "SIGKILL")],
])("npm start, which runs a demo cluster, leaves no process behind after %s", async (name, end) => {
  const started = await start(name.replaceAll(" ", "-"));
  end(started);
  await eventually("all processes have ended", () =>
    [started.demo, started.bootstrap, started.npm.pid ?? 0].some(isAlive) ? undefined : true,
  );
});

it.each([
  ["runs the fast suite by default", [], "fast run"],
  ["passes an option on to vitest", ["--reporter=dot"], "fast run --reporter=dot"],
  [
    "--long runs the long test suite with the given file filter",
    ["--long", "forecast"],
    "long run forecast",
  ],
  [
    "--all passes further options on to vitest",
    ["--all", "--reporter=dot"],
    "all run --reporter=dot",
  ],
  [
    "runs only the named file if it is given a path",
    ["test/e2e/masters.slow.test.ts"],
    "long run test/e2e/masters.slow.test.ts",
  ],
])("npm test %s", (_, args, expected) => {
  const command = [join(folder, "src/bootstrap.mjs"), "test", ...args];
  expect(execFileSync(process.execPath, command, { encoding: "utf8" }).trim()).toBe(expected);
});
