/** Compares the optimized merge of mappings with a plain merge. */
import * as fc from "fast-check";
import { expect, it } from "vitest";

import { apply } from "../../../../src/master/state/commands.js";
import {
  mappingText,
  mergeMappings,
  toMappingTree,
} from "../../../../src/master/state/mappings/mapping.js";
import { indexCreate } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

it("the state machine's optimized mapping merge gives the same result as a plain merge, for random mappings", async () => {
  const { group } = fc.letrec<{ group: Record<string, unknown>; fields: object }>((tie) => ({
    fields: fc.dictionary(
      fc.constantFrom("a", "b", "9", "10"),
      fc.oneof(
        { maxDepth: 2 },
        fc.record(
          {
            type: fc.constant("long"),
            store: fc.boolean(),
            boost: fc.nat(2),
            fields: fc.constantFrom({}, { a: { type: "ip" } }),
          },
          { requiredKeys: ["type"] },
        ),
        tie("group"),
      ),
      { maxKeys: 3, noNullPrototype: true },
    ),
    group: fc.record(
      {
        properties: tie("fields"),
        dynamic: fc.nat(2),
        _source: fc.record({ enabled: fc.boolean() }),
      },
      { requiredKeys: [] },
    ),
  }));
  const property = fc.property(
    group,
    fc.option(group, { nil: undefined }),
    (existing, added = existing) => {
      const [mappings = "", mapping = ""] = [existing, added].map(mappingText);
      const cluster = new StateFixture();
      cluster.upgrade();
      cluster.ok(indexCreate("books", {}, { mappings }));
      const { result, state } = apply(
        cluster.state,
        { kind: "index.mappings", name: "books", mapping },
        { nowMs: 1, uuid: "u", epoch: 1 },
      );
      const expected = mergeMappings(toMappingTree(mappings), toMappingTree(mapping));
      const actual = result.ok ? state.indices.get("books")?.mappings : result.message;
      expect(actual).toBe("problem" in expected ? expected.problem : mappingText(expected.merged));
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 500 });
});
