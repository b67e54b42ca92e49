/**
 * The cluster whose surfaces are measured: data nodes with 100 copies each, and an index that no
 * node may hold, so that there is something to explain. The data nodes' program builds the same
 * state to find each node's copies.
 */
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import { PersistentMap } from "../../../src/common/base/persistent-map.js";
import { limits } from "../../../src/common/model/limits.js";
import {
  type ClusterState,
  moveKey,
  type MoveRecord,
  type NodeRecord,
  type ShardRecord,
} from "../../../src/common/model/model.js";
import { largeState } from "../large-cluster.js";

const stuckIndexName = "nowhere";
const stuckShardsCount = 20;

/** Builds the state. All nodes listen on this port, each on its own address. */
export function surfacesState(nodesCount: number, port: number): ClusterState {
  const shards50 = { shardsPerIndexCount: 50, replicasCount: 1, beginningCount: 0 };
  const state = largeState({ nodesCount, indicesCount: nodesCount, ...shards50 });
  const nodes = state.nodes.sortedValues().map((node, position): [string, NodeRecord] => {
    return [node.nodeId, { ...node, bindAddr: loopbackAddress(position), grpcPort: port }];
  });
  const model = state.indices.sortedValues()[0];
  assert(model !== undefined, "there are indices");
  const shards = model.shards.slice(0, stuckShardsCount).map(unplaced);
  const stuck = {
    ...model,
    name: stuckIndexName,
    uuid: stuckIndexName.padEnd(22, "x"),
    shards,
    settings: {
      ...model.settings,
      numberOfShards: stuckShardsCount,
      custom: { "index.routing.allocation.require.rack": "none" },
    },
  };
  return {
    ...state,
    // The copies are balanced enough, and moves would distort the measurement.
    settings: { "cluster.routing.rebalance.enable": "none" },
    nodes: PersistentMap.from(nodes),
    indices: state.indices.set(stuckIndexName, stuck),
  };
}

/** Fills the history of copies, which the dashboard's timeline reads. */
export function withFullHistory(state: ClusterState): ClusterState {
  const indices = state.indices.sortedValues();
  const moves = Array.from(
    { length: limits.moveRecordsCountMax },
    (_, at): [string, MoveRecord] => {
      const { name, uuid, shards } = assertDefined(
        indices[at % indices.length],
        "there are indices",
      );
      const { slot, allocationId, nodeId } = assertDefined(shards[0]?.copies[0], "it has a copy");
      const seq = at + 1;
      const copy = { indexName: name, indexUuid: uuid, shard: 0, slot, allocationId };
      const decision = { reason: "index created", plan: "", origin: "planner" };
      const event = { event: "assigned", fromNode: "", toNode: nodeId, ...decision } as const;
      return [moveKey(seq), { seq, version: seq, atMs: seq, previous: 0, ...copy, ...event }];
    },
  );
  const { length } = moves;
  const version = Math.max(state.version, length);
  return { ...state, version, moves: PersistentMap.from(moves), lastMoveSeq: length };
}

/** The loopback network has an address for each node. */
function loopbackAddress(position: number): string {
  return `127.1.${String(Math.floor(position / 250))}.${String((position % 250) + 1)}`;
}

function unplaced(shard: ShardRecord): ShardRecord {
  const lost = { nodeId: "", allocationId: "", sinceMs: 0, failedAttempts: 0, detail: "" };
  const waiting = { ...lost, state: "UNASSIGNED", reason: "index_created" } as const;
  const copies = shard.copies.map(({ slot, role }) => ({ slot, role, ...waiting }));
  return { ...shard, copies, inSync: [], everStarted: false };
}
