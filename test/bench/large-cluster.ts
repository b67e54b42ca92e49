/**
 * A cluster that starts large. Its state is written into the store of a stopped member, because
 * creating half a million shards by calls would take longer than the measurement.
 */
import { join } from "node:path";

import { assert, assertDefined } from "../../src/common/base/assert.js";
import {
  decodeMeta,
  encodeMeta,
  hashText,
} from "../../src/master/cluster/machine/machine-codec.js";
import { hashItems, hashState } from "../../src/master/state/encoding/hash.js";
import { itemsOf, stateFromItems } from "../../src/master/state/encoding/items.js";
import type { ClusterState, ShardCopy, ShardRecord } from "../../src/common/model/model.js";
import { createDisk } from "../../src/master/storage/disk.js";
import { openLevel } from "../../src/common/host/level-key-value.js";
import { openStateStore, readBootId } from "../../src/master/storage/state-store.js";
import { createRandom } from "../../src/common/base/random.js";
import { loadItems } from "../support/storage/load-items.js";
import { PlannedCluster } from "../support/placement/planned-cluster.js";

/** Size of a cluster. */
export interface Size {
  readonly nodesCount: number;
  readonly indicesCount: number;
  readonly shardsPerIndexCount: number;
  readonly replicasCount: number;
  /** Number of initializing primaries, which belong to a separate index. */
  readonly beginningCount: number;
}

const beginningName = "beginning";

/** A state of this size with all copies placed evenly. */
export function largeState(size: Size): ClusterState {
  const cluster = new PlannedCluster();
  cluster.addNodes(size.nodesCount);
  const traits = { replicas: size.replicasCount };
  for (let i = 0; i < size.indicesCount; i += 1) {
    cluster.addIndex(`index-${String(i)}`, size.shardsPerIndexCount, traits);
  }
  cluster.placeAll(createRandom(1));
  for (let left = size.beginningCount; left > 0; left -= size.shardsPerIndexCount) {
    const name = `${beginningName}-${String(left)}`;
    cluster.addIndex(name, Math.min(left, size.shardsPerIndexCount), { replicas: 0 });
  }
  const nodeIds = [...cluster.nodes.keys()];
  for (const index of cluster.indices.values()) {
    const isBeginning = index.name.startsWith(beginningName);
    const shards = index.shards.map((shard): ShardRecord => {
      if (!isBeginning) return withLongIds(shard, index.name);
      const nodeId = assertDefined(nodeIds[shard.number % nodeIds.length], "there are nodes");
      const [copy] = shard.copies;
      assert(copy !== undefined, "a shard has a primary");
      const { slot, role } = copy;
      const way = { source: "empty", relocatesSlot: -1, sinceMs: 0, failedAttempts: 0 } as const;
      const allocationId = longId(`${index.name}-${String(shard.number)}`);
      const begun = { slot, role, nodeId, allocationId, state: "INITIALIZING", ...way } as const;
      return { ...shard, copies: [begun] };
    });
    const uuid = longId(index.name);
    cluster.indices.set(index.name, { ...index, uuid, shards });
  }
  return cluster.state;
}

/** Initializing copies, in the order in which they will start. */
export function* beginningCopies(state: ClusterState): Generator<{
  readonly indexName: string;
  readonly indexUuid: string;
  readonly shard: ShardRecord;
  readonly copy: ShardCopy;
}> {
  for (const name of state.indices.sortedKeys()) {
    if (!name.startsWith(beginningName)) continue;
    const { uuid, shards } = assertDefined(state.indices.get(name), "the index is there");
    for (const shard of shards) {
      for (const copy of shard.copies) yield { indexName: name, indexUuid: uuid, shard, copy };
    }
  }
}

/** An id of realistic length. */
function longId(text: string): string {
  return text.padEnd(22, "x");
}

function withLongIds(shard: ShardRecord, indexName: string): ShardRecord {
  const idOf = (short: string): string => longId(`${short}${indexName}`.slice(0, 22));
  const copies = shard.copies.map((copy) => ({ ...copy, allocationId: idOf(copy.allocationId) }));
  return { ...shard, copies, inSync: shard.inSync.map(idOf).sort() };
}

/** Puts the state into the store of a master that has stopped cleanly, as if applied there. */
export async function fillStore(dataDir: string, state: ClusterState): Promise<void> {
  const disk = createDisk();
  const directory = join(dataDir, "state");
  const bootId = readBootId(disk);
  const store = await openStateStore({ disk, directory, bootId, openKeyValue: openLevel });
  const loaded = await loadItems(store, (items) => hashItems(items, hashText));
  assert(loaded.kind === "loaded", "the store of a stopped master is whole");
  const meta = assertDefined(decodeMeta(loaded.applied.meta, []), "its meta is whole");
  const stored = stateFromItems(loaded.items);
  assert(stored.ok, "its items are a state");
  const { clusterUuid, clusterName } = stored.state;
  const filled = { ...state, clusterUuid, clusterName };
  const hash = hashState(filled, hashText);
  const text = encodeMeta({ ...meta, hash, version: filled.version });
  await store.replaceAll(itemsOf(filled), { ...loaded.applied, hash, meta: text });
  await store.close();
}
