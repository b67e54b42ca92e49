/**
 * A fixed sequence of votes, appends, snapshots, compactions and restarts on the storage of one
 * member. Tests simulate a crash at each disk call, and then check the recovery. For that check,
 * the workload records the expected log before each append, and marks it as durable afterwards.
 */
import { assertDefined } from "../../../src/common/base/assert.js";
import type { Entry, HardState } from "../../../src/master/raft/types.js";
import { MemoryDisk } from "./memory-disk.js";
import { memoryKeyValue } from "./memory-key-value.js";
import { StorageMember, committedEntry, peerSnapshotBytes, termAt } from "./storage-member.js";
import { entryText, type LogContent, expectedContents } from "./wal-fixtures.js";

const bootIdPath = "/proc/sys/kernel/random/boot_id";

/** Sets the Linux boot ID on `disk`. The state store detects a reboot by a change of this ID. */
export function setBootId(disk: MemoryDisk, bootId: string): void {
  disk.putFile(bootIdPath, Buffer.from(`${bootId}\n`));
}

export function bootedDisk(): MemoryDisk {
  const disk = new MemoryDisk();
  setBootId(disk, "boot-0");
  return disk;
}

/** Opens the storage as a new process would, without the locks of earlier calls. */
export function openMember(disk: MemoryDisk): Promise<StorageMember> {
  return StorageMember.open(disk, memoryKeyValue(disk));
}

/** The data that recovery must find after a crash at some moment. */
export interface DurableData {
  /** The log must equal one of these: its last durable content, or one that was being written. */
  readonly contents: readonly LogContent[];
  /** A snapshot at this log index or above must exist. */
  readonly snapshotLogIndex: number;
}

/** Tracks which writes were reported durable, and must therefore survive a crash. */
export class DurabilityRecord {
  /** Content of the log after each write, in order. The last may not be durable yet. */
  readonly contents: LogContent[] = [...expectedContents([])]; // Only the empty log.
  /** Length of the durable prefix of `contents`. */
  durableCount = 1;
  /** Log index of the newest snapshot that was reported complete. */
  snapshotLogIndex = 0;

  get last(): LogContent {
    return assertDefined(this.contents.at(-1), "the list starts with the empty log");
  }

  get durableData(): DurableData {
    const possibleContents = this.contents.slice(this.durableCount - 1);
    return { contents: possibleContents, snapshotLogIndex: this.snapshotLogIndex };
  }

  /** Records the content that the log will have after the next write. */
  beginWrite(content: LogContent): void {
    this.contents.push(content);
  }

  markDurable(): void {
    this.durableCount = this.contents.length;
  }
}

/** Runs the workload until it ends or the disk fails. */
export class StorageWorkload {
  readonly durability: DurabilityRecord = new DurabilityRecord();
  readonly #disk: MemoryDisk;
  readonly #peerSnapshots: ReadonlyMap<number, Uint8Array>;
  #member: StorageMember | undefined;

  constructor(disk: MemoryDisk, peerSnapshots: ReadonlyMap<number, Uint8Array>) {
    this.#disk = disk;
    this.#peerSnapshots = peerSnapshots;
  }

  /** Returns the snapshot files that the workload receives from a peer, by log index. */
  static async peerSnapshots(): Promise<ReadonlyMap<number, Uint8Array>> {
    const files = new Map<number, Uint8Array>();
    for (const logIndex of [80, 120]) {
      files.set(logIndex, await peerSnapshotBytes(new MemoryDisk(), logIndex));
    }
    return files;
  }

  /** Undefined while the member opens its storage, and after a stop. */
  get memberIfOpen(): StorageMember | undefined {
    return this.#member;
  }

  get member(): StorageMember {
    return assertDefined(this.#member, "the member is open");
  }

  async run(): Promise<void> {
    await this.#start();
    // `vote` is an arbitrary member ID, or 0 for no vote.
    this.#append({ hardState: { term: 1, vote: 5, commit: 0 } });
    this.#append({ entries: [1, 2, 3].map(committedEntry) });
    this.#append({ entries: [uncommittedEntry(4), uncommittedEntry(5), uncommittedEntry(6)] });
    this.#append({ hardState: { term: 2, vote: 0, commit: 2 } });
    this.#append({ entries: committedEntries(4, 5) });
    await this.#commitAndApply(5, { sync: false });
    this.#append({ entries: committedEntries(6, 20) });
    await this.#commitAndApply(20, { sync: true });
    await this.#takeSnapshot();
    this.#truncatePrefix(15);
    this.#append({ entries: committedEntries(21, 40) });
    await this.#commitAndApply(40, { sync: false });
    await this.#restart();
    await this.#commitAndApply(40, { sync: true });
    await this.#takeSnapshot();
    this.#truncatePrefix(36);
    this.#append({ entries: committedEntries(41, 50) });
    await this.#commitAndApply(50, { sync: true });
    await this.#takeSnapshot();
    this.#append({ entries: [uncommittedEntry(51), uncommittedEntry(52)] });
    await this.#receiveSnapshot(80);
    await this.member.installSnapshot(80);
    this.durability.markDurable();
    this.#append({ entries: committedEntries(81, 88) });
    await this.#commitAndApply(88, { sync: true });
    await this.#takeSnapshot();
    this.#truncatePrefix(88);
    await this.#receiveSnapshot(120);
    await this.#restart(); // Recovery installs the snapshot at index 120.
    this.durability.markDurable();
    this.#append({ entries: committedEntries(121, 125) });
    await this.#commitAndApply(125, { sync: false });
    await this.#stop();
  }

  async #start(): Promise<void> {
    this.#member = await openMember(this.#disk);
    this.member.applyInMemory();
  }

  async #stop(): Promise<void> {
    const { member } = this;
    this.#member = undefined;
    await member.close();
  }

  async #restart(): Promise<void> {
    await this.#stop();
    await this.#start();
  }

  #append(step: { readonly hardState?: HardState; readonly entries?: readonly Entry[] }): void {
    const { hardState, entries = [] } = step;
    const { last } = this.durability;
    // New entries replace the old ones from their index on. `last.entries[0]` is at floor + 1.
    const first = entries[0];
    const kept =
      first === undefined ? last.entries : last.entries.slice(0, first.logIndex - last.floor - 1);
    const entryTexts = [...kept, ...entries.map(entryText)];
    this.durability.beginWrite({ ...last, ...hardState, entries: entryTexts });
    this.member.append({ hardState, entries });
    this.durability.markDurable();
  }

  /** Commits up to the log index `commit`. With `sync`, also syncs the state store. */
  async #commitAndApply(commit: number, options: { readonly sync: boolean }): Promise<void> {
    const term = termAt(commit);
    if (this.durability.last.commit < commit)
      this.#append({ hardState: { term, vote: 3, commit } });
    await this.member.applyAndStore(options);
  }

  async #takeSnapshot(): Promise<void> {
    await this.member.takeSnapshot();
    this.durability.snapshotLogIndex = this.member.appliedLogIndex;
  }

  /** Discards the log entries up to and including the index `floor`. */
  #truncatePrefix(floor: number): void {
    const { last } = this.durability;
    this.durability.beginWrite({ ...last, floor, entries: last.entries.slice(floor - last.floor) });
    this.member.truncatePrefix(floor);
    this.durability.markDurable();
  }

  /** Receives a snapshot. After a crash, the recovery may install it, which empties the log. */
  async #receiveSnapshot(logIndex: number): Promise<void> {
    const { last } = this.durability;
    this.durability.beginWrite({ ...last, marker: logIndex, floor: logIndex, entries: [] });
    const bytes = this.#peerSnapshots.get(logIndex);
    await this.member.receiveSnapshot(
      logIndex,
      assertDefined(bytes, "the snapshot file was prepared"),
    );
    this.durability.snapshotLogIndex = logIndex;
  }
}

function committedEntries(first: number, last: number): Entry[] {
  return Array.from({ length: last - first + 1 }, (_, n) => committedEntry(first + n));
}

/** An entry of an old leader, which a committed entry or a snapshot later replaces. */
function uncommittedEntry(logIndex: number): Entry {
  const data = Uint8Array.from(Buffer.from(`lost=${"x".repeat(300)}${logIndex}`));
  return { logIndex, term: termAt(logIndex - 1), kind: "normal", data };
}
