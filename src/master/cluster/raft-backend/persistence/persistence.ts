/**
 * Writes the applied state to disk in two forms. The state store (LevelDB) makes restarts fast, and
 * snapshots allow the log to be compacted.
 */
import { assert } from "../../../../common/base/assert.js";
import type { Clock } from "../../../../common/base/clock.js";
import type { Logger } from "../../../../common/base/log.js";
import type { Entry, SnapshotMeta } from "../../../raft/types.js";
import { itemsOf } from "../../../state/encoding/items.js";
import { stateBytes } from "../../../state/encoding/state-size.js";
import { isDiskFullError } from "../../../storage/disk.js";
import type { AppliedState } from "../../../storage/sealed-items.js";
import type { SnapshotStore } from "../../../storage/snapshot/snapshot-store.js";
import type { StateStore } from "../../../storage/state-store.js";
import type { Wal } from "../../../storage/wal/wal.js";
import type { SnapshotId } from "../../../peers/types.js";
import type { SnapshotPolicy } from "../member-options.js";
import {
  compactionTrailingEntries,
  logBeyondStateBytes,
  snapshotRetryMs,
  trailingStepBytes,
  trailingStepsCount,
} from "../../limits.js";
import { afterHashing, hashed, type Machine, type MachineState } from "../../machine/machine.js";
import { encodeMeta, metaOf } from "../../machine/machine-codec.js";
import { openSnapshotFile, writeSnapshot } from "./snapshots.js";
import { StoreWriter } from "./store-writer.js";

export interface PersistenceDeps {
  readonly clusterUuid: string;
  readonly store: Pick<StateStore, "write" | "replaceAll">;
  readonly snapshots: SnapshotStore;
  readonly wal: Pick<Wal, "truncatePrefix">;
  readonly policy: SnapshotPolicy;
  readonly clock: Clock;
  readonly log: Logger;
  readonly machine: Pick<Machine, "state" | "onItems">;
  /** Called once a durable snapshot allows the Raft core to drop the entries up to `compactTo`. */
  readonly onCompacted: (snapshot: SnapshotMeta, compactTo: number) => void;
  readonly onError: (error: unknown) => void;
}

export interface SnapshotSize {
  readonly logIndex: number;
  readonly bytes: number;
}

/**
 * After enough log entries, a snapshot is written in the background: the state is immutable, so new
 * entries can be applied meanwhile. Changes are written to the state store after a short delay. The
 * log can be shortened even if the store is older than the snapshot, because a restart then uses
 * the snapshot.
 */
export class Persistence {
  readonly #deps: PersistenceDeps;
  readonly #writer: StoreWriter;
  #entriesSince = 0;
  #bytesSince = 0;
  #lastSnapshot: SnapshotSize;
  #isLastDamaged = false;
  /** Positions at which the log has grown by another `trailingStepBytes`, the newest last. */
  readonly #steps: number[] = [];
  #bytesSinceStep = 0;
  /**
   * Earliest monotonic time for the next snapshot. It is in the future after a snapshot failed on a
   * full disk, and infinite after `close`.
   */
  #nextTryMs = Number.NEGATIVE_INFINITY;
  #snapshotJob: Promise<void> | undefined;
  #installed: { readonly state: MachineState; readonly mark: AppliedState } | undefined;

  constructor(deps: PersistenceDeps, lastSnapshot: SnapshotSize, applied: readonly Entry[]) {
    this.#deps = deps;
    this.#lastSnapshot = lastSnapshot;
    for (const { logIndex, data } of applied) {
      if (logIndex <= lastSnapshot.logIndex) continue;
      this.#entriesSince += 1;
      this.#bytesSince += data.length;
    }
    this.#writer = new StoreWriter(deps.store, {
      clock: deps.clock,
      withMark: (use) => {
        const { state } = deps.machine;
        afterHashing(state, () => {
          use(markOf(state, deps.clusterUuid));
        });
      },
      onError: deps.onError,
    });
    deps.machine.onItems((items) => {
      this.#writer.onItems(items);
    });
  }

  onApplied(entry: Entry): void {
    this.#entriesSince += 1;
    this.#bytesSince += entry.data.length;
    this.#writer.onApplied();
    this.#bytesSinceStep += entry.data.length;
    if (this.#bytesSinceStep < trailingStepBytes) return;
    this.#bytesSinceStep = 0;
    this.#steps.push(entry.logIndex);
    if (this.#steps.length > trailingStepsCount) this.#steps.shift();
  }

  onBatchApplied(): void {
    const { policy, machine } = this.#deps;
    // A snapshot also waits until the log has grown by the size of the state, so that a large state
    // is not rewritten for a few entries.
    const due =
      (this.#entriesSince >= policy.entriesCount || this.#bytesSince >= policy.logBytes) &&
      (this.#bytesSince >= this.#lastSnapshot.bytes ||
        this.#bytesSince >= logBeyondStateBytes + stateBytes(machine.state.cluster));
    if (due || this.#isLastDamaged) this.#startSnapshot();
  }

  /**
   * Opens a snapshot file for a peer. If the newest snapshot is damaged, it is replaced instead of
   * sent, because the peer would reject it every time.
   */
  openForPeer(id: SnapshotId): AsyncIterable<Uint8Array> | undefined {
    return openSnapshotFile(this.#deps.snapshots, id, (thrown) => {
      const { logIndex } = id;
      this.#deps.log.error(
        { event: "snapshot-damaged", logIndex, reason: thrown.message },
        "a state snapshot on this member's disk is damaged and will be replaced: check the disk",
      );
      if (logIndex !== this.#lastSnapshot.logIndex) return;
      this.#isLastDamaged = true;
      this.#startSnapshot();
    });
  }

  #startSnapshot(): void {
    if (this.#snapshotJob !== undefined || this.#deps.clock.monotonicMs() < this.#nextTryMs) return;
    this.#snapshotJob = this.#takeSnapshot()
      .catch(this.#deps.onError)
      .finally(() => {
        this.#snapshotJob = undefined;
      });
  }

  /**
   * Called when the leader's snapshot has replaced the state, before the log has recorded that
   * snapshot.
   */
  onInstalled(state: MachineState): void {
    this.#entriesSince = 0;
    this.#bytesSince = 0;
    this.#lastSnapshot = { logIndex: state.logIndex, bytes: this.#lastSnapshot.bytes };
    this.#isLastDamaged = false;
    this.#writer.suspend();
    this.#installed = { state, mark: markOf(state, this.#deps.clusterUuid) };
  }

  /**
   * Rewrites the state store from the leader's snapshot, now that the log has recorded that
   * snapshot. If the store were written first, a crash could leave it ahead of the log.
   */
  onInstallDurable(): void {
    const installed = this.#installed;
    assert(installed !== undefined, "an installed snapshot is reported as durable once");
    this.#installed = undefined;
    const { state, mark } = installed;
    this.#writer
      .replaceAll(() => this.#deps.store.replaceAll(itemsOf(state.cluster), mark))
      .catch(this.#deps.onError);
  }

  /** No snapshot starts once this has resolved. */
  async close(): Promise<void> {
    await this.#snapshotJob;
    this.#nextTryMs = Number.POSITIVE_INFINITY;
    await this.#writer.close();
  }

  async #takeSnapshot(): Promise<void> {
    const { wal, log, clock } = this.#deps;
    const state = this.#deps.machine.state;
    const { logIndex, term, directory } = state;
    const previous = this.#lastSnapshot;
    const isForward = logIndex > previous.logIndex || this.#isLastDamaged;
    assert(isForward, "a snapshot is newer than the last one, or replaces it");
    const started = clock.monotonicMs();
    const oldestStep = this.#steps.at(-trailingStepsCount) ?? 0;
    const bytes = await this.#write(state);
    // Gives up if the disk was full, or if a snapshot from the leader has replaced the state and
    // the log during the write.
    if (bytes === undefined || this.#lastSnapshot !== previous) return;
    this.#lastSnapshot = { logIndex, bytes };
    const elapsedMs = Math.round(clock.monotonicMs() - started);
    log.info({ event: "snapshot-taken", logIndex, bytes, elapsedMs }, "took a state snapshot");
    // Two snapshots are kept. The log must reach back to the older one, in case the newer one gets
    // damaged.
    if (previous.logIndex > 0 && !this.#isLastDamaged) wal.truncatePrefix(previous.logIndex);
    this.#isLastDamaged = false;
    const trailing = this.#deps.policy.trailingEntries ?? compactionTrailingEntries;
    const compactTo = Math.max(oldestStep, logIndex - trailing);
    const { membership } = directory;
    this.#deps.onCompacted({ logIndex, term, membership }, compactTo);
  }

  /** Returns the size, or undefined if the disk is full or the leader has sent a snapshot. */
  async #write(state: MachineState): Promise<number | undefined> {
    const { snapshots, clusterUuid, log, clock } = this.#deps;
    const { logIndex, term } = state;
    const since = { entries: this.#entriesSince, bytes: this.#bytesSince };
    this.#entriesSince = 0;
    this.#bytesSince = 0;
    try {
      const previous = this.#lastSnapshot;
      await hashed(state);
      if (this.#lastSnapshot !== previous) return undefined;
      const meta = metaOf(state, clusterUuid);
      return await writeSnapshot(snapshots, { logIndex, term, meta }, state.cluster);
    } catch (thrown) {
      if (!isDiskFullError(thrown)) throw thrown;
      log.error(
        { event: "snapshot-no-room", logIndex, retryMs: snapshotRetryMs, reason: thrown.message },
        "the disk has no space for a state snapshot, so the log keeps growing: free disk space",
      );
      this.#entriesSince += since.entries;
      this.#bytesSince += since.bytes;
      this.#nextTryMs = clock.monotonicMs() + snapshotRetryMs;
      return undefined;
    }
  }
}

export function markOf(state: MachineState, clusterUuid: string): AppliedState {
  const { logIndex, term, hash } = state;
  return { logIndex, term, hash, meta: encodeMeta(metaOf(state, clusterUuid)) };
}
