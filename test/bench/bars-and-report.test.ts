/** Tests the rating of a run at and near each bar, and the format of reports. */
import { describe, expect, it } from "vitest";

import { judgeReads, judgeWrites, ratio, type Standing } from "./bars.js";
import { formatTable, formatVerdicts } from "./report.js";

function standing(p50Ms: number, perSecond: number): Standing {
  return {
    one: [{ p50Ms, p99Ms: p50Ms * 2, perSecond: 1000 / p50Ms }],
    many: [{ p50Ms: 64_000 / perSecond, p99Ms: 128_000 / perSecond, perSecond }],
  };
}

describe("the benchmark's performance targets", () => {
  it.each([
    {
      name: "are met if the write results equal the target values",
      ours: standing(1.5, 2500),
      met: [true, true, true],
    },
    {
      name: "are missed if write latency is too high",
      ours: standing(1.51, 2500),
      met: [false, true, true],
    },
    {
      name: "are missed if write throughput is below etcd's",
      ours: standing(1.5, 2499),
      met: [true, false, true],
    },
    {
      name: "are missed if throughput is below 1000 writes/s",
      ours: standing(1.5, 999),
      met: [true, false, false],
    },
  ])("$name", ({ ours, met }) => {
    const verdicts = judgeWrites(ours, standing(1.25, 2500));
    expect(verdicts.map((verdict) => verdict.met)).toEqual(met);
  });

  it.each([
    {
      name: "are met if the read results equal the target values",
      ours: standing(0.7, 5200),
      met: [true, true],
    },
    {
      name: "are missed if read latency is too high",
      ours: standing(0.71, 5200),
      met: [false, true],
    },
    {
      name: "are missed if read throughput is below etcd's",
      ours: standing(0.7, 5199),
      met: [true, false],
    },
  ])("$name", ({ ours, met }) => {
    const verdicts = judgeReads(ours, standing(0.7, 5200));
    expect(verdicts.map((verdict) => verdict.met)).toEqual(met);
  });

  it("fail every comparison with etcd if etcd was not measured", () => {
    const met = [
      ...judgeWrites(standing(1, 1000), undefined),
      ...judgeReads(standing(1, 1000), undefined),
    ].map((verdict) => verdict.met);
    expect(met).toEqual([false, false, true, false, false]);
  });
});

describe("benchmark reports", () => {
  it("align names left and numbers right, and accept rows with missing cells", () => {
    const table = formatTable(["name", "ms"], [["a", "10.25"], ["longer", "1"], ["none"]]);
    expect(table).toEqual([
      "name       ms",
      "------  -----",
      "a       10.25",
      "longer      1",
      "none",
    ]);
  });

  it("show whether each performance target is met", () => {
    const verdict = { bar: "bar", measured: "1 ms" };
    const table = formatVerdicts([{ ...verdict, met: true }, { ...verdict, met: false }, verdict]);
    expect(table.slice(2)).toEqual([
      "bar      1 ms      met",
      "bar      1 ms  NOT MET",
      "bar      1 ms",
    ]);
  });

  it("show a dash instead of a ratio whose divisor is 0", () => {
    expect(ratio(1, 2)).toBe("0.50x");
    expect(ratio(1, 0)).toBe("-");
  });
});
