/**
 * A simulated cluster for tests of the planner, which computes shard moves. For speed, it edits the
 * state directly: a move takes no time, and no placement rule checks it. The planner keeps a
 * separate state, so methods return their changes as `FeedItem`s for `Planner.feed`.
 */
import { assertDefined } from "../../../src/common/base/assert.js";
import type { Random } from "../../../src/common/base/random.js";
import { PersistentMap } from "../../../src/common/base/persistent-map.js";
import {
  noLeaderStats,
  type DiskStats,
  type LeaderStats,
  type NodeCpuLoad,
} from "../../../src/master/placement/view/leader-stats.js";
import {
  feedOfState,
  type DesiredMove,
  type FeedItem,
} from "../../../src/master/placement/balancer/planner-port.js";
import { indexNameOf, shardNumberOf } from "../../../src/master/placement/view/pending-shards.js";
import { newReplica, newShard } from "../../../src/master/state/indices/shard-copies.js";
import { engineKindField } from "../../../src/master/state/nodes/engine-kind.js";
import {
  type ClusterState,
  type IndexRecord,
  type IndexSettings,
  initialState,
  intentKey,
  isActive,
  type NodeIntent,
  type NodeIntentKind,
  type NodeRecord,
  type ShardCopy,
  type ShardRecord,
} from "../../../src/common/model/model.js";
import type { RegistrationOptions } from "./rule-inputs.js";

export interface NodeTraits extends RegistrationOptions {
  readonly status?: NodeRecord["status"];
  readonly capabilities?: NodeRecord["capabilities"];
  readonly engineKind?: string | undefined;
}

export interface IndexTraits {
  readonly replicas?: number;
  readonly tier?: string;
  /** Further index settings by their full names, such as `index.routing.allocation.enable`. */
  readonly custom?: Readonly<Record<string, string>>;
  readonly delayedTimeoutMs?: number;
  readonly engineKind?: string | undefined;
}

export class PlannedCluster {
  readonly nodes: Map<string, NodeRecord> = new Map<string, NodeRecord>();
  readonly indices: Map<string, IndexRecord> = new Map<string, IndexRecord>();
  /** Operators' requests for nodes, such as a drain, by `intentKey`. */
  readonly intents: Map<string, NodeIntent> = new Map<string, NodeIntent>();
  readonly disks: Map<string, DiskStats> = new Map<string, DiskStats>();
  readonly cpuLoad: Map<string, NodeCpuLoad> = new Map<string, NodeCpuLoad>();
  /** Shard sizes in bytes, by `index/shard`. */
  readonly sizes: Map<string, number> = new Map<string, number>();
  /** Nodes that have not reported their shards yet. */
  readonly unreportedNodes: Set<string> = new Set<string>();
  /** Nodes that reject only shard 0 of "i0", which is the first index of each random cluster. */
  readonly rejectingNodes: Set<string> = new Set<string>();
  settings: Readonly<Record<string, string>> = {};
  nowMs = 0;
  #idsCount = 0;
  #stateVersion = 1;

  addNode(nodeId: string, traits: NodeTraits = {}): FeedItem[] {
    const record: NodeRecord = {
      nodeId,
      nodeType: "data",
      bindAddr: traits.host ?? `host-${nodeId}`,
      grpcPort: 9000,
      attributes: {
        storageTier: traits.tier ?? "hot",
        maxShards: traits.maxShards ?? 0, // 0 means no limit.
        simdEnabled: false,
        version: traits.version ?? "1.0.0",
        labels: traits.labels ?? {},
      },
      capabilities: traits.capabilities ?? ["fencing", "peer_recovery"],
      status: traits.status ?? "healthy",
      statusReason: "",
      incarnation: 1,
      processUuid: "",
      joinedAtMs: 0,
      dangling: [],
      ...engineKindField(traits),
    };
    this.nodes.set(nodeId, record);
    return [...this.#nextVersion(), ...this.#nodeItems(nodeId)];
  }

  /** Adds nodes n000, n001, … */
  addNodes(count: number, traits: (i: number) => NodeTraits = () => ({})): void {
    for (let i = 0; i < count; i += 1) this.addNode(`n${String(i).padStart(3, "0")}`, traits(i));
  }

  addIndex(name: string, shardsCount: number, traits: IndexTraits = {}): FeedItem[] {
    const replicas = traits.replicas ?? 1;
    const settings: IndexSettings = {
      numberOfShards: shardsCount,
      numberOfReplicas: replicas,
      refreshInterval: "",
      compression: { codec: "", level: 0 },
      tiering: { defaultTier: traits.tier ?? "", tierRules: {} },
      delayedTimeoutMs: traits.delayedTimeoutMs ?? 60_000,
      custom: traits.custom ?? {},
    };
    const index: IndexRecord = {
      name,
      uuid: `uuid-${name}`,
      version: 1,
      settings,
      mappings: {},
      aliases: {},
      state: "open",
      createdAtMs: 0,
      ...engineKindField(traits),
      shards: Array.from({ length: shardsCount }, (_, number) => {
        return { ...newShard(number, replicas, 0), version: 1, primaryTerm: 1 };
      }),
    };
    this.indices.set(name, index);
    return [...this.#nextVersion(), { kind: "index", index }];
  }

  setIntent(kind: NodeIntentKind, nodeId: string, replacementId = ""): FeedItem[] {
    const key = intentKey(kind, nodeId);
    const intent: NodeIntent = {
      nodeId,
      kind,
      replacementId,
      owner: "test",
      reason: "",
      sinceMs: 0,
      expiresAtMs: 0, // Never expires.
      copiesAtStart: -1, // Not counted yet.
      bytesAtStart: -1,
    };
    this.intents.set(key, intent);
    return [...this.#nextVersion(), { kind: "intent", key, intent }];
  }

  clearIntent(kind: NodeIntentKind, nodeId: string): FeedItem[] {
    const key = intentKey(kind, nodeId);
    this.intents.delete(key);
    return [...this.#nextVersion(), { kind: "intent", key, intent: undefined }];
  }

  setStatus(nodeId: string, status: NodeRecord["status"]): FeedItem[] {
    const node = assertDefined(this.nodes.get(nodeId), "the node is registered");
    this.nodes.set(nodeId, { ...node, status });
    return [...this.#nextVersion(), ...this.#nodeItems(nodeId)];
  }

  /**
   * Marks a node offline. Its copies become unassigned, and in-sync replicas replace its primaries.
   * The node stays registered.
   */
  loseNode(nodeId: string): FeedItem[] {
    const items = this.setStatus(nodeId, "offline");
    for (const index of this.indices.values()) {
      for (const shard of index.shards) {
        if (!shard.copies.some((copy) => copy.nodeId === nodeId)) continue;
        items.push(...this.putShard(index.name, withoutNode(shard, nodeId)));
      }
    }
    return items;
  }

  /** Marks a node healthy again, and starts the unassigned copies that it had before. */
  returnNode(nodeId: string): FeedItem[] {
    const items = this.setStatus(nodeId, "healthy");
    for (const index of this.indices.values()) {
      for (const shard of index.shards) {
        const copies = shard.copies.map((copy): ShardCopy => {
          if (copy.state !== "UNASSIGNED" || copy.nodeId !== nodeId) return copy;
          const { slot, role, allocationId } = copy;
          return { slot, role, nodeId, allocationId, state: "STARTED" };
        });
        if (copies.some((copy, i) => copy !== shard.copies[i])) {
          items.push(...this.putShard(index.name, { ...shard, copies }));
        }
      }
    }
    return items;
  }

  /** Places, relocates or promotes ("swap") a copy. Returns undefined if the move is outdated. */
  execute(move: DesiredMove): FeedItem[] | undefined {
    const shard = this.shard(move.indexName, move.shard);
    const copy = shard.copies.find((other) => other.slot === move.slot); // A slot numbers a copy.
    if (copy === undefined) return undefined;
    if (move.kind === "swap") return this.#swapPrimary(move, shard);
    if (move.kind === "relocate") {
      if (copy.state !== "STARTED" || copy.nodeId !== move.fromNode) return undefined;
      return this.#putCopy(move, { ...copy, nodeId: move.toNode });
    }
    if (copy.state !== "UNASSIGNED") return undefined;
    const primary = shard.copies.find((other) => other.role === "primary");
    if (copy.role === "replica" && (primary === undefined || !isActive(primary))) return undefined;
    const { slot, role } = copy;
    const allocationId = this.#newAllocationId();
    return this.#putCopy(move, { slot, role, allocationId, nodeId: move.toNode, state: "STARTED" });
  }

  /** Places all copies, or those of `onlyIndex`, each on the emptiest of a few random nodes. */
  placeAll(random: Random, nodeIds: string[] = [...this.nodes.keys()], onlyIndex?: string): void {
    // Number of copies on each node, by its position in `nodeIds`.
    const counts = new Int32Array(nodeIds.length);
    const drawPosition = (taken: readonly number[]): number => {
      let best = -1; // Until a position outside `taken` is drawn.
      for (let i = 0; i < nodesDrawnPerCopy || best < 0; i += 1) {
        const position = random.below(nodeIds.length);
        if (taken.includes(position)) continue;
        if (best < 0 || (counts[position] ?? 0) < (counts[best] ?? 0)) best = position;
      }
      counts[best] = (counts[best] ?? 0) + 1;
      return best;
    };
    for (const [name, index] of this.indices) {
      if (onlyIndex !== undefined && name !== onlyIndex) continue;
      const shards = index.shards.map((shard) => {
        const taken: number[] = [];
        const copies = shard.copies.map(({ slot, role }): ShardCopy => {
          const position = drawPosition(taken);
          taken.push(position);
          const nodeId = assertDefined(nodeIds[position], "a node was drawn");
          return { slot, role, nodeId, allocationId: this.#newAllocationId(), state: "STARTED" };
        });
        return { ...shard, copies, everStarted: true, inSync: startedIdsOf(copies) };
      });
      this.indices.set(name, { ...index, shards });
    }
  }

  /** Makes every primary initialize, on nodes chosen round-robin. Replicas stay unassigned. */
  initializePrimaries(): void {
    const nodeIds = [...this.nodes.keys()];
    let placedCount = 0;
    for (const [name, index] of this.indices) {
      const shards = index.shards.map((shard) => {
        const nodeId = assertDefined(nodeIds[placedCount % nodeIds.length], "there are nodes");
        placedCount += 1;
        const copies = shard.copies.map((copy): ShardCopy => {
          if (copy.role === "replica") return copy;
          const { slot, role } = copy;
          // -1 means that the copy is not the target of a relocation.
          const recovery = { relocatesSlot: -1, sinceMs: 0, failedAttempts: 0 };
          const assigned = { slot, role, nodeId, allocationId: this.#newAllocationId() };
          return { ...assigned, state: "INITIALIZING", source: "empty", ...recovery };
        });
        return { ...shard, copies };
      });
      this.indices.set(name, { ...index, shards });
    }
  }

  putShard(indexName: string, shard: ShardRecord): FeedItem[] {
    const index = assertDefined(this.indices.get(indexName), "the index exists");
    const version = this.#stateVersion + 1;
    const changed = { ...shard, version };
    // Changes the list in place, because cloning is slow for large indices.
    (index.shards as ShardRecord[])[shard.number] = changed;
    return [...this.#nextVersion(), { kind: "shard", indexName, shard: changed }];
  }

  shard(indexName: string, shard: number): ShardRecord {
    return assertDefined(this.indices.get(indexName)?.shards[shard], "the shard exists");
  }

  get state(): ClusterState {
    return {
      ...initialState(),
      version: this.#stateVersion,
      settings: this.settings,
      nodes: PersistentMap.from(this.nodes),
      indices: PersistentMap.from(this.indices),
      intents: PersistentMap.from(this.intents),
    };
  }

  get leaderStats(): LeaderStats {
    return {
      ...noLeaderStats,
      nowMs: this.nowMs,
      isReady: (nodeId) => this.nodes.has(nodeId) && !this.unreportedNodes.has(nodeId),
      isRefused: (nodeId, { indexName, shard }) =>
        indexName === "i0" && shard === 0 && this.rejectingNodes.has(nodeId),
      disk: (nodeId) => this.disks.get(nodeId),
      cpuLoad: (nodeId) => this.cpuLoad.get(nodeId),
      shardBytes: (key) => this.sizes.get(key) ?? 0,
    };
  }

  /** Yields items that describe the whole cluster, as a new leader sends them to its planner. */
  *allFeedItems(): Generator<FeedItem, undefined> {
    yield* feedOfState(this.state, this.nowMs);
    for (const nodeId of this.nodes.keys()) yield* this.statsItems(nodeId);
    for (const [key, bytes] of this.sizes) yield bytesItem(key, bytes);
    for (const nodeId of this.rejectingNodes) {
      yield { kind: "refusal", nodeId, indexName: "i0", shard: 0, isRefused: true };
    }
    return undefined;
  }

  setSize(indexName: string, shard: number, bytes: number): FeedItem {
    const key = `${indexName}/${String(shard)}`;
    this.sizes.set(key, bytes);
    return bytesItem(key, bytes);
  }

  statsItems(nodeId: string): FeedItem[] {
    const disk = this.disks.get(nodeId);
    const cpuLoad = this.cpuLoad.get(nodeId);
    return [
      { kind: "ready", nodeId, isReady: !this.unreportedNodes.has(nodeId) },
      { kind: "stats", nodeId, disk, cpuLoad },
    ];
  }

  #nodeItems(nodeId: string): FeedItem[] {
    return [{ kind: "node", nodeId, node: this.nodes.get(nodeId) }, ...this.statsItems(nodeId)];
  }

  /** Counts the copies on each node. Unassigned copies are counted under the key "". */
  copiesPerNode(): Map<string, number> {
    const counts = new Map<string, number>();
    for (const nodeId of this.nodes.keys()) counts.set(nodeId, 0);
    for (const index of this.indices.values()) {
      for (const shard of index.shards) {
        for (const copy of shard.copies) {
          const nodeId = copy.state === "UNASSIGNED" ? "" : copy.nodeId;
          counts.set(nodeId, (counts.get(nodeId) ?? 0) + 1);
        }
      }
    }
    return counts;
  }

  #swapPrimary(move: DesiredMove, shard: ShardRecord): FeedItem[] | undefined {
    const primary = shard.copies.find((copy) => copy.role === "primary");
    const successor = shard.copies.find((copy) => copy.slot === move.slot);
    if (primary?.state !== "STARTED" || successor?.state !== "STARTED") return undefined;
    if (primary.nodeId !== move.fromNode || successor.nodeId !== move.toNode) return undefined;
    const copies = shard.copies.map((copy): ShardCopy => {
      if (copy === primary) return { ...primary, role: "replica" };
      return copy === successor ? { ...successor, role: "primary" } : copy;
    });
    return this.putShard(move.indexName, { ...shard, copies });
  }

  #putCopy(move: DesiredMove, copy: ShardCopy): FeedItem[] {
    const bytes = this.sizes.get(`${move.indexName}/${String(move.shard)}`) ?? 0;
    const wasUnassigned = move.fromNode === "";
    const diskItems = [
      ...(wasUnassigned ? [] : this.#addDiskUsage(move.fromNode, -bytes)),
      ...this.#addDiskUsage(move.toNode, bytes),
    ];
    const shard = this.shard(move.indexName, move.shard);
    const copies = shard.copies.map((other) => (other.slot === copy.slot ? copy : other));
    const changed = { ...shard, copies, everStarted: true, inSync: startedIdsOf(copies) };
    return [...this.putShard(move.indexName, changed), ...diskItems];
  }

  #addDiskUsage(nodeId: string, bytes: number): FeedItem[] {
    const disk = this.disks.get(nodeId);
    if (disk === undefined || bytes === 0) return [];
    this.disks.set(nodeId, { ...disk, usedBytes: disk.usedBytes + bytes });
    return this.statsItems(nodeId);
  }

  #nextVersion(): FeedItem[] {
    this.#stateVersion += 1;
    return [{ kind: "version", version: this.#stateVersion, nowMs: this.nowMs }];
  }

  #newAllocationId(): string {
    this.#idsCount += 1;
    return `a${String(this.#idsCount)}`;
  }
}

const nodesDrawnPerCopy = 8;

function bytesItem(key: string, bytes: number): FeedItem {
  return { kind: "bytes", indexName: indexNameOf(key), shard: shardNumberOf(key), bytes };
}

function startedIdsOf(copies: readonly ShardCopy[]): string[] {
  return copies.filter((copy) => copy.state === "STARTED").map((copy) => copy.allocationId);
}

/** Unassigns the node's copy. If that copy was the primary, promotes a started replica. */
function withoutNode(shard: ShardRecord, nodeId: string): ShardRecord {
  const primary = shard.copies.find(({ role }) => role === "primary");
  const copies = shard.copies.map((copy): ShardCopy => {
    if (copy.nodeId !== nodeId || copy.state === "UNASSIGNED") return copy;
    const { slot, role, allocationId } = copy;
    return { ...newReplica(slot, 0), role, reason: "node_left", nodeId, allocationId };
  });
  const successor = copies.find((copy) => copy.state === "STARTED" && copy.role === "replica");
  if (primary?.nodeId !== nodeId || successor === undefined) return { ...shard, copies };
  const promoted = copies.map((copy): ShardCopy => {
    if (copy === successor) return { ...copy, role: "primary" };
    return copy.role === "primary" ? { ...copy, role: "replica" } : copy;
  });
  return { ...shard, copies: promoted, inSync: startedIdsOf(promoted) };
}
