import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { assertDefined } from "../../../../src/common/base/assert.js";
import { DateError } from "../../../../src/common/dates/date-error.js";
import { dateFormatOf, defaultDateFormat } from "../../../../src/common/dates/date-format.js";
import { hasDateMath, resolveDate } from "../../../../src/common/dates/date-math.js";
import { timeZoneOf } from "../../../../src/common/dates/time-zones.js";
import {
  dateCases,
  recordedCount,
  recordingUrl,
  resultOf,
} from "../../../compatibility/opensearch/dates/cases.js";
import { knownDifference } from "../../../compatibility/opensearch/dates/differences.js";

const format = assertDefined(dateFormatOf(defaultDateFormat), "the default format is supported");

describe("a date format", () => {
  it("gives the recorded results of OpenSearch, apart from the listed differences", () => {
    const recorded = readFileSync(recordingUrl, "utf8").trim().split(/\s/);
    const cases = dateCases(recordedCount).flat();
    expect(recorded).toHaveLength(cases.length);
    const wrong = cases
      .map((one, at) => ({ ...one, actual: resultOf(one), expected: recorded[at] ?? "" }))
      .filter(
        (one) => one.actual !== one.expected && !knownDifference(one, one.actual, one.expected),
      );
    expect(wrong).toEqual([]);
  });

  it.each([
    ["YYYY-MM-dd", "2024-03-15", "down", "2024-03-15T00:00Z"],
    ["yyyy-MM-dd hh:mm", "2024-03-15 10:30", "down", "2024-03-15T10:30Z"],
    ["yyyy-MM-dd h a", "2024-03-15 1 PM", "up", "2024-03-15T13:59:59.999Z"],
    ["week_date", "2020-W53-5", "up", "2021-01-01T23:59:59.999Z"],
    ["dd/MM/yyyy||MM/dd/yyyy", "03/15/2024", "down", "2024-03-15T00:00Z"],
    ["epoch_second", "-1.25", "down", "1969-12-31T23:59:58.750Z"],
    [defaultDateFormat, "-60000", "up", "1969-12-31T23:59Z"],
    [defaultDateFormat, "2024T10", "down", "2024-01-01T10:00Z"],
  ] as const)(
    "%s reads %s (rounded %s) as %s, unlike in OpenSearch",
    (name, text, rounding, time) => {
      expect(dateFormatOf(name)?.parse(text, rounding)?.ms).toBe(Date.parse(time));
    },
  );

  it.each([
    [defaultDateFormat, "2024-01-15T10:00:00Europe/Paris", "2024-01-15T09:00Z"],
    [defaultDateFormat, "2024-07-15T10:00:00.5Europe/Paris", "2024-07-15T08:00:00.5Z"],
    [defaultDateFormat, "2024-03-31T02:30Europe/Paris", "2024-03-31T01:30Z"],
    [defaultDateFormat, "2024-10-27T02:30CET", "2024-10-27T00:30Z"],
    ["date_optional_time", "2024-1-15T10:00America/Argentina/Salta", "2024-01-15T13:00Z"],
    ["basic_date_time_no_millis", "20240115T100000Etc/GMT+5", "2024-01-15T15:00Z"],
  ])("%s reads the region in %s", (name, text, time) => {
    expect(dateFormatOf(name)?.parse(text)?.ms).toBe(Date.parse(time));
  });

  it("agrees with Date in a whole cycle of leap years", () => {
    const times = Array.from({ length: 146_097 }, (_, day) =>
      Date.UTC(1800, 0, day, 0, 0, 0, day * 577),
    );
    expect(times.filter((ms) => format.parse(new Date(ms).toISOString())?.ms !== ms)).toEqual([]);
  });

  it.each([
    "",
    "1900-02-29T00:00:00Z",
    "2024-01-15T24:00:00Z",
    "2024-01-15T10:00:00Europe/Atlantis",
    "2024-01-15T10:00:00BST",
    "2024-01-15Europe/Paris",
    "9007199254740993",
    "٢٠٢٤",
  ])("rejects the text [%s]", (text) => {
    expect(format.parse(text)).toBeUndefined();
  });

  it("rejects a time that is too large for a time zone, and does not throw", () => {
    expect(format.parse("9000000000000000", "up", timeZoneOf("Europe/Berlin"))).toBeUndefined();
  });

  it("is undefined if it is invalid, unsupported or too large", () => {
    const names = [
      "",
      "date||",
      "nonsense",
      "yyyy]",
      "date||QQQ",
      "[".repeat(4_000),
      "-".repeat(5_000),
    ];
    expect(names.filter(dateFormatOf)).toEqual([]);
  });
});

describe("date math", () => {
  it("is recognized only if its syntax is valid", () => {
    const valid = ["now", "now-1d/d", "2024-01-15||+1M", "2024||"];
    const others = ["nowhere", "now-1", "now/2d", "NOW", "a||b", "||+1d", "2024-01-15", ""];
    expect([...valid, ...others].filter(hasDateMath)).toEqual(valid);
  });

  it.each([
    [`failed to parse date field [x] with format [${defaultDateFormat}]`, "x||+1d"],
    ["invalid date math [now-1x]", "now-1x"],
    ["out of range", "now+2000000000y"],
    ["too long", `now${"+1d".repeat(100)}`],
  ])("throws a DateError: %s", (message, text) => {
    const resolve = (): unknown => resolveDate(text, { format, rounding: "up", nowMs: 0 });
    expect(resolve).toThrow(DateError);
    expect(resolve).toThrow(message);
  });
});
