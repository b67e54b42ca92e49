/** A process ends with its code though a thread of it stands still in a call to a file. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";

import { exitCode } from "../../../src/base/errors.js";
import { scratchDirectory } from "../../support/storage/scratch.js";

it("does not wait for a call that never returns", () => {
  const pipe = join(scratchDirectory(), "pipe");
  expect(spawnSync("mkfifo", [pipe]).status).toBe(0);
  // Opening a pipe without a writer blocks a pool thread forever.
  const program = [
    'import { open } from "node:fs";',
    'import { endAtOnce } from "./src/host/exit.ts";',
    `open(${JSON.stringify(pipe)}, "r", () => undefined);`,
    `setTimeout(() => endAtOnce(${String(exitCode.temporary)}), 100);`,
  ].join("\n");
  const args = ["--import", "./test/support/ts-imports.mjs", "--input-type=module", "-e", program];
  const { status, stderr } = spawnSync(process.execPath, args, {
    encoding: "utf8",
    timeout: 20_000,
    killSignal: "SIGKILL",
  });
  expect([status, stderr]).toEqual([exitCode.temporary, ""]);
}, 30_000);
