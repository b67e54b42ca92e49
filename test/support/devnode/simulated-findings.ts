/** Creates the monitor that computes the findings (diagnosed problems) of a simulated cluster. */
import { FindingsMonitor } from "../../../src/master/api/findings/monitor.js";
import { FakeControlPlane } from "../fake-control-plane.js";
import { noOtherMasters, testDeps } from "../api/grpc-harness.js";
import type { DevNodeCluster } from "./dev-node-cluster.js";

type MonitorDeps = ConstructorParameters<typeof FindingsMonitor>[0];

/** Created once, because `testDeps` starts real timers. Each monitor replaces some fields. */
let baseDeps: MonitorDeps | undefined;

export function findingsMonitorOf(
  { plane, controller, clock }: DevNodeCluster,
  overrides: Partial<MonitorDeps> = {},
): FindingsMonitor {
  baseDeps ??= testDeps(new FakeControlPlane(clock), clock);
  // A real advisor explains why shard copies are unassigned. This stub returns no explanation.
  const advisor = { isSlow: false, of: () => Promise.resolve(undefined) };
  return new FindingsMonitor(
    {
      ...baseDeps,
      clock,
      advisor,
      controlPlane: plane,
      leaderQueries: controller.leader(),
      ...overrides,
    },
    noOtherMasters,
  );
}
