/**
 * Builds the data that a new leader needs to manage the data nodes, mainly the view: the cluster
 * state with lookup tables for placement. It scans the cluster state in parts, because a large
 * state would delay heartbeats and writes for seconds.
 */
import { ClusterView } from "../../placement/view/cluster-view.js";
import type { LeaderStats } from "../../placement/view/leader-stats.js";
import { assert } from "../../../common/base/assert.js";
import {
  type ClusterState,
  hasCapability,
  type IndexRecord,
  type ShardRecord,
} from "../../../common/model/model.js";
import { limits } from "../limits.js";
import type { ControlPlane, Subscription, WatchSink } from "../../cluster/control-plane.js";

export interface ScannedState {
  readonly view: ClusterView;
  readonly unfencedDelays: UnfencedNodeDelays;
  /** Allocation IDs of copies that an earlier leader may have requested a data node to create. */
  readonly maybeRequested: Set<string>;
}

export class InitialScan {
  readonly #steps: Generator<number, ScannedState>;

  /**
   * `nowMs` is the monotonic time, and `timeMs` is the wall-clock time, comparable to the
   * timestamps in the state.
   */
  constructor(state: ClusterState, nowMs: number, timeMs: number = 0) {
    this.#steps = scanIndices(state, nowMs, timeMs);
  }

  /** Scans the next part of the state, and returns the result after the last part. */
  scanSome(): ScannedState | undefined {
    for (let shards = 0; shards < limits.scannedShardsPerIterationCountMax;) {
      const step = this.#steps.next();
      if (step.done === true) return step.value;
      shards += step.value;
    }
    return undefined;
  }
}

function* scanIndices(
  state: ClusterState,
  nowMs: number,
  timeMs: number,
): Generator<number, ScannedState> {
  const unfencedDelays = new UnfencedNodeDelays(state, nowMs);
  const maybeRequested = new Set<string>();
  const viewSteps = ClusterView.buildInSteps(state, nowMs, timeMs);
  for (const index of state.indices.sortedValues()) {
    const step = viewSteps.next();
    assert(step.done !== true, "the view adds one index per step");
    unfencedDelays.takeIndex(index);
    for (const { copies } of index.shards) {
      for (const copy of copies)
        if (copy.state === "INITIALIZING") maybeRequested.add(copy.allocationId);
    }
    yield index.shards.length;
  }
  const last = viewSteps.next();
  assert(last.done === true, "the view contains all indices");
  return { view: last.value, unfencedDelays, maybeRequested };
}

/** Buffers the state changes that arrive during the scan, to replay them afterwards. */
export class MissedChanges {
  readonly #missed: ((sink: WatchSink) => void)[] = [];
  readonly #watch: Subscription;

  constructor(controlPlane: Pick<ControlPlane, "watch">) {
    this.#watch = controlPlane.watch(undefined, {
      onDelta: (delta) => {
        this.#missed.push((sink) => {
          sink.onDelta(delta);
        });
      },
      onSnapshot: (state) => {
        this.#missed.push((sink) => {
          sink.onSnapshot(state);
        });
      },
      onEnd: () => undefined,
    });
  }

  replay(sink: WatchSink): void {
    this.close();
    for (const deliver of this.#missed.splice(0)) deliver(sink);
  }

  close(): void {
    this.#watch.close();
  }
}

/**
 * Nodes without the capability `fencing` may still carry out requests of the previous leader to
 * create or delete copies. Until the deadline of such requests has passed, the new leader does not
 * assign a copy that such a node may be creating. Nor does it assign a copy to such a node if the
 * node may be deleting a shard of an index with the same name.
 */
export class UnfencedNodeDelays {
  readonly #nodes: ClusterState["nodes"];
  readonly #endMs: number;
  readonly #nodeIndexKeys = new Set<string>();
  readonly #allocations = new Set<string>();

  /** Callers must then pass each index of the state to {@link takeIndex}. */
  constructor(state: ClusterState, nowMs: number) {
    this.#nodes = state.nodes;
    this.#endMs = nowMs + limits.requestDeadlineMs;
    for (const { holders, indexName } of state.tombstones.values()) {
      for (const nodeId of Object.keys(holders)) this.#delayIndexOnNode(nodeId, indexName);
    }
  }

  takeIndex({ name, shards }: IndexRecord): void {
    for (const shard of shards) this.#scanShard(name, shard);
  }

  /** Returns the monotonic time until which this assignment must wait, or 0 if it need not wait. */
  untilMs(place: Parameters<LeaderStats["unfencedUntilMs"]>[0]): number {
    const { nodeId, indexName, allocationId } = place;
    const isDelayed =
      this.#allocations.has(allocationId) || this.#nodeIndexKeys.has(`${nodeId}/${indexName}`);
    return isDelayed ? this.#endMs : 0;
  }

  #scanShard(indexName: string, shard: ShardRecord): void {
    for (const copy of shard.copies) {
      const mayBeCreating = copy.state === "INITIALIZING" || copy.state === "UNASSIGNED";
      if (!mayBeCreating || shard.inSync.includes(copy.allocationId)) continue;
      // A node that is no longer in the state has unknown capabilities. But if it had a replica, it
      // supports allocation IDs, so a late request cannot affect another copy there.
      if (copy.role === "replica" && !this.#nodes.has(copy.nodeId)) continue;
      if (this.#isUnfenced(copy.nodeId)) this.#allocations.add(copy.allocationId);
    }
    for (const old of shard.superseded) this.#delayIndexOnNode(old.nodeId, indexName);
  }

  #delayIndexOnNode(nodeId: string, indexName: string): void {
    if (this.#isUnfenced(nodeId)) this.#nodeIndexKeys.add(`${nodeId}/${indexName}`);
  }

  #isUnfenced(nodeId: string): boolean {
    const node = this.#nodes.get(nodeId);
    return nodeId !== "" && (node === undefined || !hasCapability(node, "fencing"));
  }
}
