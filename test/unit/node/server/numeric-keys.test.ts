/** Measures the heap, so no other test may run in this process. */
import { expect, it } from "vitest";

import { nestedSettings } from "../../../../src/master/api/opensearch/responses/settings.js";
import { filtered } from "../../../../src/common/rest/filter-path.js";
import { parseJson } from "../../../../src/common/base/exact-number.js";
import { objectOf } from "../../../../src/common/base/large-json.js";
import { collectGarbage } from "../../../support/garbage.js";

const builders: Readonly<Record<string, (key: string) => unknown>> = {
  "the exact parser": (key) => parseJson(`{"${key}":1.0}`),
  filter_path: (key) => filtered({ [key]: 1, x: 1 }, { filter_path: "-x" }),
  nestedSettings: (key) => nestedSettings({ [key]: "x" }),
  objectOf: (key) => objectOf([[key, 1]]),
};

it.each(Object.entries(builders))("%s needs little memory for numeric keys", async (_, build) => {
  await collectGarbage();
  const beforeBytes = process.memoryUsage().heapUsed;
  const objects = Array.from({ length: 10_000 }, (_unused, at) => build(String(at % 1000)));
  await collectGarbage();
  expect((process.memoryUsage().heapUsed - beforeBytes) / objects.length).toBeLessThan(600);
  expect(Object.keys(objects[404] as object)).toEqual(["404"]);
});

it("a large text with small numeric keys needs little memory", async () => {
  const text = JSON.stringify(Array(50_000).fill({ 34: null }));
  await collectGarbage();
  const beforeBytes = process.memoryUsage().heapUsed;
  const objects = parseJson(text) as object[];
  await collectGarbage();
  expect((process.memoryUsage().heapUsed - beforeBytes) / objects.length).toBeLessThan(280);
  expect(() => parseJson(`${text},`)).toThrow(SyntaxError);
});

it("objectOf keeps each key, in the order of Object.fromEntries", () => {
  const keys = ["b", String(2 ** 30 - 1), "7", "__proto__", "07", "0", "", "7"];
  const entries = keys.map((key, at) => [key, at] as const);
  expect(JSON.stringify(objectOf(entries))).toBe(JSON.stringify(Object.fromEntries(entries)));
});
