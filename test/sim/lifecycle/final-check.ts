/** After the faults, each index must be deleted or reach the end of its policy. */
import { type IndexRecord, isActive } from "../../../src/common/model/model.js";
import { isRestoring } from "../../../src/common/model/restore-origin.js";
import { dayMs } from "./config.js";
import { resumeAll, rollOver, setBlock, writeIndexOf } from "./operator.js";
import { documentsCountMax } from "./policies.js";
import type { LifecycleScene } from "./scene.js";
import type { Stage } from "./stage.js";

export async function finalCheck(stage: Stage): Promise<void> {
  const { scene, ledger } = stage;
  scene.note("the final check begins");
  await scene.until("all primaries start", () => repair(stage));
  if (scene.state.nodes.sortedValues().some(({ dangling }) => dangling.length > 0)) {
    await scene.call("AdoptAllIndices", {});
    await scene.until("the adopted primaries start", () => repair(stage));
  }
  for (const index of scene.indices) ledger.checkPrimaries(index);
  const uuids = new Set(scene.indices.map(({ uuid }) => uuid));
  await releaseIndices(scene);
  await retireWriteIndices(stage);
  scene.skip(scene.clusterMs - scene.wallMs + 150 * dayMs);
  await scene.until("each index finishes", async () => {
    await scene.untilIdle();
    const open = scene.indices.filter((index) => uuids.has(index.uuid) && !isDone(scene, index));
    scene.skipToNextStep(open);
    return open.length === 0;
  });
  await checkExplanations(scene);
  if (!scene.config.targets.includes("logs")) return;
  await scene.insist("DeleteDataStreams", { names: ["logs"] });
  const left = scene.indices.find(({ stream }) => stream !== undefined);
  scene.findings.expect(!left, "stream", () => `${left?.name} outlives its stream`);
}

/** Deletes indices whose files or snapshots are gone. Returns true once the others have started. */
async function repair({ scene, deletions }: Stage): Promise<boolean> {
  const broken = scene.indices.filter(({ shards }) =>
    shards.some(({ copies }) => !copies.some(isActive)),
  );
  await scene.call("RetryFailed", {});
  const isLost = (index: IndexRecord): boolean =>
    deletions.deletedUuids.has(index.uuid) ||
    needsForcedPrimary(index) ||
    (isRestoring(index) && hasFailed(index));
  for (const { name } of broken.filter(isLost)) {
    const target = scene.config.targets.find((one) => writeIndexOf(scene, one)?.name === name);
    if (target !== undefined) await rollOver(scene, target);
    await setBlock(scene, name, "delete", false);
    await scene.call("DeleteIndex", { index_name: name });
  }
  const leader = scene.cluster.controller.leader();
  const isOnline = scene.nodes.every(
    ({ nodeId, isUp }) => isUp && leader.reportedCopies(nodeId, "") !== undefined,
  );
  return isOnline && broken.length === 0;
}

/** Restored masters trust no copy if they find a term without its primary. */
function needsForcedPrimary({ shards }: IndexRecord): boolean {
  return shards.some(({ inSync }) => inSync.includes("lost-after-the-backup"));
}

function hasFailed({ shards }: IndexRecord): boolean {
  const copies = shards.flatMap((shard) => shard.copies);
  return copies.some((copy) => copy.state === "UNASSIGNED" && copy.failedAttempts > 0);
}

/** Ends the waits that an operator has caused. */
async function releaseIndices(scene: LifecycleScene): Promise<void> {
  for (const { name, settings } of scene.indices) {
    if ("index.blocks.delete" in settings.custom) await setBlock(scene, name, "delete", false);
  }
  for (const { name, lifecycle } of scene.indices) {
    if (lifecycle === undefined || scene.state.lifecyclePolicies.has(lifecycle.policy)) continue;
    await scene.insist("UpdateIndexLifecycle", { action: "remove", indices: [name] });
  }
  await resumeAll(scene);
}

/** A write index needs documents for its rollover, or an operator if its policy has none left. */
async function retireWriteIndices({ scene, shipper }: Stage): Promise<void> {
  for (const target of scene.config.targets) {
    const { lifecycle } = writeIndexOf(scene, target) ?? {};
    const [first] = scene.state.lifecyclePolicies.get(lifecycle?.policy ?? "")?.states ?? [];
    if (lifecycle?.state === "hot" && first?.actions.length === 1) {
      await scene.until("a write succeeds", () => shipper.write(target, documentsCountMax));
    } else await rollOver(scene, target);
  }
}

function isDone({ state }: LifecycleScene, { lifecycle }: IndexRecord): boolean {
  if (lifecycle === undefined) return true;
  const last = state.lifecyclePolicies.get(lifecycle.policy)?.states.at(-1);
  return lifecycle.state === last?.name && last.actions.length === 0;
}

async function checkExplanations(scene: LifecycleScene): Promise<void> {
  const { indices } = await scene.insist("ExplainLifecycle", {});
  for (const { index_name: name, status, message } of indices) {
    const index = scene.state.indices.get(name);
    const isRight = index === undefined || (status === "done") === isDone(scene, index);
    scene.findings.expect(isRight && message !== "", "explain", () => `${name} is ${status}`);
  }
}
