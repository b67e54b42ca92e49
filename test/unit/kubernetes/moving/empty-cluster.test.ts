/** A move replaces a cluster on the Kubernetes API only if nothing is stored in it. */
import { expect, it } from "vitest";

import { PersistentMap } from "../../../../src/base/persistent-map.js";
import { isEmpty } from "../../../../src/kubernetes/moving/api-log.js";
import { initialState } from "../../../../src/state/model/model.js";

const state = initialState();
// `moves` and `absences` are only the history of copies and nodes that are gone.
const kinds = Object.entries(state).flatMap(([key, value]) =>
  value instanceof PersistentMap && !["moves", "absences"].includes(key) ? [key] : [],
);

it("isEmpty is true for a new cluster, and false for a cluster with a setting", () => {
  expect([isEmpty(state), isEmpty({ ...state, settings: { a: "1" } })]).toEqual([true, false]);
  expect(kinds).toContain("tombstones");
});

it.each(kinds)("isEmpty is false if the cluster state has an entry in `%s`", (kind) => {
  expect(isEmpty({ ...state, [kind]: PersistentMap.from([["key", {}]]) })).toBe(false);
});
