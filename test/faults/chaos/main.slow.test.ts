/** A run that fails early can leave a browser or a socket open. CI would wait for it forever. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { execPath } from "node:process";

import { expect, it } from "vitest";

import { root } from "../../ci/test-files.js";

it("exits after a failure, even if something is still open", { timeout: 60_000 }, () => {
  const args = [
    ...["--import", join(root, "test/support/ts-imports.mjs")],
    ...["--import", "data:text/javascript,setInterval(() => {}, 1000)"],
    join(import.meta.dirname, "main.ts"),
    "--no-such-flag",
  ];
  const { error, status, stderr } = spawnSync(execPath, args, {
    encoding: "utf8",
    timeout: 30_000,
  });
  expect(stderr).toContain("--no-such-flag");
  expect({ error, status }).toEqual({ error: undefined, status: 64 });
});
