/**
 * Runs the commands of .github/CONTRIBUTING.md and of the pages of the test tools, with stand-ins
 * for programs that take minutes or need the network. Their scripts, flags, files and tests must
 * exist.
 */
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { beforeAll, expect, it } from "vitest";

import { runOf } from "../../ci/test-files.js";
import { parseOptions } from "../../faults/chaos/options.js";
import { parseArguments } from "../../sim/arguments.js";
import { runPage } from "../../support/page-commands.js";
import { recordCalls } from "../../support/stub-programs.js";

const root = fileURLToPath(new URL("../../..", import.meta.url));
const testFiles = readdirSync(join(root, "test"), { recursive: true, encoding: "utf8" })
  .filter((file) => file.endsWith(".test.ts"))
  .map((file) => `test/${file}`);
let calls: readonly (readonly string[])[] = [];

beforeAll(async () => {
  const folders = blockOf("| `npm run` ").flatMap(
    (row) => /\| `([\w/-]+)` +\|[^|]+\|$/.exec(row)?.[1] ?? [],
  );
  expect(folders).toContain("sim/replication");
  const pages = folders
    .map((folder) => `test/${folder}/README.md`)
    .filter((page) => readFileSync(join(root, page), "utf8").includes("```sh"));
  const all = await recordCalls(["npm", "npx", "git", "sudo"], async (variables) => {
    await runPage(".github/CONTRIBUTING.md", { variables });
    for (const page of pages) await runPage(page, { variables });
  });
  calls = all.map((call) => (call[0] === "sudo" || call[0] === "npx" ? call.slice(1) : call));
  expect(calls.length).toBeGreaterThan(12);
});

/** The lines of the page from one that begins with `start` to the next empty one. */
function blockOf(start: string): readonly string[] {
  const lines = readFileSync(join(root, ".github/CONTRIBUTING.md"), "utf8").split("\n");
  const from = lines.findIndex((line) => line.startsWith(start));
  return lines.slice(from, lines.indexOf("", from));
}

/** The test files that each name in a cell of the table stands for. */
function filesNamed(cell: string): readonly (readonly string[])[] {
  return [...cell.matchAll(/`([^`]+)`/g)].map(([, name = ""]) =>
    testFiles.filter((file) => file.startsWith(`test/${name}`)),
  );
}

/** The arguments after `npm run NAME --`. */
function runsOf(name: string): readonly (readonly string[])[] {
  const runs = calls.filter(([program, verb, script]) => {
    return program === "npm" && verb === "run" && script === name;
  });
  return runs.map((call) => call.slice(4));
}

it(".github/CONTRIBUTING.md runs only existing npm scripts, with valid flags", () => {
  const text = readFileSync(join(root, "package.json"), "utf8");
  const { scripts } = JSON.parse(text) as { readonly scripts: object };
  const named = calls.flatMap(([program, verb, name = ""]) =>
    program === "npm" && verb === "run" ? [name] : [],
  );
  expect(named.length).toBeGreaterThan(8);
  expect(named.filter((name) => !Object.hasOwn(scripts, name))).toEqual([]);
  for (const args of runsOf("sim")) expect(parseArguments(args)).toBeTypeOf("object");
  for (const args of runsOf("chaos")) expect(() => parseOptions(args, 1)).not.toThrow();
});

it(".github/CONTRIBUTING.md lists tests for each guarantee of the product", () => {
  const [, ...rows] = blockOf("| claim").map((row) => row.split("|").map((cell) => cell.trim()));
  const claims = rows.slice(1).map(([, claim = "", fast = "", further = "", longer = ""]) => ({
    claim,
    fast: filesNamed(fast),
    further: filesNamed(further),
    longer,
  }));
  expect(claims.length).toBeGreaterThan(15);
  for (const { claim, fast, further, longer } of claims) {
    expect(fast.length + further.length + longer.length, claim).toBeGreaterThan(0);
    for (const files of fast)
      expect(
        files.some((file) => runOf(file) === "fast"),
        claim,
      ).toBe(true);
    for (const files of further)
      expect(
        files.some((file) => runOf(file) !== "fast"),
        claim,
      ).toBe(true);
  }
});

it(".github/CONTRIBUTING.md names only existing files and tests", () => {
  const programs = calls.filter(([program]) => program === "node").map((call) => call[3] ?? "");
  expect(programs.length).toBeGreaterThan(1);
  expect(programs.filter((file) => !existsSync(join(root, file)))).toEqual([]);
  const asked = calls.flatMap((call) => (call[1] === "test" ? call.slice(3) : []));
  expect(asked.length).toBeGreaterThan(3);
  expect(asked.filter((part) => !testFiles.some((file) => file.startsWith(part)))).toEqual([]);
});
