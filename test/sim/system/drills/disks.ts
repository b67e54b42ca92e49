/** Drills in which a disk fills up, or has the last copy of a deleted index. */
import { pick } from "../../seeded.js";
import { writeEverywhere } from "../clients.js";
import { gib } from "../machines.js";
import type { Scene, Step } from "../scene.js";
import { checkStatus } from "../status.js";
import { runningNodes, untilIdle } from "./shared-steps.js";

/** The final check fails if an index keeps its block. Its other nodes may report no disk. */
export async function floodOneDisk(scene: Scene, { random }: Step): Promise<void> {
  await scene.createIndex("d6", 1);
  await untilIdle(scene);
  const node = scene.cluster.node(pick(random, runningNodes(scene)));
  node.setFaults({ ballastBytes: 96 * gib });
  await scene.wait(30_000);
  node.setFaults({});
}

/** A drain moves no copy of a deleted index, so its node must not count as empty. */
export async function drainAfterDeletion(scene: Scene, { random }: Step): Promise<void> {
  await scene.createIndex("d6", 0);
  await untilIdle(scene);
  writeEverywhere(scene);
  await scene.wait(1000);
  await scene.call("DeleteIndex", { index_name: "d6" });
  const nodeId = pick(random, runningNodes(scene));
  const drain = { kind: "NODE_INTENT_KIND_DRAIN", owner: "eve", node_id: nodeId };
  await scene.call("SetNodeIntent", drain);
  await untilIdle(scene);
  await checkStatus(scene);
  await scene.call("ClearNodeIntent", drain);
}
