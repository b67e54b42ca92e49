/** A move replaces a cluster on the Kubernetes API only if nothing is stored in it. */
import { expect, it } from "vitest";

import { PersistentMap } from "../../../../../src/common/base/persistent-map.js";
import { isEmpty } from "../../../../../src/master/kubernetes/moving/api-log.js";
import { initialState } from "../../../../../src/common/model/model.js";

const state = initialState();
// `moves` and `absences` are only the history of copies and nodes that are gone.
const kinds = Object.entries(state).flatMap(([key, value]) =>
  value instanceof PersistentMap && !["moves", "absences"].includes(key) ? [key] : [],
);

it("a migration may overwrite a new cluster state, but not one with a cluster setting", () => {
  expect([isEmpty(state), isEmpty({ ...state, settings: { a: "1" } })]).toEqual([true, false]);
  expect(kinds).toContain("tombstones");
});

it.each(kinds)(
  "a migration may not overwrite a cluster state that has data in the field '%s'",
  (kind) => {
    expect(isEmpty({ ...state, [kind]: PersistentMap.from([["key", {}]]) })).toBe(false);
  },
);
