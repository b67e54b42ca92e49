/** Pauses and lost messages must not make the leader mark a data node offline. */
import { status } from "@grpc/grpc-js";
import { expect, it } from "vitest";

import { createRandom } from "../../../src/common/base/random.js";
import { CallError } from "../../../src/node/library/call-error.js";
import { pause } from "../../../src/common/host/pause.js";
import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import { startIndex } from "../../support/devnode/operator-actions.js";

export function lossesOf({ plane }: DevNodeCluster): unknown[] {
  return plane.appliedCommands.filter(
    (one) => one.kind === "node.verdict" && one.status === "offline",
  );
}

export async function startWithIndex(nodesCount: number, ageMs = 0): Promise<DevNodeCluster> {
  const cluster = await DevNodeCluster.upgraded(nodesCount);
  cluster.plane.fixture.isThorough = false;
  await startIndex(cluster, "logs", nodesCount, 1);
  await cluster.clock.advance(ageMs);
  return cluster;
}

export function describeTransientFaults(nodesCount: number, minutesCount: number): void {
  /** A lost message is gone, which is worse than a lost packet, because TCP repeats that. */
  it(`none of ${String(nodesCount)} data nodes is marked offline during ${String(minutesCount)} minutes of transient faults`, async () => {
    const cluster = await startWithIndex(nodesCount);
    const { clock } = cluster;
    const random = createRandom(7);
    let paused = { nodeId: "", untilMs: 0 };
    for (const node of cluster.nodes.values()) {
      const handle = node.handle.bind(node);
      node.handle = async (method, request) => {
        if (paused.nodeId === node.nodeId)
          await pause(clock, paused.untilMs - clock.monotonicMs() + 1);
        if (random.below(200) === 0) throw new CallError(status.UNAVAILABLE, "read ECONNRESET");
        return handle(method, request);
      };
    }
    cluster.networkConditions = { delayMsMax: 2, lostOf1000: 50 };
    while (clock.monotonicMs() < minutesCount * 60_000) {
      // Every fourth pause is one of the leader.
      const nodeId = random.below(4) === 0 ? "" : `n${String(1 + random.below(nodesCount))}`;
      if (nodeId === "") cluster.pauseLeader(2000);
      paused = { nodeId, untilMs: clock.monotonicMs() + 2000 };
      cluster.cuts.add(`${nodeId} master`);
      await clock.advance(2000);
      cluster.cuts.clear();
      paused = { nodeId: "", untilMs: 0 };
      await clock.advance(3000 + random.below(2000));
    }
    expect(lossesOf(cluster)).toEqual([]);
  }, 900_000);
}
