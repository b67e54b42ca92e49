/** The check that tests run on every log line finds lines that machines cannot parse. */
import { expect, it } from "vitest";
import { lineFault, logFaults, assertValidLogCall } from "../../../support/log-lines.js";

const good =
  '{"level":"info","time":"2026-01-02T03:04:05.678Z","node":"m1","event":"one-two","msg":"text"}';

it("the log format checker accepts a valid line", () => {
  expect(lineFault(good)).toBeUndefined();
  expect(logFaults(`${good}\n${good}\n`)).toEqual([]);
});

it.each([
  [
    "a duplicate 'event' key",
    good.replace('"node"', '"event":"one-two","node"'),
    "a key stands twice in it",
  ],
  [
    "a duplicate 'level' key",
    good.replace('"node":"m1"', '"level":"low"'),
    "a key stands twice in it",
  ],
  [
    "a duplicate nested key",
    good.replace('"node":"m1"', '"disk":{"a":1,"a":2}'),
    "a key stands twice in it",
  ],
  ["invalid JSON", good.slice(1), "it is not JSON"],
  ["an array instead of an object", "[1]", "it is not an object"],
  ["an unknown level", good.replace("info", "low"), "it has no level"],
  ["an incomplete timestamp", good.replace("05.678Z", "05"), "it has no time"],
  ["an upper-case event name", good.replace("one-two", "One"), "its event is no kebab-case name"],
  ["an empty message", good.replace("text", ""), "it has no text"],
])("the log format checker rejects a line with %s", (_, line, fault) => {
  expect(logFaults(`${good}\n${line}\n`)).toEqual([`${fault}: ${line}`]);
});

it("the log format checker rejects a field that would overwrite a standard key such as level", () => {
  const fields: Readonly<Record<string, unknown>> = { level: "low" };
  const make = (): void => {
    assertValidLogCall({ event: "disk-low", ...fields }, "text");
  };
  expect(make).toThrow("disk-low has keys of the line: level");
});
