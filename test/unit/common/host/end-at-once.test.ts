/** A process exits with its status even if one of its threads is blocked in a file operation. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";

import { exitCode } from "../../../../src/common/base/errors.js";
import { scratchDirectory } from "../../../support/storage/scratch.js";

it("a forced exit ends the process even if a file operation blocks forever", () => {
  const pipe = join(scratchDirectory(), "pipe");
  expect(spawnSync("mkfifo", [pipe]).status).toBe(0);
  // Opening a pipe without a writer blocks a pool thread forever.
  const program = [
    'import { open } from "node:fs";',
    'import { endAtOnce } from "./src/common/host/exit.ts";',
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
});
