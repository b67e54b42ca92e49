/** Shell completions and the `man` page match the existing commands. */
import { execFileSync } from "node:child_process";

import { describe, expect, it } from "vitest";

import { commands } from "../../../src/cli/command-line/commands.js";
import { completionScript } from "../../../src/cli/command-line/completion.js";
import { manualPage } from "../../../src/cli/command-line/help.js";

/** Returns the completions that bash offers after these words. */
function offered(...words: readonly string[]): string[] {
  const script = [
    completionScript("bash"),
    "compopt() { :; }",
    `COMP_WORDS=(quidditch-admin ${words.map((word) => `'${word}'`).join(" ")})`,
    `COMP_CWORD=${String(words.length)}`,
    "_quidditch_admin",
    'printf "%s\\n" "${COMPREPLY[@]}"',
  ];
  const text = execFileSync("bash", ["--norc", "-c", script.join("\n")], { encoding: "utf8" });
  return text.split("\n").filter((line) => line !== "");
}

describe("shell completion", () => {
  it("offers commands, subcommands and flags", () => {
    expect(offered("mem")).toEqual(["member"]);
    expect(offered("member", "re")).toEqual(["remove", "replace"]);
    expect(offered("member", "add", "--le")).toEqual(["--learner"]);
    expect(offered("--endpoint", "m1", "member", "re")).toEqual(["remove", "replace"]);
    expect(offered("-o", "wide", "member", "re")).toEqual(["remove", "replace"]);
    expect(offered("status", "--js")).toEqual(["--json"]);
    expect(offered("--endpoint", "m")).toEqual([]);
  });

  it.each(["bash", "zsh", "fish"] as const)("the %s script contains every command", (shell) => {
    const script = completionScript(shell);
    const missing = commands.filter(({ name, group }) => {
      return !script.includes(name === "" ? group : name);
    });
    expect(missing).toEqual([]);
  });
});

describe("manual page", () => {
  it("lists every command in valid roff markup", () => {
    const page = manualPage("1.2.3");
    for (const { group, name } of commands) {
      expect(page).toContain(`\\fB${`${group} ${name}`.trim().replaceAll("-", "\\-")}\\fR`);
    }
    const orders = page.split("\n").filter((line) => /^[.']/.test(line));
    expect(orders.filter((line) => !/^\.(TH|SH|TP|B|I|br)\b/.test(line))).toEqual([]);
  });
});
