/** Date math in names of indices gives the same names as in OpenSearch. */
import { describe, expect, it, vi } from "vitest";

import { resolveNames } from "../../../../src/common/rest/dated-names.js";
import { RestError } from "../../../../src/common/rest/errors.js";
import { MasterError } from "../../../../src/common/base/errors.js";
import { recordedDates } from "../../../compatibility/opensearch/recorded-dates.js";

/** A Tuesday. */
const nowMs = Date.parse("2026-12-22T01:36:51.014Z");

const cases: readonly (readonly [claim: string, given: string, name: string])[] = [
  ["keeps a name without date math", "plain", "plain"],
  ["removes the angle brackets", "<plain>", "plain"],
  ["inserts the current date", "<logs-{now}>", "logs-2026.12.22"],
  ["rounds down to the day", "<logs-{now/d}>", "logs-2026.12.22"],
  ["subtracts a day", "<logs-{now/d-1d}>", "logs-2026.12.21"],
  ["rounds down to the month", "<logs-{now-1M/M}>", "logs-2026.11.01"],
  ["treats +d as +1d", "<logs-{now+d}>", "logs-2026.12.23"],
  ["subtracts months", "<logs-{now-10M{yyyy.MM.dd}}>", "logs-2026.02.22"],
  ["applies operations from left to right", "<logs-{now/M+30d-1M}>", "logs-2026.11.30"],
  ["formats the month", "<logs-{now/M{yyyy.MM}}>", "logs-2026.12"],
  ["formats the year", "<logs-{now/y{yyyy}}>", "logs-2026"],
  ["rounds down to Monday", "<logs-{now/w}>", "logs-2026.12.21"],
  ["formats the week", "<logs-{now/w{YYYY.ww}}>", "logs-2026.52"],
  ["formats YYYY as the week-based year", "<logs-{now+10d{YYYY.ww}}>", "logs-2026.53"],
  ["formats the hour", "<logs-{now/h{yyyy-MM-dd-HH}}>", "logs-2026-12-22-01"],
  [
    "combines several units",
    "<logs-{now-1M-2w+3h/m{uuuu-MM-dd.HH.mm.ss.SSS}}>",
    "logs-2026-11-08.04.36.00.000",
  ],
  [
    "supports a date format with many different fields",
    "<logs-{now{yy.M.d-DDD-e-q-k-K-h-S}}>",
    "logs-26.12.22-356-2-4-1-1-1-0",
  ],
  ["formats epoch milliseconds", "<logs-{now{epoch_millis}}>", `logs-${String(nowMs)}`],
  [
    "formats local midnight as epoch seconds",
    "<logs-{now/d{epoch_second|+01:00}}>",
    "logs-1797894000",
  ],
  ["supports a named format", "<logs-{now{basic_date}}>", "logs-20261222"],
  ["supports a strict named format", "<logs-{now{strict_date}}>", "logs-2026-12-22"],
  ["supports quoted text in a format", "<logs-{now/d{'w'yyyy''}}>", "logs-w2026'"],
  ["supports a positive UTC offset", "<logs-{now/d{yyyy.MM.dd|+12:00}}>", "logs-2026.12.22"],
  ["supports a negative UTC offset", "<logs-{now/d{yyyy.MM.dd|-02:00}}>", "logs-2026.12.21"],
  ["supports a named time zone", "<logs-{now/d{yyyy.MM.dd|America/New_York}}>", "logs-2026.12.21"],
  ["applies daylight saving time", "<logs-{now-6M{MM.dd.HH|Europe/Berlin}}>", "logs-06.22.02"],
  [
    "rounds and adds hours in a time zone",
    "<logs-{now-265d/d+3h{dd.HH|Europe/Berlin}}>",
    "logs-01.03",
  ],
  ["keeps escaped braces", String.raw`<a\{b\}-{now/d}>`, "a{b}-2026.12.22"],
  ["resolves two dates in one name", "<{now/d}-{now/y{yyyy}}-x>", "2026.12.22-2026-x"],
  ["keeps a wildcard", "<logs-{now/d}*>", "logs-2026.12.22*"],
  [
    "resolves each name of a list",
    "a,<logs-{now/d}>,<logs-{now/d-1d}>",
    "a,logs-2026.12.22,logs-2026.12.21",
  ],
  [
    "is not resolved in a name that is excluded with a leading '-'",
    "*,-<logs-{now/d}>",
    "*,-<logs-{now/d}>",
  ],
];

describe("date math in index names", () => {
  it.each(cases)("%s", (_case, given, name) => {
    expect(resolveNames(given, nowMs)).toBe(name);
  });

  it("treats March 31 plus one month as April 30", () => {
    const lastDayMs = Date.parse("2026-03-31T12:00:00Z");
    expect(resolveNames("<a-{now-1M}>,<a-{now+1M}>", lastDayMs)).toBe("a-2026.02.28,a-2026.04.30");
  });

  it("treats +1h as 60 elapsed minutes across a daylight saving change", () => {
    const beforeChangeMs = Date.parse("2026-03-29T00:30:00Z");
    const name = "<a-{now+1h{HH.mm|Europe/Berlin}}>";
    expect(resolveNames(name, beforeChangeMs)).toBe("a-03.30");
  });

  it.each([
    ["an unknown time unit", "<a-{now/x}>", "date math [now/x]"],
    ["empty braces", "<a-{}>", "date math []"],
    ["an empty name", "<>", "no name"],
    ["a word that is not a date", "<a-{tomorrow}>", "date math [tomorrow]"],
    ["a missing closing brace", "<a-{now/d{yyyy.MM.dd}>", "an invalid [{]"],
    ["a missing opening brace", "<a-now/d}>", "an invalid [}]"],
    ["an empty format", "<a-{now/d{}}>", "invalid"],
    ["an unsupported quarter format", "<a-{now{QQQ}}>", "date format [QQQ]"],
    ["an unsupported AM/PM format", "<a-{now{a}}>", "date format [a]"],
    ["an unknown time zone", "<a-{now{yyyy|nowhere}}>", "unknown time zone [nowhere]"],
    ["a date too far in the future", "<a-{now+999999y+999999y}>", "out of range"],
    ["a date too far in the future", "<a-{now+273700y+999999h}>", "out of range"],
    ["a date too far in the future", "<a-{now+273733y+999999m}>", "out of range"],
    [
      "a date too far in the future",
      "<a-{now+273700y+999999h{yyyy|Europe/Berlin}}>",
      "out of range",
    ],
    ["a date too far in the past", "<a-{now-273800y-999999h}>", "out of range"],
    ["a date too far in the past", "<a-{now-273000y{epoch_millis|Europe/Berlin}}>", "out of range"],
  ])("rejects %s: %s", (_case, given, reason) => {
    expect(() => resolveNames(given, nowMs)).toThrow(reason);
  });
});

describe("an index name with date math", () => {
  function resultOf(given: string, time: string): string {
    try {
      return resolveNames(given, Date.parse(time));
    } catch (error) {
      if (error instanceof RestError || error instanceof MasterError) return "!";
      throw error;
    }
  }

  const rows = recordedDates("date-math").map(([time = "", given = "", name = ""]) => {
    const claim =
      name === "!"
        ? `is rejected if OpenSearch rejects it (input ${given})`
        : `resolves to the same name as in OpenSearch (input ${given}, current time ${time})`;
    return [claim, time, given, name] as const;
  });

  it.each(rows)("%s", (_claim, time, given, name) => {
    expect(resultOf(given, time)).toBe(name);
  });
});

describe("a long index expression with date math", () => {
  it("reuses one Intl.DateTimeFormat per time zone, however the zone's name is capitalized", () => {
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
    ["date operations", `<{now${"-d".repeat(9_000)}}>`],
    ["dates", `<${"{now}".repeat(4_000)}>`],
    ["index names", "<{now}>,".repeat(3_000)],
  ])("is rejected if its %s exceed 16384 characters", (_kind, given) => {
    expect(() => resolveNames(given, nowMs)).toThrow("at most 16384 characters");
  });

  it("does not count plain index names toward the length limit", () => {
    const plain = "a,".repeat(20_000);
    expect(resolveNames(`${plain}<{now}>`, nowMs)).toBe(`${plain}2026.12.22`);
  });
});
