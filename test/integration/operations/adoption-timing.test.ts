/** AdoptIndex on a leader whose commits take time, in virtual time. */
import { expect, it } from "vitest";

import { pause } from "../../../src/common/host/pause.js";
import { primaryOf } from "../../../src/common/model/model.js";
import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import { callMaster, startIndex, writeDocument } from "../../support/devnode/operator-actions.js";

const adoption = { index_name: "logs", accept_data_loss: true, settings: { number_of_shards: 1 } };

/** Restores masters that lack `logs` and the other names. Only one node has the last write. */
async function restoredCluster(
  otherNames: readonly string[] = [],
): Promise<{ cluster: DevNodeCluster; newestId: string }> {
  const cluster = await DevNodeCluster.upgraded(2);
  const backup = cluster.state;
  await startIndex(cluster, "logs", 1, 1);
  const newestId = primaryOf(cluster.shard("logs"))?.nodeId ?? "";
  const outdatedId = newestId === "n1" ? "n2" : "n1";
  await writeDocument(cluster, "logs", "first");
  cluster.cut(outdatedId, "master");
  cluster.cut(newestId, outdatedId);
  await cluster.clock.advance(40_000);
  await writeDocument(cluster, "logs", "last");
  for (const name of otherNames) await startIndex(cluster, name, 1, 0);
  const restored = cluster.restore(backup);
  cluster.cuts.clear();
  await cluster.runUntilDone(restored, 400_000);
  return { cluster, newestId };
}

it.each([30, 150])("waits for the copies of a returning node (commits of %i ms)", async (ms) => {
  const { cluster, newestId } = await restoredCluster();
  cluster.cut(newestId, "master");
  await cluster.clock.advance(60_000);
  cluster.plane.beforeCommit = () => pause(cluster.clock, ms);
  cluster.cuts.clear();
  const leader = cluster.controller.leader();
  while (leader.nodeStats(newestId)?.isReachable !== true) await cluster.clock.advance(5);

  const response = await callMaster(cluster, "AdoptIndex", adoption);
  expect(response).toMatchObject({ shards: [{ node_id: newestId }] });
});

it.each([30, 45])("does not wait for a node that stays busy (commits of %i ms)", async (ms) => {
  const names = Array.from({ length: 40 }, (_, at) => `other-${at}`);
  const { cluster, newestId } = await restoredCluster(names);
  const { clock } = cluster;
  await clock.advance(20_000);
  cluster.plane.beforeCommit = () => pause(clock, ms);
  const caller = { peerAddress: "admin:1", signal: new AbortController().signal };
  const others = names.map(async (name, at) => {
    await pause(clock, 100 * at);
    await cluster.api("AdoptIndex", { ...adoption, index_name: name }, caller);
  });
  await clock.advance(350);

  const startMs = clock.monotonicMs();
  const response = await callMaster(cluster, "AdoptIndex", adoption);
  expect(response).toMatchObject({ shards: [{ node_id: newestId }] });
  expect(clock.monotonicMs() - startMs).toBeLessThan(1000);
  await cluster.runUntilDone(Promise.all(others));
});
