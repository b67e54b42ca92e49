/** The steps of a disaster in which data nodes leave, change their name, or get another disk. */
import { logAgeMsMin } from "../../../../src/node/library/replication/limits.js";
import { isActive, primaryOf } from "../../../../src/common/model/model.js";
import type { LibraryNode } from "../../../support/node-library/library-node.js";
import { chance, pick } from "../../seeded.js";
import type { Scene } from "../scene.js";
import { idsOf, onlyIn } from "./ledger.js";
import { checkClaim } from "./owner-check.js";
import { settle, type Stage } from "./stage.js";

export async function stopNode(stage: Stage): Promise<void> {
  const node = await anyNode(stage);
  stage.scene.note(`${node.nodeId} stops`);
  node.crash(pick(stage.random, ["process", "power"]));
}

/** Leaves copies of different ages. Then all nodes start, except the last one, which is returned. */
export async function stopNodesInTurn(stage: Stage): Promise<LibraryNode> {
  const { scene, random } = stage;
  const last = await anyNode(stage);
  const others = scene.nodes.filter((node) => node !== last);
  for (const node of [...others, last]) {
    scene.note(`${node.nodeId} stops`);
    node.crash("process");
    await scene.wait(3000 + random.below(15_000));
  }
  for (const node of others) scene.start(node);
  return last;
}

export async function returnNodes(stage: Stage): Promise<void> {
  const { scene, disks } = stage;
  scene.note("all nodes return");
  for (const node of scene.nodes) {
    if (disks.isMounted(node)) scene.start(node);
    else
      await destroy(stage, () => {
        disks.mount(node);
      });
  }
}

export async function renameNode(stage: Stage): Promise<void> {
  const node = await anyNode(stage);
  stage.disks.rename(node, `${node.nodeId}r`);
  stage.scene.run("the claim", () => checkClaim(stage.scene, node));
}

export async function unmountDisk(stage: Stage): Promise<void> {
  const node = await anyNode(stage);
  if (stage.disks.isMounted(node)) stage.disks.unmount(node);
}

export async function emptyDisk(stage: Stage): Promise<void> {
  const node = await anyNode(stage);
  await destroy(stage, () => {
    stage.disks.erase(node);
  });
}

/**
 * No node can know that a copy was reset if all other in-sync copies are away. So this step needs
 * all nodes. Without a write in between, the old copies are promoted, or another node restarts.
 */
export async function oldDisk(stage: Stage): Promise<void> {
  const { scene, disks, writer, random } = stage;
  await settle(stage);
  // The copies in a recent image still count as in-sync.
  for (const node of disks.isWhole && chance(random, 0.6) ? scene.nodes : []) disks.takeImage(node);
  await settle(stage);
  // The logs then no longer reach back to the image.
  if (chance(random, 0.3)) await scene.wait(logAgeMsMin);
  if (!disks.isWhole) return;
  await writer.paused(async () => {
    const node = resetDisk(stage);
    if (chance(random, 0.5)) await promoteReplicasOn(stage, node);
    await settle(stage);
    checkReplicasOn(stage, node);
    const other = pick(random, scene.nodes);
    other.crash("process");
    await settle(stage);
    scene.start(other);
  });
}

/** Any started replica can be promoted, so it must catch up even without a write. */
function checkReplicasOn({ scene, disks, ledger }: Stage, { nodeId }: LibraryNode): void {
  const { copies } = disks;
  for (const { uuid, shards } of scene.state.indices.sortedValues()) {
    for (const shard of shards) {
      if (!shard.copies.some((copy) => copy.nodeId === nodeId && isActive(copy))) continue;
      const [primary, replica] = [primaryOf(shard)?.nodeId, nodeId].map((id) =>
        copies.find(
          (one) => one.indexUuid === uuid && one.shard === shard.number && one.node.nodeId === id,
        ),
      );
      const stored = ledger.of(uuid, shard.number).filter(({ text }) => text !== undefined);
      const lost = onlyIn(primary, replica, stored);
      scene.findings.expect(lost.length === 0, "lost", () => `${nodeId} lacks ${idsOf(lost)}`);
    }
  }
}

/** Returns the node. No write may be in progress. */
export function resetDisk({ scene, disks, ledger, random }: Stage): LibraryNode {
  const node = pick(random, disks.imagedNodes);
  scene.coverage.count("old disk");
  scene.hasOldDisk = true;
  ledger.destroy(() => {
    disks.resetToImage(node);
  });
  return node;
}

/** The replicas are promoted before they reach their primaries, or while they catch up. */
async function promoteReplicasOn({ scene, random }: Stage, node: LibraryNode): Promise<void> {
  const { nodeId } = node;
  for (const other of scene.nodes) scene.cluster.cut(nodeId, other.nodeId);
  await scene.wait(1000);
  if (chance(random, 0.3)) {
    scene.cluster.cuts.clear();
    await untilSlowBatch(scene, node);
  }
  for (const { name, shards } of scene.state.indices.sortedValues()) {
    for (const { number, copies } of shards) {
      const { slot, role } = copies.find((copy) => copy.nodeId === nodeId) ?? {};
      if (slot === undefined || role !== "replica") continue;
      const { fixture } = scene.cluster.plane;
      await scene.propose(fixture.assignCommand(name, { action: "swapPrimary", slot }, number));
    }
  }
  scene.cluster.cuts.clear();
}

/** Resolves while the node confirms its next batch slowly, or when none has arrived in time. */
async function untilSlowBatch(scene: Scene, node: LibraryNode): Promise<void> {
  const applied = new Promise<void>((resolve) => {
    node.onApplied = () => {
      node.diskMsMin = 800;
      resolve();
    };
  });
  await Promise.race([applied, scene.wait(15_000)]);
  node.onApplied = undefined;
  node.diskMsMin = 0;
}

function destroy({ writer, ledger }: Stage, fault: () => void): Promise<void> {
  return writer.paused(() => {
    ledger.destroy(fault);
  });
}

/** A fault in the background would start a stopped node again. */
async function anyNode({ scene, random }: Stage): Promise<LibraryNode> {
  while (scene.faultsCount > 0) await scene.wait(500);
  return pick(random, scene.nodes);
}
