/** Node filters in paths such as `/_nodes/data:true`. */
import { expect, it } from "vitest";

import {
  selectNodes,
  type ListedNode,
} from "../../../../src/master/api/opensearch/responses/node-list.js";
import { runToEnd } from "../../../../src/common/base/steps.js";
import { countedSteps } from "../../../support/counted-steps.js";
import { nodeRegister } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const cluster = new StateFixture();
const { attributes } = nodeRegister("a");
cluster.ok(nodeRegister("data-1", { attributes: { ...attributes, labels: { rack: "r1" } } }));
const record = cluster.state.nodes.get("data-1");

const node = (id: string, roles: readonly string[]): ListedNode => ({
  ...{ id, roles, host: `${id}.test`, address: `${id}.test:9301`, record: undefined },
  ...{ isLeader: id === "m1", isSelf: id === "m2" },
});
const nodes: readonly ListedNode[] = [
  { ...node("data-1", ["data"]), record },
  node("data-2", ["data", "ingest"]),
  node("m1", ["master", "cluster_manager"]),
  node("m2", ["master", "cluster_manager"]),
  node("proxy", []),
];

it.each([
  ["all nodes", "", "data-1 data-2 m1 m2 proxy"],
  ["all nodes", "_all", "data-1 data-2 m1 m2 proxy"],
  ["the local node and the leader", "_local,_master", "m1 m2"],
  ["nodes by a name pattern", "data-*", "data-1 data-2"],
  ["nodes by host name", "m1.test,proxy.te*", "m1 proxy"],
  ["nodes by attribute", "rack:r1", "data-1"],
  ["nodes by an attribute pattern", "ra*:r*", "data-1"],
  ["no node if none has that attribute value", "rack:r2", ""],
  ["the masters", "cluster_manager:true", "m1 m2"],
  ["the nodes without a role", "coordinating_only:true", "proxy"],
  ["data nodes without the ingest role", "data:true,ingest:false", "data-1"],
  ["no node, because it has an exclusion but no inclusion", "data:false", ""],
  ["all nodes except data nodes", "_all,data:false", "m1 m2 proxy"],
  ["all nodes except those that match m*", "_all,-m*", "data-1 data-2 proxy"],
])('the node filter "$1" selects %s', (_case, expression, ids) => {
  const found = runToEnd(selectNodes(nodes, expression)).map(({ id }) => id);
  expect(found.join(" ")).toBe(ids);
});

it("a node filter by role, such as data:yes, is rejected unless its value is true or false", () => {
  expect(() => runToEnd(selectNodes(nodes, "data:yes"))).toThrow(
    "only [true] or [false] are allowed",
  );
});

it.each([2, 100_000])(
  "a node filter with %i leading dashes excludes nodes, as it does with one dash",
  (count) => {
    const found = runToEnd(selectNodes(nodes, `_all,${"-".repeat(count)}m*`));
    expect(found.map(({ id }) => id)).toEqual(["data-1", "data-2", "proxy"]);
    expect(runToEnd(selectNodes(nodes, "-".repeat(count)))).toEqual([]);
  },
);

it("a comma-separated node filter is evaluated one item at a time", () => {
  expect(countedSteps(selectNodes(nodes, "a*,".repeat(100))).stepsCount).toBe(100);
});
