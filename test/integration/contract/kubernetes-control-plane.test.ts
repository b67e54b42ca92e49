/** The control plane on the Kubernetes API keeps the port's contract. */
import { afterAll, beforeAll, describe, it } from "vitest";
import { assertDefined } from "../../../src/common/base/assert.js";
import { KubernetesCluster } from "../../support/kubernetes/kubernetes-cluster.js";
import { apiServerSkipReason, RealServer } from "../../support/kubernetes/real-server.js";
import {
  ModelEnvironment,
  RealEnvironment,
  type KubernetesEnvironment,
} from "../../support/kubernetes/environments.js";
import { controlPlaneContract, type ControlPlaneFixture } from "./control-plane.suite.js";

async function fixtureOf(
  world: KubernetesEnvironment,
  options: { readonly size: number; readonly ringSize?: number },
): Promise<ControlPlaneFixture> {
  const cluster = await KubernetesCluster.start(world, options);
  return {
    planes: cluster.masterNumbers.map((at) => cluster.plane(at)),
    settle: (call) => cluster.settle(call),
    until: (what, probe) => world.until(what, probe),
    isolate: (at) => {
      cluster.cut(at);
    },
    heal: () => {
      cluster.heal();
    },
    stop: (at) => cluster.stop(at),
    close: () => cluster.close(),
  };
}

controlPlaneContract("Kubernetes", (size) => fixtureOf(new ModelEnvironment(), { size }));
// With so few slots, the log fills up in each test, and slow members need snapshots.
controlPlaneContract("Kubernetes with frequent log compaction", (size) =>
  fixtureOf(new ModelEnvironment(), { size, ringSize: 8 }),
);

if (apiServerSkipReason === undefined) {
  describe("with a real API server", () => {
    let server: RealServer | undefined;
    beforeAll(async () => {
      server = await RealServer.start();
    }, 90_000);
    afterAll(() => server?.close(), 30_000);
    controlPlaneContract("Kubernetes", (size) =>
      fixtureOf(new RealEnvironment(assertDefined(server, "the API server")), { size }),
    );
  });
} else {
  it("reads, writes, watches and elections work on a real Kubernetes API server", (context) => {
    context.skip(apiServerSkipReason);
  });
}
