/** Builds cluster states of any size without applying commands, for tests of large responses. */
import { PersistentMap } from "../../../src/common/base/persistent-map.js";
import { carryTotals } from "../../../src/master/state/health.js";
import {
  type ClusterState,
  type IndexRecord,
  initialState,
  type ShardRecord,
} from "../../../src/common/model/model.js";
import { indexSettings } from "../state/commands.js";

/** Each shard gets one started copy. The nodes appear only as IDs in these copies. */
export interface StateSize {
  readonly indices: number;
  readonly shardsPerIndex: number;
  readonly nodes: number;
}

/** Returns a node ID that is as long as a typical host name. */
function nodeIdOf(nodeNumber: number): string {
  return `data-node-${String(nodeNumber).padStart(4, "0")}`;
}

export function indexNameOf(indexNumber: number): string {
  return `logs-${String(indexNumber).padStart(6, "0")}`;
}

export function largeState(size: StateSize): ClusterState {
  const records = Array.from({ length: size.indices }, (_, position): [string, IndexRecord] => {
    const record = indexRecord(position, size);
    return [record.name, record];
  });
  return {
    ...initialState(),
    version: 1_000_000,
    clusterUuid: "AAAAAAAAAAAAAAAAAAAAAA",
    clusterName: "quidditch-cluster",
    indices: PersistentMap.from(records),
  };
}

/** Returns the next version of the state, in which shard 0 of an index is on another node. */
export function withMovedShard(state: ClusterState, indexNumber: number): ClusterState {
  const name = indexNameOf(indexNumber);
  const record = state.indices.get(name);
  if (record === undefined) throw new Error(`no index ${name}`);
  const moved = shardRecord(0, nodeIdOf(state.version % 1_000)); // A new node for each move.
  const changedIndex = { ...record, shards: record.shards.with(0, moved) };
  const indices = state.indices.set(name, changedIndex);
  const next = { ...state, version: state.version + 1, indices };
  const ref = { indexName: name, indexUuid: record.uuid, shard: 0 };
  // Updates the cached health counts incrementally, as the state machine does.
  carryTotals(state, next, [{ kind: "shard", ...ref, before: record.shards[0], after: moved }]);
  return next;
}

function indexRecord(indexNumber: number, size: StateSize): IndexRecord {
  return {
    name: indexNameOf(indexNumber),
    uuid: `uuid-of-index-${String(indexNumber).padStart(8, "0")}`,
    version: 1_000_000,
    settings: indexSettings({ numberOfShards: size.shardsPerIndex, refreshInterval: "" }),
    mappings: {},
    aliases: {},
    state: "open",
    createdAtMs: 1_700_000_000_000,
    shards: Array.from({ length: size.shardsPerIndex }, (_, shard) =>
      shardRecord(shard, nodeIdOf((indexNumber + shard) % size.nodes)),
    ),
  };
}

function shardRecord(shardNumber: number, nodeId: string): ShardRecord {
  const allocationId = `allocation-${String(shardNumber)}`;
  return {
    number: shardNumber,
    version: 1_000_000,
    primaryTerm: 1,
    inSync: [allocationId],
    everStarted: true,
    copies: [{ slot: 0, role: "primary", state: "STARTED", nodeId, allocationId }],
    superseded: [],
    lastMoveSeq: 0,
  };
}
