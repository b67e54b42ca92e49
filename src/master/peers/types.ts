/**
 * Interface between the Raft driver and the transport. The transport does not interpret, sort or
 * repeat Raft messages. It may lose any of them; Raft tolerates that.
 */
import type { MemberId, Message, SnapshotMeta } from "../raft/types.js";
import type {
  Incarnation,
  Introduction,
  Lineage,
  MemberOperation,
  MembersDescription,
  PeerAddress,
  Suffrage,
} from "../../common/base/members.js";

export type { Incarnation, Introduction, Lineage, MembersDescription, PeerAddress };

/** The cluster as its founders, the first members, have created it. */
export interface BootstrapRecord {
  readonly clusterUuid: string;
  readonly members: readonly PeerAddress[];
  /**
   * Highest feature version (level of commands and rules) that all founders support. The default is
   * 1.
   */
  readonly featureVersion?: number | undefined;
  /** Absent if the cluster was never revived or restored. */
  readonly incarnation?: Incarnation | undefined;
  /**
   * Term of the cluster when this member was added, which shows the incarnation of a member with an
   * empty log. It is not sent to peers.
   */
  readonly joinTerm?: number | undefined;
}

/** The Raft state on the disk of a member. */
export interface DurablePosition {
  readonly term: number;
  readonly vote: MemberId;
  /** Index of the last entry. */
  readonly logIndex: number;
  /** Term of the last entry. */
  readonly logTerm: number;
  readonly commitLogIndex: number;
}

/** The part of a hello that describes the data of the sender. Older releases omit it. */
export interface DataFacts {
  readonly lineage?: Lineage | undefined;
  /** Position that the sender found on its disk when it started. */
  readonly startPosition?: DurablePosition | undefined;
}

export interface PeerSet {
  readonly members: readonly PeerAddress[];
  /** IDs of removed members, in ascending order. They cannot connect. */
  readonly removed: readonly MemberId[];
}

export interface ClusterPeers extends PeerSet {
  readonly clusterUuid: string;
}

export interface CurrentMember extends PeerAddress {
  readonly suffrage: Suffrage;
}

/** Response to a probe, which masters use to find each other and to form or join a cluster. */
export interface PeerProbeResponse {
  /** Random for each process, so that a master notices when it has probed its own address. */
  readonly nonce: number;
  readonly memberId: MemberId;
  readonly nodeId: string;
  /** Configured peer addresses, sorted. */
  readonly peers: readonly string[];
  /** Undefined if the member was never in a cluster. */
  readonly bootstrapRecord: BootstrapRecord | undefined;
  /** True if the member waits to be added to an existing cluster. */
  readonly joining: boolean;
  /** Previous identity of this master, which the new `memberId` replaces. */
  readonly replaces: Replacement | undefined;
  /** Members in the applied membership. Empty until the member takes part in the cluster. */
  readonly members: readonly CurrentMember[];
  /** IDs of the members that the applied log entries have removed. */
  readonly removed: readonly MemberId[];
  /**
   * Epoch (a number that increases with each new leader) in which the member leads, or 0 if it is
   * not the leader.
   */
  readonly leaderEpoch: number;
  /** UUID of the configured cluster. If undefined, the member may join any cluster. */
  readonly wantedClusterUuid: string | undefined;
  /** Highest feature version that the member supports. The default is 1. */
  readonly featureVersion?: number;
  /**
   * True if the member has founded an empty cluster alone, and would leave that cluster if other
   * founders invite it.
   */
  readonly leavesIfInvited: boolean;
  /** UUID of a cluster that has recently probed this member while this member had no cluster. */
  readonly probedBy?: string | undefined;
  readonly zone?: string | undefined;
  /**
   * True if the cluster lets a master that returns with an empty disk replace its previous identity
   * automatically.
   */
  readonly takesEmptyDisks?: boolean;
  readonly lineage?: Lineage | undefined;
}

export interface KnownCluster {
  readonly clusterUuid: string;
  readonly addresses: readonly string[];
}

export interface ProbeNotice {
  /**
   * Addresses of masters that are founding a cluster and invite the receiver of the probe to leave
   * its one-member cluster.
   */
  readonly founders?: readonly string[];
  /** Cluster of the sender. A receiver without a cluster must not found a second one. */
  readonly cluster?: KnownCluster;
  /** Absent if the sender does not know its cluster. */
  readonly sender?: Introduction | undefined;
  /** A master of a newer incarnation than that of the sender. */
  readonly newer?: Introduction | undefined;
  /**
   * True if only a master from before a revival or restore has used the address. Any program may
   * use it now, so problems with TLS are not reported. This field is not sent.
   */
  readonly isFormerAddress?: boolean;
}

export interface Replacement {
  readonly memberId: MemberId;
  readonly reason: string;
}

export interface PeerBoot {
  /** Number of starts with this data directory. 0 means that starts are not counted. */
  readonly count: number;
  /**
   * Random numbers of this start and of recent starts, newest first, by which peers detect an old
   * copy of the data directory.
   */
  readonly nonces: readonly number[];
}

export const refusalCodes = [
  "noCluster",
  "otherCluster",
  /**
   * The receiver is not the member that the hello, the first message on a connection, is meant for.
   */
  "wrongReceiver",
  /**
   * The sender is not a member, and the receiver is already connected to too many unknown members.
   */
  "unknown",
  "removed",
  /** The data directory of the sender is older than the one that the receiver knows. */
  "bootRegress",
  /** The release of the sender does not support the feature version of the cluster. */
  "outdated",
  /** The data of the sender is from before a revival or a restore. */
  "superseded",
  "malformed",
] as const;

export type RefusalCode = (typeof refusalCodes)[number];

export interface Refusal {
  readonly code: RefusalCode;
  readonly text: string;
  /** With the code `superseded`, a master of the newer incarnation. */
  readonly newer?: Introduction | undefined;
}

/**
 * The log position, state hash and disk status of a member. Each member sends it to all peers
 * regularly.
 */
export interface StateReport {
  readonly term: number;
  readonly lastLogIndex: number;
  readonly commitLogIndex: number;
  readonly appliedLogIndex: number;
  /** Hash of the cluster state at `hashLogIndex`. */
  readonly stateHash: string;
  /**
   * Log index at which the members compare their hashes: the last one that the leader has
   * announced, if this member has applied it.
   */
  readonly hashLogIndex: number;
  readonly diskLow: boolean;
  /** True if the disk is so full that the member accepts no entries. */
  readonly diskCritical: boolean;
  readonly bootCount: number;
  /** Older releases omit it. */
  readonly durable?: DurablePosition | undefined;
}

export type MemberRequest =
  | { readonly kind: "list" }
  /** `origin` identifies the caller for the audit log. */
  | (MemberChangeRequest & { readonly origin?: string });

type MemberChangeRequest =
  | MemberOperation
  /**
   * Replaces `memberId` with `newMemberId`, the identity that the same master has taken because its
   * data directory is not trusted.
   */
  | {
      readonly kind: "rejoin";
      readonly memberId: MemberId;
      readonly newMemberId: MemberId;
      readonly nodeId: string;
      readonly peerAddress: string;
      readonly reason: string;
    };

export interface AdministerCall {
  readonly clusterUuid: string;
  readonly request: MemberRequest;
  readonly budgetMs: number;
}

export interface Rejection {
  readonly accepted: false;
  /** An error code of MasterError. */
  readonly code: string;
  readonly message: string;
}

export type AdministerResult =
  | { readonly accepted: true; readonly memberId: MemberId; readonly after: MembersDescription }
  | Rejection;

/** Identifies a proposal, so that its sender recognizes the entry when it is applied. */
export interface ProposalTag {
  readonly member: MemberId;
  /** Random number that is new for each process of the member. */
  readonly boot: number;
  readonly sequence: number;
}

/** A proposal for the leader of `epoch`, a number that increases with each new leader. */
export interface ForwardRequest {
  readonly from: MemberId;
  readonly epoch: number;
  readonly command: Uint8Array;
  readonly tag: ProposalTag;
  readonly origin: string;
}

/** `accepted` means that the leader has appended the proposal. */
export type ForwardResult = { readonly accepted: true } | Rejection;

export interface PeerFacts {
  readonly nodeId: string;
  /** Address of the MasterService, as `host:port`. */
  readonly grpcAddress: string;
  /**
   * Highest feature version that the peer supports. Undefined while it is not connected, because it
   * may restart with another release.
   */
  readonly featureVersion: number | undefined;
  /** Address of port 9300, as `host:port`. */
  readonly peerAddress: string;
  /** Software version. */
  readonly release?: string | undefined;
  readonly zone?: string | undefined;
}

export interface PeerHello extends PeerFacts, DataFacts {
  readonly clusterUuid: string;
  readonly memberId: MemberId;
  /** Member that the sender expects at the address. */
  readonly to: MemberId;
  /** Source address of the hello, with the port of `peerAddress`. Empty if unknown. */
  readonly seenAddress: string;
  readonly boot: PeerBoot;
  readonly featureVersion: number;
}

export type AdmittedHello = Pick<
  PeerHello,
  "memberId" | "boot" | "featureVersion" | "startPosition"
>;

export interface PeerHandlers {
  /** Must not throw or block. */
  onMessages(messages: readonly Message[]): void;
  onForward(request: ForwardRequest): Promise<ForwardResult>;
  describe(): PeerProbeResponse;
  /**
   * Called when masters that are founding a cluster list this member as a peer, and invite it to
   * leave its one-member cluster and join theirs.
   */
  onInvited(founders: readonly string[]): void;
  onProbedBy(cluster: KnownCluster): void;
  /** Called for each hello that this member sends. */
  describeData(): DataFacts;
  /**
   * Called for the sender of a hello or a probe. Returns a master of a newer incarnation if the
   * sender is superseded.
   */
  meet(sender: Introduction): Introduction | undefined;
  /** Called for the hello of a removed member whose release does not know incarnations. */
  onRemovedWithoutLineage(hello: PeerHello): void;
  /** Called if a probe or a rejection names a master of a newer incarnation. */
  onNewerIncarnation(master: Introduction): void;
  /** Undefined if the snapshot no longer exists. */
  openSnapshot(snapshot: SnapshotId): AsyncIterable<Uint8Array> | undefined;
  /** A message to `member` was dropped, because the peer is slow or not connected. */
  onUnreachable(member: MemberId): void;
  /** The connection to `member` has broken, and could not be opened again immediately. */
  onPeerLost(member: MemberId): void;
  /** Called for a hello from a member that was not removed. Returns a code to reject it. */
  admit(hello: AdmittedHello): RefusalCode | undefined;
  /**
   * `address` is the one that was called. It differs from the recorded one if `member` has moved.
   */
  onRefused(member: MemberId, code: RefusalCode, address: string): void;
  onReport(member: MemberId, report: StateReport): void;
  /** Resolves with the code `not_leader` if this member is not the leader. */
  onAdminister(call: AdministerCall): Promise<AdministerResult>;
}

export type SnapshotId = Pick<SnapshotMeta, "logIndex" | "term">;

export interface TransportStats {
  readonly droppedMessages: number;
  readonly connectedPeers: number;
  readonly directPeers?: number;
}

export interface Transport {
  listen(): Promise<number>;
  /** Sets the cluster and connects to its members. */
  join(cluster: ClusterPeers): void;
  /** Call it only after {@link join}. */
  setPeers(peers: PeerSet): void;
  /**
   * Drops messages to unknown, disconnected or slow peers, and counts the dropped messages to known
   * peers.
   */
  send(messages: readonly Message[]): void;
  sendReport(report: StateReport): void;
  forward(to: MemberId, request: ForwardRequest, timeoutMs: number): Promise<ForwardResult>;
  /** @throws MasterError `leader_lost` if the result is unknown. */
  administer(address: string, call: AdministerCall): Promise<AdministerResult>;
  probe(address: string, timeoutMs: number, notice?: ProbeNotice): Promise<PeerProbeResponse>;
  fetchSnapshot(from: MemberId, snapshot: SnapshotId): AsyncIterable<Uint8Array>;
  /** Returns undefined for a peer from which this process has not accepted a hello. */
  factsOf(member: MemberId): PeerFacts | undefined;
  connectedAt(member: MemberId): string | undefined;
  /** Connects to a member of this cluster that has responded to a probe. */
  onFound(peer: PeerAddress): void;
  stats(): TransportStats;
  close(): Promise<void>;
}
