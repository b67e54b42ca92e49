import { describe, expect, it } from "vitest";

import { choiceOf, durationMsOf, flagOf, queryOf } from "../../../../src/common/rest/parameters.js";
import { selectIndices } from "../../../../src/master/api/opensearch/requests/index-selection.js";
import { indexCreate } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

describe("query parameter parsing", () => {
  it("rejects an unknown parameter but accepts a repeated one", () => {
    expect(queryOf({ level: ["a", "b"], pretty: "" }, ["level"])).toEqual({
      level: "b",
      pretty: "",
    });
    expect(() => queryOf({ levle: "x" }, ["level"])).toThrow("unrecognized parameter: [levle]");
  });

  it("rejects a boolean value other than true or false", () => {
    expect(queryOf({ pretty: "false", dry_run: "true" }, ["dry_run"])).toHaveProperty("dry_run");
    for (const name of ["pretty", "dry_run", "ignore_unavailable"]) {
      expect(() => queryOf({ [name]: "nope" }, [name])).toThrow("only [true] or [false]");
    }
  });

  it("accepts only the listed values of an enum parameter, in any letter case", () => {
    expect(choiceOf({ s: "Green" }, "s", ["green", "red"])).toBe("green");
    expect(choiceOf({}, "s", ["green", "red"])).toBeUndefined();
    expect(() => choiceOf({ s: "blue" }, "s", ["green", "red"])).toThrow("[blue]");
  });

  it("treats a boolean parameter without a value as true", () => {
    expect([flagOf({ v: "" }, "v"), flagOf({ v: "true" }, "v")]).toEqual([true, true]);
    expect([flagOf({ v: "false" }, "v"), flagOf({}, "v")]).toEqual([false, false]);
  });

  it.each([
    ["30s", 30_000],
    ["1m", 60_000],
    ["250ms", 250],
    ["0", 0],
    ["5S", 5_000],
    ["-1", Infinity],
    ["-1ms", Infinity],
  ])("converts the timeout %j to %s milliseconds", (text, ms) => {
    expect(durationMsOf({ timeout: text }, "timeout")).toBe(ms);
  });

  it.each([
    ["an empty duration", ""],
    ["a duration without a unit", "30"],
    ["a negative duration other than -1", "-2s"],
    ["a fractional duration", "1.5s"],
    ["a duration that is not a number", "soon"],
  ])("rejects %s: %j", (_case, text) => {
    expect(() => durationMsOf({ timeout: text }, "timeout")).toThrow("time value");
  });
});

describe("resolving an index expression", () => {
  const select = (expression: string, among: readonly string[]): readonly string[] => {
    const cluster = new StateFixture();
    for (const name of among) cluster.ok(indexCreate(name));
    const steps = selectIndices(expression, {}, cluster.state);
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value.map((index) => index.name);
    }
  };
  const names = ["logs-1", "logs-2", "metrics", "a.b"];
  it.each([
    ["selects an index by name", "metrics", ["metrics"]],
    ["selects indices by prefix", "logs-*", ["logs-1", "logs-2"]],
    ["returns the listed indices sorted by name", "metrics,logs-2", ["logs-2", "metrics"]],
    ["selects every index", "_all", ["a.b", "logs-1", "logs-2", "metrics"]],
    ["matches a wildcard inside a name", "a*b", ["a.b"]],
    ["selects nothing if a pattern has no match", "x*", []],
    ["excludes an index by name", "*,-logs-1", ["a.b", "logs-2", "metrics"]],
    ["excludes indices by pattern", "*,-logs-*,-a*", ["metrics"]],
    ["applies inclusions and exclusions in order", "logs-1,*2,-logs-*,logs-2", ["logs-2"]],
    ["treats a dot as a literal character", "a.*", ["a.b"]],
    ["matches a pattern that starts with a wildcard", "*g*-*1", ["logs-1"]],
    ["does not match the name 'metrics' by using its last letter twice", "metrics*s", []],
    ["matches two wildcards inside a name", "m*t*s", ["metrics"]],
  ])("%s (expression %j)", (_case, expression, selected) => {
    expect(select(expression, names)).toEqual(selected);
  });

  it("matches many wildcards without taking exponential time", () => {
    const name = "a".repeat(200);
    expect(select(`${"*a".repeat(60)}*b`, [name])).toEqual([]);
    expect(select(`${"*a".repeat(60)}*`, [name])).toEqual([name]);
  });

  it("throws an error for an index that does not exist", () => {
    expect(() => select("metrics,nothing", names)).toThrow("no such index [nothing]");
  });
});
