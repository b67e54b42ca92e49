/** The simulator's command line. */
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";

import { formatNumbers, parseArguments } from "../../sim/arguments.js";

describe("the simulator's command line", () => {
  it("has a default for every option", () => {
    expect(parseArguments([])).toMatchObject({
      seedsCount: 400,
      from: 1,
      isFromRandom: false,
      seed: undefined,
      mutant: undefined,
      mode: "raft",
      mutants: false,
      jobsCount: 1,
      twiceEvery: 10,
      shrink: true,
    });
  });

  it("parses the values of the options --seed and --drop", () => {
    const parsed = parseArguments(["--seed", "7", "--drop", "3,7-9"]);
    expect(parsed).toMatchObject({ seed: 7, dropped: new Set([3, 7, 8, 9]) });
  });

  it.each([
    { label: "--seeds without a value", args: ["--seeds"], problem: "--seeds needs a value" },
    {
      label: "a count of 0 for --seeds",
      args: ["--seeds", "0"],
      problem: "--seeds takes a number from 1",
    },
    {
      label: "a word as the value of --seeds",
      args: ["--seeds", "many"],
      problem: "--seeds takes a number from 1",
    },
    { label: "a negative seed", args: ["--seed", "-1"], problem: "--seed takes a number" },
    {
      label: "an unknown word as the value of --from",
      args: ["--from", "any"],
      problem: "--from takes a number or 'random'",
    },
    {
      label: "a count of 0 for --jobs",
      args: ["--jobs", "0"],
      problem: "--jobs takes a number from 1 to 64",
    },
    {
      label: "a descending range in --drop",
      args: ["--drop", "9-7"],
      problem: "--drop takes numbers and ranges, such as 3,7-9",
    },
    {
      label: "a semicolon as the separator in --drop",
      args: ["--drop", "1;2"],
      problem: "--drop takes numbers and ranges, such as 3,7-9",
    },
    {
      label: "an unknown mode",
      args: ["--mode", "paxos"],
      problem:
        "--mode is one of raft, lost-masters, kubernetes, move, disaster, chart, system, " +
        "documents, snapshots, lifecycle",
    },
    ...["0/6", "7/6", "half"].map((share) => ({
      label: `the share ${share}`,
      args: ["--mutants", "--share", share],
      problem: "--share takes a part and the number of parts, such as 2/6",
    })),
    {
      label: "a sample without --mutants",
      args: ["--sample", "a"],
      problem: "--sample and --share need --mutants",
    },
    {
      label: "a sample of no time",
      args: ["--mutants", "--sample", "a", "--minutes", "0"],
      problem: "--minutes takes a number above 0",
    },
    { label: "an unknown option", args: ["--often"], problem: "unknown option --often" },
  ])("rejects $label", ({ args, problem }) => {
    expect(parseArguments(args)).toBe(problem);
  });
});

describe("the simulator's option --from random", () => {
  it("chooses a different first seed each time", () => {
    const starts = Array.from({ length: 10 }, () => {
      const parsed = parseArguments(["--from", "random"]);
      return typeof parsed === "string" ? parsed : parsed.from;
    });
    expect(new Set(starts).size).toBeGreaterThan(8);
  });

  it("prints the chosen first seed, so that the run can be repeated", () => {
    const cwd = fileURLToPath(new URL("../../..", import.meta.url));
    const program = ["--import", "./test/support/ts-imports.mjs", "test/sim/main.ts"];
    // A worker prints the seed of each run, and exits with status 0 whatever the outcome.
    const flags = ["--mode", "lost-masters", "--worker", "--seeds", "1", "--from", "random"];
    const output = execFileSync(process.execPath, [...program, ...flags], { cwd });
    const [notice, report = ""] = output.toString().split("\n");
    const { seed } = JSON.parse(report) as { readonly seed: number };
    expect(notice).toBe(`random start; to repeat this run, use --from ${String(seed)}`);
  });
});

describe("the list of fault and request IDs that the simulator skips (--drop)", () => {
  it.each([
    { label: "no IDs", numbers: [], text: "" },
    { label: "a single ID", numbers: [4], text: "4" },
    { label: "ranges", numbers: [1, 2, 3, 5, 8, 9], text: "1-3,5,8-9" },
  ])("can be printed and parsed back if it has $label", ({ numbers, text }) => {
    expect(formatNumbers(numbers)).toBe(text);
    const parsed = parseArguments(text === "" ? [] : ["--drop", text]);
    expect(parsed).toMatchObject({ dropped: new Set(numbers) });
  });
});
