/** Tables sort by every column. Unknown values are lowest, as in OpenSearch. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";

import {
  type Cell,
  Figure,
  listed,
  Quantity,
  tableBody,
} from "../../../../src/master/api/opensearch/responses/cat-table.js";
import type { PlainText, ReadRequest } from "../../../../src/master/api/rest/route.js";
import { Slicer } from "../../../../src/master/api/slicer.js";
import { HttpHarness } from "../../../support/api/http-harness.js";
import { indexCreate } from "../../../support/state/commands.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

/** Sorts rows with these values by the given keys, and returns the names of the rows. */
async function order(rows: Readonly<Record<string, readonly Cell[]>>, s: string): Promise<string> {
  const table = {
    paths: [],
    summary: "",
    columns: ["name n", "one o", "two"],
    defaultColumns: ["name"],
    find: () =>
      listed(
        Object.entries(rows).map(([name, [one = null, two = null]]) => {
          return { name, one, two };
        }),
      ),
  };
  const request = { query: { s }, format: undefined, slicer: new Slicer(new VirtualClock()) };
  const body = await tableBody(table, request as unknown as ReadRequest, {} as never);
  return [...(body as PlainText).pieces].join("").trim().split("\n").join(" ");
}

const size = (value: number): Quantity => new Quantity("bytes", value);
const sizes = { c: [size(900)], x: [], a: [size(10)], y: [null], b: [size(1_000)], z: [""] };

it("no row of a table ends with spaces in place of a missing number", async () => {
  const http = new HttpHarness();
  onTestFinished(() => http.stop());
  await http.start();
  http.controlPlane.accept(indexCreate("unassigned"));
  for (const table of ["indices?v", "indices?h=index,docs.count", "shards?v&h=index,docs,store"]) {
    const { text } = await http.send(`GET /_cat/${table}`);
    expect(text).toContain("unassigned");
    expect(text).not.toMatch(/ $/m);
  }
});

describe("sorting of a _cat table", () => {
  it.each([
    ["sorts byte sizes numerically, with empty cells first", sizes, "one", "x y z a c b"],
    ["puts empty cells last in descending order", sizes, "one:desc", "b c a x y z"],
    ["orders empty cells by the second sort key", sizes, "one:desc,name:desc", "b c a z y x"],
    ["accepts column aliases and spaces in the sort keys", sizes, "o:asc, n:desc", "z y x a c b"],
    [
      "orders equal values by the second sort key",
      { a: [1, "p"], b: [1], c: [1, "q"], d: [null, "r"] },
      "one,two:desc",
      "d c a b",
    ],
    ["sorts integers numerically", { a: [10], b: [9], c: [], d: [100] }, "one", "c b a d"],
    [
      "sorts formatted decimals numerically",
      { a: [new Figure(10.5, "10.50")], b: [new Figure(9.75, "9.75")] },
      "one",
      "b a",
    ],
    ["sorts digit strings as text", { "10": ["10"], "9": ["9"], "1a": ["1a"] }, "one", "10 1a 9"],
    ["ignores a trailing comma in the sort keys", { b: [2], a: [1] }, "", "a b"],
  ] as const)("%s", async (_title, rows, keys, names) => {
    const given = keys === "" ? "name," : keys;
    expect(await order(rows, given)).toBe(names);
  });
});

describe("every _cat table", () => {
  let http: HttpHarness;

  beforeAll(async () => {
    http = new HttpHarness();
    await http.start();
    http.controlPlane.accept(indexCreate("a", { numberOfShards: 2, numberOfReplicas: 1 }));
    http.controlPlane.accept(indexCreate("b"));
  });

  afterAll(() => http.stop());

  const get = async (path: string): Promise<string> => {
    return (await fetch(`http://127.0.0.1:${String(http.port)}${path}`)).text();
  };

  it("can be sorted by each of its columns in both directions", async () => {
    const paths = (await get("/_cat")).split("\n").filter((path) => /^\/_cat\/\w+$/.test(path));
    expect(paths.length).toBeGreaterThan(10);
    for (const path of paths) {
      // These two need a name.
      if (["/_cat/snapshots", "/_cat/pit_segments"].includes(path)) continue;
      const names = (await get(`${path}?help`)).split("\n").flatMap((line) => line.split(" ", 1));
      for (const name of names.filter((one) => one !== "")) {
        for (const key of [name, `${name}:desc`]) {
          const text = await get(`${path}?format=json&h=${name}&s=${key}`);
          const rows = JSON.parse(text) as Readonly<Record<string, string | null>>[];
          expect(Array.isArray(rows), `${path}?s=${key}: ${text}`).toBe(true);
          const isKnown = rows.map((row) => (row[name] ?? "") !== "");
          if (key === name) isKnown.reverse();
          expect(isKnown.lastIndexOf(true), `${path}?s=${key}: ${text}`).toBeLessThan(
            isKnown.includes(false) ? isKnown.indexOf(false) : rows.length,
          );
        }
      }
    }
  });
});
