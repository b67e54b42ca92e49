/** The steps of a disaster in which the masters lose their data, or its newest part. */
import { assertDefined } from "../../../../src/common/base/assert.js";
import { splitAddress } from "../../../../src/common/base/host-port.js";
import { firstNumberOf } from "../../../../src/common/base/unused-numbers.js";
import type { ArrivedNode } from "../../../../src/master/leader/restore/restored-cluster.js";
import { publicUuidOf } from "../../../../src/common/model/adopted-cluster.js";
import { type ClusterState, primaryOf } from "../../../../src/common/model/model.js";
import type { LibraryNode } from "../../../support/node-library/library-node.js";
import { StateFixture } from "../../../support/state/state-fixture.js";
import { chance, pick } from "../../seeded.js";
import { runFault } from "../faults.js";
import type { DiskCopy } from "./disks.js";
import { mapField, mapFieldOf } from "./index-changes.js";
import { agrees, has, idsOf } from "./ledger.js";
import { resetDisk, returnNodes, stopNodesInTurn } from "./node-losses.js";
import { admin, settle, type Stage } from "./stage.js";

export function takeBackup({ scene, backups }: Stage): Promise<void> {
  backups.push(scene.state);
  return Promise.resolve();
}

export async function restoreBackup(stage: Stage): Promise<void> {
  await settle(stage);
  await restore(stage, pick(stage.random, stage.backups));
}

/** The only remaining master had fallen behind, and has missed the restart of a node. */
export async function revive(stage: Stage): Promise<void> {
  const { scene, random } = stage;
  await settle(stage);
  const { state } = scene;
  const node = pick(random, scene.nodes);
  node.crash("process");
  await scene.wait(random.below(12_000));
  if (chance(random, 0.7)) scene.start(node);
  await scene.wait(random.below(8000));
  await restore(stage, state);
}

/** All nodes that have a newer mapping return only after the restore, and after other changes. */
export async function restoreBeforeNodes(stage: Stage): Promise<void> {
  const { scene, random } = stage;
  await settle(stage);
  const { state } = scene;
  await mapField(stage);
  await settle(stage);
  const fields = newestFields(stage);
  const running = scene.nodes.filter(({ isUp }) => isUp);
  for (const node of running) node.crash("power");
  await restore(stage, state);
  for (const name of chance(random, 0.5) ? [...scene.state.indices.keys()].sort() : []) {
    await mapFieldOf(stage, name);
  }
  for (const node of running) scene.start(node);
  await settle(stage);
  checkFields(stage, fields);
}

/**
 * The node with the most replicas receives the last writes alone, and returns only after the
 * restore. A second restore must keep its copies, too.
 */
export async function restoreBeforeNewestNode(stage: Stage): Promise<void> {
  const { scene, random } = stage;
  await settle(stage);
  const { state } = scene;
  const replicasOn = ({ copies }: LibraryNode): number =>
    copies.filter(({ record }) => record.role === "replica").length;
  const [last, ...others] = scene.nodes.toSorted((a, b) => replicasOn(b) - replicasOn(a));
  for (const node of others) node.crash("process");
  await scene.wait(30_000);
  last?.crash("process");
  for (const node of others) scene.start(node);
  await restore(stage, state);
  await settle(stage);
  if (last !== undefined) scene.start(last);
  if (chance(random, 0.4)) await restoreBackup(stage);
}

export async function restore(stage: Stage, saved: ClusterState): Promise<void> {
  const { scene, disks, random } = stage;
  const { cluster, nodes } = scene;
  const model = assertDefined(stage.backups[0]?.nodes.sortedValues()[0], "a node had registered");
  const arrived = (): ArrivedNode[] =>
    nodes
      .filter(({ isUp }) => isUp)
      .map(({ nodeId, address }) => ({ ...model, nodeId, bindAddr: splitAddress(address).host }));
  const stopped = nodes.filter(({ isUp }) => !isUp).map(({ nodeId }) => nodeId);
  const lostNodeIds = chance(random, 0.9) ? [...disks.formerNodeIds, ...stopped] : [];
  const wallMs = cluster.clock.wallMs();
  const first = firstNumberOf({ highestKnown: saved.version, wallMs, random: random.uint32() });
  const fields = newestFields(stage);
  scene.note(`the masters continue with version ${saved.version}`);
  await cluster.restore(saved, { epoch: first, version: first }, { arrived, lostNodeIds });
  checkFields(stage, fields);
}

/** Returns the mapped fields of the newest record that a running node has, by index UUID. */
function newestFields({ disks }: Stage): Map<string, readonly string[]> {
  const versionOf = (text: string): number => Number(/"version":(\d+)/.exec(text)?.[1] ?? 0);
  const oldestFirst = disks.reachableCopies.sort(
    (a, b) => versionOf(a.indexText) - versionOf(b.indexText),
  );
  return new Map(
    oldestFirst.map((one) => [one.indexUuid, one.indexText.match(/field\d+x/g) ?? []]),
  );
}

function checkFields({ scene }: Stage, fields: ReadonlyMap<string, readonly string[]>): void {
  for (const { name, uuid, mappings } of scene.state.indices.sortedValues()) {
    const expected = fields.get(uuid) ?? [];
    const lost = expected.filter((field) => !JSON.stringify(mappings).includes(field));
    if (expected.length > 0) scene.coverage.count("mapping compared");
    scene.findings.expect(lost.length === 0, "mapping", () => `${name} lacks ${lost.join(", ")}`);
  }
}

/** The masters are lost together with the node that has the newest copies. */
export async function eraseMastersAndStopNewestNode(stage: Stage): Promise<void> {
  await stopNodesInTurn(stage);
  await eraseMasters(stage);
}

/** The machine of a data node returns to an old image at the moment when the masters lose data. */
export async function oldDiskWithoutMasters(stage: Stage): Promise<void> {
  const { writer, disks, random, backups } = stage;
  await settle(stage);
  if (!disks.isWhole) return;
  await writer.paused(async () => {
    resetDisk(stage);
    await (chance(random, 0.5) ? restore(stage, pick(random, backups)) : replaceMasters(stage));
    await settle(stage);
  });
}

export async function eraseMasters(stage: Stage): Promise<void> {
  await settle(stage);
  await replaceMasters(stage);
}

/** New masters start without data. Their leader can change while they take over the cluster. */
async function replaceMasters(stage: Stage): Promise<void> {
  const { scene, writer, random } = stage;
  const { plane } = scene.cluster;
  if (stage.disks.copies.length === 0) return;
  const lost = scene.state;
  plane.loseAllMembers();
  await scene.wait(random.below(10_000));
  const clusterUuid = chance(random, 0.3) ? publicUuidOf(lost) : `new-${random.uint32()}`;
  const empty = new StateFixture();
  writer.hasNewMasters = true;
  empty.ok({ kind: "cluster.init", clusterUuid, clusterName: "test" });
  empty.upgrade();
  plane.fixture.epoch = 0;
  plane.restoreAsFollower(empty.state);
  plane.setLeading(true);
  await scene.wait(20_000);
  const fields = newestFields(stage);
  if (chance(random, 0.5)) interruptLeader(stage, random.below(16 * scene.config.delayMsMax));
  for (let attempt = 0; attempt < 6; attempt += 1) {
    const { exit, output } = await admin(stage, "index adopt --all");
    const isUncertain = exit !== 0 && output.includes("--accept-data-loss");
    if (isUncertain && (attempt > 2 || chance(random, 0.5))) {
      await admin(stage, "index adopt --all --accept-data-loss");
    }
    if (writer.followsMasters) {
      if (attempt === 0) checkFields(stage, fields);
      if (attempt === 0 && exit === 0)
        await writer.paused(() => {
          checkPrimaries(stage, lost);
        });
      return;
    }
    if (attempt > 0) await returnNodes(stage);
    await settle(stage);
  }
  scene.findings.add("takeover", "the masters stay in another cluster");
}

/** Without consent, an adopted primary has each write of the primary that the lost masters knew. */
function checkPrimaries({ scene, disks, ledger }: Stage, lost: ClusterState): void {
  const { copies } = disks;
  const primaryIn = ({ indices }: ClusterState, uuid: string, shard: number): DiskCopy[] => {
    const record = indices.sortedValues().find((one) => one.uuid === uuid)?.shards[shard];
    const nodeId = record && primaryOf(record)?.nodeId;
    return copies.filter(
      (one) => one.indexUuid === uuid && one.shard === shard && one.node.nodeId === nodeId,
    );
  };
  const lacking = ledger.writes.filter((write) => {
    const [before] = primaryIn(lost, write.indexUuid, write.shard);
    const [after] = primaryIn(scene.state, write.indexUuid, write.shard);
    return (
      before !== undefined && after !== undefined && has(before, write) && !agrees(after, write)
    );
  });
  scene.findings.expect(lacking.length === 0, "adoption", () => `it lacks ${idsOf(lacking)}`);
}

export function interruptLeader({ scene }: Stage, delayMs: number): void {
  const { plane } = scene.cluster;
  runFault(scene, "leader change in a takeover", async () => {
    await scene.wait(delayMs);
    plane.setLeading(false);
    await scene.wait(1000);
    plane.setLeading(true);
  });
}
