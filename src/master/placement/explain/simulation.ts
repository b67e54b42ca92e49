/**
 * A clone of the cluster on which advice.ts and what-if.ts test hypothetical changes. Commands run
 * through the state machine, so that a simulation rejects the same commands as the cluster.
 */
import { type Command, dryRun } from "../../state/commands.js";
import { engineKindField } from "../../state/nodes/engine-kind.js";
import type { Assignment } from "../../state/commands/shard-assign.js";
import type { InitializingCopy, NodeRecord } from "../../../common/model/model.js";
import { copyInSlot, shardRefOf } from "../../state/indices/shard-copies.js";
import { type IndexAndShard, shardKey, type ClusterView } from "../view/cluster-view.js";
import { type CopyQuestion, type CopyRef, newScope, questionAt } from "../rules/decision.js";
import type { DiskStats, LeaderStats } from "../view/leader-stats.js";
import { isDecodable } from "../../state/versions.js";

/**
 * A monotonic time in milliseconds that is after the end of any wait. It is small enough for exact
 * arithmetic.
 */
const whenAllWaitsAreOver = 2 ** 50;

/** All delays count as expired in a simulation, and the actual cluster never changes. */
export class Simulation {
  readonly view: ClusterView;
  readonly leaderStats: LeaderStats;
  readonly #disks = new Map<string, DiskStats>();
  /** Nodes that the simulation has restarted, so that their earlier rejections of shards end. */
  readonly #restarted = new Set<string>();
  #ids = 0;

  constructor(view: ClusterView, leaderStats: LeaderStats) {
    this.view = view.fork();
    this.leaderStats = this.#simulatedStats(leaderStats);
  }

  setDisk(nodeId: string, disk: DiskStats): void {
    this.#disks.set(nodeId, disk);
  }

  register(node: NodeRecord): boolean {
    const { nodeId, nodeType, bindAddr, grpcPort, attributes, capabilities, processUuid } = node;
    const registered = this.apply({
      kind: "node.register",
      nodeId,
      nodeType,
      bindAddr,
      grpcPort,
      attributes,
      capabilities: capabilities.filter((name) => isDecodable(this.view.state, name)),
      processUuid,
      ...engineKindField(node),
    });
    this.#restarted.add(nodeId);
    return registered;
  }

  /** Applies a command, and returns true if the command and all its items are accepted. */
  apply(command: Command): boolean {
    return this.refusalOf(command) === undefined;
  }

  /** Applies a command, and returns the reason for the first rejection, or undefined. */
  refusalOf(command: Command): string | undefined {
    const before = this.view.state;
    this.#ids += 1;
    const uuid = `supposed-${String(this.#ids)}`.padEnd(22, "-");
    const { state, changes, result } = dryRun(before, command, { nowMs: 0, uuid, epoch: 0 });
    // This time is after all actual events, so that waiting shards notice the change, but long
    // before `leaderStats.nowMs`, so that any delay that the change starts has expired.
    const nowMs = whenAllWaitsAreOver / 2;
    if (state !== before) this.view.apply({ before, after: state, changes }, nowMs);
    if (!result.ok) return result.message;
    for (const item of result.items) if (!item.ok) return item.message;
    return undefined;
  }

  assign(assignment: Assignment): boolean {
    return this.apply({
      kind: "shard.assign",
      epoch: 0,
      reason: "supposed",
      plan: "",
      origin: "simulation",
      assignments: [assignment],
    });
  }

  /** Returns the input of the rules for a copy, or undefined if it no longer exists. */
  question({ indexName, shard, slot }: CopyRef): CopyQuestion | undefined {
    return questionAt(newScope(this.view, this.leaderStats), shardKey(indexName, shard), slot);
  }

  /** Completes the recoveries of a shard, up to the first one that the state machine rejects. */
  startAll(key: string): void {
    const place = this.view.place(key);
    if (place === undefined) return;
    for (const copy of place.shard.copies) {
      if (copy.state === "INITIALIZING" && !this.#start(key, place, copy)) return;
    }
  }

  freshId(): string {
    this.#ids += 1;
    return `supposed-${String(this.#ids)}`;
  }

  #start(key: string, { index, shard }: IndexAndShard, copy: InitializingCopy): boolean {
    const { allocationId } = copy;
    const current = this.view.place(key)?.shard ?? shard;
    const source = copyInSlot(current, copy.relocatesSlot);
    const item = { ...shardRefOf(index, shard), allocationId, primaryTerm: current.primaryTerm };
    const isStarted = this.apply({ kind: "shard.started", items: [item] });
    if (!isStarted || copy.source !== "peer") return isStarted;
    const bytes = this.leaderStats.shardBytes(key);
    this.#addBytes(copy.nodeId, bytes);
    if (source !== undefined) this.#addBytes(source.nodeId, -bytes);
    return true;
  }

  #addBytes(nodeId: string, bytes: number): void {
    const disk = this.leaderStats.disk(nodeId);
    if (disk === undefined) return;
    this.setDisk(nodeId, { ...disk, usedBytes: Math.max(0, disk.usedBytes + bytes) });
  }

  /**
   * Returns the statistics for a simulation, in which all nodes count as ready: reachable, and with
   * their shards reported. A node counts as having the files of its copies, except for copies that
   * were reported missing.
   */
  #simulatedStats(actual: LeaderStats): LeaderStats {
    return {
      nowMs: whenAllWaitsAreOver,
      isReady: () => true,
      holds: (nodeId, { indexName, shard, allocationId }) => {
        const copies = this.view.place(shardKey(indexName, shard))?.shard.copies ?? [];
        return copies.some(
          (copy) =>
            copy.nodeId === nodeId &&
            copy.allocationId === allocationId &&
            !(copy.state === "UNASSIGNED" && copy.reason === "copy_missing"),
        );
      },
      isRefused: (nodeId, shard) => !this.#restarted.has(nodeId) && actual.isRefused(nodeId, shard),
      refusedBy: (nodeId) => (this.#restarted.has(nodeId) ? [] : actual.refusedBy(nodeId)),
      unfencedUntilMs: () => 0,
      disk: (nodeId) => this.#disks.get(nodeId) ?? actual.disk(nodeId),
      shardBytes: (key) => actual.shardBytes(key),
      cpuLoad: (nodeId) => actual.cpuLoad(nodeId),
      workloads: actual.workloads,
    };
  }
}
