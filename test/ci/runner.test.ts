/** No kind of failure lets `.ci/run` report a success. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";

import { Runner } from "./runner.js";
import type { Step } from "./steps.js";
import { summaryOf } from "./summary.js";
import { root } from "./test-files.js";

/** Runs the steps one after the other, and returns the lines of the summary. */
async function run(...steps: readonly Step[]): Promise<string[]> {
  const folder = mkdtempSync(join(tmpdir(), "quidditch-runner-"));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  const runner = new Runner({ folder, signal: new AbortController().signal, onEnd: () => {} });
  const results = await runner.run(steps.map((step) => [step]));
  return summaryOf(results).join("\n").split("\n");
}

function shell(name: string, ...scripts: readonly string[]): Step {
  return { name, commands: scripts.map((text) => ["sh", "-c", text]) };
}

interface Reports {
  readonly file?: object;
  readonly statuses?: readonly string[];
  readonly writeSkips?: string;
  readonly exitStatus?: number;
}

/** A step that writes reports like vitest, to the paths in the flags of the reporters. */
function fakeTests({ file, statuses = ["passed"], ...rest }: Reports): Step {
  const { writeSkips = ': > "$skips"', exitStatus = 0 } = rest;
  const assertionResults = statuses.map((status) => ({ fullName: "a test", status }));
  const times = { startTime: 0, endTime: 1 };
  const report = { name: join(root, "a.test.ts"), ...times, assertionResults, ...file };
  const json = JSON.stringify({ testResults: [report] });
  const text = `skips=\${4#*=}; echo '${json}' > "\${2#*=}"; ${writeSkips}; exit ${exitStatus}`;
  return { ...shell("tests", text), testFiles: ["a.test.ts"] };
}

it("the totals count each step and each test", async () => {
  const lines = await run(shell("one", "true"), fakeTests({ statuses: ["passed", "passed"] }));
  expect(lines.at(-1)).toBe("4 passed, 0 failed");
});

it.each<[string, Step]>([
  ["an exit status", shell("tests", "exit 3")],
  ["a signal", shell("tests", "kill -9 $$")],
  ["a failure of the first of two commands", shell("tests", "false", "true")],
  ["a missing program", { name: "tests", commands: [["./missing.sh"]] }],
  ["a missing report", { ...shell("tests", "true"), testFiles: ["a.test.ts"] }],
  ["a failed test", fakeTests({ statuses: ["failed"], exitStatus: 1 })],
  ["a file that does not load", fakeTests({ statuses: [], file: { status: "failed" } })],
  ["a file that did not run", fakeTests({ file: { name: "b.test.ts" } })],
  ["an error outside the tests", fakeTests({ exitStatus: 1 })],
  ["a wrongly skipped test", fakeTests({ writeSkips: 'echo "a test" > "$skips"' })],
  ["a missing list of skipped tests", fakeTests({ writeSkips: "true" })],
])("%s counts as one failure, and later steps still run", async (_, step) => {
  const lines = await run(step, shell("later", "true"));
  expect(lines.at(-1)).toMatch(/^\d+ passed, 1 failed$/);
  expect(lines).toContain("to repeat the failed step: .ci/run --step tests");
  expect(lines).toContain("---- later: passed ----");
});

it("a step is skipped, with the reason, if the clone lacks its commit", async () => {
  const lines = await run({ ...shell("old", "false"), needsCommit: "0000000" });
  expect(lines).toContain("the clone has no commit 0000000");
  expect(lines.at(-2)).toMatch(/^1 skipped/);
});

it("later steps get the variables that a step prints", async () => {
  const lines = await run(
    { ...shell("find", "echo HELM=helm; echo QUIDDITCH_API_SERVER=server"), setsVariables: true },
    shell("plain", '[ "$HELM" = helm ] && [ "${QUIDDITCH_API_SERVER-}" != server ]'),
    { ...shell("pods", '[ "$QUIDDITCH_API_SERVER" = server ]'), needsApiServer: true },
  );
  expect(lines.at(-1)).toBe("3 passed, 0 failed");
});
