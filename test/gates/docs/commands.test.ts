/**
 * Every block of commands in the documentation is run by a test, or by a script of test/e2e/packaging.
 * The calls that run blocks are the evidence (see test/support/page-commands.ts); there is no list of
 * blocks that are said to be run.
 */
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { describe, expect, it } from "vitest";

import { blockOf, blocksOf, runBlock, type Block } from "../../support/page-commands.js";

const root = fileURLToPath(new URL("../../..", import.meta.url));
const pages = [
  "README.md",
  ...readdirSync(join(root, "docs")).flatMap((file) =>
    file.endsWith(".md") ? [`docs/${file}`] : [],
  ),
];

/** Number of blocks per page that no test runs yet. The numbers only become smaller. */
const unrunCounts: Readonly<Record<string, number>> = {
  "docs/performance.md": 1,
};

const literal = String.raw`("(?:[^"\\]|\\.)*"|'[^']*')`;
const inTests = new RegExp(String.raw`\b(?:runBlock|blockText)\(\s*${literal},\s*${literal}`, "g");
const inScripts = new RegExp(String.raw`\brun-block\.mjs (\S+) ${literal}`, "g");
const ofWholePages = new RegExp(String.raw`\brunPage\(\s*${literal}`, "g");

/** The blocks that are run below test/. */
const run = new Set(
  readdirSync(join(root, "test"), { recursive: true, encoding: "utf8" })
    .filter((file) => /(\.test\.ts|\.sh)$/.test(file) && !file.startsWith("gates/docs/commands"))
    .map((file) => readFileSync(join(root, "test", file), "utf8"))
    .flatMap((text) => [
      ...[...text.matchAll(inTests)].map(([, page = "", part = ""]) =>
        blockOf(valueOf(page), valueOf(part)),
      ),
      ...[...text.matchAll(inScripts)].map(([, page = "", part = ""]) =>
        blockOf(page, valueOf(part)),
      ),
      ...[...text.matchAll(ofWholePages)].flatMap(([, page = ""]) => blocksOf(valueOf(page))),
    ])
    .map(placeOf),
);

function valueOf(quoted: string): string {
  return quoted.startsWith("'") ? quoted.slice(1, -1) : String(JSON.parse(quoted));
}

function placeOf({ page, line }: Block): string {
  return `${page}:${String(line)}`;
}

describe("commands in the documentation", () => {
  it.each(pages)("the commands in %s are run by tests", (page) => {
    const unrun = blocksOf(page)
      .map(placeOf)
      .filter((place) => !run.has(place));
    if (unrun.length > (unrunCounts[page] ?? 0)) expect(unrun).toEqual([]);
  });

  it.each(pages)("the shell code blocks in %s are marked as sh", (page) => {
    const text = readFileSync(join(root, page), "utf8");
    expect(text.match(/^ *```(bash|shell|console|zsh)\b.*/gm) ?? []).toEqual([]);
  });
});

describe("the test helper for shell examples in the documentation", () => {
  const page = "docs/settings.md";
  const part = "settings unset";
  /** Stands for the program. */
  const before = 'quidditch-admin() { echo "$# $*"; }';

  it("runs an example verbatim, apart from the requested text substitutions", async () => {
    const replaced = { primaries: "none" };
    const { stdout } = await runBlock(page, part, { before, replaced });
    const [first, second] = stdout.split("\n");
    expect(first).toBe("3 settings set cluster.routing.allocation.enable=none");
    expect(second).toBe("3 settings unset cluster.routing.allocation.enable");
  });

  it("reports the page, line and output if a command fails", async () => {
    const failing = "quidditch-admin() { echo refused >&2; return 3; }";
    const run = runBlock(page, part, { before: failing });
    await expect(run).rejects.toThrow(
      /^the commands at docs\/settings.md:\d+ ended with 3\nrefused/,
    );
  });

  it("fails after the timeout if a command hangs", async () => {
    const hanging = "quidditch-admin() { sleep 100; }";
    const run = runBlock(page, part, { before: hanging, timeoutMs: 200 });
    await expect(run).rejects.toThrow("did not end in time");
  });

  it("throws if it cannot find the example or a string that it should substitute", async () => {
    await expect(runBlock(page, "no such text")).rejects.toThrow("has 0 blocks with");
    const run = runBlock(page, part, { before, replaced: { elsewhere: "here" } });
    await expect(run).rejects.toThrow('do not say "elsewhere"');
  });
});
