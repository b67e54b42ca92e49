/**
 * The interface between the allocator, which assigns copies, and the planner, which searches for
 * the best placement of all copies. In the daemon, the planner has its own thread; see
 * placement/threads/. In simulations, it runs between other work. The planner has its own copy of
 * the state, which the allocator updates. Updates share the records of the cluster state instead of
 * cloning them, so they are fast to create.
 */
import { isBookkeeping, type StateDelta } from "../../state/changes.js";
import type {
  ClusterState,
  IndexRecord,
  MoveRecord,
  NodeIntent,
  NodeRecord,
  ShardRecord,
  Tombstone,
} from "../../../common/model/model.js";
import type {
  DiskStats,
  NodeCpuLoad,
  ShardWorkload,
  WorkloadSummary,
} from "../view/leader-stats.js";

/**
 * A change that the allocator sends ("feeds") to the planner. It replaces what earlier items said
 * about the same node, index, shard or other object.
 */
export type FeedItem =
  /**
   * Comes before the changes of a state version. Copies that become unassigned in this version
   * start to wait at `nowMs`, on the leader's monotonic clock.
   */
  | { readonly kind: "version"; readonly version: number; readonly nowMs: number }
  | { readonly kind: "settings"; readonly settings: Readonly<Record<string, string>> }
  | { readonly kind: "node"; readonly nodeId: string; readonly node: NodeRecord | undefined }
  | {
      readonly kind: "intent";
      readonly key: string;
      readonly intent: NodeIntent | undefined;
    }
  | {
      readonly kind: "tombstone";
      readonly indexUuid: string;
      readonly tombstone: Tombstone | undefined;
    }
  /** Contains all shards. Also sent if only the settings or the state of the index have changed. */
  | { readonly kind: "index"; readonly index: IndexRecord }
  | { readonly kind: "indexGone"; readonly indexName: string }
  | { readonly kind: "shard"; readonly indexName: string; readonly shard: ShardRecord }
  /** True if the node has reported its shards and can get copies. Initially false. */
  | { readonly kind: "ready"; readonly nodeId: string; readonly isReady: boolean }
  | {
      readonly kind: "stats";
      readonly nodeId: string;
      readonly disk: DiskStats | undefined;
      readonly cpuLoad: NodeCpuLoad | undefined;
    }
  /** Size of a copy of the shard, or 0 if it is unknown. */
  | {
      readonly kind: "bytes";
      readonly indexName: string;
      readonly shard: number;
      readonly bytes: number;
    }
  | {
      readonly kind: "workload";
      readonly indexName: string;
      readonly shard: number;
      /** Undefined if all copies are idle. */
      readonly workload: ShardWorkload | undefined;
    }
  /** A move of a copy has ended. */
  | ({ readonly kind: "moved" } & Pick<
      MoveRecord,
      "indexName" | "indexUuid" | "shard" | "toNode" | "atMs"
    >)
  /** `isRefused` is true if the node has rejected the shard, and false once it may get it again. */
  | {
      readonly kind: "refusal";
      readonly nodeId: string;
      readonly indexName: string;
      readonly shard: number;
      readonly isRefused: boolean;
    };

export interface DesiredMove {
  readonly indexName: string;
  readonly shard: number;
  /**
   * Slot (number within its shard) of the copy that is moved or placed. For `swap`, slot of the
   * replica that becomes the primary.
   */
  readonly slot: number;
  /** Empty for an unassigned copy. */
  readonly fromNode: string;
  readonly toNode: string;
  readonly kind: "relocate" | "swap" | "place";
  readonly cause: "must_leave" | "load" | "balance" | "place";
}

export interface PlanRequest {
  /** Current time on the leader's monotonic clock, to decide which delays have expired. */
  readonly nowMs: number;
  /** If undefined, the plan ignores workloads (search and write time) and earlier moves. */
  readonly workload?: WorkloadSummary | undefined;
  /**
   * Nodes that were lost at the same time. Their copies may wait for them longer than
   * `delayed_timeout`.
   */
  readonly massLossNodeIds?: readonly string[];
}

export interface PlanResult {
  /** Number of the search. Its interim results and its final result have the same number. */
  readonly planNo: number;
  /** Newest state version that the planner had when the search started. */
  readonly version: number;
  readonly isFinal: boolean;
  /** Most important moves first, up to a limit for each kind. */
  readonly moves: readonly DesiredMove[];
  /** Number of copies that must leave their node but cannot move. */
  readonly strandedCount: number;
  /**
   * Sum over all nodes of the squared difference between the node's number of copies and the
   * average of its tier.
   */
  readonly imbalanceBefore: number;
  readonly imbalanceAfter: number;
}

/**
 * Returns the items that give a new planner the whole state. For a large state, the caller should
 * let other work run between the items.
 */
export function* feedOfState(state: ClusterState, nowMs: number): Generator<FeedItem, undefined> {
  yield { kind: "version", version: state.version, nowMs };
  yield { kind: "settings", settings: state.settings };
  for (const node of state.nodes.sortedValues()) {
    yield { kind: "node", nodeId: node.nodeId, node };
  }
  for (const key of state.intents.sortedKeys()) {
    yield { kind: "intent", key, intent: state.intents.get(key) };
  }
  for (const tombstone of state.tombstones.sortedValues()) {
    yield { kind: "tombstone", indexUuid: tombstone.indexUuid, tombstone };
  }
  for (const index of state.indices.sortedValues()) yield { kind: "index", index };
  for (const move of state.moves.values()) yield* feedOfMove(move);
}

function feedOfMove({ event, indexName, indexUuid, shard, toNode, atMs }: MoveRecord): FeedItem[] {
  return event === "moved" ? [{ kind: "moved", indexName, indexUuid, shard, toNode, atMs }] : [];
}

export function feedOfDelta(delta: StateDelta, nowMs: number): FeedItem[] {
  const items: FeedItem[] = [{ kind: "version", version: delta.after.version, nowMs }];
  for (const change of delta.changes) {
    if (change.kind === "move") items.push(...feedOfMove(change.after));
    if (isBookkeeping(change)) continue;
    switch (change.kind) {
      case "absence":
        break;
      case "settings":
        items.push({ kind: "settings", settings: delta.after.settings });
        break;
      case "node":
        items.push({ kind: "node", nodeId: change.nodeId, node: change.after });
        break;
      case "intent":
        items.push({ kind: "intent", key: change.key, intent: change.after });
        break;
      case "tombstone":
        items.push({ kind: "tombstone", indexUuid: change.indexUuid, tombstone: change.after });
        break;
      case "index":
        if (change.after === undefined) items.push({ kind: "indexGone", indexName: change.name });
        else items.push({ kind: "index", index: change.after });
        break;
      case "shard":
        if (change.after === undefined) break;
        items.push({ kind: "shard", indexName: change.indexName, shard: change.after });
        break;
    }
  }
  return items;
}

export interface PlanHandle {
  /** Cancels the request, so that no more results arrive. Has no effect after the final result. */
  cancel(): void;
}

export interface PlannerPort {
  /** Adds changes in the order in which they happened, without blocking the caller. */
  feed(items: Iterable<FeedItem>): void;
  /**
   * Creates a plan that reflects all changes fed so far. `onResult` is called later, possibly with
   * interim plans that can be carried out already, and finally with the complete plan. A new
   * request ends the previous one.
   */
  request(request: PlanRequest, onResult: (result: PlanResult) => void): PlanHandle;
  /** Stops the planner, so that no more callbacks follow. */
  close(): void;
}
