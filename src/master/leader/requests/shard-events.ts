/**
 * Collects the copies that shard-request-driver.ts has found started, failed or deleted on data
 * nodes, and proposes these events in batches. `NewShardStartGate` delays the start event of a new
 * primary, so that its replicas can start in the same log entry.
 */
import type { ShardFailedItem, ShardStartedItem } from "../../state/commands/shard-reports.js";
import {
  primaryOf,
  type ShardCopy,
  type ShardRecord,
  type ShardRef,
} from "../../../common/model/model.js";
import { limits } from "../limits.js";
import type { Session } from "../session.js";
import { type ClusterView, shardKey } from "../../placement/view/cluster-view.js";
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import type { Change } from "../../state/changes.js";
import type { Command } from "../../state/commands.js";
import type { OutdatedItem } from "../../state/commands/lost-replicas.js";

export interface CleanedItems {
  readonly superseded: (ShardRef & { readonly allocationId: string })[];
  readonly tombstones: string[];
}

/**
 * Files that a node has deleted: those of a superseded (replaced) copy, or those of a deleted
 * index, given by its UUID.
 */
type CleanedItem = CleanedItems["superseded"][number] | string;

/**
 * Combines the start events that arrive while a `shard.started` command is pending into the next
 * one, so that a thousand started copies need only a few log entries. If a proposal fails, the next
 * check of the shards finds its events again.
 */
export class ShardEvents {
  readonly #session: Session;
  /**
   * Called if events may be lost. All shards with unfinished work (open shards in shard-marks.ts)
   * must then be checked again.
   */
  readonly #onLost: () => void;
  readonly #started = new Map<string, ShardStartedItem>();
  readonly #failed = new Map<string, ShardFailedItem>();
  readonly #outdated = new Map<string, OutdatedItem>();
  readonly #cleaned = new Map<string, Map<string, CleanedItem>>();
  readonly #proposedKeys = new Set<string>();
  #pendingStartCommandsCount = 0;

  constructor(session: Session, onLost: () => void) {
    this.#session = session;
    this.#onLost = onLost;
  }

  started(item: ShardStartedItem): void {
    const key = `started/${item.allocationId}`;
    if (!this.#proposedKeys.has(key)) this.#started.set(key, item);
  }

  failed(item: ShardFailedItem): void {
    const key = `failed/${item.allocationId}`;
    if (!this.#proposedKeys.has(key)) this.#failed.set(key, item);
  }

  outdated(item: OutdatedItem): void {
    const key = ["outdated", item.indexUuid, item.shard, item.expectedShardVersion].join("/");
    if (!this.#proposedKeys.has(key)) this.#outdated.set(key, item);
  }

  cleaned(nodeId: string, { superseded, tombstones }: CleanedItems): void {
    const known = this.#cleaned.get(nodeId) ?? new Map<string, CleanedItem>();
    for (const item of [...superseded, ...tombstones]) {
      const id = typeof item === "string" ? item : item.allocationId;
      const key = `cleaned/${nodeId}/${id}`;
      if (!this.#proposedKeys.has(key)) known.set(key, item);
    }
    if (known.size > 0) this.#cleaned.set(nodeId, known);
  }

  /** Proposes the collected events, failures first, because they can free capacity. */
  flush(): void {
    const count = this.#failed.size + this.#outdated.size + this.#started.size + this.#cleaned.size;
    if (count === 0) return;
    const { epoch } = this.#session;
    for (const [keys, items] of this.#takeBatches(this.#failed)) {
      this.#propose(keys, { kind: "shard.failed", epoch, items });
    }
    for (const [keys, items] of this.#takeBatches(this.#outdated)) {
      this.#propose(keys, { kind: "shard.outdated", epoch, items });
    }
    if (this.#pendingStartCommandsCount === 0) {
      for (const [keys, items] of this.#takeBatches(this.#started)) {
        this.#pendingStartCommandsCount += 1;
        this.#propose(keys, { kind: "shard.started", items }, () => {
          this.#pendingStartCommandsCount -= 1;
          if (this.#started.size > 0) this.flush();
        });
      }
    }
    for (const [nodeId, known] of this.#cleaned) {
      const items = [...known.values()];
      const superseded = items.filter((item) => typeof item !== "string");
      const tombstones = items.filter((item) => typeof item === "string");
      const keys = [...known.keys()];
      this.#propose(keys, { kind: "shard.cleaned", epoch, nodeId, superseded, tombstones });
    }
    this.#cleaned.clear();
  }

  #takeBatches<T extends ShardRef>(
    items: Map<string, T>,
  ): (readonly [keys: string[], items: T[]])[] {
    const entries = [...items];
    items.clear();
    const batches: (readonly [string[], T[]])[] = [];
    for (let at = 0; at < entries.length;) {
      const end = endOfBatch(entries, at);
      const batch = entries.slice(at, end);
      batches.push([batch.map(([key]) => key), batch.map(([, item]) => item)]);
      at = end;
    }
    return batches;
  }

  #propose(keys: readonly string[], command: Command, onSettled?: () => void): void {
    for (const key of keys) this.#proposedKeys.add(key);
    this.#session.proposer.submit(command, (result) => {
      for (const key of keys) this.#proposedKeys.delete(key);
      onSettled?.();
      if (result === undefined) this.#onLost();
    });
  }
}

/**
 * Returns the end of a batch that keeps the events of one shard together, because an empty replica
 * (one of a new shard, which needs no recovery) can only start together with its primary.
 */
function endOfBatch(entries: readonly (readonly [string, ShardRef])[], at: number): number {
  const endMax = at + limits.itemsPerCommandCountMax;
  if (endMax >= entries.length) return entries.length;
  let end = endMax;
  while (end > at && isSameShard(entries[end - 1]?.[1], entries[end]?.[1])) end -= 1;
  return end === at ? endMax : end;
}

function isSameShard(a: ShardRef | undefined, b: ShardRef | undefined): boolean {
  return a?.indexUuid === b?.indexUuid && a?.shard === b?.shard;
}

interface StartGateDeps {
  readonly view: ClusterView;
  readonly clock: Clock;
  /** Receives the events that must be in one log entry, the primary first. */
  readonly onReady: (items: readonly ShardStartedItem[]) => void;
  /** Receives the number of empty replicas that did not start together with their primary. */
  readonly onLate: (count: number) => void;
  /** Schedules an iteration of the leader's work, which proposes the events. */
  readonly wake: () => void;
}

interface PendingStart {
  readonly items: Map<string, ShardStartedItem>;
  /** Limits the wait for the replicas, from the moment at which the primary has started. */
  timer: TimerHandle | undefined;
}

/**
 * Delays the start of a new primary until its empty replicas (those created together with it)
 * exist, because only the log entry that starts the primary can start them without a recovery. The
 * delay is at most `emptyReplicaWaitMs`. `started` may be called more than once for the same copy.
 */
export class NewShardStartGate {
  readonly #deps: StartGateDeps;
  readonly #waiting = new Map<string, PendingStart>();

  constructor(deps: StartGateDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#waiting.size;
  }

  started(key: string, item: ShardStartedItem): void {
    const shard = this.#deps.view.place(key)?.shard;
    if (shard === undefined || emptyReplicas(shard).length === 0) {
      this.#forget(key);
      this.#deps.onReady([item]);
      return;
    }
    const waiting = this.#waiting.get(key) ?? { items: new Map(), timer: undefined };
    this.#waiting.set(key, waiting);
    waiting.items.set(item.allocationId, item);
    this.#check(key, shard);
  }

  /**
   * Stops waiting for replicas that are no longer assigned, counts those that missed the start of
   * their primary, and must be called for each change of the state.
   */
  note(change: Change): void {
    if (change.kind === "shard") {
      const lateCount = lateReplicaCount(change.before, change.after);
      if (lateCount > 0) this.#deps.onLate(lateCount);
    }
    if (this.#waiting.size === 0) return;
    if (change.kind === "shard") {
      this.#check(shardKey(change.indexName, change.shard), change.after);
    } else if (change.kind === "index" && change.after === undefined) {
      for (const { number } of change.before?.shards ?? [])
        this.#forget(shardKey(change.name, number));
    }
  }

  close(): void {
    for (const { timer } of this.#waiting.values()) timer?.cancel();
    this.#waiting.clear();
  }

  #check(key: string, shard: ShardRecord | undefined): void {
    const waiting = this.#waiting.get(key);
    if (waiting === undefined) return;
    if (shard === undefined || shard.everStarted) {
      this.#forget(key);
      return;
    }
    const { items } = waiting;
    if (!items.has(primaryOf(shard)?.allocationId ?? "")) return;
    if (emptyReplicas(shard).every(({ allocationId }) => items.has(allocationId))) {
      this.#release(key, shard);
      return;
    }
    waiting.timer ??= this.#deps.clock.after(limits.emptyReplicaWaitMs, () => {
      waiting.timer = undefined;
      const current = this.#deps.view.place(key)?.shard;
      if (current === undefined) return;
      this.#release(key, current);
      this.#deps.wake();
    });
  }

  #release(key: string, shard: ShardRecord): void {
    const items = this.#waiting.get(key)?.items;
    const primary = items?.get(primaryOf(shard)?.allocationId ?? "");
    if (items === undefined || primary === undefined) return;
    this.#forget(key);
    const replicas = emptyReplicas(shard).map(({ allocationId }) => items.get(allocationId));
    this.#deps.onReady([primary, ...replicas.filter((item) => item !== undefined)]);
  }

  #forget(key: string): void {
    this.#waiting.get(key)?.timer?.cancel();
    this.#waiting.delete(key);
  }
}

function emptyReplicas({ everStarted, copies }: ShardRecord): readonly ShardCopy[] {
  if (everStarted) return [];
  return copies.filter(({ role, state }) => role === "replica" && state === "INITIALIZING");
}

function lateReplicaCount(before: ShardRecord | undefined, after: ShardRecord | undefined): number {
  if (before === undefined || before.everStarted || after?.everStarted !== true) return 0;
  const isActiveNow = ({ allocationId }: ShardCopy): boolean => after.inSync.includes(allocationId);
  return emptyReplicas(before).filter((replica) => !isActiveNow(replica)).length;
}
