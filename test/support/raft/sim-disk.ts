/**
 * The disk of a `SimMember`, with the content of its write-ahead log and snapshot store. Each batch
 * (`Ready`, as in etcd) is written atomically and in order. A crash loses the unwritten batches.
 */
import { assert } from "../../../src/base/assert.js";
import type {
  Entry,
  HardState,
  Membership,
  Ready,
  RestoredState,
  SnapshotMeta,
} from "../../../src/raft/types.js";

export class SimDisk {
  hardState: HardState = { term: 0, vote: 0, commit: 0 };
  snapshot: SnapshotMeta;
  /** Log entries. May include some that the snapshot already covers. */
  entries: Entry[] = [];
  /** Commit index of the last synced batch. A crash may lose any higher commit index. */
  #syncedCommit = 0;

  constructor(membership: Membership) {
    this.snapshot = { logIndex: 0, term: 0, membership };
  }

  get lastLogIndex(): number {
    return Math.max(this.entries.at(-1)?.logIndex ?? 0, this.snapshot.logIndex);
  }

  write(batch: Ready): void {
    if (batch.snapshot !== undefined) {
      this.snapshot = batch.snapshot;
      this.entries = [];
    }
    const first = batch.entries[0];
    if (first !== undefined) {
      assert(first.logIndex <= this.lastLogIndex + 1, "the disk's log has no gaps");
      this.entries = this.entries.filter(({ logIndex }) => logIndex < first.logIndex);
      this.entries.push(...batch.entries);
    }
    if (batch.hardState !== undefined) this.hardState = batch.hardState;
    if (batch.mustSync) this.#syncedCommit = this.hardState.commit;
    assert(this.hardState.commit <= this.lastLogIndex, "what is committed is on the disk");
  }

  /** Stores a snapshot that the member took itself, and discards the entries that it covers. */
  storeSnapshot(snapshot: SnapshotMeta): void {
    if (snapshot.logIndex <= this.snapshot.logIndex) return;
    this.snapshot = snapshot;
    this.entries = this.entries.filter(({ logIndex }) => logIndex > snapshot.logIndex);
  }

  /** Returns true if the entry (`logIndex`, `term`) would survive a crash now. */
  holds(logIndex: number, term: number): boolean {
    if (logIndex <= this.snapshot.logIndex) return true;
    return this.entries.some((entry) => entry.logIndex === logIndex && entry.term === term);
  }

  /** Reverts the commit index to the last synced one, as a crash may do. */
  loseUnsynced(): void {
    this.hardState = { ...this.hardState, commit: this.#syncedCommit };
  }

  /** Returns the state from which a core starts. `membership` is the one at the index `applied`. */
  restore(applied: number, membership: Membership): RestoredState {
    const { hardState, snapshot } = this;
    const entries = this.entries.filter(({ logIndex }) => logIndex > snapshot.logIndex);
    return { hardState, snapshot, entries, applied, membership };
  }
}
