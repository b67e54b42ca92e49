import { expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { filterObjection } from "../../../../src/master/state/nodes/node-attributes.js";
import { nodeRegister } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

it("the values of a long allocation filter are scanned once, not once per node", () => {
  const cluster = new StateFixture();
  const names = ["n5", "hot-1", "cold-1"];
  for (const name of names) cluster.ok(nodeRegister(name));
  const list = [...Array.from({ length: 1_000 }, (_, at) => `n${String(at)}`), "hot-*"];
  let readsCount = 0;
  const values = new Proxy(list, {
    get: (target, key): unknown => {
      if (key === "999") readsCount += 1;
      return Reflect.get(target, key);
    },
  });
  const filters = { include: [{ attribute: "_name", values, key: "k" }], require: [], exclude: [] };
  const isAllowed = (name: string): boolean =>
    filterObjection(filters, assertDefined(cluster.state.nodes.get(name), name)) === undefined;
  expect(isAllowed("n5")).toBe(true);
  readsCount = 0;
  expect([isAllowed("hot-1"), isAllowed("hot-1"), readsCount]).toEqual([true, true, 0]);
  expect(isAllowed("cold-1")).toBe(false);
});
