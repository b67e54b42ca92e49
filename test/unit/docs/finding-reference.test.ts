/**
 * After a change to test/support/finding-texts.ts, this writes docs/findings.md again:
 * `UPDATE_GOLDEN=1 npm test -- test/unit/docs/finding-reference.test.ts`
 */
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";

import { callOf } from "../../../src/cli/command.js";
import { commands } from "../../../src/cli/commands.js";
import { findingReference } from "../../support/finding-reference.js";
import { findingTexts } from "../../support/finding-texts.js";

const { UPDATE_GOLDEN: update } = globalThis.process.env;
const root = fileURLToPath(new URL("../../..", import.meta.url));
const path = join(root, "docs/findings.md");
const kindsFile = "base/finding-kinds.ts";
const kinds = Object.keys(findingTexts).sort();

function sourceOf(file: string): string {
  return readFileSync(join(root, "src", file), "utf8");
}

it("matches the texts of the findings", async () => {
  const page = readFileSync(path, "utf8");
  const generated = await findingReference(page);
  if (update === "1") writeFileSync(path, generated);
  else expect(page, "run this test with UPDATE_GOLDEN=1").toBe(generated);
});

it("describes every kind of the type", () => {
  expect(kinds).toEqual(
    sourceOf(kindsFile)
      .match(/(?<=\| ")\w+/g)
      ?.sort(),
  );
});

it("describes only kinds that occur in the product", () => {
  const sources = readdirSync(join(root, "src"), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".ts") && file !== kindsFile)
    .map(sourceOf);
  expect(kinds.filter((kind) => !sources.some((text) => text.includes(`"${kind}"`)))).toEqual([]);
});

it("advises only commands and flags that exist", () => {
  const lines = Object.values(findingTexts).flatMap(
    ({ remedy }) => remedy.match(/(?<=`quidditch-admin )[^`]+/g) ?? [],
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
