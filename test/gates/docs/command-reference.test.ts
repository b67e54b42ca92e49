/**
 * After a change to a command, this writes docs/commands.md again:
 * `UPDATE_GOLDEN=1 npm test -- test/gates/docs/command-reference.test.ts`
 */
import { readFileSync, writeFileSync } from "node:fs";
import { expect, it } from "vitest";

import { callOf } from "../../../src/cli/command-line/command.js";
import { commands } from "../../../src/cli/command-line/commands.js";
import { commandReference } from "../../support/command-reference.js";

const { UPDATE_GOLDEN: update } = globalThis.process.env;
const path = new URL("../../../docs/commands.md", import.meta.url);

it("docs/commands.md matches the definitions of the commands", async () => {
  const page = readFileSync(path, "utf8");
  const generated = await commandReference(page);
  if (update === "1") writeFileSync(path, generated);
  else expect(page, "run this test with UPDATE_GOLDEN=1").toBe(generated);
});

it("docs/commands.md has one section for each command", () => {
  const headings = readFileSync(path, "utf8").match(/(?<=^### ).*/gm) ?? [];
  expect(headings.toSorted()).toEqual(commands.map(callOf).sort());
});

it("the generator of docs/commands.md fails if the heading of the generated section is missing", async () => {
  await expect(commandReference("# Commands\n")).rejects.toThrow("has no heading");
});
