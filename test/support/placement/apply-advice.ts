/** Makes a change that the allocator's advice suggests for a shard, as an operator would. */
import {
  type Change,
  commandOf,
  freeNodeId,
} from "../../../src/master/placement/explain/changes.js";
import type { NodeRegister } from "../../../src/master/state/commands/nodes.js";
import { engineKindField } from "../../../src/master/state/nodes/engine-kind.js";
import { nodeRegister } from "../state/commands.js";
import type { AllocationDriver } from "../data-nodes/allocation-driver.js";

export function applyAdvice(
  driver: AllocationDriver,
  change: Change,
  ref: { readonly indexName: string; readonly shard: number },
): void {
  switch (change.kind) {
    case "raise_max_shards":
      registerAgain(driver, change.nodeId, { maxShards: change.to });
      return;
    case "add_labels": {
      const known = driver.cluster.state.nodes.get(change.nodeId)?.attributes.labels;
      registerAgain(driver, change.nodeId, { labels: { ...known, ...change.labels } });
      return;
    }
    case "return_node":
      registerAgain(driver, change.nodeId);
      return;
    case "add_node":
      for (let number = 1; number <= change.count; number += 1) {
        const { tier: storageTier, labels, version } = change;
        const nodeId = freeNodeId(driver.cluster.state);
        // `freeNodeId` returns "+1", "+2" and so on. Node "+2" gets the address 10.9.9.2.
        const base = nodeRegister(nodeId, { bindAddr: `10.9.9.${nodeId.slice(1)}` });
        const attributes = { ...base.attributes, storageTier, labels, version };
        driver.ok({ ...base, attributes, ...engineKindField(change) });
      }
      return;
    case "free_disk":
      if (!driver.reports.disks.has(change.nodeId))
        throw new Error("the node has no disk statistics");
      driver.reports.addDiskUsage(change.nodeId, -change.bytes);
      driver.view.pending.touchAll(); // Makes the allocator retry the unassigned copies.
      return;
    default: {
      const newId = (): string => driver.cluster.freshId();
      const command = commandOf(driver.cluster.state, change, { ...ref, newId });
      if (command === undefined) throw new Error(`no command for ${change.kind}`);
      driver.ok(command);
    }
  }
}

/** Simulates a restart of the node, with `changes` to its attributes. */
function registerAgain(
  driver: AllocationDriver,
  nodeId: string,
  changes: Partial<NodeRegister["attributes"]> = {},
): void {
  const node = driver.cluster.state.nodes.get(nodeId);
  if (node === undefined) throw new Error(`no node ${nodeId}`);
  const { nodeType, bindAddr, grpcPort, attributes, capabilities } = node;
  driver.reports.rejectingNodes.delete(nodeId);
  driver.reports.unreportedNodes.delete(nodeId);
  const command = nodeRegister(nodeId, {
    nodeType,
    bindAddr,
    grpcPort,
    attributes: { ...attributes, ...changes },
    capabilities,
    ...engineKindField(node),
  });
  driver.ok(command);
}
