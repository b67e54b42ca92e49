/**
 * Checks that balancing resumes when the settings allow it again. The check covers primary roles
 * only: moves of copies also depend on their sizes and on earlier moves.
 */
import { decideRemain } from "../../../src/master/placement/rules/decider.js";
import { questionsOf } from "../../../src/master/placement/rules/decision.js";
import { shardKey } from "../../../src/master/placement/view/cluster-view.js";
import { Loads } from "../../../src/master/placement/view/loads.js";
import { type ClusterState, type IndexRecord, primaryOf } from "../../../src/common/model/model.js";
import { type Scene, shardsOf } from "./scene.js";

export const allowRebalanceKey = "cluster.routing.allocation.allow_rebalance";

const claim = "claim: even primaries with allow_rebalance";
export const requiredOfBalance: readonly string[] = [claim];

/** Lists the shards whose primary role should go to a node with fewer primaries of the index. */
export function unevenPrimaries(scene: Scene): string[] {
  const { state } = scene;
  if (!isBalancingAllowed(state)) return [];
  const indices = state.indices.sortedValues().filter((index) => mayChangeRoles(scene, index));
  const hasCondition = (state.settings[allowRebalanceKey] ?? "always") !== "always";
  if (hasCondition && indices.length > 0) scene.coverage.count(claim);
  return indices.flatMap(({ name, shards }) => {
    const primaryNodes = shards.map((shard) => primaryOf(shard)?.nodeId);
    const countOn = (nodeId?: string): number => primaryNodes.filter((id) => id === nodeId).length;
    return shards.flatMap(({ number, copies }) =>
      copies
        .filter(({ nodeId }) => countOn(nodeId) + 2 <= countOn(primaryNodes[number]))
        .map(({ nodeId }) => `${name}/${String(number)} does not promote its replica on ${nodeId}`),
    );
  });
}

function isBalancingAllowed(state: ClusterState): boolean {
  if (state.settings["cluster.routing.rebalance.enable"] === "none") return false;
  const condition = state.settings[allowRebalanceKey] ?? "always";
  if (condition === "always") return true;
  return shardsOf(state).every(({ shard }) =>
    condition === "indices_all_active"
      ? shard.copies.every((copy) => copy.state === "STARTED")
      : primaryOf(shard)?.state === "STARTED",
  );
}

/** True only if the index has several shards, and each of its replicas can surely be promoted. */
function mayChangeRoles({ cluster, machines, state }: Scene, index: IndexRecord): boolean {
  const leader = cluster.controller.leader();
  const [view, leaderStats] = [leader.view(), leader.leaderStats()];
  if (view === undefined || leaderStats === undefined || index.state !== "open") return false;
  if (index.shards.length < 2 || index.settings.numberOfReplicas === 0) return false;
  const scope = { view, leaderStats, loads: new Loads(view, leaderStats) };
  return index.shards
    .flatMap(({ number }) => questionsOf(scope, shardKey(index.name, number)))
    .every((question) => {
      const { copy, shard } = question;
      const node = state.nodes.get(copy.nodeId);
      return (
        copy.state === "STARTED" &&
        shard.inSync.includes(copy.allocationId) &&
        node?.status === "healthy" &&
        !machines.isGo(node.nodeId) &&
        ![...state.intents.values()].some(({ nodeId }) => nodeId === node.nodeId) &&
        decideRemain({ ...question, node }).verdict !== "no"
      );
    });
}
