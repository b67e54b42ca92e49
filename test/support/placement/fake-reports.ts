/** Fakes the reports that data nodes send to the leader, for an `AllocationDriver`. */
import type { DiskStats, LeaderStats } from "../../../src/master/placement/view/leader-stats.js";
import type { StateFixture } from "../state/state-fixture.js";

export class FakeReports {
  /** Disk usage by node ID. */
  readonly disks: Map<string, DiskStats> = new Map<string, DiskStats>();
  /** Shard sizes in bytes, by `index/shard`. */
  readonly sizes: Map<string, number> = new Map<string, number>();
  /** Nodes that reject every shard until they register again. */
  readonly rejectingNodes: Set<string> = new Set<string>();
  /** Nodes that have not reported their shards yet. */
  readonly unreportedNodes: Set<string> = new Set<string>();

  /** A node reports each of its copies, unless the files are missing. */
  statsOf(cluster: StateFixture): Partial<LeaderStats> {
    return {
      isReady: (nodeId) => cluster.state.nodes.has(nodeId) && !this.unreportedNodes.has(nodeId),
      holds: (nodeId, { indexName, shard, allocationId }) => {
        const { copies } = cluster.shard(indexName, shard);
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

  /** Has no effect on a node without disk statistics. */
  addDiskUsage(nodeId: string, bytes: number): void {
    const disk = this.disks.get(nodeId);
    if (disk !== undefined) this.disks.set(nodeId, { ...disk, usedBytes: disk.usedBytes + bytes });
  }
}
