/** Masters with their log in Kubernetes, for the contract of the control plane. */
import type { KubernetesEnvironment } from "../../support/kubernetes/environments.js";
import { KubernetesCluster } from "../../support/kubernetes/kubernetes-cluster.js";
import type { ControlPlaneFixture } from "./control-plane.suite.js";

export async function fixtureOf(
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
