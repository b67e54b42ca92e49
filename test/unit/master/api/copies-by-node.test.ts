/** Copies by node against a plain list of them, in random states. */
import { expect, it } from "vitest";

import { createRandom } from "../../../../src/common/base/random.js";
import { copiesByNode } from "../../../../src/master/api/opensearch/responses/shard-routing.js";
import type { IndexRecord } from "../../../../src/common/model/model.js";

it("grouping shard copies by node also covers nodes that are missing from the given node list", () => {
  const random = createRandom(3);
  for (let round = 0; round < 50; round += 1) {
    const expected = new Map<string, string[]>([
      ["n0", []],
      ["n1", []],
    ]);
    const indices = Array.from({ length: random.below(6) }, (_, at) => {
      const name = `i${String(at)}`;
      const shards = Array.from({ length: random.below(5) }, (_, number) => {
        const first = random.below(4);
        const copies = Array.from({ length: random.below(3) }, (_, slot) => {
          const nodeId = `n${String((first + slot) % 4)}`;
          if (random.below(4) === 0) return { state: "UNASSIGNED" };
          expected.set(nodeId, [...(expected.get(nodeId) ?? []), `${name} ${String(number)}`]);
          return { state: "STARTED", nodeId };
        });
        return { number, copies };
      });
      return { name, shards };
    });
    const steps = copiesByNode(indices as unknown as IndexRecord[], ["n0", "n1"]);
    let step = steps.next();
    while (step.done !== true) step = steps.next();
    const found = step.value.nodeIds.map((nodeId) => {
      const { names, shards } = step.value.shardsOn(nodeId);
      return [nodeId, shards.map(({ number }, i) => `${String(names[i])} ${String(number)}`)];
    });
    expect(found).toEqual([...expected]);
    expect(step.value.shardsOn("unknown")).toEqual({ names: [], shards: [] });
  }
});
