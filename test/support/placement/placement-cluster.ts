/**
 * A simulated cluster for tests of the shard allocator and its advice to operators. `fixture` holds
 * the cluster state, and `view` holds the allocator's lookup tables for that state.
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

/** Longer than every allocation delay and retry back-off. */
const longWaitMs = 10_000_000;

export class PlacementCluster {
  readonly fixture: StateFixture = new StateFixture();
  readonly view: ClusterView = new ClusterView(this.fixture.state, 0);
  /** Disk usage by node ID. */
  readonly disks: Map<string, DiskStats> = new Map<string, DiskStats>();
  /** Shard sizes in bytes, by `index/shard`. */
  readonly sizes: Map<string, number> = new Map<string, number>();
  /** Nodes that reject every shard until they register again. */
  readonly rejectingNodes: Set<string> = new Set<string>();
  /** Nodes that have not reported their shards yet. */
  readonly unreportedNodes: Set<string> = new Set<string>();
  nowMs = 0;

  /** Fakes the nodes' reports. A node reports each of its copies, unless the files are missing. */
  get leaderStats(): LeaderStats {
    return {
      ...noLeaderStats,
      nowMs: this.nowMs,
      isReady: (nodeId) =>
        this.fixture.state.nodes.has(nodeId) && !this.unreportedNodes.has(nodeId),
      holds: (nodeId, { indexName, shard, allocationId }) => {
        const { copies } = this.fixture.shard(indexName, shard);
        return copies.some((copy) => {
          const isMissing = copy.state === "UNASSIGNED" && copy.reason === "copy_missing";
          return copy.nodeId === nodeId && copy.allocationId === allocationId && !isMissing;
        });
      },
      isRefused: (nodeId) => this.rejectingNodes.has(nodeId),
      disk: (nodeId) => this.disks.get(nodeId),
      shardBytes: (key) => this.sizes.get(key) ?? 0,
    };
  }

  /** Applies a command. Returns true if it was accepted, including each item of a batch. */
  apply(command: Command): boolean {
    this.nowMs += 10;
    const before = this.fixture.state;
    const { state, changes, result } = this.fixture.apply(command);
    if (state !== before) this.view.apply({ before, after: state, changes }, this.nowMs);
    return result.ok && result.items.every((item) => item.ok);
  }

  /** Applies a command, and throws if it is rejected. */
  ok(command: Command): void {
    if (!this.apply(command)) throw new Error(`refused: ${JSON.stringify(command)}`);
  }

  /** Starts every initializing copy. A copy that came from a peer adds to the disk usage. */
  startAll(): void {
    for (const index of this.fixture.state.indices.sortedValues()) {
      for (const { number } of index.shards) {
        for (const copy of this.fixture.shard(index.name, number).copies) {
          if (copy.state !== "INITIALIZING") continue;
          this.ok(this.fixture.startCommand(index.name, copy.slot, number));
          if (copy.source !== "peer") continue;
          const disk = this.disks.get(copy.nodeId);
          const bytes = this.sizes.get(shardKey(index.name, number)) ?? 0;
          if (disk === undefined) continue;
          this.disks.set(copy.nodeId, { ...disk, usedBytes: disk.usedBytes + bytes });
        }
      }
    }
  }

  /** Assigns and starts all copies that the rules allow, skipping all delays. Relocates no copy. */
  settle(): void {
    for (let round = 0; round < 100; round += 1) {
      this.startAll();
      if (!this.runAllocatorOnce()) return;
    }
    throw new Error("the allocator still has work after 100 rounds");
  }

  /** Skips all delays, and runs the allocator once. Returns false if the allocator had no work. */
  runAllocatorOnce(): boolean {
    this.nowMs += longWaitMs;
    const { leaderStats, view } = this;
    const newId = (): string => this.fixture.freshId();
    const { batches, more: hasMoreWork } = nextDecisions(view, { leaderStats, newId });
    for (const { reason, assignments } of batches) {
      const { epoch } = this.fixture; // The leader's term.
      this.ok({ kind: "shard.assign", epoch, reason, plan: "", origin: "planner", assignments });
    }
    return batches.length > 0 || hasMoreWork;
  }

  /** Makes a change that the allocator's advice suggests for a shard, as an operator would. */
  applyAdvice(change: Change, ref: { readonly indexName: string; readonly shard: number }): void {
    switch (change.kind) {
      case "raise_max_shards":
        this.#registerAgain(change.nodeId, { maxShards: change.to });
        return;
      case "add_labels": {
        const known = this.fixture.state.nodes.get(change.nodeId)?.attributes.labels;
        this.#registerAgain(change.nodeId, { labels: { ...known, ...change.labels } });
        return;
      }
      case "return_node":
        this.#registerAgain(change.nodeId);
        return;
      case "add_node":
        for (let number = 1; number <= change.count; number += 1) {
          const { tier: storageTier, labels, version } = change;
          const nodeId = freeNodeId(this.fixture.state);
          // `freeNodeId` returns "+1", "+2" and so on. Node "+2" gets the address 10.9.9.2.
          const base = nodeRegister(nodeId, { bindAddr: `10.9.9.${nodeId.slice(1)}` });
          const attributes = { ...base.attributes, storageTier, labels, version };
          this.ok({ ...base, attributes, ...engineKindField(change) });
        }
        return;
      case "free_disk": {
        const disk = this.disks.get(change.nodeId);
        if (disk === undefined) throw new Error("the node has no disk statistics");
        this.disks.set(change.nodeId, { ...disk, usedBytes: disk.usedBytes - change.bytes });
        this.view.pending.touchAll(); // Makes the allocator retry the unassigned copies.
        return;
      }
      default: {
        const newId = (): string => this.fixture.freshId();
        const command = commandOf(this.fixture.state, change, { ...ref, newId });
        if (command === undefined) throw new Error(`no command for ${change.kind}`);
        this.ok(command);
      }
    }
  }

  /** Simulates a restart of the node, with `changes` to its attributes. */
  #registerAgain(nodeId: string, changes: Partial<NodeRegister["attributes"]> = {}): void {
    const node = this.fixture.state.nodes.get(nodeId);
    if (node === undefined) throw new Error(`no node ${nodeId}`);
    const { nodeType, bindAddr, grpcPort, attributes, capabilities } = node;
    this.rejectingNodes.delete(nodeId);
    this.unreportedNodes.delete(nodeId);
    const command = nodeRegister(nodeId, {
      nodeType,
      bindAddr,
      grpcPort,
      attributes: { ...attributes, ...changes },
      capabilities,
      ...engineKindField(node),
    });
    this.ok(command);
  }
}
