import { describe, expect, it } from "vitest";

import { lostWrites } from "./lost.js";
import { neverReturned, type Operation } from "../linearizability/model.js";
import type {
  IndexInput,
  IndexOutput,
  IndexView,
} from "../linearizability/models/index-catalogue.js";

type IndexOperation = Operation<IndexInput, IndexOutput>;

function operation(input: IndexInput, output?: IndexOutput): IndexOperation {
  const returnedAt = output === undefined ? neverReturned : 1;
  return { client: 1, input, output, calledAt: 0, returnedAt };
}

const created = operation(
  { kind: "create", name: "a", mark: "c" },
  { kind: "created", version: 5, uuid: "u" },
);
const updated = operation({ kind: "update", name: "a", mark: "d" }, { kind: "done", version: 7 });
const deleted = operation({ kind: "delete", name: "a" }, { kind: "done", version: 9 });
const lostUpdate = operation({ kind: "update", name: "a", mark: "x" });
const lostDelete = operation({ kind: "delete", name: "a" });
const index = (version: number, mark: string): { a: IndexView } => ({
  a: { uuid: "u", version, mark },
});

describe("the check for lost acknowledged writes", () => {
  it.each([
    ["an index exists after its acknowledged creation", [created], index(5, "c")],
    ["an index has the value of its latest acknowledged update", [updated, created], index(7, "d")],
    ["an index is missing after its acknowledged deletion", [created, updated, deleted], {}],
    [
      "an index has the value of a later, unacknowledged update",
      [created, lostUpdate],
      index(6, "x"),
    ],
    ["an index is missing after an unacknowledged deletion", [created, lostDelete], {}],
    [
      "an unacknowledged write may have recreated a deleted index",
      [created, deleted, lostUpdate],
      index(10, "x"),
    ],
    ["a missing index had no acknowledged write", [lostUpdate], {}],
  ])("reports no loss if %s", (_, operations, catalogue) => {
    expect(lostWrites({ operations }, catalogue)).toEqual([]);
  });

  it.each([
    ["an index creation", [created], {}],
    ["an index update", [created, updated], index(5, "c")],
    ["an index deletion", [created, deleted], index(5, "c")],
    [
      "an update if the index is left at an older version",
      [created, updated, lostUpdate],
      index(6, "x"),
    ],
    ["an index creation despite a later unacknowledged update", [created, lostUpdate], {}],
    [
      "an index creation if the index has metadata that no client wrote",
      [created, lostUpdate],
      index(8, "y"),
    ],
  ])("reports the loss of %s", (_, operations, catalogue) => {
    const problems = lostWrites({ operations }, catalogue);
    expect(problems).toHaveLength(1);
    expect(problems[0]).toMatch(/^a: .* was acknowledged at version \d+, and .* is there$/);
  });
});
