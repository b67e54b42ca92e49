import { describe, expect, it } from "vitest";

import { lostWrites } from "../../chaos/lost.js";
import { neverReturned, type Operation } from "../../linearizability/model.js";
import type {
  IndexInput,
  IndexOutput,
  IndexView,
} from "../../linearizability/models/index-catalogue.js";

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
    ["a created index exists", [created], index(5, "c")],
    ["a later update changed the index", [updated, created], index(7, "d")],
    ["an acknowledged deletion removed the index", [created, updated, deleted], {}],
    ["an unacknowledged update changed the index", [created, lostUpdate], index(6, "x")],
    ["an unacknowledged deletion removed the index", [created, lostDelete], {}],
    [
      "a deleted index exists again because of an unacknowledged write",
      [created, deleted, lostUpdate],
      index(10, "x"),
    ],
    ["a missing index had no acknowledged write", [lostUpdate], {}],
  ])("reports no loss if %s", (_, operations, catalogue) => {
    expect(lostWrites({ operations }, catalogue)).toEqual([]);
  });

  it.each([
    ["an index creation", [created], {}],
    ["an update", [created, updated], index(5, "c")],
    ["a deletion", [created, deleted], index(5, "c")],
    ["an update, despite an unacknowledged update", [created, updated, lostUpdate], index(6, "x")],
    ["an index creation, despite an unacknowledged update", [created, lostUpdate], {}],
    ["a write if the index has a value that no client wrote", [created, lostUpdate], index(8, "y")],
  ])("reports the loss of %s", (_, operations, catalogue) => {
    const problems = lostWrites({ operations }, catalogue);
    expect(problems).toHaveLength(1);
    expect(problems[0]).toMatch(/^a: .* was acknowledged at version \d+, and .* is there$/);
  });
});
