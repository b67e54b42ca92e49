/** Steps that the drills share. */
import type { Scene } from "../scene.js";
import { checkStatus } from "../status.js";

export function runningNodes({ machines }: Scene): string[] {
  return machines.ids.filter((nodeId) => machines.isUp(nodeId) && !machines.isGo(nodeId));
}

/** Waits until the leader knows of each fault, and the state has not changed for a while. */
export async function untilIdle(scene: Scene): Promise<void> {
  for (let version = -1; version !== scene.state.version || !scene.machines.isKnown;) {
    ({ version } = scene.state);
    await scene.wait(8000);
  }
}

/** Drains each node for some seconds. */
export async function checkDrains(scene: Scene, nodeIds: readonly string[]): Promise<void> {
  const drain = { kind: "NODE_INTENT_KIND_DRAIN", owner: "eve" };
  for (const nodeId of nodeIds) {
    await scene.call("SetNodeIntent", { ...drain, node_id: nodeId });
    await checkStatus(scene);
    await scene.wait(12_000);
    await checkStatus(scene);
    await scene.call("ClearNodeIntent", { ...drain, node_id: nodeId });
  }
}
