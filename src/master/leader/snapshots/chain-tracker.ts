/** The current orders for the chains of one repository, and the reports of their primaries. */
import type { ChainReport__Output } from "../../../common/generated/quidditch/data/ChainReport.js";
import type { Context } from "./context.js";
import type { Problem, ListedIndex } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import {
  chainOrders,
  type IndexRef,
  type OrderInput,
  orderKey,
  type PlacedOrder,
} from "./orders.js";
import { lastResult } from "../../../common/base/last-result.js";

interface ChainStatus {
  readonly nodeId: string;
  readonly indexUuid: string;
  readonly chain: string;
  /** The highest time that a primary has reported for this chain. */
  readonly completeMs: number;
  readonly hasGap: boolean;
  readonly flushedId: string;
  readonly problem: Problem | undefined;
}

/** All maps are by `orderKey`. */
export class ChainTracker {
  orders: ReadonlyMap<string, PlacedOrder> = new Map();
  /** The oldest failing upload. */
  problem: Problem | undefined;
  readonly #context: Context;
  readonly #statuses = new Map<string, ChainStatus>();
  /** The chains that a test or a restore has found damaged. The node can have failed to mark them. */
  readonly #damaged = new Set<string>();
  readonly #liveUuids = lastResult<ReadonlySet<string>>();
  readonly #flushes = new Set<OrderInput["flushes"][number]>();

  constructor(context: Context) {
    this.#context = context;
  }

  update(input: Omit<OrderInput, "flushes">): void {
    this.orders = chainOrders({ ...input, flushes: [...this.#flushes] });
    this.problem = undefined;
    const { indices } = input.state;
    const liveUuids = (): ReadonlySet<string> =>
      this.#liveUuids([indices], () => new Set([...indices.values()].map(({ uuid }) => uuid)));
    for (const [key, { nodeId, indexUuid, problem }] of this.#statuses) {
      const placed = this.orders.get(key);
      // After the stop of a policy, the next snapshot still needs the end of a chain that it replaces.
      if (placed === undefined && !liveUuids().has(indexUuid)) this.#statuses.delete(key);
      if (problem === undefined || placed?.nodeId !== nodeId) continue;
      if (problem.sinceMs < (this.problem?.sinceMs ?? Infinity)) this.problem = problem;
    }
  }

  /** Returns false if the report is about an outdated order. */
  note(nodeId: string, report: ChainReport__Output): boolean {
    const key = orderKey(report.index_uuid, report.shard_id);
    const placed = this.orders.get(key);
    if (placed?.nodeId !== nodeId || placed.order.chain !== report.chain) return false;
    const known = this.statusOf(key, report.chain);
    const message = `node [${nodeId}]: ${report.problem.slice(0, limits.reasonLengthMax)}`;
    const sinceMs = known?.problem?.sinceMs ?? this.#context.wallMs();
    // A time from a clock that was ahead must not hide the later reports.
    const aheadMs = (known?.completeMs ?? 0) - this.#context.wallMs();
    const isAhead = aheadMs > (report.complete_ms > 0 ? 0 : limits.clockStepMsMin);
    const knownMs = isAhead ? 0 : (known?.completeMs ?? 0);
    this.#statuses.set(key, {
      nodeId,
      indexUuid: report.index_uuid,
      chain: report.chain,
      completeMs: Math.max(report.complete_ms, knownMs),
      hasGap: report.has_gap,
      flushedId: report.flushed_id,
      problem: report.problem === "" ? undefined : { message, sinceMs },
    });
    return true;
  }

  statusOf(key: string, chain: string): ChainStatus | undefined {
    const status = this.#statuses.get(key);
    return status?.chain === chain ? status : undefined;
  }

  /** True if the primary has uploaded its whole log to this chain for a running {@link flush}. */
  isFlushed(key: string, chain: string): boolean {
    const { nodeId = "", order } = this.orders.get(key) ?? {};
    const { hasGap = true, flushedId = "" } = this.statusOf(key, chain) ?? {};
    return nodeId !== "" && !hasGap && flushedId !== "" && flushedId === order?.flush_id;
  }

  noteDamage(key: string, chain: string): void {
    this.#damaged.add(`${key}/${chain}`);
  }

  isDamaged(key: string, chain: string): boolean {
    return this.#damaged.has(`${key}/${chain}`);
  }

  /** True if the primaries cannot continue a chain of this index of a snapshot. */
  isBroken({ uuid, shards }: ListedIndex): boolean {
    return shards.some(({ number, chain }) => {
      const key = orderKey(uuid, number);
      return this.isDamaged(key, chain) || this.statusOf(key, chain)?.hasGap === true;
    });
  }

  /**
   * Makes the active primaries upload their log, and waits for at most `flushWaitMs`. Then it calls
   * `read`, while the statuses of these indices still exist.
   */
  async flush<Result>(indices: readonly IndexRef[], read: () => Result): Promise<Result> {
    if (indices.length === 0) return read();
    const flush = { id: this.#context.session.newId(), indices };
    const uuids = new Set(indices.map(({ uuid }) => uuid));
    const ordersBefore = this.orders;
    const isDone = ([key, { nodeId, order }]: [string, PlacedOrder]): boolean =>
      !uuids.has(order.index_uuid) ||
      nodeId === "" ||
      order.chain === "" ||
      this.statusOf(key, order.chain)?.flushedId === order.flush_id;
    this.#flushes.add(flush);
    this.#context.wake();
    try {
      const areDone = (): boolean => this.orders !== ordersBefore && [...this.orders].every(isDone);
      await this.#context.until(areDone, limits.flushWaitMs);
      return read();
    } finally {
      this.#flushes.delete(flush);
      this.#context.wake();
    }
  }
}
