/** Date math in names of indices gives the same names as in OpenSearch. */
import { describe, expect, it, vi } from "vitest";

import { resolveNames } from "../../../src/api/opensearch/dates/date-math.js";
import { RestError } from "../../../src/api/rest/errors.js";
import { MasterError } from "../../../src/base/errors.js";
import { recordedDates } from "../../opensearch/recorded-dates.js";

/** A Tuesday. */
const nowMs = Date.parse("2026-12-22T01:36:51.014Z");

const cases: readonly (readonly [given: string, name: string])[] = [
  ["plain", "plain"],
  ["<plain>", "plain"],
  ["<logs-{now}>", "logs-2026.12.22"],
  ["<logs-{now/d}>", "logs-2026.12.22"],
  ["<logs-{now/d-1d}>", "logs-2026.12.21"],
  ["<logs-{now-1M/M}>", "logs-2026.11.01"],
  ["<logs-{now+d}>", "logs-2026.12.23"],
  ["<logs-{now-10M{yyyy.MM.dd}}>", "logs-2026.02.22"],
  ["<logs-{now/M+30d-1M}>", "logs-2026.11.30"],
  ["<logs-{now/M{yyyy.MM}}>", "logs-2026.12"],
  ["<logs-{now/y{yyyy}}>", "logs-2026"],
  ["<logs-{now/w}>", "logs-2026.12.21"],
  ["<logs-{now/w{YYYY.ww}}>", "logs-2026.52"],
  ["<logs-{now+10d{YYYY.ww}}>", "logs-2026.53"],
  ["<logs-{now/h{yyyy-MM-dd-HH}}>", "logs-2026-12-22-01"],
  ["<logs-{now-1M-2w+3h/m{uuuu-MM-dd.HH.mm.ss.SSS}}>", "logs-2026-11-08.04.36.00.000"],
  ["<logs-{now{yy.M.d-DDD-e-q-k-K-h-S}}>", "logs-26.12.22-356-2-4-1-1-1-0"],
  ["<logs-{now{epoch_millis}}>", `logs-${String(nowMs)}`],
  ["<logs-{now/d{epoch_second|+01:00}}>", "logs-1797894000"],
  ["<logs-{now{basic_date}}>", "logs-20261222"],
  ["<logs-{now{strict_date}}>", "logs-2026-12-22"],
  ["<logs-{now/d{'w'yyyy''}}>", "logs-w2026'"],
  ["<logs-{now/d{yyyy.MM.dd|+12:00}}>", "logs-2026.12.22"],
  ["<logs-{now/d{yyyy.MM.dd|-02:00}}>", "logs-2026.12.21"],
  ["<logs-{now/d{yyyy.MM.dd|America/New_York}}>", "logs-2026.12.21"],
  ["<logs-{now-6M{MM.dd.HH|Europe/Berlin}}>", "logs-06.22.02"],
  ["<logs-{now-265d/d+3h{dd.HH|Europe/Berlin}}>", "logs-01.03"],
  [String.raw`<a\{b\}-{now/d}>`, "a{b}-2026.12.22"],
  ["<{now/d}-{now/y{yyyy}}-x>", "2026.12.22-2026-x"],
  ["<logs-{now/d}*>", "logs-2026.12.22*"],
  ["a,<logs-{now/d}>,<logs-{now/d-1d}>", "a,logs-2026.12.22,logs-2026.12.21"],
  ["*,-<logs-{now/d}>", "*,-<logs-{now/d}>"],
];

describe("date math in index names", () => {
  it.each(cases)("resolves %s to %s", (given, name) => {
    expect(resolveNames(given, nowMs)).toBe(name);
  });

  it("clamps March 31 plus or minus one month to the last day of the resulting month", () => {
    const lastDayMs = Date.parse("2026-03-31T12:00:00Z");
    expect(resolveNames("<a-{now-1M}>,<a-{now+1M}>", lastDayMs)).toBe("a-2026.02.28,a-2026.04.30");
  });

  it("adds elapsed hours across a daylight saving change", () => {
    const beforeChangeMs = Date.parse("2026-03-29T00:30:00Z");
    const name = "<a-{now+1h{HH.mm|Europe/Berlin}}>";
    expect(resolveNames(name, beforeChangeMs)).toBe("a-03.30");
  });

  it.each([
    ["<a-{now/x}>", "date math [now/x]"],
    ["<a-{}>", "date math []"],
    ["<>", "no name"],
    ["<a-{tomorrow}>", "date math [tomorrow]"],
    ["<a-{now/d{yyyy.MM.dd}>", "an invalid [{]"],
    ["<a-now/d}>", "an invalid [}]"],
    ["<a-{now/d{}}>", "invalid"],
    ["<a-{now{QQQ}}>", "date format [QQQ]"],
    ["<a-{now{a}}>", "date format [a]"],
    ["<a-{now{yyyy|nowhere}}>", "unknown time zone [nowhere]"],
    ["<a-{now+999999y+999999y}>", "out of range"],
    ["<a-{now+273700y+999999h}>", "out of range"],
    ["<a-{now+273733y+999999m}>", "out of range"],
    ["<a-{now+273700y+999999h{yyyy|Europe/Berlin}}>", "out of range"],
    ["<a-{now-273800y-999999h}>", "out of range"],
    ["<a-{now-273000y{epoch_millis|Europe/Berlin}}>", "out of range"],
  ])("rejects %s with an error that contains %j", (given, reason) => {
    expect(() => resolveNames(given, nowMs)).toThrow(reason);
  });
});

describe("date math, compared with results recorded from OpenSearch", () => {
  function resultOf(given: string, time: string): string {
    try {
      return resolveNames(given, Date.parse(time));
    } catch (error) {
      if (error instanceof RestError || error instanceof MasterError) return "!";
      throw error;
    }
  }

  const rows = recordedDates("date-math").map(([time = "", given = "", name = ""]) => {
    const claim = name === "!" ? `rejects ${given}` : `resolves ${given} to ${name}`;
    return [claim, time, given, name] as const;
  });

  it.each(rows)("%s if now is %s", (_claim, time, given, name) => {
    expect(resultOf(given, time)).toBe(name);
  });
});

describe("a long date math expression", () => {
  it("creates only one formatter per time zone, regardless of letter case", () => {
    const constructor = vi.spyOn(Intl, "DateTimeFormat");
    try {
      for (const zone of ["Europe/Vienna", "europe/vienna"]) {
        const given = `<a-{now${"-1h".repeat(5_000)}{MM.dd.HH|${zone}}}>`;
        expect(resolveNames(given, nowMs)).toBe("a-05.27.19");
      }
      expect(constructor).toHaveBeenCalledTimes(1);
    } finally {
      constructor.mockRestore();
    }
  });

  it.each([
    ["operations", `<{now${"-d".repeat(9_000)}}>`],
    ["dates", `<${"{now}".repeat(4_000)}>`],
    ["names", "<{now}>,".repeat(3_000)],
  ])("is rejected if it has too many %s", (_kind, given) => {
    expect(() => resolveNames(given, nowMs)).toThrow("at most 16384 characters");
  });

  it("does not count plain names towards the length limit", () => {
    const plain = "a,".repeat(20_000);
    expect(resolveNames(`${plain}<{now}>`, nowMs)).toBe(`${plain}2026.12.22`);
  });
});
