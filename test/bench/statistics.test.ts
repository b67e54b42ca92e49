/** The arithmetic of the benchmarks, with values worked out by hand. */
import { describe, expect, it } from "vitest";

import {
  marginOfMedian,
  figuresOf,
  median,
  medianOverRounds,
  percentile,
  ratioByRound,
} from "./statistics.js";

const oneToHundred = Array.from({ length: 100 }, (_, i) => 100 - i);

describe("percentile", () => {
  it.each([
    {
      name: "the value of a one-item list as the 1st percentile",
      values: [7],
      percent: 1,
      expected: 7,
    },
    {
      name: "the value of a one-item list as the 100th percentile",
      values: [7],
      percent: 100,
      expected: 7,
    },
    { name: "the middle of three values as p50", values: [3, 1, 2], percent: 50, expected: 2 },
    {
      name: "the second lowest of four values as p50",
      values: [4, 1, 3, 2],
      percent: 50,
      expected: 2,
    },
    { name: "99 as p99 of the numbers 1 to 100", values: oneToHundred, percent: 99, expected: 99 },
    {
      name: "100 as p99.5 of the numbers 1 to 100",
      values: oneToHundred,
      percent: 99.5,
      expected: 100,
    },
    { name: "the largest value as p100", values: [10, 9, 100], percent: 100, expected: 100 },
  ])("returns $name", ({ values, percent, expected }) => {
    expect(percentile(values, percent)).toBe(expected);
  });

  it("does not reorder its input", () => {
    const values = [3, 1, 2];
    percentile(values, 50);
    expect(values).toEqual([3, 1, 2]);
  });

  it("rejects an empty list and a percentage outside (0, 100]", () => {
    expect(() => percentile([], 50)).toThrow("at least one value");
    expect(() => percentile([1], 0)).toThrow("above 0");
    expect(() => percentile([1], 101)).toThrow("at most 100");
  });
});

describe("median", () => {
  it.each([
    { values: [5], expected: 5 },
    { values: [10, 9, 100], expected: 10 },
    { values: [4, 1, 3, 2], expected: 2.5 },
  ])("returns $expected for $values", ({ values, expected }) => {
    expect(median(values)).toBe(expected);
  });

  it("rejects an empty list", () => {
    expect(() => median([])).toThrow("at least one value");
  });
});

describe("the summary of a benchmark run", () => {
  it("computes the throughput from the elapsed time, not from the sum of latencies", () => {
    const figures = figuresOf([1, 2, 3, 4], 500);
    expect(figures).toEqual({ p50Ms: 2, p99Ms: 4, perSecond: 8 });
  });

  it("rejects an elapsed time of 0", () => {
    expect(() => figuresOf([1], 0)).toThrow("takes time");
  });
});

describe("the medians over repeated benchmark runs", () => {
  it("are computed separately for p50, p99 and throughput", () => {
    const rounds = [
      { p50Ms: 1, p99Ms: 9, perSecond: 100 },
      { p50Ms: 50, p99Ms: 3, perSecond: 1 },
      { p50Ms: 2, p99Ms: 4, perSecond: 90 },
    ];
    expect(medianOverRounds(rounds)).toEqual({ p50Ms: 2, p99Ms: 4, perSecond: 90 });
  });
});

describe("the ratio between two systems in repeated benchmark runs", () => {
  it("is the median of the ratios of the paired runs", () => {
    const ratio = ratioByRound([10, 200, 31], [10, 100, 30], (ms) => ms);
    expect(ratio).toBeCloseTo(31 / 30);
  });

  it("cannot be computed if their numbers of runs differ", () => {
    expect(() => ratioByRound([1], [1, 2], (ms) => ms)).toThrow("the same rounds");
  });
});

it("the margin of error of a median grows with the spread of the values", () => {
  expect(marginOfMedian([1, 1, 1])).toBe(0);
  expect(marginOfMedian([0.9, 1.1])).toBeCloseTo(0.25, 2);
});
