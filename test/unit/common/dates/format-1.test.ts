import { describe, expect, it } from "vitest";
import {
  defaultDateFormat,
  isSupportedDateFormat,
  parseDate,
} from "../../../../src/node/server/format-1/dates.js";

describe("dates in disk format 1", () => {
  it("have only the formats of release 0.6", () => {
    const supported = ["date||basic_date", "epoch_second", "dd.MM.yyyy'T'HH:mm:ss,SSSXXX"];
    const others = ["date_time", "MM-dd", "yyyy-MM-MM", "uuuu", "yyyy[-MM]", "8yyyy", " date", ""];
    expect([...supported, ...others].filter(isSupportedDateFormat)).toEqual(supported);
  });

  it.each([
    [defaultDateFormat, "2024", "up", "2024-01-01T23:59:59.999Z"],
    [defaultDateFormat, "-0000", "down", "0000-01-01T00:00Z"],
    [defaultDateFormat, "-0001-03", "down", "-000001-03-01T00:00Z"],
    [defaultDateFormat, "2024-01-15T", "down", "2024-01-15T00:00Z"],
    [defaultDateFormat, "2024-01-15T10+18", "up", "2024-01-14T16:59:59.999Z"],
    [defaultDateFormat, "2024-01-15T10:00:00,1239", "up", "2024-01-15T10:00:00.123Z"],
    ["epoch_second", "1.001", "up", "1970-01-01T00:00:01Z"],
    ["yyyy dd mm", "0000 31 05", "down", "0000-01-31T00:05Z"],
    ["XXXyyyy", "-012024", "down", "2024-01-01T01:00Z"],
    ["XXXyyyy", "-01302024", "down", "2024-01-01T01:30Z"],
  ] as const)("%s reads %s (rounded %s) as %s", (format, text, rounding, time) => {
    expect(parseDate(text, format, rounding)).toBe(Date.parse(time));
  });

  it.each([
    "2024-1-5",
    "2024-02-30",
    "2024-01T10",
    "2024-01-15T24:00:00.0",
    "2024-01-15T10UTC",
    "2024-01-15T10+18:01",
    "+12024",
    "1.",
  ])("reject %s", (text) => {
    expect(parseDate(text, "date_optional_time||epoch_millis", "up")).toBeUndefined();
  });
});
