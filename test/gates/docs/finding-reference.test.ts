/**
 * After a change to src/common/base/finding-kinds/, this writes docs/findings.md again:
 * `UPDATE_GOLDEN=1 npm test -- test/gates/docs/finding-reference.test.ts`
 */
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";

import { findingSections } from "../../../src/common/base/finding-kinds.js";
import { callOf } from "../../../src/cli/command-line/command.js";
import { commands } from "../../../src/cli/command-line/commands.js";
import { findingReference } from "../../support/finding-reference.js";
import { withoutComments } from "../../support/tooling/without-comments.js";

const { UPDATE_GOLDEN: update } = globalThis.process.env;
const root = fileURLToPath(new URL("../../..", import.meta.url));
const path = join(root, "docs/findings.md");
const entries = Object.values(findingSections).flatMap((one) => Object.entries(one));
const kinds = entries.map(([kind]) => kind);

function sourceOf(file: string): string {
  return readFileSync(join(root, "src", file), "utf8");
}

it("docs/findings.md matches the source's descriptions of findings (diagnosed cluster problems)", async () => {
  const page = readFileSync(path, "utf8");
  const generated = await findingReference(page);
  if (update === "1") writeFileSync(path, generated);
  else expect(page, "run this test with UPDATE_GOLDEN=1").toBe(generated);
});

it("each kind of diagnosed cluster problem is in only one section of docs/findings.md", () => {
  expect(kinds).toEqual([...new Set(kinds)]);
});

it("each cluster problem in docs/findings.md is reported somewhere in src/", () => {
  // Some error codes and placement rules have the name of a kind, so only files that import the
  // types of findings count. A comparison with a kind does not report it.
  const reported = readdirSync(join(root, "src"), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".ts"))
    .map(sourceOf)
    .filter((text) => /base\/finding(-kinds)?\.js/.test(text))
    .flatMap((text) => text.match(/(?<=(?<![=!]== |case )")\w+(?=")/g) ?? []);
  const unreported = kinds.filter((kind) => !reported.includes(kind));
  expect(unreported, "create these findings with `newFinding`").toEqual([]);
});

it("each cluster problem in docs/findings.md is named in a test of findings", () => {
  const words = new Set(
    readdirSync(join(root, "test"), { recursive: true, encoding: "utf8" })
      .filter((file) => file.endsWith(".test.ts") && !file.endsWith("finding-reference.test.ts"))
      .map((file) => `${file}\n${readFileSync(join(root, "test", file), "utf8")}`)
      // Tests of other subjects use some of the same words.
      .filter((text) => /finding/i.test(text))
      .map(withoutComments)
      .flatMap((text) => text.match(/\b[a-z]+(?:_[a-z]+)*\b/g) ?? []),
  );
  const untested = kinds.filter((kind) => !words.has(kind));
  expect(untested, "add a row to test/unit/master/api/findings.test.ts").toEqual([]);
});

it("the remedies in docs/findings.md use only commands and flags that exist", () => {
  const lines = entries.flatMap(
    ([, { remedy }]) => remedy.match(/(?<=`quidditch-admin )[^`]+/g) ?? [],
  );
  expect(lines.length).toBeGreaterThan(20);
  const unknown = lines.filter((line) => {
    const flags = line.match(/(?<= --)[a-z-]+/g) ?? [];
    return !commands.some(
      (command) =>
        `${line} `.startsWith(`${callOf(command)} `) &&
        flags.every((flag) => command.flags.some((name) => name === flag)),
    );
  });
  expect(unknown).toEqual([]);
});
