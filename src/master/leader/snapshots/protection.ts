/**
 * Computes the restorable time of a policy: the newest moment for which the repository has the
 * record of the metadata, and the log of each index.
 *
 * A new index, a gap and damage each stop that time, until the index has a new chain. The moments
 * in between stay incomplete, so the time then skips them. An index that cannot upload, such as one
 * that never had a primary, is listed instead, so that it does not hide the state of all others.
 */
import type { IndexRecord } from "../../../common/model/model.js";
import type { SnapshotPolicy } from "../../../common/model/snapshot-policy.js";
import type { Context } from "./context.js";
import type { ListedIndex, ListedSnapshot, PolicyHealth } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import { orderKey } from "./orders.js";
import { canUpload, isStarting } from "./policy-indices.js";
import type { RepositoryManager } from "./repository-manager.js";
import { restorableIndices } from "./stored-snapshots.js";
import type { RecordProgress } from "./records/recorder.js";

export type Protection = Pick<PolicyHealth, "restorableAtMs" | "lagging" | "unprotected">;

interface Limit {
  readonly atMs: number;
  /** Empty for the record of the metadata. */
  readonly indexName: string;
  readonly reason: string;
}

/** Monotonic times between which no moment is complete. */
interface Hole {
  readonly fromMs: number;
  readonly toMs: number;
}

export const noProtection: Protection = {
  restorableAtMs: undefined,
  lagging: undefined,
  unprotected: [],
};

export class ProtectionTracker {
  readonly #context: Context;
  /** By index UUID: since when the index needs a new chain. All these times are monotonic. */
  #stoppedAtMs = new Map<string, number>();
  #holes: Hole[] = [];

  constructor(context: Context) {
    this.#context = context;
  }

  update(
    policy: SnapshotPolicy,
    manager: RepositoryManager,
    indices: readonly IndexRecord[],
  ): Protection {
    const context = this.#context;
    const offsetMs = context.wallMs() - Math.floor(context.monotonicMs());
    const progress = manager.recorder.progressOf(policy.name);
    const stopped = new Map<string, number>();
    const unprotected: string[] = [];
    let oldest = progress && recordLimit(progress, offsetMs);
    for (const index of indices) {
      const tip = manager.catalog.tips.get(index.uuid);
      if (tip === undefined) unprotected.push(index.name);
      if (tip === undefined && (progress === undefined || !this.#expectsUpload(index))) continue;
      const limit = tip
        ? this.#logLimit(manager, tip, index)
        : this.#firstLimit(index, policy, offsetMs);
      if (tip === undefined || manager.chains.isBroken(tip.index))
        stopped.set(index.uuid, limit.atMs - offsetMs);
      if (oldest === undefined || limit.atMs < oldest.atMs) oldest = limit;
    }
    this.#noteResumed(stopped);
    const newest = manager.catalog.newestScheduled(policy.name);
    return { ...this.#restorable(oldest, progress, newest, offsetMs), unprotected };
  }

  #restorable(
    oldest: Limit | undefined,
    progress: RecordProgress | undefined,
    newest: ListedSnapshot | undefined,
    offsetMs: number,
  ): Omit<Protection, "unprotected"> {
    if (oldest === undefined) return noProtection;
    // Without an earlier record, the snapshot itself has the last known metadata.
    const snapshotMs = this.#plausible(newest?.startedAtMs ?? 0) - offsetMs;
    const gaps = progress
      ? [
          { fromMs: progress.gap.fromMs ?? snapshotMs, toMs: progress.gap.toMs },
          ...progress.earlierGaps,
        ]
      : [];
    const completeMs = Math.min(oldest.atMs, this.#context.wallMs()) - offsetMs;
    const atMs = beforeHoles(completeMs, [...this.#holes, ...gaps]) + offsetMs;
    const { indexName, reason } =
      progress?.gap.toMs === Infinity ? recordLimit(progress, offsetMs) : oldest;
    return { restorableAtMs: atMs > 0 ? atMs : undefined, lagging: { indexName, reason } };
  }

  #expectsUpload(index: IndexRecord): boolean {
    const context = this.#context;
    return canUpload(context.state, index) || isStarting(index, context.clusterMs());
  }

  /** An older index has just been restored, or has just been added to the policy. */
  #firstLimit(index: IndexRecord, policy: SnapshotPolicy, offsetMs: number): Limit {
    const context = this.#context;
    const ageMs = context.clusterMs() - index.createdAtMs;
    const isNew =
      index.restoredFrom === undefined && ageMs < context.policyMs() - policy.updatedAtMs;
    const sinceMs =
      this.#stoppedAtMs.get(index.uuid) ??
      Math.floor(context.monotonicMs()) - (isNew ? ageMs : 0) - 1;
    return {
      atMs: sinceMs + offsetMs,
      indexName: index.name,
      reason: "its first upload has not ended",
    };
  }

  #logLimit(
    { chains, catalog }: RepositoryManager,
    tip: { readonly index: ListedIndex; readonly snapshot: ListedSnapshot },
    { name: indexName, uuid, createdAtMs }: IndexRecord,
  ): Limit {
    const isDamaged = ({ shards }: ListedIndex): boolean =>
      shards.some(({ number, chain }) => chains.isDamaged(orderKey(uuid, number), chain));
    if (isDamaged(tip.index)) {
      const intact = catalog.ownList.snapshots.findLast((snapshot) =>
        restorableIndices(snapshot).some((one) => one.uuid === uuid && !isDamaged(one)),
      );
      const ageMs = this.#context.clusterMs() - createdAtMs;
      const atMs = this.#plausible(intact?.startedAtMs ?? this.#context.wallMs() - ageMs - 1);
      return { atMs, indexName, reason: "an uploaded object is damaged" };
    }
    const ofShards = tip.index.shards.map(({ number, chain }) => {
      const key = orderKey(uuid, number);
      const { completeMs = 0, hasGap = false, problem } = chains.statusOf(key, chain) ?? {};
      const atMs = Math.max(this.#plausible(tip.snapshot.startedAtMs), completeMs);
      if (chains.orders.get(key)?.nodeId === "")
        return { atMs, indexName, reason: "a primary is not active" };
      return {
        atMs,
        indexName,
        reason: hasGap ? "the uploaded log has a gap" : (problem?.message ?? ""),
      };
    });
    return ofShards.reduce((a, b) => (b.atMs < a.atMs ? b : a));
  }

  /** A time from a clock that was ahead proves nothing. */
  #plausible(atMs: number): number {
    return atMs > this.#context.wallMs() + limits.clockStepMsMin ? 0 : atMs;
  }

  #noteResumed(stopped: Map<string, number>): void {
    const resumed = [...this.#stoppedAtMs].filter(([uuid]) => !stopped.has(uuid));
    this.#stoppedAtMs = stopped;
    if (resumed.length === 0) return;
    const fromMs = resumed.reduce((first, [, atMs]) => Math.min(first, atMs), Infinity);
    this.#holes = [
      ...this.#holes.slice(1 - limits.holesCountMax),
      { fromMs, toMs: this.#context.monotonicMs() },
    ];
  }
}

function recordLimit({ completeMs, problem }: RecordProgress, offsetMs: number): Limit {
  return { atMs: completeMs + offsetMs, indexName: "", reason: problem };
}

function beforeHoles(atMs: number, holes: readonly Hole[]): number {
  const latestFirst = holes.toSorted((a, b) => b.toMs - a.toMs);
  return latestFirst.reduce(
    (ms, { fromMs, toMs }) => (ms < toMs ? Math.min(ms, fromMs) : ms),
    atMs,
  );
}
