/** The findings of a simulated cluster, computed by the monitor of its leader. */
import { FindingsMonitor } from "../../../src/api/findings/monitor.js";
import { FakeControlPlane } from "../api/fake-control-plane.js";
import { silentMembers, testDeps } from "../api/grpc-harness.js";
import type { SimulatedCluster } from "./simulated-cluster.js";

export function monitorOf({ plane, controller, clock }: SimulatedCluster): FindingsMonitor {
  const deps = testDeps(new FakeControlPlane(clock), clock);
  const advisor = { isSlow: false, of: () => Promise.resolve(undefined) };
  return new FindingsMonitor(
    { ...deps, advisor, controlPlane: plane, leaderQueries: controller.leader() },
    silentMembers,
  );
}
