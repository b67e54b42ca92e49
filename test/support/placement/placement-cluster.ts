/**
 * A cluster for tests of the allocator and its advice: a `StateFixture`, a `ClusterView` that
 * follows every command, and the leader's statistics about the nodes.
 */
import { type Change, commandOf, freeNodeId } from "../../../src/placement/explain/changes.js";
import {
  type DiskStats,
  type LeaderStats,
  noLeaderStats,
} from "../../../src/placement/view/leader-stats.js";
import { ClusterView, shardKey } from "../../../src/placement/view/cluster-view.js";
import { nextDecisions } from "../../../src/placement/assignment/plan.js";
import type { Command } from "../../../src/state/commands.js";
import type { NodeRegister } from "../../../src/state/commands/nodes.js";
import { engineKindField } from "../../../src/state/nodes/engine-kind.js";
import { nodeRegister } from "../state/commands.js";
import { StateFixture } from "../state/state-fixture.js";

/** Longer than every delay and back-off. */
const longWaitMs = 10_000_000;

export class PlacementCluster {
  readonly cluster: StateFixture = new StateFixture();
  readonly view: ClusterView = new ClusterView(this.cluster.state, 0);
  readonly disks: Map<string, DiskStats> = new Map<string, DiskStats>();
  /** Bytes by shard key (`index/shard`). */
  readonly sizes: Map<string, number> = new Map<string, number>();
  /** Nodes that reject every shard until they register again. */
  readonly refusing: Set<string> = new Set<string>();
  /** Nodes that have not reported their shards yet. */
  readonly silent: Set<string> = new Set<string>();
  nowMs = 0;

  /** The leader's current data. Healthy nodes have all copies that were not reported missing. */
  get leaderStats(): LeaderStats {
    return {
      ...noLeaderStats,
      nowMs: this.nowMs,
      isReady: (nodeId) => this.cluster.state.nodes.has(nodeId) && !this.silent.has(nodeId),
      holds: (nodeId, { indexName, shard, allocationId }) =>
        this.cluster
          .shard(indexName, shard)
          .copies.some(
            (copy) =>
              copy.nodeId === nodeId &&
              copy.allocationId === allocationId &&
              !(copy.state === "UNASSIGNED" && copy.reason === "copy_missing"),
          ),
      isRefused: (nodeId) => this.refusing.has(nodeId),
      disk: (nodeId) => this.disks.get(nodeId),
      shardBytes: (key) => this.sizes.get(key) ?? 0,
    };
  }

  /** Applies a command. Returns true if all its items were accepted. */
  apply(command: Command): boolean {
    this.nowMs += 10;
    const before = this.cluster.state;
    const { state, changes, result } = this.cluster.apply(command);
    if (state !== before) this.view.apply({ before, after: state, changes }, this.nowMs);
    return result.ok && result.items.every((item) => item.ok);
  }

  /** Applies a command that must be accepted. */
  ok(command: Command): void {
    if (!this.apply(command)) throw new Error(`refused: ${JSON.stringify(command)}`);
  }

  /** Starts every initializing copy. A copy recovered from a peer adds to the disk usage. */
  startAll(): void {
    for (const index of this.cluster.state.indices.sortedValues()) {
      for (const { number } of index.shards) {
        for (const copy of this.cluster.shard(index.name, number).copies) {
          if (copy.state !== "INITIALIZING") continue;
          const { primaryTerm } = this.cluster.shard(index.name, number);
          const { allocationId } = copy;
          const ref = this.cluster.ref(index.name, number);
          this.ok({ kind: "shard.started", items: [{ ...ref, allocationId, primaryTerm }] });
          if (copy.source !== "peer") continue;
          const disk = this.disks.get(copy.nodeId);
          const bytes = this.sizes.get(shardKey(index.name, number)) ?? 0;
          if (disk === undefined) continue;
          this.disks.set(copy.nodeId, { ...disk, usedBytes: disk.usedBytes + bytes });
        }
      }
    }
  }

  /** Places all copies that can be placed, waiting as long as necessary. Moves none. */
  settle(): void {
    for (let round = 0; round < 100; round += 1) {
      this.startAll();
      if (!this.placeOnce()) return;
    }
    throw new Error("the allocator still has work after 100 rounds");
  }

  /** Carries out one plan after a long wait. Returns false if there was nothing to do. */
  placeOnce(): boolean {
    this.nowMs += longWaitMs;
    const { leaderStats, view } = this;
    const newId = (): string => this.cluster.freshId();
    const { batches, more } = nextDecisions(view, { leaderStats, newId });
    for (const { reason, assignments } of batches) {
      const { epoch } = this.cluster;
      this.ok({ kind: "shard.assign", epoch, reason, plan: "", origin: "planner", assignments });
    }
    return batches.length > 0 || more;
  }

  /** Makes an advised change, as an operator would. */
  follow(change: Change, ref: { readonly indexName: string; readonly shard: number }): void {
    switch (change.kind) {
      case "raise_max_shards":
        this.#register(change.nodeId, { maxShards: change.to });
        return;
      case "return_node":
        this.#register(change.nodeId);
        return;
      case "add_node":
        for (let number = 1; number <= change.count; number += 1) {
          const { tier: storageTier, labels, version } = change;
          const nodeId = freeNodeId(this.cluster.state);
          const base = nodeRegister(nodeId, { bindAddr: `10.9.9.${nodeId.slice(1)}` });
          const attributes = { ...base.attributes, storageTier, labels, version };
          this.ok({ ...base, attributes, ...engineKindField(change) });
        }
        return;
      case "free_disk": {
        const disk = this.disks.get(change.nodeId);
        if (disk === undefined) throw new Error("the node has no disk statistics");
        this.disks.set(change.nodeId, { ...disk, usedBytes: disk.usedBytes - change.bytes });
        this.view.touchAllUnassigned();
        return;
      }
      default: {
        const newId = (): string => this.cluster.freshId();
        const command = commandOf(this.cluster.state, change, { ...ref, newId });
        if (command === undefined) throw new Error(`no command for ${change.kind}`);
        this.ok(command);
      }
    }
  }

  /** Registers a known node again. */
  #register(nodeId: string, changes: Partial<NodeRegister["attributes"]> = {}): void {
    const node = this.cluster.state.nodes.get(nodeId);
    if (node === undefined) throw new Error(`no node ${nodeId}`);
    const { nodeType, bindAddr, grpcPort, attributes, capabilities } = node;
    this.refusing.delete(nodeId);
    this.silent.delete(nodeId);
    this.ok(
      nodeRegister(nodeId, {
        nodeType,
        bindAddr,
        grpcPort,
        attributes: { ...attributes, ...changes },
        capabilities,
        ...engineKindField(node),
      }),
    );
  }
}
