import { describe, expect, it } from "vitest";

import { parseOptions } from "../../chaos/options.js";

describe("the chaos test's command line", () => {
  it("accepts a duration, a seed, and kinds of faults to omit", () => {
    const args = ["--minutes", "0.5", "--seed", "3", "--keep", "--without", "replace,transfer"];
    expect(parseOptions(args, 99)).toEqual({
      kind: "faults",
      minutes: 0.5,
      seed: 3,
      keep: true,
      devnode: false,
      without: new Set(["replace", "transfer"]),
    });
    expect(parseOptions(["--minutes", "2"], 99)).toMatchObject({ seed: 99, keep: false });
    expect(parseOptions(["--minutes", "2", "--devnode"], 99)).toMatchObject({ devnode: true });
    expect(parseOptions(["--failover", "20"], 99)).toEqual({ kind: "failover", killsCount: 20 });
    const lost = parseOptions(["--lost-masters", "3"], 99);
    expect(lost).toEqual({ kind: "lostMasters", runsCount: 3 });
  });

  it.each([
    ["an empty list of arguments", [], "--minutes is a number"],
    ["a duration of 0 minutes", ["--minutes", "0"], "--minutes is a number"],
    ["a duration that is not a number", ["--minutes", "x"], "--minutes is a number"],
    ["a duration that is too long", ["--minutes", "100000"], "--minutes is a number"],
    ["a fractional seed", ["--minutes", "1", "--seed", "1.5"], "--seed is a whole number"],
    ["a negative seed", ["--minutes", "1", "--seed", "-1"], "--seed"],
    [
      "an unknown kind of fault in --without",
      ["--minutes", "1", "--without", "rain"],
      "--without rain: the kinds are kill,",
    ],
    [
      "0 as the number of leader kills for --failover",
      ["--failover", "0"],
      "--failover is a whole number",
    ],
    [
      "--failover together with --minutes",
      ["--failover", "2", "--minutes", "1"],
      "--failover stands alone",
    ],
    [
      "a fractional number of runs for --lost-masters",
      ["--lost-masters", "0.5"],
      "--lost-masters is a whole number",
    ],
    [
      "--lost-masters together with --failover",
      ["--lost-masters", "2", "--failover", "1"],
      "--failover stands alone",
    ],
    ["an unknown option", ["--rain"], "Unknown option"],
  ])("rejects %s", (_, args, why) => {
    expect(() => parseOptions(args, 1)).toThrow(why);
  });
});
