/**
 * The interface {@link ClusterMember}, through which the daemon runs a master on Raft or on the
 * Kubernetes API. It includes the operations for administrators: membership, upgrades, moves
 * between the two backends, backups and repair of the log. Unless a method says otherwise, every
 * member accepts them and finds the leader itself.
 */
import type { Backend } from "../../common/model/model.js";
import type { MemberOperation, MembersDescription, MemberView } from "../../common/base/members.js";
import type { CallOptions, ControlPlane } from "./control-plane.js";

export type { MemberOperation, MemberView };

/** Lowest ID of a placeholder ({@link isPlaceholderId}). Real members have lower, random IDs. */
export const placeholderIdMin: number = 2 ** 48;

/** Prefix of {@link ClusterMember.waitsBecause} while a master has no cluster. */
export const noClusterYetPrefix = "this member is in no cluster yet: ";

/**
 * True for the placeholder that a restored cluster keeps for a former member. A master with the
 * same node ID and an empty disk replaces the placeholder.
 */
export function isPlaceholderId(memberId: number): boolean {
  return memberId >= placeholderIdMin;
}

/** Reason for replacing a member that starts with an empty disk under its old name and address. */
export const emptyDiskReason = "empty-disk";

/**
 * True if a master has taken a new identity for this reason (storage/set-aside.ts) to rejoin a
 * revived or restored cluster.
 */
export function followsRestart(reason: string): boolean {
  return ["revival", "restore", "superseded"].includes(reason);
}

/** A master with an empty disk that waits to replace its previous identity. */
export interface WaitingMaster {
  readonly nodeId: string;
  /** Wall-clock time at which this leader first saw it. */
  readonly sinceMs: number;
  /** Wall-clock time of the replacement, or undefined if only an operator can replace it. */
  readonly untilMs: number | undefined;
}

/** The members as the leader sees them, or as one member does (see `seenBy`). */
export interface MembersView extends MembersDescription {
  /** Known to the leader only. */
  readonly waitingMasters?: readonly WaitingMaster[];
  /** Node ID of the member whose view this is. Absent in the view of the leader. */
  readonly seenBy?: string;
  /** Backend that stores the cluster state. Absent for Raft. */
  readonly backend?: Backend;
}

export interface AdministerOptions extends CallOptions {
  /** Requester to record in the log, usually the address of the caller. */
  readonly origin?: string;
}

export interface MemberOutcome {
  /** The member that was changed. For `add` and `replace`, the new member. */
  readonly memberId: number;
  readonly after: MembersView;
}

export interface MemberAdmin {
  /** @throws MasterError `no_leader`, `deadline`, `stopping`. */
  members(options: CallOptions): Promise<MembersView>;
  /**
   * Returns the members as this member knows them, even without a leader. Undefined if this member
   * has no cluster or its data is not trusted.
   */
  known(): MembersView | undefined;
  /**
   * Runs one operation and waits until it is in effect. `add` of a voter and `replace` return once
   * the new member is a learner. Its promotion follows automatically, even under another leader,
   * and shows in {@link members}.
   *
   * @throws MasterError `invalid_argument` (no such address, or a duplicate member),
   *   `node_not_found` (no such member), `wrong_state` (no reachable quorum would remain, a learner
   *   lags, or another change is running; the message has the numbers), `no_leader`, `leader_lost`,
   *   `deadline`.
   */
  administer(operation: MemberOperation, options: AdministerOptions): Promise<MemberOutcome>;
}

export interface UpgradeObstacle {
  readonly nodeId: string;
  /** Newest feature version that its release supports, or undefined if it is not connected. */
  readonly knows: number | undefined;
}

/**
 * The active feature version of the cluster, and the newest one that it could use. A feature
 * version enables new commands and fields, which state/versions.ts lists.
 */
export interface UpgradeView {
  readonly featureVersion: number;
  /** Newest version that any member supports. */
  readonly newest: number;
  /** Members that do not support `newest`. Empty if it is active or can be activated. */
  readonly waitsFor: readonly UpgradeObstacle[];
}

export function upgradeProblem(
  featureVersion: number,
  waitsFor: readonly UpgradeObstacle[],
): string {
  const reasons = waitsFor.map(({ nodeId, knows }) =>
    knows === undefined
      ? `${nodeId} is not connected`
      : `${nodeId} supports up to ${String(knows)}`,
  );
  return `cannot activate feature version ${String(featureVersion)}: ${reasons.join("; ")}`;
}

export interface UpgradeAdmin {
  /** Returns the feature versions as this member knows them, or undefined if it has no cluster. */
  upgrade(): UpgradeView | undefined;
  /**
   * Activates the newest feature version, unless it is active already.
   *
   * @throws MasterError `wrong_state` with each member that does not support it or is not
   *   connected; otherwise the errors of `propose`.
   */
  finishUpgrade(options: AdministerOptions): Promise<UpgradeView>;
}

export interface RewrittenLog {
  /** Position of the last entry of the rewritten log. */
  readonly position: number;
  /** Version of the state at the start of the rewritten log. */
  readonly version: number;
}

export interface RepairOptions extends AdministerOptions {
  /** True = continue even if acknowledged changes may be lost. */
  readonly acceptsDataLoss?: boolean;
}

/** Repairs the log in the Kubernetes API, where users can delete its objects. */
export interface LogAdmin {
  /**
   * Rewrites the log from the state that this member has applied. The other members follow
   * automatically.
   *
   * @throws MasterError `wrong_state` if the log is intact, if another member (named in the
   *   message) has applied more of it, or if changes would be lost; `no_leader` or
   *   `version_conflict` if a retry can succeed.
   */
  rewriteLog(options: RepairOptions): Promise<RewrittenLog>;
}

export interface MoveView {
  /** Backend that stores the cluster state, as far as this member knows. */
  readonly backend: Backend;
  /** True once the cluster has a leader on the new backend. */
  readonly isDone: boolean;
  readonly text: string;
  /** Identifies a move that has not ended. Absent if an older release began it. */
  readonly moveId?: number;
}

export interface MoveOptions extends AdministerOptions {
  /** ID of the move whose progress to return. With an ID, the call never starts a move. */
  readonly moveId?: number | undefined;
  /** True = start a move to Raft only if a Raft master is ready to take over. */
  readonly waitsForMaster?: boolean;
}

export interface MoveAdmin {
  /** True from the request of a move until it is cancelled or the new backend has a leader. */
  readonly isMoving: boolean;
  /**
   * Reason and remedy if the move cannot continue without an operator. Known to the leader only.
   */
  readonly blockedBecause?: string | undefined;
  /**
   * Starts a move, or returns its progress. Call it again until the move has finished.
   *
   * @throws MasterError `not_leader` if only another member can do it; `wrong_state` if the cluster
   *   cannot move, or has already moved away from this member.
   */
  move(to: Backend, options: MoveOptions): Promise<MoveView>;
  /**
   * Cancels a move: the cluster stays on the backend of this member. Only a result with `isDone`
   * confirms that. After any other result or a timeout, the cancellation may still take effect.
   *
   * @throws MasterError `wrong_state` if the cluster has, or may have, a leader on the new backend.
   */
  cancel(options: RepairOptions): Promise<MoveView>;
}

export interface BackupPiece {
  readonly bytes: Uint8Array;
  readonly itemsCount: number;
}

export interface RunningBackup {
  readonly clusterUuid: string;
  readonly clusterName: string;
  readonly version: number;
  readonly takenAtMs: number;
  /** Approximate number of records. */
  readonly itemsCount: number;
  /** Pieces of the file, each encoded on demand in about 2 ms. */
  readonly pieces: Iterable<BackupPiece>;
}

export interface BackupAdmin {
  /**
   * Starts a backup of the newest version. The state stays in memory while the backup is
   * referenced.
   *
   * @throws MasterError like a linearizable read.
   */
  backup(options: CallOptions): Promise<RunningBackup>;
}

/** This process as a member of its cluster, on Raft or on the Kubernetes API. */
export interface ClusterMember {
  readonly controlPlane: ControlPlane;
  readonly admin: MemberAdmin;
  readonly upgrade: UpgradeAdmin;
  readonly backups: BackupAdmin;
  /** Present only if the log is in the Kubernetes API. On Raft, each member has its own log. */
  readonly log?: LogAdmin;
  /** Empty until it is known. */
  readonly clusterUuid: string;
  /** Feature version (see {@link UpgradeView}) with which a new cluster starts. */
  readonly foundingFeatureVersion: number;
  /**
   * Reason why this member cannot serve requests, or undefined while it serves or starts normally.
   */
  readonly waitsBecause: string | undefined;
  /** Opens the Raft port, if there is one. */
  listen(): Promise<void>;
  /**
   * Finds the cluster, restores the applied state and starts to serve.
   *
   * @throws FatalError with the exit code for wrong configuration or data.
   */
  join(): Promise<void>;
  /**
   * If this member is the leader, transfers leadership and waits for the new leader, at most
   * `waitMs`.
   */
  handOver(waitMs: number): Promise<void>;
  /** Rejects all waiting and new calls during a shutdown, while responses can still be sent. */
  endCalls(): void;
  close(): Promise<void>;
}

export interface MemberLag {
  readonly memberId: number;
  readonly entriesCount: number;
  /** Time since the member last had all entries. */
  readonly seconds: number;
}

/** A master with data from before the last revival or restore. */
export interface OldMaster {
  readonly nodeId: string;
  /** host:port of its Raft port. */
  readonly address: string;
  /** True if the cluster has kept a place for it, which it takes automatically. */
  readonly rejoins: boolean;
}

/**
 * Results of the checks that a member of a Raft cluster runs on its disk, its state and its peers.
 */
export interface SelfCheckStats {
  /** Free space of the data directory, or undefined if unknown. */
  readonly diskFreeBytes: number | undefined;
  readonly diskLow: boolean;
  readonly diskCritical: boolean;
  /**
   * True if the member cannot apply new entries because its disk is full. It serves only local
   * reads.
   */
  readonly fallsBehind: boolean;
  readonly droppedAppendsCount: number;
  readonly differingMembersCount: number;
  /** Empty unless this member is the leader. */
  readonly lags: readonly MemberLag[];
  readonly oldMasters?: readonly OldMaster[];
}

/** Outcomes of writes to the log in the Kubernetes API. */
export interface WriteStats {
  readonly writtenCount: number;
  /** Writes to a log position that another master had already written. */
  readonly takenCount: number;
  readonly refusedCount: number;
  /** Writes without a response. */
  readonly unknownCount: number;
  /** Includes snapshots. */
  readonly writtenBytes: number;
}
