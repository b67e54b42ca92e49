/** After the faults, all work must end, snapshots must restore, and garbage must disappear. */
import { endMark } from "../../../src/node/library/replication/history.js";
import { formatKey, idsFolder } from "../../../src/common/repository/keys.js";
import type { IndexRecord } from "../../../src/common/model/model.js";
import { isRestoring } from "../../../src/common/model/restore-origin.js";
import { documentLinesOf } from "../../support/node-library/memory-engine.js";
import { documentIds } from "../replication/clients.js";
import { pick } from "../seeded.js";
import { monthMs, policyName, repository } from "./config.js";
import {
  deleteSnapshots,
  otherIndices,
  skipTime,
  takeSnapshot,
  testSnapshot,
  untilIdle,
} from "./operator.js";
import { linesAt } from "./shard-model.js";
import type { Site } from "./site.js";
import type { Stage } from "./stage.js";

/** Leaves both clusters with their first index, and without policies, jobs or late requests. */
export async function settle(stage: Stage): Promise<void> {
  const { home, away, store } = stage;
  await home.until("the late requests arrive", () => store.lateCount === 0);
  if (home.state.snapshotPolicies.size > 0)
    await home.insist("DeleteSnapshotPolicy", { name: policyName });
  for (const site of [home, away]) {
    await untilStarted(stage, site);
    await untilIdle(site);
    for (const index of otherIndices(site)) {
      checkCopies(stage, site, index);
      await site.propose({ kind: "index.delete", name: index.name });
    }
  }
  // These writes reveal a mark or an upload that was not committed.
  await write(stage);
}

export function write({ home }: Stage): Promise<void> {
  return home.client([]).write(documentIds.slice(0, 4), "index");
}

/** The operator retries failed copies. The other cluster can have deleted the source of a restore. */
export async function untilStarted({ checker }: Stage, site: Site): Promise<void> {
  const hasSource = (index: IndexRecord): boolean =>
    !isRestoring(index) ||
    checker.listedWithAnchors.some(({ head }) => head.id === index.restoredFrom?.snapshotId);
  await site.until("all copies start", async () => {
    const indices = site.state.indices.sortedValues().filter(hasSource);
    const shards = indices
      .filter(({ name }) => !site.cluster.isComplete(name))
      .flatMap((index) =>
        index.shards.map((_, shard) => ({ indexName: index.name, indexUuid: index.uuid, shard })),
      );
    if (shards.length > 0) await site.propose({ kind: "shard.retry", shards });
    const isOnline = site.nodes.every(
      ({ nodeId, isUp }) =>
        isUp && site.cluster.controller.leader().reportedCopies(nodeId, "") !== undefined,
    );
    return shards.length === 0 && isOnline;
  });
}

export async function finalCheck(stage: Stage): Promise<void> {
  const { home, away, checker, random } = stage;
  await takeSnapshot(stage);
  const site = pick(random, [home, away]);
  const { snapshots } = await site.insist("ListSnapshots", { repository });
  const found = snapshots
    .map(({ uuid }) => uuid)
    .sort()
    .join();
  const stored = checker.listed
    .map(({ head }) => head.id)
    .sort()
    .join();
  home.findings.expect(found === stored, "listing", () => `it has ${found} instead of ${stored}`);
  const { uuid } = pick(
    random,
    snapshots.filter(({ state }) => state === "SUCCESS"),
  );
  const reason = await testSnapshot(site, uuid);
  home.findings.expect(reason === "", "restore test", () => `${uuid} fails: ${reason}`);
  await checkGarbage(stage, pick(random, [home, home, home, away]));
}

/** The snapshots of the other cluster must stay meanwhile. */
async function checkGarbage(stage: Stage, site: Site): Promise<void> {
  const { clusterUuid } = site.state;
  const garbage = (): string | undefined =>
    [...stage.store.objects.keys()].find(
      (key) =>
        key.startsWith(clusterUuid) &&
        key !== formatKey(clusterUuid) &&
        !key.startsWith(idsFolder(clusterUuid)),
    );
  await deleteSnapshots(site, ["*"]);
  for (let month = 0; month < 6 && garbage() !== undefined; month += 1) {
    skipTime(stage, monthMs);
    await site.insist("CleanUpRepository", { name: repository });
  }
  site.findings.expect(garbage() === undefined, "garbage", () => `${garbage()} stays`);
}

/** No copy of a restored index may start empty. */
function checkCopies({ model }: Stage, site: Site, index: IndexRecord): void {
  if (index.restoredFrom === undefined || isRestoring(index)) return;
  for (const { number, copies } of index.shards) {
    for (const node of site.nodes) {
      const copy = node.find(index.uuid, number);
      const isStarted = copies.some((one) => one.nodeId === node.nodeId && one.state === "STARTED");
      if (!isStarted || !copy?.readable) continue;
      const point = model.shard(index.uuid, number).find(endMark(copy.log.progress));
      const lines = documentLinesOf(node.storeOf(copy)?.documents.values() ?? []);
      const isSame =
        point !== undefined && point.position > 0 && linesAt(point).join() === lines.join();
      site.findings.expect(isSame, "restore", () => `${copy.key} differs on ${node.nodeId}`);
    }
  }
}
