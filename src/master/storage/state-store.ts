/**
 * Keeps the applied state of a Raft member in a key-value store, so that a restart need not replay
 * the log. Each write has the changed items (key-value pairs of the state), and ends with the
 * applied log position.
 *
 * LevelDB may not notice damage, so each value has a checksum, the number of items is stored, and
 * the hash of the state is compared. If anything is wrong, the store is not used, and the member
 * rebuilds the state from a snapshot and the log.
 *
 * A complete new state is written to a new directory (a generation), which the file `current` then
 * names. The file `session` shows whether a reboot may have lost writes that were not synced.
 */
import { dirname, join } from "node:path";
import { assert, assertDefined } from "../../common/base/assert.js";
import { FatalError, diskFailure, systemFailure } from "../../common/base/errors.js";
import { type Disk, systemCode } from "./disk.js";
import type { KeyValuePair, KeyValueStore, OpenKeyValue } from "../../common/host/key-value.js";
import { stateOperationsPerTurnCount } from "../../common/host/limits.js";
import { largeStateBytes, stateBatchLengthMax, stateBatchOperationsCountMax } from "./limits.js";
import {
  appliedKey,
  type AppliedState,
  GrowingItem,
  UntrustedStoreError,
  type ItemPass,
  itemPrefix,
  ItemReading,
  reasonOf,
  sealedApplied,
  sealedItem,
} from "./sealed-items.js";
import { isRecord, readSmallFile, replaceSmallFile, type SmallFileKind } from "./small-file.js";

/** Encodes a long value only when it is written. `pieces` yields the same text in short pieces. */
interface LongValue {
  (): string;
  readonly pieces?: () => Iterable<string>;
}

/** Each key is in at most one of the two lists. */
export interface StateChange {
  readonly puts: ReadonlyMap<string, string | LongValue>;
  readonly deletes: readonly string[];
  readonly applied: AppliedState;
}

export type ItemSource =
  Iterable<readonly [string, string]> | AsyncIterable<readonly [string, string]>;

/**
 * A callback that reads all items page by page, and returns the hash of the state. The items must
 * not be used unless {@link StateStore.load} then returns `loaded`.
 */
export type GatherItems = (items: Pick<ItemPass, "pages" | "hash">) => Promise<string>;

export type LoadedState =
  | { readonly kind: "loaded"; readonly applied: AppliedState }
  | { readonly kind: "rebuild"; readonly reason: string };

export interface StatePlace {
  readonly disk: Disk;
  readonly directory: string;
  /** Changes with each boot of the machine. */
  readonly bootId: string;
}

export interface StateStoreOptions extends StatePlace {
  readonly openKeyValue: OpenKeyValue;
  readonly readLarge?: ((path: string) => ItemPass) | undefined;
  /** Overrides {@link stateBatchLengthMax}. */
  readonly partLength?: number | undefined;
}

const nothingApplied: AppliedState = { logIndex: 0, term: 0, hash: "", meta: "" };
const remedy = "the state is rebuilt from snapshot and log";
const currentKind: SmallFileKind = { name: "state generation", version: 1, remedy };
const sessionKind: SmallFileKind = { name: "state session", version: 1, remedy };

/** Empty if the system has no boot ID. */
export function readBootId(disk: Disk): string {
  const path = "/proc/sys/kernel/random/boot_id";
  if (disk.stat(path) === undefined) return "";
  const file = disk.open(path, "read");
  try {
    const bytes = new Uint8Array(64);
    const got = disk.pread(file, bytes, 0);
    return Buffer.from(bytes.subarray(0, got)).toString("latin1").trim();
  } finally {
    disk.close(file);
  }
}

/**
 * Returns the applied position in the file `session`, which the store must have reached, or 0 if
 * the next start will not trust the store. The store is not opened, because LevelDB writes files
 * when it opens a store.
 */
export function knownAppliedLogIndex(place: StatePlace): number {
  try {
    const { logIndex, doubt } = readSession(place);
    return doubt === undefined ? logIndex : 0;
  } catch (error) {
    if (error instanceof FatalError) return 0;
    throw error;
  }
}

/**
 * `doubt` is the reason not to trust the store: it is trusted only if it was closed (`clean`), or
 * if the machine has not rebooted since the store was last used.
 */
function readSession({ disk, directory, bootId }: StatePlace): {
  readonly logIndex: number;
  readonly doubt: string | undefined;
} {
  const session = readSmallFile(disk, join(directory, "session"), sessionKind);
  if (!isRecord(session) || typeof session["logIndex"] !== "number") {
    return { logIndex: 0, doubt: "it is not known how the last run ended" };
  }
  const { logIndex } = session;
  // Without a boot ID, two boots cannot be distinguished.
  const isSameBoot = bootId !== "" && session["bootId"] === bootId;
  const isTrusted = session["clean"] === true || isSameBoot;
  return {
    logIndex,
    doubt: isTrusted ? undefined : "the machine restarted while the store was in use",
  };
}

/**
 * Creates the store if it is missing. Damage is not an error: {@link StateStore.load} reports it.
 */
export async function openStateStore(options: StateStoreOptions): Promise<StateStore> {
  const store = new StateStore(options);
  await store.open();
  assert(options.disk.stat(options.directory)?.isDirectory === true, "the store directory exists");
  return store;
}

/** Calls must not overlap. Use {@link openStateStore} to create it. */
export class StateStore {
  readonly #options: StateStoreOptions;
  #store: KeyValueStore | undefined;
  #generation = 0;
  #itemCount = 0;
  #applied: AppliedState = nothingApplied;
  #distrustReason: string | undefined = "the store was not loaded yet";
  /** Applied position in the file `session`. A store with a lower position has lost batches. */
  #knownLogIndex = 0;
  #isBusy = false;

  constructor(options: StateStoreOptions) {
    this.#options = options;
  }

  async open(): Promise<void> {
    const { disk, directory } = this.#options;
    assert(this.#store === undefined, "a store is opened once");
    assert(this.#distrustReason !== undefined, "a store is trusted only after it was loaded");
    const isNew = disk.stat(directory) === undefined || disk.list(directory).length === 0;
    if (isNew) {
      try {
        disk.makeDirectory(directory);
        disk.syncDirectory(dirname(directory));
      } catch (error) {
        throw storeFailure(directory, error);
      }
      await this.replaceAll([], nothingApplied);
      return;
    }
    const doubt = this.#findCurrent();
    try {
      await this.#removeOtherGenerations();
    } catch (error) {
      throw storeFailure(directory, error);
    }
    this.#distrustReason = doubt ?? (await this.#openCurrent());
  }

  /**
   * Reads and checks all items. After damage, the result can be an older state. If the log no
   * longer contains the entries after that state, the caller must use a snapshot.
   *
   * @param gather Returns the hash of the items, which must equal the stored hash unless nothing
   * was applied.
   */
  async load(gather: GatherItems): Promise<LoadedState> {
    return this.#exclusively(async () => {
      if (this.#store === undefined)
        return this.#rebuild(this.#distrustReason ?? "the store is not open");
      const reading = this.#beginReading(this.#store);
      let itemsHash: string;
      try {
        itemsHash = await gather(reading);
      } catch (error) {
        if (error !== reading.failure) throw error;
        return this.#rebuild(reasonOf(error));
      }
      const { applied, count } = reading.record;
      this.#itemCount = count;
      this.#applied = applied;
      const { hash, logIndex } = applied;
      if (logIndex < this.#knownLogIndex) {
        return this.#rebuild(`applied position is ${logIndex}, expected ${this.#knownLogIndex}`);
      }
      if (logIndex > 0 && itemsHash !== hash) {
        return this.#rebuild("the state hash does not match the items");
      }
      await this.#trust();
      return { kind: "loaded", applied };
    });
  }

  /**
   * A change with more than {@link stateBatchLengthMax} characters is written in parts, to bound
   * the memory. After a crash between them, the hash differs, and the state is rebuilt.
   *
   * @throws FatalError (temporary) if the disk has failed. The process must exit.
   */
  async write(change: StateChange, options: { readonly sync: boolean }): Promise<void> {
    assert(this.#distrustReason === undefined, "only a loaded or replaced state is written to");
    assert(
      change.applied.logIndex >= this.#applied.logIndex,
      "the applied position never decreases",
    );
    await this.#exclusively(async () => {
      const store = assertDefined(this.#store, "a trusted store is open");
      try {
        const count = this.#itemCount + (await countDelta(store, change));
        let puts: KeyValuePair[] = [];
        for (const part of sealedParts(change.puts, this.#options.partLength)) {
          puts = part.puts;
          if (!part.isLast) await store.write({ puts, deletes: [] }, { sync: options.sync });
        }
        puts.push([appliedKey, sealedApplied(change.applied, count)]);
        const deletes = change.deletes.map((key) => itemPrefix + key);
        await store.write({ puts, deletes }, { sync: options.sync });
        this.#itemCount = count;
        this.#applied = change.applied;
      } catch (error) {
        this.#distrustReason = "a write failed";
        throw storeFailure(this.#options.directory, error);
      }
    });
  }

  /**
   * Replaces all items atomically: after a crash, the store contains the old or the new state.
   *
   * @throws FatalError (temporary) if the disk has failed.
   */
  async replaceAll(items: ItemSource, applied: AppliedState): Promise<void> {
    await this.#exclusively(async () => {
      try {
        await this.#replaceBy(items, applied);
      } catch (error) {
        this.#distrustReason = "replacing the state failed";
        throw storeFailure(this.#options.directory, error);
      }
    });
  }

  /**
   * Syncs and closes the store, so that the next start trusts it even after a reboot.
   *
   * @throws FatalError (temporary) if the disk has failed. The store is closed in any case.
   */
  async close(): Promise<void> {
    assert(!this.#isBusy, "a store in use is not closed");
    const store = this.#store;
    this.#store = undefined;
    if (store === undefined) return;
    const isTrusted = this.#distrustReason === undefined;
    try {
      if (isTrusted) {
        const record = sealedApplied(this.#applied, this.#itemCount);
        await store.write({ puts: [[appliedKey, record]], deletes: [] }, { sync: true });
      }
    } catch (error) {
      throw storeFailure(this.#options.directory, error);
    } finally {
      await store.close();
    }
    if (isTrusted) await this.#writeSession({ clean: true });
  }

  async #replaceBy(items: ItemSource, applied: AppliedState): Promise<void> {
    const { disk, directory, openKeyValue } = this.#options;
    assert(this.#isBusy, "replacing requires exclusive access");
    const generation = this.#nextGeneration();
    const path = generationPath(directory, generation);
    let count: number;
    let store: KeyValueStore | undefined;
    try {
      count = await fillGeneration(await openKeyValue(path, "create"), items, applied);
      await disk.background.syncDirectory(path);
      await disk.background.syncDirectory(directory);
      store = await openKeyValue(path, "existing");
      await replaceSmallFile(disk, join(directory, "current"), currentKind, { generation });
    } catch (error) {
      await store?.close();
      // On a full disk, an incomplete generation would prevent the next attempt.
      if (!this.#isCurrent(generation)) {
        await disk.background.remove(path).catch(() => undefined);
      }
      throw error;
    }
    await this.#store?.close();
    this.#store = store;
    this.#generation = generation;
    this.#itemCount = count;
    this.#applied = applied;
    this.#knownLogIndex = applied.logIndex;
    await this.#removeOtherGenerations();
    await this.#trust();
  }

  #isCurrent(generation: number): boolean {
    try {
      return this.#readCurrent() === generation;
    } catch {
      return false;
    }
  }

  /** Reads the number of the current generation. Returns the reason not to trust it, if any. */
  #findCurrent(): string | undefined {
    assert(this.#generation === 0, "the generation is read once");
    try {
      const generation = this.#readCurrent();
      if (typeof generation !== "number") return "it is not known which generation is current";
      this.#generation = generation;
      assert(generation > 0, "the current generation is known");
      const { logIndex, doubt } = readSession(this.#options);
      this.#knownLogIndex = logIndex;
      return doubt;
    } catch (error) {
      return reasonOf(error);
    }
  }

  #readCurrent(): unknown {
    const { disk, directory } = this.#options;
    const current = readSmallFile(disk, join(directory, "current"), currentKind);
    return isRecord(current) ? current["generation"] : undefined;
  }

  /**
   * Opens the current generation, and returns the reason not to trust it yet: either the error from
   * opening it, or that it is not loaded.
   */
  async #openCurrent(): Promise<string> {
    const { directory, openKeyValue } = this.#options;
    assert(this.#store === undefined, "a store is opened once");
    assert(this.#generation > 0, "the current generation is known");
    try {
      this.#store = await openKeyValue(generationPath(directory, this.#generation), "existing");
      return "the store was not loaded yet";
    } catch (error) {
      return reasonOf(error);
    }
  }

  /**
   * Records in `session` that the contents are valid for as long as the machine does not reboot.
   */
  async #trust(): Promise<void> {
    assert(this.#store !== undefined, "a trusted store is open");
    await this.#writeSession({ clean: false });
    this.#distrustReason = undefined;
  }

  async #writeSession({ clean }: { readonly clean: boolean }): Promise<void> {
    const { disk, directory, bootId } = this.#options;
    assert(
      this.#applied.logIndex >= this.#knownLogIndex,
      "the recorded applied position never decreases",
    );
    const session = { bootId, clean, logIndex: this.#applied.logIndex };
    await replaceSmallFile(disk, join(directory, "session"), sessionKind, session);
  }

  #rebuild(reason: string): LoadedState {
    this.#distrustReason = reason;
    return { kind: "rebuild", reason };
  }

  #beginReading(store: KeyValueStore): ItemPass {
    const { disk, directory, readLarge } = this.#options;
    assert(this.#isBusy, "reading requires exclusive access");
    if (readLarge === undefined) return new ItemReading(store, { isHashed: false });
    const path = generationPath(directory, this.#generation);
    const sizes = disk.list(path).map((name) => disk.stat(join(path, name))?.bytes ?? 0);
    const isLarge = sizes.reduce((sum, bytes) => sum + bytes, 0) >= largeStateBytes;
    return isLarge ? readLarge(path) : new ItemReading(store, { isHashed: false });
  }

  /**
   * Returns a number above those of all existing generations, even if the file `current` is wrong.
   */
  #nextGeneration(): number {
    const { disk, directory } = this.#options;
    assert(this.#isBusy, "replacing requires exclusive access");
    const next = Math.max(this.#generation, ...disk.list(directory).map(generationOf)) + 1;
    assert(next > this.#generation, "generations only grow");
    assert(disk.stat(generationPath(directory, next)) === undefined, "a generation begins empty");
    return next;
  }

  async #removeOtherGenerations(): Promise<void> {
    const { disk, directory } = this.#options;
    for (const name of disk.list(directory)) {
      const generation = generationOf(name);
      if (generation === 0 || generation === this.#generation) continue;
      await disk.background.remove(join(directory, name));
    }
    const left = disk.list(directory).map(generationOf);
    assert(
      left.every((one) => one === 0 || one === this.#generation),
      "only one generation remains",
    );
  }

  async #exclusively<T>(work: () => Promise<T>): Promise<T> {
    assert(!this.#isBusy, "the state store is used by one caller at a time");
    this.#isBusy = true;
    try {
      return await work();
    } finally {
      this.#isBusy = false;
    }
  }
}

/**
 * Writes all items, closes the store and returns their number. The caller must reopen the store,
 * which makes LevelDB move the items from its own log to synced tables.
 */
async function fillGeneration(
  store: KeyValueStore,
  items: ItemSource,
  applied: AppliedState,
): Promise<number> {
  try {
    let count = 0;
    let length = 0;
    let puts: KeyValuePair[] = [];
    for await (const item of items) {
      puts.push(sealedItem(item));
      count += 1;
      length += item[1].length;
      if (puts.length < stateBatchOperationsCountMax && length < stateBatchLengthMax) continue;
      await store.write({ puts, deletes: [] }, { sync: false });
      puts = [];
      length = 0;
    }
    puts.push([appliedKey, sealedApplied(applied, count)]);
    await store.write({ puts, deletes: [] }, { sync: true });
    return count;
  } finally {
    await store.close();
  }
}

async function countDelta(store: KeyValueStore, { puts, deletes }: StateChange): Promise<number> {
  const deleted = new Set(deletes);
  assert(!deletes.some((key) => puts.has(key)), "a key is put or deleted, not both");
  const replacedCount = await countPresent(store, puts.keys());
  const removedCount = await countPresent(store, deleted);
  assert(replacedCount <= puts.size, "each put adds one item at most");
  assert(removedCount <= deleted.size, "each delete removes one item at most");
  return puts.size - replacedCount - removedCount;
}

async function countPresent(store: KeyValueStore, keys: Iterable<string>): Promise<number> {
  let count = 0;
  let portion: string[] = [];
  const countPortion = async (): Promise<void> => {
    const present = await store.hasMany(portion);
    assert(present.length === portion.length, "the store returns one result per key");
    count += present.filter((isPresent) => isPresent).length;
    portion = [];
  };
  for (const key of keys) {
    portion.push(itemPrefix + key);
    if (portion.length === stateOperationsPerTurnCount) await countPortion();
  }
  if (portion.length > 0) await countPortion();
  return count;
}

function* sealedParts(
  items: StateChange["puts"],
  partLength = stateBatchLengthMax,
): Generator<{ readonly puts: KeyValuePair[]; readonly isLast: boolean }> {
  let puts: KeyValuePair[] = [];
  let length = 0;
  for (const [key, value] of items) {
    if (length >= partLength) {
      yield { puts, isLast: false };
      puts = [];
      length = 0;
    }
    const item = new GrowingItem(key);
    for (const piece of piecesOf(value)) {
      // A part without items lets other work run.
      if (item.length > 0) yield { puts: [], isLast: false };
      item.add(piece);
    }
    puts.push(item.sealed());
    length += item.length;
  }
  yield { puts, isLast: true };
}

function piecesOf(value: string | LongValue): Iterable<string> {
  return typeof value === "string" ? [value] : (value.pieces?.() ?? [value()]);
}

function generationPath(directory: string, generation: number): string {
  assert(generation > 0, "generations are counted from 1");
  return join(directory, `gen-${generation}`);
}

function generationOf(name: string): number {
  const match = /^gen-([1-9][0-9]{0,9})$/.exec(name);
  return match === null ? 0 : Number(match[1]);
}

function storeFailure(directory: string, error: unknown): FatalError {
  assert(!(error instanceof UntrustedStoreError), "an untrusted store is not a disk failure");
  if (error instanceof FatalError) return error;
  const { exit, remedy } = systemFailure(systemCode(error)) ?? diskFailure;
  const text = `the state store ${directory} cannot be written (${reasonOf(error)}): ${remedy}`;
  return new FatalError(exit, text, { directory }, error);
}
