/** Runs vitest on a file with each kind of skip, and reads the list that fails `.ci/run`. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it, onTestFinished } from "vitest";

const root = fileURLToPath(new URL("../..", import.meta.url));

const sample = `
  import { describe, expect, it } from "vitest";
  import { skipOptional } from "${root}test/support/optional-skips.ts";
  const apiServerSkipReason = "there is no server";
  it("runs", () => expect(1).toBe(1));
  it("needs Helm", (context) => context.skip("there is no helm"));
  it("is silent", (context) => context.skip());
  it("needs root", (context) => skipOptional(context, "not root"));
  it.skipIf(apiServerSkipReason !== undefined)("needs a server", () => {});
  describe.skipIf(apiServerSkipReason !== undefined)("a group", () => it("has a test", () => {}));
`;

function reportedSkips(): string[] {
  const folder = mkdtempSync(join(tmpdir(), "quidditch-skips-"));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  writeFileSync(join(folder, "sample.test.mjs"), sample);
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
  const list = join(folder, "skips.txt");
  const flags = [`--reporter=${root}test/ci/skip-reporter.mjs`, `--outputFile.skips=${list}`];
  const vitest = join(root, "node_modules/vitest/vitest.mjs");
  execFileSync(process.execPath, [vitest, "run", "--no-cache", ...flags], {
    cwd: folder,
    env: {},
  });
  const text = readFileSync(list, "utf8");
  return text.replaceAll("skipped, but must run in CI: sample.test.mjs: ", "").trim().split("\n");
}

it("the CI report lists each skipped test that is not marked as optional", () => {
  expect(reportedSkips()).toEqual([
    "needs Helm: there is no helm",
    "is silent: no reason given",
    "needs a server: no reason given",
    "a group > has a test: no reason given",
  ]);
});
