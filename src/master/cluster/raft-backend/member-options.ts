/** Options and dependencies of `RaftMember` (raft-member.ts), and the status that it reports. */
import type { SelfCheckStats } from "../member.js";
import type { Disk } from "../../storage/disk.js";
import type { OpenKeyValue } from "../../../common/host/key-value.js";
import type { ProcessLock } from "../../../common/host/process-lock.js";
import type { WalOptions } from "../../storage/wal/engine.js";
import type { OpenedWal, WalStats } from "../../storage/wal/wal.js";
import type { GrpcTransportDeps, GrpcTransportOptions } from "../../peers/transport.js";
import type { PeerAddress, PeerHandlers, Transport } from "../../peers/types.js";
import type { ClusterState } from "../../../common/model/model.js";
import type { MachineState } from "../machine/machine.js";
import type { MemberDeps } from "../machine/member-deps.js";
import type { OnWriteStage } from "./replica/write-timer.js";

/**
 * A snapshot is due once the log has grown by `entriesCount` entries or by `logBytes` since the
 * last snapshot, but only if the new entries together are at least as large as the last snapshot.
 */
export interface SnapshotPolicy {
  readonly entriesCount: number;
  readonly logBytes: number;
  /**
   * Number of entries up to the position of a snapshot that stay in memory after compaction
   * (default: `compactionTrailingEntries`).
   */
  readonly trailingEntries?: number;
}

/**
 * Addresses are host:port. `diskLowBytes` and `snapshot` may change while the member runs, so they
 * are read at each use.
 */
export interface MemberOptions {
  readonly nodeId: string;
  readonly dataDir: string;
  readonly listenAddress: string;
  readonly peerAddress: string;
  readonly grpcAddress: string;
  /** Configured peer addresses, or empty for a cluster of one. */
  readonly peers: readonly string[];
  /** UUID of the only cluster that this member may belong to, if configured. */
  readonly clusterUuid: string | undefined;
  /** If true, a member with an empty data directory waits until the cluster of `peers` adds it. */
  readonly join: boolean;
  /**
   * If this and `join` are true, the member requests to be added as a spare (a standby learner).
   */
  readonly joinsAsSpare?: boolean;
  readonly tickMs: number;
  readonly electionTimeoutTicks: number;
  /** If true, the timeout adapts: see replica/silence-watch.ts and replica/election-pace.ts. */
  readonly adaptsElectionTimeout?: boolean;
  readonly appendEntriesCountMax: number;
  readonly walSegmentBytes: number;
  readonly snapshot: SnapshotPolicy;
  /** Free disk space below which the disk counts as nearly full. */
  readonly diskLowBytes: number;
  readonly zone?: string | undefined;
  readonly release?: string;
  /**
   * Overrides the newest feature version (a number that enables new commands and fields) that this
   * member reports as supported.
   */
  readonly featureVersion?: number;
  /** Overrides the number of characters that are hashed, or written to the state store, at once. */
  readonly sliceLength?: number | undefined;
}

export interface OpenDeps extends MemberDeps {
  readonly disk: Disk;
  /** Returns a random positive safe integer. */
  readonly newId: () => number;
  readonly newClusterUuid: () => string;
  /** Asked before this member founds a cluster. It waits while there is a reason. */
  readonly whyNotFound?: () => Promise<string | undefined>;
  /**
   * Called if the data turns out to be damaged, to stop routing requests to this member;
   * {@link onFatal} follows.
   */
  readonly onQuarantine?: () => void;
  /**
   * Called if other masters invite this member to form a cluster with them. The callback must
   * reopen the member with `founders` as its peers. If absent, the member stays in its cluster of
   * one.
   */
  readonly onInvited?: (founders: readonly string[]) => void;
  readonly onWriteStage?: OnWriteStage;
  /**
   * Keeps a copy of a cluster that runs on the Kubernetes API, and takes the cluster over when it
   * moves to Raft. If absent, the member searches for a Raft cluster.
   */
  readonly takeOver?: (
    self: PeerAddress,
    waiting: Waiting & { readonly copy: FollowedCluster },
  ) => Promise<TakenOver>;
  /**
   * Compares the state after `cluster revive` or `backup restore` with the shard copies on the data
   * nodes. Returns the corrected state and the epoch (Raft term), which is higher if the data nodes
   * have followed a leader that this state does not know. If absent, the state is used unchanged.
   */
  readonly compareWithDataNodes?: (
    cluster: ClusterState,
    leader: { readonly epoch: number },
    waiting: Waiting & { readonly lostNodeIds?: readonly string[] | undefined },
  ) => Promise<{ readonly cluster: ClusterState; readonly epoch: number }>;
  /** If absent, the transport resolves names. */
  readonly resolveHost?: (name: string) => Promise<readonly string[]>;
  /** Defaults to the log on the local disk. */
  readonly openWal?: (options: WalOptions) => Promise<OpenedWal>;
  /** Defaults to LevelDB. */
  readonly openKeyValue?: OpenKeyValue;
  /** Defaults to a lock in a separate LevelDB directory. */
  readonly acquireLock?: (lockDirectory: string) => Promise<ProcessLock>;
  /** If absent, connections between members use plain text. */
  readonly security?: GrpcTransportDeps["security"];
  /** Defaults to gRPC. */
  readonly createTransport?: (options: GrpcTransportOptions, handlers: PeerHandlers) => Transport;
}

/**
 * Passed to a step of the startup that can wait for a long time: `onWait` reports the reason to
 * operators, and `signal` cancels the step.
 */
export interface Waiting {
  readonly onWait: (why: string) => void;
  readonly signal: AbortSignal;
}

/**
 * This member's local copy of a cluster that runs on the Kubernetes API. The copy applies the log
 * of that cluster until this member takes the cluster over (takeover.ts).
 */
export interface FollowedCluster {
  /**
   * Starts the copy from this state, and discards any earlier copy. Resolves when the state is on
   * disk.
   */
  begin(state: MachineState): Promise<void>;
  follow(data: Uint8Array, epoch: number): void;
}

export interface TakenOver {
  readonly state: MachineState;
  /** Monotonic time at which this member learned of the move. */
  readonly sinceMs: number;
  /** Called once the data directory has the whole cluster. */
  readonly onDurable?: () => void;
}

/** The part of {@link MemberStatus} that is fast to read. */
export interface MemberPosition {
  readonly memberId: number;
  readonly role: string;
  readonly term: number;
  readonly commitLogIndex: number;
  readonly appliedLogIndex: number;
  readonly lastLogIndex: number;
  /** Computed when it is read, which can take long before `hashed` resolves. */
  readonly stateHash: string;
  readonly hashed?: () => Promise<void>;
}

export interface MemberStatus extends MemberPosition {
  readonly votersCount: number;
  readonly selfCheck: SelfCheckStats;
  readonly connectedPeers: number;
  readonly droppedMessages: number;
  readonly wal: WalStats;
}
