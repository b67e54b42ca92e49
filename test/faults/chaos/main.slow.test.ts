/** A run that fails early can leave a browser or a socket open. CI would wait for it forever. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { execPath } from "node:process";

import { expect, it } from "vitest";

import { root } from "../../ci/test-files.js";
import { usage } from "./options.js";

const withOpenTimer = [
  ...["--import", join(root, "test/support/ts-imports.mjs")],
  ...["--import", "data:text/javascript,setInterval(() => {}, 1000)"],
  join(import.meta.dirname, "main.ts"),
];
const options = { encoding: "utf8", timeout: 30_000 } as const;

it("exits after a failure, even if something is still open", { timeout: 60_000 }, () => {
  const args = [...withOpenTimer, "--no-such-flag"];
  const { error, status, stderr } = spawnSync(execPath, args, options);
  expect(stderr).toContain("--no-such-flag");
  expect({ error, status }).toEqual({ error: undefined, status: 64 });
});

it("gives a slow reader the end of its output before it exits", { timeout: 60_000 }, () => {
  // The error repeats the flag, which is larger than a pipe's buffer.
  const flag = `--${"x".repeat(100_000)}`;
  const slowPipe = '"$@" 2>&1 | { dd bs=1 count=1; sleep 1; cat; }';
  const args = ["-c", slowPipe, "sh", execPath, ...withOpenTimer, flag];
  const { stdout } = spawnSync("sh", args, options);
  expect(stdout.length).toBeGreaterThan(flag.length);
  expect(stdout.slice(-usage.length - 1)).toBe(`${usage}\n`);
});
