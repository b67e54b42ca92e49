/** Random evictions and rolling updates through the webhook, in virtual time. */
import { expect, it } from "vitest";

import { createRandom, type Random } from "../../../../src/common/base/random.js";
import { pause } from "../../../../src/common/host/pause.js";
import { type DataPod, Disruptions } from "../../../../src/tools/hooks/disruptions.js";
import { Masters } from "../../../../src/tools/hooks/masters.js";
import { isActive } from "../../../../src/common/model/model.js";
import { clientOf } from "../../../support/cli/simulated-admin.js";
import { inBackground } from "../../../support/cli/simulated-rollout.js";
import { DevNodeCluster } from "../../../support/devnode/dev-node-cluster.js";
import { startIndex } from "../../../support/devnode/operator-actions.js";

let idsCount = 0;

export function podOf(name: string, more: Partial<DataPod> = {}): DataPod {
  return { name, nodeId: name, isReady: true, isTerminating: false, ...more };
}

export function webhookOf(
  cluster: DevNodeCluster,
  terminating: ReadonlySet<string> = new Set(),
): Disruptions {
  return new Disruptions({
    clock: cluster.clock,
    restartMs: 1_800_000,
    newId: () => String((idsCount += 1)),
    withMasters: (work) => work(new Masters(clientOf(cluster))),
    findPod: (name) => Promise.resolve(podOf(name, { isTerminating: terminating.has(name) })),
  });
}

/** Evicts its pod again and again. An allowed eviction takes effect seconds later. */
async function evictRepeatedly(
  cluster: DevNodeCluster,
  nodeId: string,
  scene: { random: Random; webhooks: readonly Disruptions[]; terminating: Set<string> },
  onEvicted: () => void,
): Promise<never> {
  const { random, webhooks, terminating } = scene;
  const node = cluster.node(nodeId);
  for (;;) {
    await pause(cluster.clock, 2000 - (cluster.clock.monotonicMs() % 2000) + random.below(10));
    const webhook = webhooks.at(random.below(4) === 0 ? -1 : 0);
    const pod = podOf(nodeId, { isReady: true });
    // An update that starts at the same moment in another webhook is not checked against this one.
    const isUpdate = random.below(3) === 0 && webhooks.length === 1;
    const review = isUpdate
      ? webhook?.reviewDeletion(pod, true)
      : webhook?.reviewEviction(pod, false);
    if ((await review?.catch(String)) !== undefined) continue;
    terminating.add(nodeId);
    await pause(cluster.clock, random.below(4000));
    if (random.below(3) === 0) node.crash();
    else await node.stop();
    terminating.delete(nodeId);
    onEvicted();
    await pause(cluster.clock, random.below(90_000));
    inBackground(node.start());
    await pause(cluster.clock, 1000);
  }
}

export function describeRandomEvictions(seeds: readonly number[]): void {
  it.each(seeds)(
    "the admission webhook keeps each shard available during random pod evictions and rolling updates (seed %i)",
    async (seed) => {
      const random = createRandom(seed);
      const machine = { equipment: { recoveryMs: random.below(8000) } };
      const cluster = await DevNodeCluster.upgraded(3 + random.below(3), machine, seed);
      await startIndex(cluster, "books", 1 + random.below(5), 1 + random.below(2));
      const terminating = new Set<string>();
      // During an update of the webhook, two processes run.
      const webhooks = Array.from({ length: 1 + (seed % 2) }, () =>
        webhookOf(cluster, terminating),
      );
      let evictionsCount = 0;
      for (const nodeId of cluster.nodes.keys()) {
        const scene = { random, webhooks, terminating };
        inBackground(evictRepeatedly(cluster, nodeId, scene, () => (evictionsCount += 1)));
      }
      const isDown = (): boolean =>
        cluster.plane.fixture
          .index("books")
          .shards.some(
            ({ copies }) =>
              !copies.some((copy) => isActive(copy) && cluster.node(copy.nodeId).isUp),
          );
      for (let step = 0; step < 200; step += 1) {
        for (const one of webhooks) inBackground(one.endAnnouncements().catch(() => undefined));
        const hasLeader = random.below(30) !== 0;
        if (hasLeader !== cluster.plane.leader().isSelf) cluster.plane.setLeading(hasLeader);
        expect(await cluster.clock.advanceUntil(isDown, 2000), `step ${step}`).toBe(false);
      }
      expect(evictionsCount).toBeGreaterThan(3);
    },
  );
}
