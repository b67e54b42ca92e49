/**
 * Restores the applied state (the state machine) when a member starts: from the state store
 * (LevelDB) or the newest valid snapshot, whichever is newer, or else from the empty state. Later
 * log entries are applied again once they are committed.
 */
import { on } from "node:events";
import { Worker } from "node:worker_threads";

import { assert, assertDefined } from "../../../../common/base/assert.js";
import type { Logger } from "../../../../common/base/log.js";
import { noMember, type RestoredState, type SnapshotMeta } from "../../../raft/types.js";
import { itemsOf } from "../../../state/encoding/items.js";
import type { Disk } from "../../../storage/disk.js";
import type { DataPaths } from "../../../storage/data-directory.js";
import type { KeyValuePair, OpenKeyValue } from "../../../../common/host/key-value.js";
import { openLevel } from "../../../../common/host/level-key-value.js";
import { SnapshotStore } from "../../../storage/snapshot/snapshot-store.js";
import { openStateStore, readBootId, type StateStore } from "../../../storage/state-store.js";
import type { LogWitness, RecoveredLog } from "../../../storage/wal/types.js";
import type { BootstrapRecord } from "../../../peers/types.js";
import type { MachineState } from "../../machine/machine.js";
import {
  buildMachineState,
  type CollectedState,
  collectState,
  decodeMeta,
  pauseBy,
} from "../../machine/machine-codec.js";
import {
  checkSnapshot,
  nothingToRestore,
  readSnapshot,
  type RestoredSnapshot,
  type SavedSnapshot,
  type SnapshotReader,
} from "./snapshots.js";
import { threadProgram } from "../../../../common/host/thread-program.js";
import type { AppliedRecord, ItemPass } from "../../../storage/sealed-items.js";
import { readingYoungMegabytesMax } from "../../limits.js";
import { markOf } from "./persistence.js";

export interface SavedStates {
  /** State of the state store, if it is intact. */
  readonly stored: MachineState | undefined;
  /** Newest valid snapshot, with its decoded state only if the state store is older or unusable. */
  readonly snapshot: (SavedSnapshot & Partial<RestoredSnapshot>) | undefined;
  /**
   * Reasons why the state store or snapshots could not be used, for the error message if no state
   * can be restored.
   */
  readonly lacking: string;
  /**
   * Log positions that files outside the log have recorded. If the log ends before such a position,
   * it has lost entries.
   */
  readonly witnesses: readonly LogWitness[];
}

export class Stores {
  readonly store: StateStore;
  readonly snapshots: SnapshotStore;
  readonly #log: Logger;
  readonly #reader: SnapshotReader;

  constructor(store: StateStore, snapshots: SnapshotStore, reader: SnapshotReader, log: Logger) {
    this.store = store;
    this.snapshots = snapshots;
    this.#reader = reader;
    this.#log = log;
  }

  /** Damaged files are skipped with a warning. */
  async load(): Promise<SavedStates> {
    const problems: string[] = [];
    const stored = await this.#loadStore(problems);
    const snapshot = await this.#loadSnapshot(problems, stored?.logIndex ?? 0);
    for (const reason of problems) {
      this.#log.warn({ event: "state-rebuild", reason }, "rebuilding a part of the state");
    }
    const witnesses =
      stored === undefined ? [] : [{ source: "the state store", logIndex: stored.logIndex }];
    const lacking = problems.join("; ") || `there is no snapshot in ${this.snapshots.directory}`;
    return { stored, snapshot, lacking, witnesses };
  }

  /**
   * Writes all of `state` to the store, unless it is `stored`, the state that was loaded from
   * there. Later writes contain only changes, so the store must start from `state`.
   */
  async align(
    state: MachineState,
    clusterUuid: string,
    stored: MachineState | undefined,
  ): Promise<void> {
    if (stored === state) return;
    await this.store.replaceAll(itemsOf(state.cluster), markOf(state, clusterUuid));
  }

  close(): Promise<void> {
    return this.store.close();
  }

  async #loadStore(problems: string[]): Promise<MachineState | undefined> {
    const { founders, pause } = this.#reader;
    let collected: CollectedState | undefined;
    const loaded = await this.store.load(async (items) => {
      collected = await collectState(items, pause);
      return collected.hash;
    });
    if (loaded.kind === "rebuild") {
      problems.push(`state store: ${loaded.reason}`);
      return undefined;
    }
    if (collected === undefined || loaded.applied.logIndex === 0) return undefined;
    const meta = decodeMeta(loaded.applied.meta, founders);
    if (meta === undefined) {
      problems.push("state store: this release cannot read its metadata");
      return undefined;
    }
    const state = buildMachineState(loaded.applied, meta, collected);
    if (typeof state !== "string") return state;
    problems.push(`state store: ${state}`);
    return undefined;
  }

  async #loadSnapshot(
    problems: string[],
    storedLogIndex: number,
  ): Promise<SavedStates["snapshot"]> {
    for (const file of this.snapshots.list()) {
      try {
        if (file.logIndex > storedLogIndex) {
          return await readSnapshot(this.snapshots, file, this.#reader);
        }
        return await checkSnapshot(this.snapshots, file, this.#reader.founders);
      } catch (thrown) {
        problems.push(`snapshot ${file.id}: ${String(thrown)}`);
      }
    }
    return undefined;
  }
}

export interface StoresDeps {
  readonly disk: Disk;
  readonly logger: Logger;
  readonly openKeyValue: OpenKeyValue;
  readonly soon: (callback: () => void) => void;
  readonly sliceLength?: number | undefined;
}

export async function openStores(
  paths: DataPaths,
  { clusterUuid, members: founders }: BootstrapRecord,
  deps: StoresDeps,
): Promise<Stores> {
  const { disk, logger, openKeyValue, soon } = deps;
  const bootId = readBootId(disk);
  const store = await openStateStore({
    disk,
    directory: paths.state,
    bootId,
    openKeyValue,
    partLength: deps.sliceLength,
    readLarge: openKeyValue === openLevel ? (path) => new ThreadedReading(path) : undefined,
  });
  const snapshots = new SnapshotStore({ disk, directory: paths.snapshots, clusterUuid });
  return new Stores(store, snapshots, { founders, pause: pauseBy(soon) }, logger);
}

export interface RestoredMachine {
  readonly machine: MachineState;
  readonly raft: RestoredState;
}

/**
 * @throws FatalError 79 if the start of the log was discarded and no valid snapshot covers it, even
 *   if the state store is intact.
 */
export function restoreMachine(from: {
  readonly saved: SavedStates;
  readonly recovered: RecoveredLog;
  readonly empty: MachineState;
}): RestoredMachine {
  const { saved, recovered, empty } = from;
  const { floorLogIndex, hardState, lastLogIndex } = recovered;
  const snapshot = baseSnapshot(saved.snapshot, empty);
  if (snapshot.logIndex < floorLogIndex) {
    throw nothingToRestore(floorLogIndex, saved.lacking);
  }
  const useStore = saved.stored !== undefined && saved.stored.logIndex >= snapshot.logIndex;
  const machine = (useStore ? saved.stored : saved.snapshot?.state) ?? empty;
  const { membership } = machine.directory;
  const entries = recovered.entries.filter((entry) => entry.logIndex > snapshot.logIndex);
  const last = Math.max(lastLogIndex, snapshot.logIndex);
  assert(machine.logIndex <= last, "the log contains all applied entries");
  const commit = Math.max(Math.min(hardState.commit, last), machine.logIndex);
  // A snapshot may come from a term that this member had not recorded yet.
  const known = hardState.term >= snapshot.term;
  const { term, vote } = known ? hardState : { term: snapshot.term, vote: noMember };
  const raft: RestoredState = {
    hardState: { term, vote, commit },
    snapshot,
    entries,
    applied: machine.logIndex,
    membership,
  };
  return { machine, raft };
}

function baseSnapshot(saved: SavedStates["snapshot"], empty: MachineState): SnapshotMeta {
  const { logIndex, term } = saved ?? empty;
  const { membership } = (saved?.meta ?? empty).directory;
  return { logIndex, term, membership };
}

/** Messages from reading-worker.ts: pages with alternating keys and values, then one summary. */
export type ReadingReply =
  | { readonly kind: "page"; readonly texts: readonly string[] }
  | { readonly kind: "read"; readonly record: AppliedRecord; readonly hash: string }
  | { readonly kind: "failed"; readonly reason: string };

/**
 * Reads a large state store in a worker thread, which counts and hashes the items while this thread
 * decodes them. For a small store, starting the thread takes longer than reading.
 */
export class ThreadedReading implements ItemPass {
  readonly #path: string;
  #lastReply: Extract<ReadingReply, { kind: "read" }> | undefined;
  failure: unknown = undefined;

  constructor(path: string) {
    this.#path = path;
  }

  get record(): AppliedRecord {
    return this.#summary.record;
  }

  get hash(): string {
    return this.#summary.hash;
  }

  async *pages(): AsyncGenerator<readonly KeyValuePair[], undefined> {
    const { url, options } = threadProgram("reading-worker", import.meta.url);
    const resourceLimits = { maxYoungGenerationSizeMb: readingYoungMegabytesMax };
    const worker = new Worker(url, { ...options, resourceLimits, workerData: this.#path });
    try {
      const replies = on(worker, "message", { close: ["exit"] }) as AsyncIterable<[ReadingReply]>;
      for await (const [reply] of replies) {
        if (reply.kind === "failed") throw new Error(reply.reason);
        if (reply.kind === "read") {
          this.#lastReply = reply;
          return undefined;
        }
        yield pairsOf(reply.texts);
        worker.postMessage("taken");
      }
      throw new Error("the thread that reads the store ended early");
    } catch (error) {
      this.failure = error;
      throw error;
    } finally {
      await worker.terminate();
    }
  }

  get #summary(): Extract<ReadingReply, { kind: "read" }> {
    return assertDefined(this.#lastReply, "all pages were read");
  }
}

function pairsOf(texts: readonly string[]): readonly KeyValuePair[] {
  const pairs: KeyValuePair[] = [];
  for (let at = 0; at < texts.length; at += 2) pairs.push([texts[at] ?? "", texts[at + 1] ?? ""]);
  return pairs;
}
