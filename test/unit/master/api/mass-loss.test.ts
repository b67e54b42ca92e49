/** The delay after a mass loss in the responses of OpenSearch's API. */
import { expect, it, onTestFinished } from "vitest";

import { createHttpServer } from "../../../../src/master/api/http/server.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { testDeps } from "../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { createIndex } from "../../../support/data-nodes/report-builders.js";
import { nodeOffline } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

it("the REST API shows that replica allocation is delayed by 30 min after 2 of 5 nodes fail at once", async () => {
  const cluster = StateFixture.withNodes(5);
  cluster.ok({ kind: "cluster.init", clusterUuid: "c1", clusterName: "test" });
  createIndex(cluster, "logs", { numberOfReplicas: 3, delayedTimeoutMs: 60_000 });
  for (const [slot, nodeId] of ["n1", "n2", "n3", "n4"].entries()) {
    cluster.assign("logs", slot, nodeId);
    cluster.start("logs", slot);
  }
  for (const nodeId of ["n3", "n4"]) cluster.ok(nodeOffline(nodeId));
  const clock = new VirtualClock();
  const controlPlane = new FakeControlPlane(clock);
  controlPlane.state = cluster.state;
  const server = createHttpServer({ host: "127.0.0.1", port: 0 }, testDeps(controlPlane, clock));
  const port = await server.bind();
  onTestFinished(() => server.stop(0));
  const after = async (minutes: number, path: string): Promise<unknown> => {
    clock.wallMs = () => cluster.nowMs + minutes * 60_000;
    return (await fetch(`http://127.0.0.1:${String(port)}/_cluster/${path}`)).json();
  };
  expect(await after(29, "health")).toMatchObject({ delayed_unassigned_shards: 2 });
  expect(await after(30, "health")).toMatchObject({ delayed_unassigned_shards: 0 });
  expect(await after(0, "allocation/explain")).toMatchObject({
    can_allocate: "allocation_delayed",
    configured_delay_in_millis: 1_800_000,
    remaining_delay_in_millis: 1_799_000,
  });
});
