/** Operators paste suggested commands into a shell, so the names in them must not run anything. */
import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import * as fc from "fast-check";
import { expect, it } from "vitest";

import { commandFor, commandLine } from "../../../../../src/common/base/text.js";

it("a shell reads each value in a suggested command as one unchanged word", async () => {
  const unit = fc.constantFrom(...Array.from("ab é$(`'\"\\;&|<>*?~#!{}[]=\n"));
  const names = await fc.sample(fc.string({ unit, minLength: 1 }), { seed: 1, numRuns: 300 });
  const script = names.map((name) => commandLine`printf '%s\\0' ${name}`).join("\n");
  const words = execFileSync("sh", { input: script, encoding: "utf8" }).split("\0");
  expect(words.slice(0, -1)).toEqual(names);
});

it("ordinary names are not quoted in a suggested shell command", () => {
  const line = commandLine`index settings ${"bücher-1.a"} ${"index.blocks.write"}=${""} ${3}`;
  expect(line).toBe("index settings bücher-1.a index.blocks.write= 3");
});

it("a suggested command has '--' before a node name that starts with a hyphen", () => {
  expect(commandFor("node drain", "-x;")).toBe("node drain -- '-x;'");
});

it("the API source code applies shell quoting to every value that it inserts into a suggested command", () => {
  const folder = fileURLToPath(new URL("../../../../../src/master/api/", import.meta.url));
  const commands = [
    "index (?:settings|adopt|discard|undelete)",
    "shard (?:explain|retry)",
    "node (?:undrain|include|remove)",
    "settings (?:set|unset)",
    "member replace",
    "plan --",
    "tls issue",
  ];
  const template = new RegExp(
    `(commandLine)?(?<![\\\\}])\`(?:${commands.join("|")})[^\`]*\\$\\{`,
    "g",
  );
  const found = globSync("**/*.ts", { cwd: folder }).flatMap((file) =>
    [...readFileSync(join(folder, file), "utf8").matchAll(template)].map(
      ([text]) => `${text} in ${file}`,
    ),
  );
  expect(found.length).toBeGreaterThan(15);
  expect(found.filter((text) => !text.startsWith("commandLine"))).toEqual([]);
});
