/** A member exports the metrics of its control plane only, and no zeros for the other kind. */
import { expect, it } from "vitest";

import { createMetrics } from "../../../../src/master/api/metrics.js";
import { exposeCluster } from "../../../../src/master/api/cluster-gauges.js";
import type { KubernetesStats, ServerDeps } from "../../../../src/master/api/deps.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { testDeps } from "../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const figures: KubernetesStats = {
  epoch: 4,
  writes: {
    writtenCount: 9,
    takenCount: 2,
    refusedCount: 0,
    unknownCount: 1,
    writtenBytes: 4096,
  },
};

/** Names and values of the samples that begin with `prefix`. */
async function samples(
  prefix: string,
  own: Pick<ServerDeps, "raftStatus" | "kubernetesStats">,
): Promise<string[]> {
  const clock = new VirtualClock();
  const deps = testDeps(new FakeControlPlane(clock), clock);
  Reflect.deleteProperty(deps, "raftStatus");
  const metrics = createMetrics();
  exposeCluster({ ...deps, ...own, metrics });
  const lines = (await metrics.registry.metrics()).split("\n");
  return lines.filter((line) => line.startsWith(prefix));
}

it("a master that stores its log in Kubernetes exports Kubernetes metrics instead of Raft and disk metrics", async () => {
  const own = { kubernetesStats: () => figures };
  for (const prefix of ["quidditch_master_raft", "quidditch_master_wal", "quidditch_data_disk"]) {
    expect(await samples(prefix, own)).toEqual([]);
  }
  expect(await samples("quidditch_master_kubernetes", own)).toEqual([
    "quidditch_master_kubernetes_leader 1",
    "quidditch_master_kubernetes_epoch 4",
    "quidditch_master_kubernetes_log_position 11",
    "quidditch_master_kubernetes_written_bytes 4096",
    'quidditch_master_kubernetes_log_writes{outcome="written"} 9',
    'quidditch_master_kubernetes_log_writes{outcome="taken"} 2',
    'quidditch_master_kubernetes_log_writes{outcome="refused"} 0',
    'quidditch_master_kubernetes_log_writes{outcome="unknown"} 1',
  ]);
});

it("a master that stores its log in Kubernetes exports no Kubernetes metrics until it joins the cluster", async () => {
  const own = { kubernetesStats: () => undefined };
  expect(await samples("quidditch_master_kubernetes", own)).toEqual([]);
});
