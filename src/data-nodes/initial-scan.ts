/**
 * Prepares a new leader: it reads the state in parts, because a large one would delay heartbeats
 * and writes for seconds.
 */
import { ClusterView } from "../placement/view/cluster-view.js";
import { assert } from "../base/assert.js";
import {
  type ClusterState,
  hasCapability,
  type IndexRecord,
  type ShardRecord,
} from "../state/model.js";
import { limits } from "./limits.js";
import type { ControlPlane, Subscription, WatchSink } from "../cluster/control-plane.js";

export interface ScannedState {
  readonly view: ClusterView;
  readonly unfencedDelays: UnfencedNodeDelays;
  /** Allocation IDs of copies that an earlier leader may have ordered. */
  readonly maybeOrdered: Set<string>;
}

export class InitialScan {
  readonly #steps: Generator<number, ScannedState>;

  /** `timeMs` is `nowMs` on the clock of times in the state. */
  constructor(state: ClusterState, nowMs: number, timeMs: number = 0) {
    this.#steps = takeIndices(state, nowMs, timeMs);
  }

  /** Returns undefined until the last part is scanned. */
  scanSome(): ScannedState | undefined {
    for (let shards = 0; shards < limits.scannedShardsPerIterationCountMax;) {
      const step = this.#steps.next();
      if (step.done === true) return step.value;
      shards += step.value;
    }
    return undefined;
  }
}

/** Yields the number of scanned shards. */
function* takeIndices(
  state: ClusterState,
  nowMs: number,
  timeMs: number,
): Generator<number, ScannedState> {
  const unfencedDelays = new UnfencedNodeDelays(state, nowMs);
  const begun = new Set<string>();
  const viewing = ClusterView.buildInSteps(state, nowMs, timeMs);
  for (const index of state.indices.sortedValues()) {
    const step = viewing.next();
    assert(step.done !== true, "the view adds one index per step");
    unfencedDelays.takeIndex(index);
    for (const { copies } of index.shards) {
      for (const copy of copies) if (copy.state === "INITIALIZING") begun.add(copy.allocationId);
    }
    yield index.shards.length;
  }
  const last = viewing.next();
  assert(last.done === true, "the view contains all indices");
  return { view: last.value, unfencedDelays, maybeOrdered: begun };
}

/** Keeps the changes that are applied during the scan, so that they can be applied afterwards. */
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
    for (const tell of this.#missed.splice(0)) tell(sink);
  }

  close(): void {
    this.#watch.close();
  }
}

/**
 * Nodes without `fencing` may still carry out orders of the previous leader. Copies that it may be
 * creating, and places where it may be deleting shards, are not used until the longest possible
 * order has ended.
 */
export class UnfencedNodeDelays {
  readonly #nodes: ClusterState["nodes"];
  readonly #endMs: number;
  readonly #places = new Set<string>();
  readonly #allocations = new Set<string>();

  /** Callers must then add all indices of the state. */
  constructor(state: ClusterState, nowMs: number) {
    this.#nodes = state.nodes;
    this.#endMs = nowMs + limits.orderDeadlineMs;
    for (const { holders, indexName } of state.tombstones.values()) {
      for (const nodeId of Object.keys(holders)) this.#holdPlace(nodeId, indexName);
    }
  }

  takeIndex({ name, shards }: IndexRecord): void {
    for (const shard of shards) this.#takeShard(name, shard);
  }

  /** Returns the end of the wait, or 0 if there is none. */
  untilMs(place: {
    readonly nodeId: string;
    readonly indexName: string;
    readonly allocationId: string;
  }): number {
    const { nodeId, indexName, allocationId } = place;
    const isHeld =
      this.#allocations.has(allocationId) || this.#places.has(`${nodeId}/${indexName}`);
    return isHeld ? this.#endMs : 0;
  }

  #takeShard(indexName: string, shard: ShardRecord): void {
    for (const copy of shard.copies) {
      const mayBeCreating = copy.state === "INITIALIZING" || copy.state === "UNASSIGNED";
      if (!mayBeCreating || shard.inSync.includes(copy.allocationId)) continue;
      // The capabilities of a lost node are unknown. But only nodes that know allocation IDs have
      // replicas, and there, a late order cannot affect another copy.
      if (copy.role === "replica" && !this.#nodes.has(copy.nodeId)) continue;
      if (this.#canMisunderstand(copy.nodeId)) this.#allocations.add(copy.allocationId);
    }
    for (const old of shard.superseded) this.#holdPlace(old.nodeId, indexName);
  }

  #holdPlace(nodeId: string, indexName: string): void {
    if (this.#canMisunderstand(nodeId)) this.#places.add(`${nodeId}/${indexName}`);
  }

  #canMisunderstand(nodeId: string): boolean {
    const node = this.#nodes.get(nodeId);
    return nodeId !== "" && (node === undefined || !hasCapability(node, "fencing"));
  }
}
