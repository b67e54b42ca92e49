/**
 * Counts the copies on each node during an allocator run, including the copies that the run has
 * placed or moved so far. A shard is given by its `key` (`index/shard`), and a reservation is a
 * node that was chosen for a copy that must still wait. Also defines the costs by which the
 * allocator chooses between allowed nodes.
 */
import { assert } from "../../../common/base/assert.js";
import { hasCapability, type NodeRecord, primaryOf } from "../../../common/model/model.js";
import type { ClusterView } from "./cluster-view.js";
import type { LeaderStats } from "./leader-stats.js";
import type { LoadOrder } from "./load-order.js";

export interface Placement {
  readonly nodeId: string;
  readonly indexName: string;
  readonly key: string;
  readonly primary: boolean;
  /** True if the copy is created without documents. */
  readonly empty: boolean;
}

export type Departure = Pick<Placement, "nodeId" | "indexName" | "key" | "primary">;

export interface ReservedCopy {
  readonly key: string;
  readonly slot: number;
  readonly nodeId: string;
}

interface LoadChange {
  copies: number;
  primaries: number;
  outgoing: number;
  initialPrimaries: number;
  held: number;
  readonly indexCopies: Map<string, number>;
  readonly indexPrimaries: Map<string, number>;
  readonly indexHeld: Map<string, number>;
  readonly keys: Set<string>;
  readonly incoming: Set<string>;
  readonly leaving: Set<string>;
}

/**
 * The loads in a {@link ClusterView}, plus the decisions of the current allocator run. The view
 * stays unchanged, except for reservations.
 */
export class Loads {
  readonly #view: ClusterView;
  readonly #leaderStats: LeaderStats;
  readonly #planned = new Map<string, LoadChange>();
  readonly #nodesOf = new Map<string, Set<string>>();
  readonly #orders = new Map<readonly NodeRecord[], LoadOrder>();
  #recoveries = 0;
  #relocations = 0;
  #addedCount = 0;

  constructor(view: ClusterView, leaderStats: LeaderStats) {
    this.#view = view;
    this.#leaderStats = leaderStats;
  }

  /** Number of copies, excluding those that are leaving. */
  copies(nodeId: string): number {
    return this.#view.load(nodeId).copies + (this.#planned.get(nodeId)?.copies ?? 0);
  }

  primaries(nodeId: string): number {
    return this.#view.load(nodeId).primaries + (this.#planned.get(nodeId)?.primaries ?? 0);
  }

  indexCopies(nodeId: string, indexName: string): number {
    const planned = this.#planned.get(nodeId)?.indexCopies.get(indexName) ?? 0;
    return (this.#view.load(nodeId).indices.get(indexName)?.copies ?? 0) + planned;
  }

  indexPrimaries(nodeId: string, indexName: string): number {
    const planned = this.#planned.get(nodeId)?.indexPrimaries.get(indexName) ?? 0;
    return (this.#view.load(nodeId).indices.get(indexName)?.primaries ?? 0) + planned;
  }

  /**
   * Number of copies that stay on the node, plus the unassigned copies for which the node is
   * reserved.
   */
  expected(nodeId: string): number {
    return this.copies(nodeId) + this.#view.reserved.copies(nodeId);
  }

  /**
   * Number of copies that this run has placed on the node, minus those that it moves away, plus the
   * reservations of this and earlier runs.
   */
  added(nodeId: string): number {
    return (this.#planned.get(nodeId)?.copies ?? 0) + this.#view.reserved.copies(nodeId);
  }

  /** Change of the sum of {@link added} over all nodes since the start of this run. */
  get addedCount(): number {
    return this.#addedCount;
  }

  expectedOfIndex(nodeId: string, indexName: string): number {
    const reserved = this.#view.reserved.indexCopies(nodeId, indexName);
    return this.indexCopies(nodeId, indexName) + reserved;
  }

  /** Returns these nodes, sorted by {@link expected}. */
  orderOf(nodes: readonly NodeRecord[]): LoadOrder {
    let order = this.#orders.get(nodes);
    if (order === undefined) {
      order = this.#view.orderOf(nodes).copy();
      for (const [nodeId, { copies }] of this.#planned) order.countSorted(nodeId, copies);
      this.#orders.set(nodes, order);
    }
    return order;
  }

  reserve(copy: ReservedCopy): void {
    this.#view.reserved.set(copy.key, copy.slot, copy.nodeId);
    this.#count(copy.nodeId, 1);
  }

  unreserve({ key, slot }: Pick<ReservedCopy, "key" | "slot">): void {
    const nodeId = this.#view.reserved.of(key, slot);
    if (nodeId === undefined) return;
    this.#view.reserved.drop(key, slot);
    this.#count(nodeId, -1);
  }

  /**
   * Pretends that the node has, or does not have, a copy of the shard, which changes only
   * {@link nodesOf}.
   */
  suppose(key: string, nodeId: string, hasCopy: boolean): void {
    const nodes = this.#mutableNodesOf(key);
    if (hasCopy) nodes.add(nodeId);
    else nodes.delete(nodeId);
  }

  indexHeld(nodeId: string, indexName: string): number {
    const planned = this.#planned.get(nodeId)?.indexHeld.get(indexName) ?? 0;
    return (this.#view.load(nodeId).indices.get(indexName)?.held ?? 0) + planned;
  }

  /** Number of copies on the node, including those that are leaving. */
  held(nodeId: string): number {
    return this.#view.load(nodeId).held.size + (this.#planned.get(nodeId)?.held ?? 0);
  }

  incoming(nodeId: string): number {
    return this.#view.load(nodeId).incoming.size + (this.#planned.get(nodeId)?.incoming.size ?? 0);
  }

  outgoing(nodeId: string): number {
    return this.#view.load(nodeId).outgoing + (this.#planned.get(nodeId)?.outgoing ?? 0);
  }

  initialPrimaries(nodeId: string): number {
    return (
      this.#view.load(nodeId).initialPrimaries + (this.#planned.get(nodeId)?.initialPrimaries ?? 0)
    );
  }

  /** Number of copies that are being sent in the cluster, including those that are moving. */
  recoveries(): number {
    return this.#view.recoveries + this.#recoveries;
  }

  relocations(): number {
    return this.#view.relocations + this.#relocations;
  }

  /** Full size of the copies that the node is receiving. Unknown sizes count as 0. */
  arrivingBytes(nodeId: string): number {
    let bytes = 0;
    for (const key of this.#view.load(nodeId).incoming) bytes += this.#leaderStats.shardBytes(key);
    const planned = this.#planned.get(nodeId);
    if (planned === undefined) return bytes;
    for (const key of planned.incoming) bytes += this.#leaderStats.shardBytes(key);
    return bytes;
  }

  /**
   * Bytes that the node will free: those of copies that are leaving, and those of copies that have
   * left but whose files are not reported as deleted yet. A node without the capability
   * `peer_recovery` deletes no files.
   */
  leavingBytes(nodeId: string): number {
    const base = this.#view.load(nodeId);
    let bytes = 0;
    for (const key of base.leaving) bytes += this.#leaderStats.shardBytes(key);
    for (const key of this.#planned.get(nodeId)?.leaving ?? none) {
      bytes += this.#leaderStats.shardBytes(key);
    }
    if (base.superseded.size === 0) return bytes;
    const node = this.#view.state.nodes.get(nodeId);
    if (node === undefined || !hasCapability(node, "peer_recovery")) return bytes;
    for (const key of base.superseded) {
      if (!base.held.has(key)) bytes += this.#leaderStats.shardBytes(key);
    }
    return bytes;
  }

  /** Returns true if the node has a copy of the shard, or will get one. */
  holds(nodeId: string, key: string): boolean {
    return (
      this.#view.load(nodeId).held.has(key) || this.#planned.get(nodeId)?.keys.has(key) === true
    );
  }

  /**
   * Nodes that have a copy of the shard or will get one, excluding nodes that a copy is leaving.
   */
  nodesOf(key: string): ReadonlySet<string> {
    return this.#mutableNodesOf(key);
  }

  place(placement: Placement): void {
    const { nodeId, key, indexName } = placement;
    const planned = this.#plannedOf(nodeId);
    assert(!planned.keys.has(key), "a plan places one copy of a shard on a node");
    planned.held += 1;
    addTo(planned.indexHeld, indexName, 1);
    planned.keys.add(key);
    this.#mutableNodesOf(key).add(nodeId);
    if (!placement.empty) this.#addRecovery(planned, key);
    else if (placement.primary) planned.initialPrimaries += 1;
    this.#addCopy(placement, 1);
  }

  move(copy: Departure, toNodeId: string): void {
    const { indexName, key, primary } = copy;
    this.leave(copy);
    this.place({ nodeId: toNodeId, indexName, key, primary, empty: false });
  }

  /**
   * Records that a copy starts to move away. The copy still occupies the node, but no longer counts
   * for the balance.
   */
  leave(copy: Departure): void {
    this.#mutableNodesOf(copy.key).delete(copy.nodeId);
    this.#relocations += 1;
    this.#plannedOf(copy.nodeId).leaving.add(copy.key);
    this.#addCopy(copy, -1);
  }

  movePrimary(indexName: string, fromNodeId: string, toNodeId: string): void {
    this.#addPrimary(fromNodeId, indexName, -1);
    this.#addPrimary(toNodeId, indexName, 1);
  }

  #addRecovery(planned: LoadChange, key: string): void {
    this.#recoveries += 1;
    planned.incoming.add(key);
    const shard = this.#view.place(key)?.shard;
    const source = shard === undefined ? undefined : primaryOf(shard)?.nodeId;
    if (source !== undefined && source !== "") this.#plannedOf(source).outgoing += 1;
  }

  #mutableNodesOf(key: string): Set<string> {
    let nodes = this.#nodesOf.get(key);
    if (nodes !== undefined) return nodes;
    nodes = new Set<string>();
    for (const copy of this.#view.place(key)?.shard.copies ?? []) {
      if (copy.state !== "UNASSIGNED" && copy.state !== "RELOCATING") nodes.add(copy.nodeId);
    }
    this.#nodesOf.set(key, nodes);
    return nodes;
  }

  #addCopy(copy: Pick<Placement, "nodeId" | "indexName" | "primary">, sign: 1 | -1): void {
    const planned = this.#plannedOf(copy.nodeId);
    this.#count(copy.nodeId, sign);
    planned.copies += sign;
    addTo(planned.indexCopies, copy.indexName, sign);
    if (copy.primary) this.#addPrimary(copy.nodeId, copy.indexName, sign);
  }

  #count(nodeId: string, by: 1 | -1): void {
    this.#addedCount += by;
    for (const order of this.#orders.values()) order.count(nodeId, by);
  }

  #addPrimary(nodeId: string, indexName: string, sign: 1 | -1): void {
    const planned = this.#plannedOf(nodeId);
    planned.primaries += sign;
    addTo(planned.indexPrimaries, indexName, sign);
  }

  #plannedOf(nodeId: string): LoadChange {
    let planned = this.#planned.get(nodeId);
    if (planned === undefined) {
      planned = {
        copies: 0,
        primaries: 0,
        outgoing: 0,
        initialPrimaries: 0,
        held: 0,
        indexCopies: new Map(),
        indexPrimaries: new Map(),
        indexHeld: new Map(),
        keys: new Set(),
        incoming: new Set(),
        leaving: new Set(),
      };
      this.#planned.set(nodeId, planned);
    }
    return planned;
  }
}

const none: ReadonlySet<string> = new Set();

export function addTo<Name>(counts: Map<Name, number>, name: Name, by: number): void {
  counts.set(name, (counts.get(name) ?? 0) + by);
}

/**
 * The imbalance is a sum over all nodes: `indexWeight` times the squared number of copies of each
 * index on the node, plus `totalWeight` times the squared number of all its copies. Each move that
 * only improves the balance must lower this sum, so balancing ends. The numbers of primaries are
 * not part of the sum, because swapping the roles of a primary and a replica transfers no data. An
 * even spread of each index counts slightly more than even totals.
 */
const indexWeight = 5;
const totalWeight = 4;

/** Increase of the imbalance if the node gets one more copy of the index. */
export function copyCost(loads: Loads, nodeId: string, indexName: string): number {
  return (
    indexWeight * (2 * loads.expectedOfIndex(nodeId, indexName) + 1) +
    totalWeight * (2 * loads.expected(nodeId) + 1)
  );
}

/** Decrease of the imbalance if one copy of the index leaves the node. */
export function copyGain(loads: Loads, nodeId: string, indexName: string): number {
  return (
    indexWeight * (2 * loads.expectedOfIndex(nodeId, indexName) - 1) +
    totalWeight * (2 * loads.expected(nodeId) - 1)
  );
}

/**
 * Returns a cost that grows with the primaries on the node, to decide between nodes with the same
 * {@link copyCost}. A lower value is better for a new primary, and a higher one for a new replica.
 */
export function primaryCost(loads: Loads, nodeId: string, indexName: string): number {
  return (
    indexWeight * (2 * loads.indexPrimaries(nodeId, indexName) + 1) +
    totalWeight * (2 * loads.primaries(nodeId) + 1)
  );
}
