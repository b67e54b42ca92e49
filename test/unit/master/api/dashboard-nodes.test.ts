/** Tests the data of the dashboard's map of zones and of its page for one node. */
import { describe, expect, it, onTestFinished, vi } from "vitest";

import { mapNodesMax, mapZonesMax } from "../../../../src/master/api/dashboard/limits.js";
import type {
  NodeDetails,
  Overview,
  ZoneMap,
} from "../../../../src/master/api/dashboard/responses.js";
import { zoneMap } from "../../../../src/master/api/dashboard/zone-map.js";
import { MasterError } from "../../../../src/common/base/errors.js";
import { LocalApi } from "../../../../src/master/api/operations/local-api.js";
import { labelledNode, startDashboard } from "../../../support/api/start-dashboard.js";
import { countedSteps } from "../../../support/counted-steps.js";

const noReports = { nodes: new Map(), intents: [] };

describe("the dashboard's map of zones and nodes", () => {
  it("counts the active, arriving and leaving copies of each node and zone", async () => {
    const { setup, get } = await startDashboard();
    setup.commit(labelledNode("n1", { zone: "a" }), labelledNode("n2", { zone: "b" }));
    setup.commit(labelledNode("n3", { zone: "b" }));
    setup.createStartedIndex("logs", ["n1", "n2"]);
    setup.startMove("logs", "n2", "n3");
    expect((await get<ZoneMap>("map")).zones).toMatchObject([
      { name: "a", nodesCount: 1, activeCount: 1, incomingCount: 0, leavingCount: 0 },
      {
        ...{ name: "b", nodesCount: 2, activeCount: 1, incomingCount: 1, leavingCount: 1 },
        nodes: [
          { nodeId: "n2", activeCount: 1, leavingCount: 1 },
          { nodeId: "n3", activeCount: 0, incomingCount: 1 },
        ],
      },
    ]);
  });

  it("shows a zone as lost if all its nodes are offline or stopped", async () => {
    const { setup, get } = await startDashboard();
    const zones = { n1: "a", n2: "__proto__", n3: "__proto__", n4: "a", n5: "" };
    for (const [nodeId, zone] of Object.entries(zones))
      setup.commit(labelledNode(nodeId, zone === "" ? {} : { zone }));
    setup.createStartedIndex("logs", ["n1", "n2", "n3"]);
    for (const nodeId of ["n2", "n4", "n5"]) setup.loseNode(nodeId);
    setup.commit({ kind: "node.unregister", nodeId: "n3" });
    expect((await get<ZoneMap>("map")).zones).toMatchObject([
      { name: "", nodesCount: 1, downCount: 1 },
      { name: "__proto__", nodesCount: 2, downCount: 2, missingCount: 2 },
      { name: "a", nodesCount: 2, downCount: 1 },
    ]);
    expect((await get<Overview>("overview")).lostZones).toEqual(["__proto__"]);
  });

  it("groups nodes by the first allocation awareness attribute", async () => {
    const { setup, get } = await startDashboard();
    setup.commit(labelledNode("n1", { zone: "a", rack: "r7" }));
    const changes = { "cluster.routing.allocation.awareness.attributes": "rack,zone" };
    setup.commit({ kind: "cluster.settings", changes });
    expect(await get<ZoneMap>("map")).toMatchObject({ label: "rack", zones: [{ name: "r7" }] });
  });

  it("still shows an offline node if the cluster is too large to show in full", async () => {
    const { setup, controlPlane } = await startDashboard();
    const zonesCount = mapZonesMax + 1;
    for (let number = 0; number < 60 * zonesCount; number += 1)
      setup.commit(labelledNode(`n${String(number)}`, { zone: `z${String(number % zonesCount)}` }));
    setup.loseNode("n999");
    const { result } = countedSteps(zoneMap(controlPlane.state, noReports, new Map()));
    const nodes = result.zones.flatMap((zone) => zone.nodes);
    expect([result.zonesCount, result.zones.length]).toEqual([zonesCount, mapZonesMax]);
    expect(nodes).toHaveLength(mapNodesMax);
    expect(nodes.find(({ nodeId }) => nodeId === "n999")?.status).toBe("offline");
  });

  it("is built incrementally even if all 2000 nodes are in one zone", async () => {
    const { setup, controlPlane } = await startDashboard();
    for (let number = 0; number < 2_000; number += 1)
      setup.commit(labelledNode(`n${String(number)}`, { zone: "a" }));
    const { stepsCount } = countedSteps(zoneMap(controlPlane.state, noReports, new Map()));
    expect(stepsCount).toBeGreaterThan(10);
  });
});

describe("the dashboard's page for a node", () => {
  it("lists the node's recovering shard copies before its started copies", async () => {
    const { setup, get } = await startDashboard();
    setup.commit(labelledNode("constructor", { zone: "a" }), labelledNode("n2", {}));
    setup.createStartedIndex("logs", ["constructor"]);
    setup.createStartedIndex("moving", ["n2"]);
    setup.startMove("moving", "n2", "constructor");
    const details = await get<NodeDetails>("node?node=constructor");
    expect(details).toMatchObject({ count: 2, docsCount: 5, bytes: 700, node: { zone: "a" } });
    expect(details.rows).toMatchObject([
      { indexName: "moving", state: "recovering", otherNodeId: "n2", docsCount: null },
      { indexName: "logs", state: "started", docsCount: 5, bytes: 700 },
    ]);
    expect(details.attributes).toContainEqual({ name: "Label zone", value: "a" });
  });

  it("shows when a stopped node left, and the copies that it had", async () => {
    const { setup, controlPlane, get } = await startDashboard();
    setup.registerNodes("n1", "n2");
    setup.createStartedIndex("logs", ["n1", "n2"]);
    setup.commit({ kind: "node.unregister", nodeId: "n2" });
    expect(await get<NodeDetails>("node?node=n2")).toMatchObject({
      node: { status: "stopped", statusReason: "" },
      sinceMs: controlPlane.state.absences.get("n2")?.sinceMs,
      docsCount: null,
      rows: [{ indexName: "logs", state: "unassigned" }],
    });
  });

  it("says that an operator has removed the node", async () => {
    const { setup, get } = await startDashboard();
    setup.commit({ kind: "node.remove", nodeId: "n1", incarnation: 0 });
    const { node } = await get<NodeDetails>("node?node=n1");
    expect(node.statusReason).toBe("removed by an operator");
  });

  it.each(["node", "node?node=__proto__", "node?node=n9"])(
    "returns status 404 for a missing or unknown node ID (requested path '%s')",
    async (path) => {
      const { request } = await startDashboard();
      expect((await request(path)).status).toBe(404);
    },
  );
});

it("the dashboard overview shows the age of the node statistics if the leader stops sending updates", async () => {
  const { setup, clock, get } = await startDashboard();
  setup.registerNodes("n1");
  const first = await get<Overview>("overview");
  expect(first.figuresAtMs).toBeNull();
  const failure = new MasterError("overloaded", "too many calls");
  const call = vi.spyOn(LocalApi.prototype, "call").mockRejectedValue(failure);
  onTestFinished(() => {
    call.mockRestore();
  });
  clock.advanceSync(120_000);
  const { leader, figuresAtMs } = await get<Overview>("overview");
  expect([leader.nodeId, figuresAtMs]).toEqual(["master-1", first.nowMs]);
});
