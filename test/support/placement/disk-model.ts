/**
 * Derives the disk usage in an `AllocationDriver` from the shard sizes that a test sets. Tests
 * compare the leader's forecast for the loss of a node with `unassignedAfterLoss`.
 */
import { type ClusterView, shardKey } from "../../../src/master/placement/view/cluster-view.js";
import type { DiskStats } from "../../../src/master/placement/view/leader-stats.js";
import { AllocationDriver } from "../data-nodes/allocation-driver.js";
import { anyTier, indexCreate, nodeOffline } from "../state/commands.js";
import { StateFixture } from "../state/state-fixture.js";
import { type RegistrationOptions, registerCommand } from "./rule-inputs.js";

export const gib: number = 2 ** 30;
const dayMs = 86_400_000;

export class DiskModel {
  /** Size of one copy of each shard in bytes, by shard key (`index/shard`). */
  readonly sizes: Map<string, number> = new Map<string, number>();
  readonly driver: AllocationDriver = this.#newDriver(new StateFixture());
  /** Size of the files on each disk that belong to no shard. */
  otherBytes = 0;
  readonly #totalBytesByNode = new Map<string, number>();

  addNode(nodeId: string, options: RegistrationOptions = {}, totalBytes: number = 100 * gib): void {
    this.#totalBytesByNode.set(nodeId, totalBytes);
    this.driver.apply(registerCommand(nodeId, options));
  }

  /** Creates an index and places its copies. Returns the keys of its shards. */
  addIndex(name: string, numberOfShards: number, numberOfReplicas: number): string[] {
    this.driver.apply(indexCreate(name, { numberOfShards, numberOfReplicas, tiering: anyTier }));
    this.driver.settle();
    return Array.from({ length: numberOfShards }, (_, shard) => shardKey(name, shard));
  }

  /** Takes nodes offline in a clone of the cluster. Counts shards that lack a copy a day later. */
  unassignedAfterLoss(nodeIds: readonly string[]): number {
    const driver = this.#newDriver(StateFixture.from(this.driver.view.state));
    // New allocation IDs must differ from the cloned ones. A real ID has 22 characters.
    let idsCount = 0;
    driver.cluster.freshId = () => `new${String((idsCount += 1))}`.padEnd(22, "-");
    for (const nodeId of nodeIds) driver.apply(nodeOffline(nodeId));
    driver.nowMs += dayMs; // Skips the allocation delay.
    driver.settle();
    return driver.view.unassigned.size;
  }

  #newDriver(fixture: StateFixture): AllocationDriver {
    fixture.isThorough = false; // Skips the slow consistency checks after each command.
    const driver = new AllocationDriver(fixture);
    driver.setLeaderStats({
      shardBytes: (key) => this.sizes.get(key) ?? 0,
      disk: (nodeId) => this.#diskOf(driver.view, nodeId),
    });
    return driver;
  }

  /** A copy uses no disk space while the node is still receiving it. */
  #diskOf(view: ClusterView, nodeId: string): DiskStats {
    const { held, incoming } = view.load(nodeId);
    let usedBytes = this.otherBytes;
    for (const key of held) if (!incoming.has(key)) usedBytes += this.sizes.get(key) ?? 0;
    return { totalBytes: this.#totalBytesByNode.get(nodeId) ?? 0, usedBytes };
  }
}
