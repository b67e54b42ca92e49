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
  const runsSlowScenarios = false;
  it("runs", () => expect(1).toBe(1));
  it("needs Helm", (context) => context.skip("there is no helm"));
  it("is silent", (context) => context.skip());
  it("needs root", (context) => skipOptional(context, "not root"));
  it.runIf(runsSlowScenarios)("is slow", () => {});
  describe.runIf(runsSlowScenarios)("a slow group", () => it("has a test", () => {}));
`;

function reportedSkips(part: string): string[] {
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
    env: { TEST_PART: part },
  });
  const text = readFileSync(list, "utf8");
  return text.replaceAll("skipped, but must run in CI: sample.test.mjs: ", "").trim().split("\n");
}

const always = ["needs Helm: there is no helm", "is silent: no reason given"];

it("the CI report of skipped tests omits tests that are marked as optional or slow", () => {
  expect(reportedSkips("all")).toEqual(always);
});

it("with TEST_PART=long, CI reports slow tests that were skipped", () => {
  const slow = ["is slow: no reason given", "a slow group > has a test: no reason given"];
  expect(reportedSkips("long")).toEqual([...always, ...slow]);
});
