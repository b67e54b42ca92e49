/** Types of the write-ahead log. For the log, an entry is a position, a term and opaque bytes. */
import type { Entry, HardState, MemberId } from "../../raft/types.js";

/** Owner of a log, which each segment (log file) records, so that foreign segments are rejected. */
export interface WalIdentity {
  readonly memberId: MemberId;
  /** The log is created after the cluster UUID is known. */
  readonly clusterUuid: string;
}

export interface LogMarker {
  readonly logIndex: number;
  readonly term: number;
}

/**
 * The argument of one call of `Wal.append`. It differs from a batch on disk (batch.ts), which is
 * one synced write and can contain several appends.
 */
export interface WalBatch {
  /**
   * Increasing number from the caller. `Wal.onDurable` reports it when this append and all earlier
   * ones are durable.
   */
  readonly seq: number;
  readonly hardState?: HardState | undefined;
  /**
   * Consecutive entries, which replace all existing entries from the position of the first one on.
   */
  readonly entries: readonly Entry[];
  /**
   * A received snapshot that replaces all entries. Its file must already be durable. After a
   * snapshot of this member's own state, call `truncatePrefix` instead.
   */
  readonly snapshot?: LogMarker | undefined;
}

export interface WalState {
  readonly hardState: HardState;
  /** The last installed snapshot, or position 0. */
  readonly marker: LogMarker;
  /**
   * The floor: entries up to this position are covered by a snapshot, and may have been deleted.
   */
  readonly floorLogIndex: number;
  /** Position of the last entry or of the last installed snapshot, whichever is higher. */
  readonly lastLogIndex: number;
}

export interface SegmentHeader {
  readonly sequence: number;
  /** Size of the file, which does not change. */
  readonly byteLength: number;
  readonly memberId: number;
  /** Digest of the cluster UUID, in hexadecimal digits. */
  readonly clusterHash: string;
  readonly batchNo: number;
  /** Chained checksum (see batch.ts) of the batch before `batchNo`, this segment's first batch. */
  readonly prevChain: number;
  readonly state: WalState;
}

/** A position that was durable in the log, according to another file. */
export interface LogWitness {
  /** Name of that other file in messages for operators, such as "the state store". */
  readonly source: string;
  readonly logIndex: number;
}

export type WalFinding =
  | { readonly kind: "created" }
  | { readonly kind: "clean" }
  | {
      readonly kind: "torn";
      readonly file: string;
      /** Start of the incomplete batch, which recovery has cut off and saved in the file `copy`. */
      readonly offset: number;
      readonly bytes: number;
      readonly copy: string;
    };

export interface RecoveredLog {
  readonly hardState: HardState;
  readonly marker: LogMarker;
  /** The log is truncated up to here, so the member needs a snapshot at this position or later. */
  readonly floorLogIndex: number;
  readonly lastLogIndex: number;
  /** Consecutive, from `floorLogIndex + 1` to `lastLogIndex`. */
  readonly entries: readonly Entry[];
  readonly finding: WalFinding;
  readonly segmentCount: number;
}

export const emptyWalState: WalState = {
  hardState: { term: 0, vote: 0, commit: 0 },
  marker: { logIndex: 0, term: 0 },
  floorLogIndex: 0,
  lastLogIndex: 0,
};
