/** Random guesses and requests of clients for the same few fields. */
import * as fc from "fast-check";
import { expect, it } from "vitest";

import { runToEnd } from "../../../../src/common/base/steps.js";
import { mappingsProblem } from "../../../../src/master/state/commands/mappings.js";
import { markOf } from "../../../../src/master/state/mappings/guess-marks.js";
import { allFields } from "../../../../src/master/state/mappings/mapping-references.js";
import { toMappingTree, typeOf } from "../../../../src/master/state/mappings/mapping.js";
import { parseMapping } from "../../../../src/master/state/mappings/requested-mapping.js";
import type { IndexRecord } from "../../../../src/common/model/model.js";
import { engineNode } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const step = fc.record({
  isGuess: fc.boolean(),
  isMixed: fc.boolean(),
  name: fc
    .array(fc.constantFrom("a", "0", "constructor"), { minLength: 1, maxLength: 3 })
    .map((parts) => parts.join(".")),
  field: fc.constantFrom(
    { type: "long" },
    { index: false, type: "long" },
    { type: "text" },
    { type: "object" },
    { enabled: false, type: "object" },
    { type: "nested" },
  ),
});

function typesOf({ mappings }: IndexRecord, withGuesses: boolean): string[] {
  const fields = [...allFields(toMappingTree(mappings))];
  return fields
    .filter(({ field }) => withGuesses || markOf(field) === undefined)
    .map(({ name, field }) => `${name} ${typeOf(field)}`);
}

it("a guess changes no type, and fails no request that would succeed without guesses", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 20, size: "max" }), (steps) => {
      const cluster = new StateFixture();
      cluster.upgrade();
      cluster.ok(engineNode("n1", 2));
      for (const name of ["grown", "plain"]) cluster.startedIndex(name, 0);
      for (const { isGuess, isMixed, name, field } of steps) {
        const before = cluster.index("grown");
        if (isGuess) {
          const fields = [{ name, mapping: JSON.stringify(field), isMixed }];
          cluster.ok({
            kind: "index.guess",
            name: "grown",
            expectedUuid: before.uuid,
            nodeId: "n1",
            fields,
          });
        } else {
          const mapping = runToEnd(parseMapping({ properties: { [name]: field } }));
          const command = { kind: "index.mappings", name: "plain", mapping } as const;
          if (cluster.apply(command).result.ok) cluster.ok({ ...command, name: "grown" });
        }
        const after = cluster.index("grown");
        expect(mappingsProblem(after.mappings)).toBeUndefined();
        expect(typesOf(after, isGuess)).toEqual(expect.arrayContaining(typesOf(before, isGuess)));
        expect(typesOf(after, true)).toEqual(
          expect.arrayContaining(typesOf(cluster.index("plain"), true)),
        );
      }
    }),
    { numRuns: 100, seed: 21 },
  );
});
