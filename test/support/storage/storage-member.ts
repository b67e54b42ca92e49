/**
 * Runs the storage of one Raft member for crash tests: write-ahead log (`wal`), snapshots and state
 * store. The test makes the calls that Raft would make. The state is a map of strings, whose pairs
 * are called items. The committed entries are fixed, so the state at every log index is known.
 */
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import type { FatalError } from "../../../src/common/base/errors.js";
import type { Entry } from "../../../src/master/raft/types.js";
import type { Disk } from "../../../src/master/storage/disk.js";
import { acquireProcessLock, type ProcessLock } from "../../../src/common/host/process-lock.js";
import {
  dataPaths,
  prepareDataDirectory,
  readBootstrapRecord,
  readIdentity,
  writeBootstrapRecord,
  writeIdentity,
} from "../../../src/master/storage/data-directory.js";
import type { OpenKeyValue } from "../../../src/common/host/key-value.js";
import { snapshotId, SnapshotStore } from "../../../src/master/storage/snapshot/snapshot-store.js";
import type { AppliedState } from "../../../src/master/storage/sealed-items.js";
import {
  openStateStore,
  readBootId,
  type StateStore,
} from "../../../src/master/storage/state-store.js";
import type { LogMarker, RecoveredLog, WalBatch } from "../../../src/master/storage/wal/types.js";
import { openInlineWal, type Wal } from "../../../src/master/storage/wal/wal.js";
import { loadItems } from "./load-items.js";
import { smallSegmentBytes } from "./wal-fixtures.js";

const dataDirectory = "/data";
const clusterUuid = "8f0d3c62-1a3b-4c57-9d55-0a52b7a7d0f1";
const memberId = 77_000_001;

/** The payload is `key=value`, with 11 keys in rotation and values of varying length. */
export function committedEntry(logIndex: number): Entry {
  const data = Buffer.from(`k${logIndex % 11}=${"v".repeat(logIndex % 90)}${logIndex}`);
  return { logIndex, term: termAt(logIndex), kind: "normal", data: Uint8Array.from(data) };
}

/** Term of a committed entry: 1 up to index 3, then 2, rising at each multiple of 30. */
export function termAt(logIndex: number): number {
  return logIndex <= 3 ? 1 : 2 + Math.floor(logIndex / 30);
}

export function stateAt(logIndex: number): Map<string, string> {
  const items = new Map<string, string>();
  for (let at = 1; at <= logIndex; at += 1) applyEntry(items, committedEntry(at));
  return items;
}

/** Applies the entry to `items`, and returns the key that it has set. */
function applyEntry(items: Map<string, string>, entry: Entry): string {
  const [key = "", value = ""] = Buffer.from(entry.data).toString("utf8").split("=");
  items.set(key, value);
  return key;
}

/** Returns the sorted items as JSON. The state store accepts any string as a hash. */
function hashItems(items: ReadonlyMap<string, string>): string {
  return JSON.stringify([...items].sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Returns the record that the state store saves with the items. `meta` is arbitrary. */
function appliedAt(logIndex: number, items: ReadonlyMap<string, string>): AppliedState {
  const term = logIndex === 0 ? 0 : termAt(logIndex);
  return { logIndex, term, hash: hashItems(items), meta: `at ${logIndex}` };
}

/** Returns a snapshot file as another member would send it. It fits in one chunk. */
export async function peerSnapshotBytes(disk: Disk, logIndex: number): Promise<Uint8Array> {
  const store = new SnapshotStore({ disk, directory: "/peer", clusterUuid });
  await writeSnapshot(store, logIndex);
  const [file] = store.list();
  return (await store.readChunkAt(assertDefined(file, "the snapshot exists").id, 0)).bytes;
}

async function writeSnapshot(store: SnapshotStore, logIndex: number): Promise<void> {
  const arbitraryMeta = new Uint8Array([7]);
  const writer = await store.create({ logIndex, term: termAt(logIndex), meta: arbitraryMeta });
  const lines = [...stateAt(logIndex)].map(([key, value]) => `${key}=${value}\n`);
  const half = Math.floor(lines.length / 2);
  await writer.write(Buffer.from(lines.slice(0, half).join("")));
  await writer.write(Buffer.from(lines.slice(half).join("")));
  await writer.finish();
}

async function readSnapshotItems(store: SnapshotStore, id: string): Promise<Map<string, string>> {
  const { chunks } = await store.open(id);
  let text = "";
  for await (const chunk of chunks) text += Buffer.from(chunk).toString("utf8");
  const items = new Map<string, string>();
  for (const line of text.split("\n").slice(0, -1)) {
    const [key = "", value = ""] = line.split("=");
    items.set(key, value);
  }
  return items;
}

interface OpenedStorage {
  readonly lock: ProcessLock;
  readonly stateStore: StateStore;
  readonly snapshots: SnapshotStore;
  readonly wal: Wal;
  readonly recovered: RecoveredLog;
  readonly newestSnapshotLogIndex: number;
}

export class StorageMember {
  /** Content of the log when it was opened. */
  readonly recovered: RecoveredLog;
  /** Log index of the newest readable snapshot at opening, or 0. */
  readonly newestSnapshotLogIndex: number;
  readonly #storage: OpenedStorage;
  #items: Map<string, string>;
  #appliedLogIndex: number;
  #commitLogIndex: number;
  readonly #entryByLogIndex: Map<number, Entry>;
  #lastAppendSeq = 0;
  #logFailure: FatalError | undefined;
  /** Number of appends that the log has reported as durable. */
  acknowledgedCount = 0;

  private constructor(
    storage: OpenedStorage,
    base: { items: Map<string, string>; logIndex: number },
  ) {
    this.#storage = storage;
    this.recovered = storage.recovered;
    this.newestSnapshotLogIndex = storage.newestSnapshotLogIndex;
    this.#items = base.items;
    this.#appliedLogIndex = base.logIndex;
    this.#commitLogIndex = Math.max(storage.recovered.hardState.commit, base.logIndex);
    const { entries } = storage.recovered;
    this.#entryByLogIndex = new Map(entries.map((entry) => [entry.logIndex, entry]));
    storage.wal.onDurable((seq) => {
      assert(seq === this.#lastAppendSeq, "appends become durable one by one");
      this.acknowledgedCount += 1;
    });
    storage.wal.onError((error) => {
      this.#logFailure = error;
    });
  }

  /** Opens the files in the same order as a real member. On an empty disk, creates them. */
  static async open(disk: Disk, openKeyValue: OpenKeyValue): Promise<StorageMember> {
    const paths = dataPaths(dataDirectory);
    prepareDataDirectory(disk, dataDirectory);
    const lock = await acquireProcessLock(paths.lock, openKeyValue);
    const identity = { memberId, nodeId: "m1", createdMs: 1 };
    const storedIdentity = readIdentity(disk, dataDirectory);
    if (storedIdentity === undefined) writeIdentity(disk, dataDirectory, identity);
    else assert(storedIdentity.memberId === memberId, "an identity never changes");
    const founders = [{ memberId, nodeId: "m1", address: "10.0.0.1:9300" }];
    const bootstrapRecord = readBootstrapRecord(disk, dataDirectory);
    if (bootstrapRecord === undefined)
      writeBootstrapRecord(disk, dataDirectory, { clusterUuid, members: founders });
    else assert(bootstrapRecord.clusterUuid === clusterUuid, "a bootstrap record never changes");
    const bootId = readBootId(disk);
    const stateStore = await openStateStore({ disk, directory: paths.state, bootId, openKeyValue });
    const snapshots = new SnapshotStore({ disk, directory: paths.snapshots, clusterUuid });
    const stored = await loadItems(stateStore, hashItems);
    const snapshot = await newestReadableSnapshot(snapshots);
    const storedLogIndex = stored.kind === "loaded" ? stored.applied.logIndex : 0;
    const { wal, recovered } = openInlineWal({
      disk,
      directory: paths.wal,
      identity: { memberId, clusterUuid },
      segmentBytes: smallSegmentBytes,
      // Opening fails if the log ends before an index that the state store has applied.
      witnesses: [{ source: "the state store", logIndex: storedLogIndex }],
      snapshot: snapshot.logIndex === 0 ? undefined : snapshot,
      // Runs the disk work at once, so that `append` is synchronous.
      schedule: (work) => {
        work();
      },
      monotonicMs: () => 0,
    });
    const isStoreCurrent = stored.kind === "loaded" && storedLogIndex >= snapshot.logIndex;
    // Applying resumes from the newer of the state store and the snapshot.
    const base = isStoreCurrent ? { items: stored.items, logIndex: storedLogIndex } : snapshot;
    assert(base.logIndex >= recovered.floorLogIndex, "no unapplied entry was compacted away");
    if (!isStoreCurrent)
      await stateStore.replaceAll(base.items, appliedAt(base.logIndex, base.items));
    const newestSnapshotLogIndex = snapshot.logIndex;
    const storage = { lock, stateStore, snapshots, wal, recovered, newestSnapshotLogIndex };
    return new StorageMember(storage, base);
  }

  get items(): ReadonlyMap<string, string> {
    return this.#items;
  }

  get appliedLogIndex(): number {
    return this.#appliedLogIndex;
  }

  get commitLogIndex(): number {
    return this.#commitLogIndex;
  }

  /** Appends one batch, and returns when it is durable. Throws if the log fails. */
  append(batch: Omit<WalBatch, "seq">): void {
    this.#lastAppendSeq += 1;
    this.#storage.wal.append({ ...batch, seq: this.#lastAppendSeq });
    this.#throwIfLogFailed();
    // As in Raft, new entries replace all entries from the index of the first one on.
    const firstNewIndex = batch.entries[0]?.logIndex;
    for (const logIndex of this.#entryByLogIndex.keys()) {
      const isReplaced = firstNewIndex !== undefined && logIndex >= firstNewIndex;
      if (isReplaced) this.#entryByLogIndex.delete(logIndex);
    }
    for (const entry of batch.entries) this.#entryByLogIndex.set(entry.logIndex, entry);
    if (batch.snapshot === undefined)
      this.#commitLogIndex = batch.hardState?.commit ?? this.#commitLogIndex;
    else this.#commitLogIndex = batch.snapshot.logIndex;
  }

  /** Applies the committed entries, and writes the changed items to the state store. */
  async applyAndStore({ sync }: { readonly sync: boolean }): Promise<void> {
    const before = this.#appliedLogIndex;
    const puts = this.applyInMemory();
    if (before === this.#appliedLogIndex && !sync) return;
    const applied = appliedAt(this.#appliedLogIndex, this.#items);
    await this.#storage.stateStore.write({ puts, deletes: [], applied }, { sync });
  }

  /** Applies the committed entries in memory only. Returns the changed items. */
  applyInMemory(): Map<string, string> {
    const puts = new Map<string, string>();
    while (this.#appliedLogIndex < this.#commitLogIndex) {
      this.#appliedLogIndex += 1;
      const entry = this.#entryByLogIndex.get(this.#appliedLogIndex);
      const key = applyEntry(this.#items, assertDefined(entry, "the log has the entry"));
      puts.set(key, this.#items.get(key) ?? "");
    }
    return puts;
  }

  takeSnapshot(): Promise<void> {
    return writeSnapshot(this.#storage.snapshots, this.#appliedLogIndex);
  }

  /** Discards the log entries up to and including `logIndex`. */
  truncatePrefix(logIndex: number): void {
    this.#storage.wal.truncatePrefix(logIndex);
    this.#throwIfLogFailed();
  }

  /** Stores a snapshot from a peer in two chunks, and verifies it. */
  async receiveSnapshot(logIndex: number, bytes: Uint8Array): Promise<void> {
    const id = snapshotId({ term: termAt(logIndex), logIndex });
    const writer = this.#storage.snapshots.receive(id);
    await writer.write(bytes.subarray(0, 100));
    await writer.write(bytes.subarray(100));
    await writer.finish();
    await readSnapshotItems(this.#storage.snapshots, id); // Throws if the file is damaged.
    this.#storage.snapshots.confirmUsable(id);
  }

  /** Installs a received snapshot: first in the log, then in the state store. */
  async installSnapshot(logIndex: number): Promise<void> {
    const snapshot: LogMarker = { logIndex, term: termAt(logIndex) };
    this.append({ entries: [], snapshot });
    this.#items = stateAt(logIndex);
    this.#appliedLogIndex = logIndex;
    await this.#storage.stateStore.replaceAll(this.#items, appliedAt(logIndex, this.#items));
  }

  async close(): Promise<void> {
    await this.#storage.wal.close();
    this.#throwIfLogFailed();
    await this.#storage.stateStore.close();
    await this.#storage.lock.release();
  }

  #throwIfLogFailed(): void {
    if (this.#logFailure !== undefined) throw this.#logFailure;
  }
}

/** Returns the empty state at log index 0 if no snapshot is readable. */
async function newestReadableSnapshot(
  snapshots: SnapshotStore,
): Promise<{ items: Map<string, string>; logIndex: number; term: number }> {
  for (const { id, logIndex, term } of snapshots.list()) {
    try {
      const items = await readSnapshotItems(snapshots, id);
      snapshots.confirmUsable(id);
      return { items, logIndex, term };
    } catch (error) {
      // A MasterError means a damaged snapshot. Tries the next older one.
      if (!(error instanceof Error) || error.name !== "MasterError") throw error;
    }
  }
  return { items: new Map(), logIndex: 0, term: 0 };
}
