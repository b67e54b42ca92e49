/**
 * The step of a disaster in which one index is adopted while the leader changes. All nodes run, and
 * one of them has an outdated copy.
 */
import { primaryOf } from "../../../../src/common/model/model.js";
import { chance, pick } from "../../seeded.js";
import { agrees, idsOf } from "./ledger.js";
import { interruptLeader, restore } from "./master-losses.js";
import { returnNodes } from "./node-losses.js";
import { admin, settle, type Stage } from "./stage.js";

const name = "late";
/** Maximum delay of a message, so that the reports of the nodes arrive at different times. */
const delayMsMax = 100;
const commitMs = 150;
const blamesNode = /does not answer|no data node (that responds|reports)|stopped responding/;

export async function adoptInElection(stage: Stage): Promise<void> {
  const { scene, writer } = stage;
  await returnNodes(stage);
  await settle(stage);
  if (!writer.followsMasters) return;
  const { cluster, state: saved } = scene;
  const uuid = await leaveOutdatedCopy(stage);
  if (uuid === undefined) return;
  cluster.networkConditions = { delayMsMax, lostOf1000: 0 };
  cluster.plane.beforeCommit = () => scene.wait(commitMs);
  await restore(stage, saved);
  const output = await adopt(stage);
  cluster.plane.beforeCommit = undefined;
  cluster.networkConditions = { delayMsMax: scene.config.delayMsMax, lostOf1000: 0 };
  scene.findings.expect(!blamesNode.test(output), "silent node", () => `all nodes run: ${output}`);
  checkPrimary(stage, uuid);
}

/** Creates an index, and returns its UUID. The masters are lost before one copy can catch up. */
async function leaveOutdatedCopy(stage: Stage): Promise<string | undefined> {
  const { scene, writer, random } = stage;
  await scene.cluster.createIndex(name, 1, scene.nodes.length - 1).catch(() => undefined);
  const uuid = scene.state.indices.get(name)?.uuid;
  if (uuid === undefined) return undefined;
  const otherNames = writer.indexNames.splice(0, Infinity, name);
  await settle(stage);
  const outdated = pick(random, scene.nodes);
  scene.note(`${outdated.nodeId} stops`);
  outdated.crash("process");
  await scene.wait(30_000);
  await writer.paused(() => writer.indexNames.splice(0, Infinity, ...otherNames));
  scene.cluster.plane.loseAllMembers();
  scene.start(outdated);
  return uuid;
}

/** The command begins just after the restore, or just before or after a later election. */
async function adopt(stage: Stage): Promise<string> {
  const { scene, random } = stage;
  const { plane } = scene.cluster;
  const moment = pick(random, ["after the restore", "before an election", "after an election"]);
  if (moment !== "after the restore") await settle(stage);
  if (moment === "after an election") {
    plane.setLeading(false);
    await scene.wait(1000);
    plane.setLeading(true);
  }
  if (moment === "before an election") interruptLeader(stage, random.below(4 * delayMsMax));
  else await scene.wait(random.below(2 * delayMsMax));
  const flag = chance(random, 0.5) ? " --accept-data-loss" : "";
  const { output } = await admin(stage, `index adopt ${name}${flag}`);
  return output;
}

/** No write may be lost, even with `--accept-data-loss`, because all nodes run. */
function checkPrimary({ scene, disks, ledger }: Stage, uuid: string): void {
  const shard = scene.state.indices.get(name)?.shards[0];
  if (shard === undefined) return;
  scene.coverage.count("adoption in an election");
  const nodeId = primaryOf(shard)?.nodeId;
  const primary = disks.copies.find((one) => one.indexUuid === uuid && one.node.nodeId === nodeId);
  const lacking = ledger.of(uuid).filter((write) => !agrees(primary, write));
  scene.findings.expect(lacking.length === 0, "adoption", () => `it lacks ${idsOf(lacking)}`);
}
