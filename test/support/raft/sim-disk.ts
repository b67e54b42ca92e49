/**
 * The simulated disk of one Raft member (`SimMember`): its hard state, log entries and snapshot.
 * As in etcd, a `Ready` is a batch of changes. Batches are written atomically and in order.
 */
import { assert } from "../../../src/common/base/assert.js";
import type {
  Entry,
  HardState,
  Membership,
  Ready,
  RestoredState,
  SnapshotMeta,
} from "../../../src/master/raft/types.js";

export class SimDisk {
  hardState: HardState = { term: 0, vote: 0, commit: 0 }; // Vote 0 means no vote.
  snapshot: SnapshotMeta;
  /** Log entries. May include some that the snapshot already covers. */
  entries: Entry[] = [];
  /** Commit index at the last sync. A batch that changes only the commit index is not synced. */
  #syncedCommit = 0;

  constructor(membership: Membership) {
    this.snapshot = { logIndex: 0, term: 0, membership };
  }

  get lastLogIndex(): number {
    return Math.max(this.entries.at(-1)?.logIndex ?? 0, this.snapshot.logIndex);
  }

  /** A snapshot in the batch replaces the log. Entries overwrite the log from their first index. */
  write(batch: Ready): void {
    if (batch.snapshot !== undefined) {
      this.snapshot = batch.snapshot;
      this.entries = [];
    }
    const firstNew = batch.entries[0];
    if (firstNew !== undefined) {
      assert(firstNew.logIndex <= this.lastLogIndex + 1, "the disk's log has no gaps");
      this.entries = this.entries.filter(({ logIndex }) => logIndex < firstNew.logIndex);
      this.entries.push(...batch.entries);
    }
    if (batch.hardState !== undefined) this.hardState = batch.hardState;
    if (batch.mustSync) this.#syncedCommit = this.hardState.commit;
    assert(this.hardState.commit <= this.lastLogIndex, "the committed entries are on the disk");
  }

  /** Stores a snapshot that the member took itself, and discards the entries that it covers. */
  storeSnapshot(snapshot: SnapshotMeta): void {
    if (snapshot.logIndex <= this.snapshot.logIndex) return;
    this.snapshot = snapshot;
    this.entries = this.entries.filter(({ logIndex }) => logIndex > snapshot.logIndex);
  }

  /** Returns true if the log has this entry, or if the snapshot covers its index. */
  holds(logIndex: number, term: number): boolean {
    if (logIndex <= this.snapshot.logIndex) return true;
    return this.entries.some((entry) => entry.logIndex === logIndex && entry.term === term);
  }

  /** Reverts the commit index to the last synced one, as a crash may do. */
  loseUnsynced(): void {
    this.hardState = { ...this.hardState, commit: this.#syncedCommit };
  }

  /** Returns the state for a restart. `membership` must be the one at the index `applied`. */
  restore(applied: number, membership: Membership): RestoredState {
    const { hardState, snapshot } = this;
    const entries = this.entries.filter(({ logIndex }) => logIndex > snapshot.logIndex);
    return { hardState, snapshot, entries, applied, membership };
  }
}
