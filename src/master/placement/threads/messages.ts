/**
 * Messages between the leader and the threads that calculate placements: the planner's thread,
 * which receives a {@link PlannerOrder} and sends a {@link PlannerReport}, and the threads for
 * simulations, which receive the cluster as a series of {@link SnapshotPortion}s. Plans are sent as
 * arrays of integers, because thousands of objects would take too long to copy.
 */
import { assert, assertDefined } from "../../../common/base/assert.js";
import type { Steps } from "../../../common/base/steps.js";
import { numberIn } from "../balancer/compiled-rules.js";
import type { DesiredMove, PlanRequest, PlanResult } from "../balancer/planner-port.js";
import type { PackedItem } from "../balancer/cells.js";
import type { NumberedResult } from "../balancer/planner.js";
import { type Item, placementItemsOf, stateFromItems } from "../../state/encoding/items.js";
import { textSteps } from "../../state/encoding/long-texts.js";
import type { ClusterState } from "../../../common/model/model.js";
import { ClusterView, shardKey } from "../view/cluster-view.js";
import {
  type DiskStats,
  type LeaderStats,
  type NodeCpuLoad,
  noLeaderStats,
  type ShardWorkload,
  type WorkloadSummary,
} from "../view/leader-stats.js";
import { limits } from "../limits.js";

export type PlannerOrder =
  | { readonly kind: "items"; readonly items: readonly PackedItem[] }
  | { readonly kind: "request"; readonly requestNo: number; readonly request: PlanRequest }
  | { readonly kind: "cancel"; readonly requestNo: number }
  | { readonly kind: "close" };

export interface PlannerReport {
  readonly requestNo: number;
  readonly result: Omit<PlanResult, "moves">;
  readonly indexNames: readonly string[];
  readonly nodeIds: readonly string[];
  readonly moves: Int32Array<ArrayBuffer>;
}

/**
 * Integers per move in `PlannerReport.moves`: index, shard, slot, source, target, kind and cause,
 * with each string replaced by its position in a list.
 */
const moveWidth = 7;
const kinds: readonly DesiredMove["kind"][] = ["relocate", "swap", "place"];
const causes: readonly DesiredMove["cause"][] = ["must_leave", "load", "balance", "place"];

export function reportOf({ requestNo, result }: NumberedResult): PlannerReport {
  const { moves, ...rest } = result;
  const names = new Map<string, number>();
  const nodes = new Map<string, number>();
  const columns = new Int32Array(moves.length * moveWidth);
  let at = 0;
  for (const move of moves) {
    columns[at] = numberIn(names, move.indexName);
    columns[at + 1] = move.shard;
    columns[at + 2] = move.slot;
    columns[at + 3] = numberIn(nodes, move.fromNode);
    columns[at + 4] = numberIn(nodes, move.toNode);
    columns[at + 5] = kinds.indexOf(move.kind);
    columns[at + 6] = causes.indexOf(move.cause);
    at += moveWidth;
  }
  const tables = { indexNames: [...names.keys()], nodeIds: [...nodes.keys()] };
  return { requestNo, result: rest, ...tables, moves: columns };
}

export function movesCount({ moves }: PlannerReport): number {
  assert(moves.length % moveWidth === 0, "each move is complete");
  return moves.length / moveWidth;
}

export function moveOf({ indexNames, nodeIds, moves }: PlannerReport, number: number): DesiredMove {
  const at = number * moveWidth;
  const field = (i: number): number => assertDefined(moves[at + i], "the move is in the report");
  return {
    indexName: assertDefined(indexNames[field(0)], "the index is in the table"),
    shard: field(1),
    slot: field(2),
    fromNode: assertDefined(nodeIds[field(3)], "the node is in the table"),
    toNode: assertDefined(nodeIds[field(4)], "the node is in the table"),
    kind: assertDefined(kinds[field(5)], "the kind is known"),
    cause: assertDefined(causes[field(6)], "the cause is known"),
  };
}

interface NodeStats {
  readonly nodeId: string;
  readonly disk: DiskStats | undefined;
  readonly deletedBytes: number;
  readonly cpuLoad: NodeCpuLoad | undefined;
  readonly workload: number | undefined;
  /** Keys of shards that the node rejected. */
  readonly refused: readonly string[];
}

export interface SnapshotPortion {
  readonly items: readonly Item[];
  readonly nodes: readonly NodeStats[];
  /** Size of one copy of each shard whose size is known, by shard key (`index/shard`). */
  readonly sizes: readonly (readonly [key: string, bytes: number])[];
  readonly workloads?: readonly (readonly [key: string, workload: ShardWorkload])[];
  readonly summary?: WorkloadSummary | undefined;
}

/**
 * Returns the state and the leader's statistics in parts of limited size, which
 * {@link PlacementDecoder} reassembles. The state is immutable, so other work can run between the
 * parts.
 */
export function* encodePlacement(
  state: ClusterState,
  leaderStats: LeaderStats,
): Generator<SnapshotPortion, undefined> {
  let items: Item[] = [];
  let length = 0;
  for (const [key, text] of placementItemsOf(state)) {
    const value = yield* withEmptyPortions(textSteps(text));
    items.push([key, value]);
    length += value.length;
    if (!isFull(items.length, length)) continue;
    yield { items, nodes: [], sizes: [] };
    items = [];
    length = 0;
  }
  let nodes: NodeStats[] = [];
  for (const { nodeId } of state.nodes.sortedValues()) {
    const deletedBytes = leaderStats.deletedBytes?.(nodeId) ?? 0;
    nodes.push({
      nodeId,
      disk: leaderStats.disk(nodeId),
      deletedBytes,
      cpuLoad: leaderStats.cpuLoad(nodeId),
      workload: leaderStats.workloads?.ofNode(nodeId),
      refused: [...leaderStats.refusedBy(nodeId)],
    });
    // That sum can cover thousands of copies.
    if (deletedBytes === 0) continue;
    yield { items: [], nodes, sizes: [] };
    nodes = [];
  }
  yield { items, nodes, sizes: [], summary: leaderStats.workloads?.summary };
  let sizes: [string, number][] = [];
  let workloads: [string, ShardWorkload][] = [];
  for (const index of state.indices.values()) {
    for (const { number } of index.shards) {
      const key = shardKey(index.name, number);
      const bytes = leaderStats.shardBytes(key);
      if (bytes > 0) sizes.push([key, bytes]);
      const workload = leaderStats.workloads?.ofShard(key);
      if (workload !== undefined) workloads.push([key, workload]);
    }
    if (sizes.length + workloads.length < limits.snapshotPortionItemsCountMax) continue;
    yield { items: [], nodes: [], sizes, workloads };
    sizes = [];
    workloads = [];
  }
  yield { items: [], nodes: [], sizes, workloads };
}

export class PlacementDecoder {
  readonly #items: Item[] = [];
  readonly #nodes = new Map<string, NodeStats>();
  readonly #refused = new Map<string, ReadonlySet<string>>();
  readonly #sizes = new Map<string, number>();
  readonly #workloads = new Map<string, ShardWorkload>();
  #summary: WorkloadSummary | undefined;

  take({ items, nodes, sizes, workloads = [], summary }: SnapshotPortion): void {
    this.#summary ??= summary;
    for (const [key, workload] of workloads) this.#workloads.set(key, workload);
    for (const item of items) this.#items.push(item);
    for (const node of nodes) {
      this.#nodes.set(node.nodeId, node);
      this.#refused.set(node.nodeId, new Set(node.refused));
    }
    for (const [key, bytes] of sizes) this.#sizes.set(key, bytes);
  }

  /**
   * Builds the view from the parts, which must all have arrived.
   *
   * @throws Error if the parts are not a valid state.
   */
  view(): ClusterView {
    const decoded = stateFromItems(this.#items);
    if (!decoded.ok)
      throw new Error(`the placement snapshot contains an invalid state: ${decoded.problem}`);
    return new ClusterView(decoded.state, 0);
  }

  /**
   * Returns the received statistics, in which all nodes count as ready to get copies, and no
   * request of a previous leader delays a copy.
   */
  leaderStats(): LeaderStats {
    return {
      ...noLeaderStats,
      isRefused: (nodeId, { indexName, shard }) =>
        this.#refused.get(nodeId)?.has(shardKey(indexName, shard)) === true,
      refusedBy: (nodeId) => this.#refused.get(nodeId) ?? [],
      disk: (nodeId) => this.#nodes.get(nodeId)?.disk,
      deletedBytes: (nodeId) => this.#nodes.get(nodeId)?.deletedBytes ?? 0,
      cpuLoad: (nodeId) => this.#nodes.get(nodeId)?.cpuLoad,
      shardBytes: (key) => this.#sizes.get(key) ?? 0,
      workloads: this.#summary && {
        summary: this.#summary,
        ofNode: (nodeId) => this.#nodes.get(nodeId)?.workload,
        ofShard: (key) => this.#workloads.get(key),
        newCopies: () => 0,
      },
    };
  }
}

/** Yields an empty portion for each pause. */
function* withEmptyPortions(steps: Steps<string>): Generator<SnapshotPortion, string> {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value;
    yield { items: [], nodes: [], sizes: [] };
  }
}

function isFull(itemsCount: number, length: number): boolean {
  return (
    itemsCount >= limits.snapshotPortionItemsCountMax || length >= limits.snapshotPortionLengthMax
  );
}
