/** Assertions that stay on, and orders that do not depend on a locale. */
import { describe, expect, it } from "vitest";
import {
  assert,
  assertDefined,
  AssertionError,
  assertNever,
} from "../../../../src/common/base/assert.js";
import {
  compareNumbers,
  compareStrings,
  sortedBy,
  sortedNumbers,
  sortedStrings,
} from "../../../../src/common/base/sorted.js";

describe("assertions", () => {
  it("throw if the condition is false", () => {
    expect(() => {
      assert(false, "it holds");
    }).toThrow(new AssertionError("it holds"));
    const absent = new Map<string, string>().get("a");
    expect(() => assertDefined(absent, "it is there")).toThrow(AssertionError);
    expect(() => {
      assertNever({ kind: "x" } as never, "unknown");
    }).toThrow('unknown: {"kind":"x"}');
  });

  it("do not throw if the condition is true, or if a value is falsy but defined", () => {
    expect(() => {
      assert(true, "it holds");
    }).not.toThrow();
    for (const value of [0, "", false, null]) expect(assertDefined(value, "there")).toBe(value);
  });
});

describe("sort functions", () => {
  it("sort strings by code unit and numbers by value", () => {
    expect(sortedStrings(["b", "B", "ä", "a", "10", "9", ""])).toEqual([
      "",
      "10",
      "9",
      "B",
      "a",
      "b",
      "ä",
    ]);
    expect(sortedNumbers(new Set([10, 9, -1]))).toEqual([-1, 9, 10]);
    expect([compareStrings("a", "b"), compareStrings("b", "a"), compareStrings("a", "a")]).toEqual([
      -1, 1, 0,
    ]);
    expect(compareNumbers(3, 1)).toBe(2);
  });

  it("are stable and do not change their input", () => {
    const list = [
      { key: "b", n: 1 },
      { key: "a", n: 2 },
      { key: "b", n: 3 },
    ];
    expect(sortedBy(list, (each) => each.key).map((each) => each.n)).toEqual([2, 1, 3]);
    expect(list.map((each) => each.n)).toEqual([1, 2, 3]);
  });
});
