/**
 * A cluster whose disk usage follows its state, with shard sizes that a test sets. A real loss
 * runs through the state machine and the allocator, on a copy of it.
 */
import { type ClusterView, shardKey } from "../../../src/placement/view/cluster-view.js";
import type { DiskStats } from "../../../src/placement/view/leader-stats.js";
import { AllocationLife } from "../data-nodes/allocation-life.js";
import { indexCreate, nodeOffline } from "../state/commands.js";
import { StateFixture } from "../state/state-fixture.js";
import { type NodeTraits, register } from "./questions.js";

export const gib: number = 2 ** 30;

export class FillingCluster {
  readonly sizes: Map<string, number> = new Map<string, number>();
  readonly life: AllocationLife = this.#lifeOf(new StateFixture());
  /** Size of the other files on each disk. */
  otherBytes = 0;
  readonly #totals = new Map<string, number>();

  addNode(nodeId: string, traits: NodeTraits = {}, totalBytes: number = 100 * gib): void {
    this.#totals.set(nodeId, totalBytes);
    this.life.apply(register(nodeId, traits));
  }

  /** Adds the nodes a0, a1, b0, ... for the zones "ab...". */
  addZones(zones: string, countPerZone: number): void {
    for (const zone of zones) {
      for (let n = 0; n < countPerZone; n += 1)
        this.addNode(`${zone}${String(n)}`, { labels: { zone } });
    }
  }

  configure(changes: Readonly<Record<string, string>>): void {
    this.life.apply({ kind: "cluster.settings", changes });
  }

  /** Creates an index and places its copies. Returns the keys of its shards. */
  addIndex(name: string, numberOfShards: number, numberOfReplicas: number): string[] {
    const tiering = { defaultTier: "", tierRules: {} };
    this.life.apply(indexCreate(name, { numberOfShards, numberOfReplicas, tiering }));
    this.life.settle();
    return Array.from({ length: numberOfShards }, (_, shard) => shardKey(name, shard));
  }

  /** Returns the number of shards that still lack a copy a day after the loss. */
  unassignedAfterLoss(nodeIds: readonly string[]): number {
    const life = this.#lifeOf(StateFixture.from(this.life.view.state));
    // The allocation IDs of the copy must be new.
    let count = 0;
    life.cluster.freshId = () => `new${String((count += 1))}`.padEnd(22, "-");
    for (const nodeId of nodeIds) life.apply(nodeOffline(nodeId));
    life.nowMs += 86_400_000;
    life.settle();
    return life.view.unassigned.size;
  }

  #lifeOf(cluster: StateFixture): AllocationLife {
    cluster.isThorough = false;
    const life = new AllocationLife(cluster);
    life.know({
      shardBytes: (key) => this.sizes.get(key) ?? 0,
      disk: (nodeId) => this.#diskOf(life.view, nodeId),
    });
    return life;
  }

  #diskOf(view: ClusterView, nodeId: string): DiskStats {
    const { held, incoming } = view.load(nodeId);
    let usedBytes = this.otherBytes;
    for (const key of held) if (!incoming.has(key)) usedBytes += this.sizes.get(key) ?? 0;
    return { totalBytes: this.#totals.get(nodeId) ?? 0, usedBytes };
  }
}
