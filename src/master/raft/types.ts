/**
 * The interface between the Raft core (node.ts) and the driver that does its I/O
 * (cluster/raft-backend/replica/driver.ts): messages, outputs ({@link Ready}), options and views. The kinds
 * of messages match those of etcd/raft, so that its test suites can run on this core, and names
 * such as MsgApp are etcd's.
 *
 * `logIndex` is a position in the log. The first entry has position 1, and 0 means before the first
 * entry.
 */
import type { Random } from "../../common/base/random.js";

/** ID of a member: a random positive integer, chosen when its disk is formatted. */
export type MemberId = number;

/** No member, no vote, or no leader. */
export const noMember: MemberId = 0;

/** The core does not read the payload of `normal` entries. */
export type EntryKind = "normal" | "membership";

export interface Entry {
  readonly logIndex: number;
  readonly term: number;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/** State that must be durable before dependent messages are sent. */
export interface HardState {
  readonly term: number;
  /** The member that got this member's vote in `term`. */
  readonly vote: MemberId;
  /** Highest known committed position. After a crash, it can be lower than before. */
  readonly commit: number;
}

/** A Raft configuration, like etcd's ConfState, with all lists sorted by ID. */
export interface Membership {
  readonly voters: readonly MemberId[];
  /** The outgoing half of a joint configuration, or empty. */
  readonly votersOutgoing: readonly MemberId[];
  readonly learners: readonly MemberId[];
  /** Voters that become learners when the joint configuration ends. */
  readonly learnersNext: readonly MemberId[];
  /** True if the leader leaves the joint configuration automatically. */
  readonly autoLeave: boolean;
}

/** `update` leaves the configuration as it is, for a change that only carries a new `context`. */
export interface MembershipStep {
  readonly kind: "addVoter" | "addLearner" | "remove" | "update";
  readonly member: MemberId;
}

/** A change without steps and with the transition `auto` ends the current joint configuration. */
export interface MembershipChange {
  /**
   * With `auto`, a change of one step needs no joint configuration, and a larger change enters one
   * that the leader leaves automatically. `jointImplicit` always enters such a configuration, and
   * `jointExplicit` enters one that only a later change leaves.
   */
  readonly transition: "auto" | "jointImplicit" | "jointExplicit";
  readonly steps: readonly MembershipStep[];
  /** Data for the driver, such as addresses of new members. The core does not read it. */
  readonly context: Uint8Array;
}

/** Describes a snapshot, whose data only the driver has. */
export interface SnapshotMeta {
  readonly logIndex: number;
  readonly term: number;
  readonly membership: Membership;
}

interface MessageBase {
  readonly from: MemberId;
  readonly to: MemberId;
  /** Term of the sender, or 0 in `readIndex` and `transferLeader`, which followers forward. */
  readonly term: number;
}

/** MsgApp. */
export interface AppendMessage extends MessageBase {
  readonly kind: "append";
  readonly prevLogIndex: number;
  readonly prevLogTerm: number;
  readonly entries: readonly Entry[];
  readonly commit: number;
}
/** MsgAppResp. */
export interface AppendResponseMessage extends MessageBase {
  readonly kind: "appendResponse";
  /**
   * If accepted, the last position at which both logs match. If rejected, `prevLogIndex` of the
   * append.
   */
  readonly logIndex: number;
  readonly reject: boolean;
  /** If rejected, the position that the leader should probe, and the term of the entry there. */
  readonly hintLogIndex: number;
  readonly hintTerm: number;
}
/** MsgVote and MsgPreVote. */
export interface VoteMessage extends MessageBase {
  readonly kind: "vote" | "preVote";
  readonly lastLogIndex: number;
  readonly lastLogTerm: number;
  /**
   * True during a transfer of leadership. Voters then respond even if their current leader is
   * active.
   */
  readonly transfer: boolean;
}
/** MsgVoteResp and MsgPreVoteResp. */
export interface VoteResponseMessage extends MessageBase {
  readonly kind: "voteResponse" | "preVoteResponse";
  readonly reject: boolean;
  /**
   * If rejected, the commit position of the sender, and the term of the entry there. From these
   * fields, the candidate can learn that a membership change in its log is committed. Both fields
   * are omitted or 0 if unknown.
   */
  readonly commit?: number;
  readonly commitTerm?: number;
}
/**
 * MsgHeartbeat and MsgHeartbeatResp. `readRound` is the number of the round of heartbeats that
 * confirms waiting reads (read-index.ts), or 0 if no read is waiting.
 */
export interface HeartbeatMessage extends MessageBase {
  readonly kind: "heartbeat";
  readonly commit: number;
  readonly readRound: number;
}
export interface HeartbeatResponseMessage extends MessageBase {
  readonly kind: "heartbeatResponse";
  readonly readRound: number;
}
/** MsgSnap. The driver receives and verifies the data before it passes on this message. */
export interface SnapshotMessage extends MessageBase {
  readonly kind: "snapshot";
  readonly snapshot: SnapshotMeta;
}
/** MsgReadIndex: a follower requests a log position for a linearizable read from the leader. */
export interface ReadIndexMessage extends MessageBase {
  readonly kind: "readIndex";
  readonly requestId: number;
}
export interface ReadIndexResponseMessage extends MessageBase {
  readonly kind: "readIndexResponse";
  readonly requestId: number;
  readonly logIndex: number;
}
/** MsgTimeoutNow: the leader orders an immediate campaign. */
export interface TimeoutNowMessage extends MessageBase {
  readonly kind: "timeoutNow";
}
/** MsgTransferLeader: requests that `from` becomes leader. Followers forward it. */
export interface TransferLeaderMessage extends MessageBase {
  readonly kind: "transferLeader";
}

export type Message =
  | AppendMessage
  | AppendResponseMessage
  | VoteMessage
  | VoteResponseMessage
  | HeartbeatMessage
  | HeartbeatResponseMessage
  | SnapshotMessage
  | ReadIndexMessage
  | ReadIndexResponseMessage
  | TimeoutNowMessage
  | TransferLeaderMessage;

export type LocalInput =
  /** Start a campaign now (MsgHup). */
  | { readonly kind: "hup" }
  /** The last message to `member` was not delivered (MsgUnreachable). */
  | { readonly kind: "unreachable"; readonly member: MemberId }
  /** Result of the snapshot transfer to `member` (MsgSnapStatus). */
  | { readonly kind: "snapshotStatus"; readonly member: MemberId; readonly failed: boolean }
  /** The leader's followers cannot have responded yet, so its check for a quorum restarts. */
  | { readonly kind: "awaitResponses" }
  /** Stop asking for pre-votes, in favour of another member. */
  | { readonly kind: "withdraw" }
  /** Contact with the leader is lost, so this member may vote at once (MsgForgetLeader). */
  | { readonly kind: "forgetLeader" };

/**
 * The response to {@link RaftNodeApi.readIndex}: the read can run once `logIndex` is applied. The
 * network can repeat responses.
 */
export interface ReadState {
  readonly requestId: number;
  readonly logIndex: number;
}

/** There is no role for learners: they are followers that are listed in `Membership.learners`. */
export type Role = "follower" | "preCandidate" | "candidate" | "leader";

/** State that is not stored on disk. A Ready contains it only if it has changed. */
export interface SoftState {
  readonly role: Role;
  readonly leader: MemberId;
  readonly term: number;
}

export interface RaftEvent {
  /** Stable name, such as `became-leader` or `append-rejected`. */
  readonly event: string;
  readonly fields: Readonly<Record<string, number | string | boolean>>;
}

/**
 * Effects that the driver must carry out:
 *
 * - Send `sendNow`.
 * - Hand `hardState`, `entries` and `snapshot` to the log on disk as one atomic batch, without
 * waiting.
 * - When that batch is durable, send `sendAfterPersist` in order, and call `persisted(mark)`.
 * - Apply `committed`, and then call `applied`.
 */
export interface Ready {
  /** Sequence number, which increases by one with each Ready. */
  readonly mark: number;
  readonly hardState: HardState | undefined;
  /** Entries to write. They replace all stored entries from their first position on. */
  readonly entries: readonly Entry[];
  /**
   * A snapshot to install before `entries`. It replaces the whole log, including later entries,
   * because those entries conflict with the leader's log. Once this batch is durable, the snapshot
   * counts as applied and its membership is in effect.
   */
  readonly snapshot: SnapshotMeta | undefined;
  /** False if the batch needs no fsync, because only `commit` has changed. */
  readonly mustSync: boolean;
  readonly sendNow: readonly Message[];
  readonly sendAfterPersist: readonly Message[];
  /**
   * Entries to apply, which are committed and durable on this member. Each entry is returned once.
   */
  readonly committed: readonly Entry[];
  readonly readStates: readonly ReadState[];
  readonly softState: SoftState | undefined;
  readonly events: readonly RaftEvent[];
}

/** State at the start of a member. `entries` start after `snapshot.logIndex`, without a gap. */
export interface RestoredState {
  readonly hardState: HardState;
  /** The newest snapshot, or position 0 with the founding members. */
  readonly snapshot: SnapshotMeta;
  readonly entries: readonly Entry[];
  /** Applied position of the driver. At least `snapshot.logIndex`. */
  readonly applied: number;
  /** The membership at `applied`. */
  readonly membership: Membership;
}

export interface RaftConfig {
  readonly memberId: MemberId;
  /**
   * A follower that receives nothing from a leader campaigns after a random number of ticks between
   * this value and twice this value.
   */
  readonly electionTimeoutTicks: number;
  readonly heartbeatTicks: number;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  readonly appendEntriesCountMax: number;
  readonly appendBytesMax: number;
  readonly inflightCountMax: number;
  readonly inflightBytesMax: number;
  /** Uncommitted payload bytes beyond which proposals are rejected, or 0 for no limit. */
  readonly uncommittedBytesMax: number;
  /** Maximum number of bytes in one `Ready.committed`, which only a single entry may exceed. */
  readonly committedBytesMax: number;
  readonly random: Random;
}

export type Refusal =
  | "notLeader"
  | "transferring"
  /** Too many bytes are uncommitted or, for `readIndex`, too many reads are waiting. */
  | "uncommittedFull"
  | "changePending"
  /**
   * No membership change is accepted until a new leader has applied the entries of earlier terms.
   */
  | "unapplied"
  | "invalidChange"
  | "noLeader"
  | "unknownMember";

export type ProposeResult =
  | { readonly ok: true; readonly firstLogIndex: number; readonly term: number }
  | { readonly ok: false; readonly reason: Refusal };

export interface ProgressView {
  readonly member: MemberId;
  readonly match: number;
  readonly next: number;
  readonly state: "probe" | "replicate" | "snapshot";
  /** True if nothing is sent until the member responds. */
  readonly paused: boolean;
  /** Position of the snapshot that was offered and is not acknowledged, or 0 if there is none. */
  readonly pendingSnapshotLogIndex: number;
  readonly recentActive: boolean;
  readonly inflightCount: number;
  readonly inflightBytes: number;
  readonly isLearner: boolean;
}

/** The part of a member's state ({@link RaftView}) that is fast to read, from `standing()`. */
export interface RaftPosition {
  readonly memberId: MemberId;
  readonly role: Role;
  readonly term: number;
  readonly commit: number;
  readonly lastLogIndex: number;
}

export interface RaftView extends RaftPosition {
  readonly vote: MemberId;
  readonly leader: MemberId;
  readonly applied: number;
  readonly firstLogIndex: number;
  readonly stableLogIndex: number;
  readonly snapshotLogIndex: number;
  readonly membership: Membership;
  readonly transferTarget: MemberId;
  /** Sorted by member. Empty unless this member is the leader. */
  readonly progress: readonly ProgressView[];
  /** Payload bytes of the log entries in memory. */
  readonly logBytes: number;
}

/** The Raft core as the driver uses it, like etcd's RawNode. All methods are synchronous. */
export interface RaftNodeApi {
  tick(): void;
  /** Outdated and impossible messages are ignored. */
  step(message: Message): void;
  stepLocal(input: LocalInput): void;
  /** Appends all payloads, or none. */
  propose(payloads: readonly Uint8Array[]): ProposeResult;
  proposeMembership(change: MembershipChange): ProposeResult;
  /**
   * Requests a position for a linearizable read. The response is in `Ready.readStates`. There may
   * be none if the leader is lost, so the caller must repeat the request after a timeout.
   */
  readIndex(requestId: number): ProposeResult | { readonly ok: true };
  /** Starts a transfer, which is complete when `Ready.softState` names the new leader. */
  transferLeadership(to: MemberId): { readonly ok: boolean; readonly reason?: Refusal };
  hasReady(): boolean;
  ready(): Ready;
  /** Reports that the batch `mark` and all earlier ones are durable. */
  persisted(mark: number): void;
  /** Reports that everything up to `logIndex` is applied. Membership changes take effect now. */
  applied(logIndex: number): void;
  /**
   * Reports a durable snapshot. The core removes the entries up to `compactTo`, which must not
   * exceed the position of the snapshot.
   */
  compact(snapshot: SnapshotMeta, compactTo: number): void;
  inspect(): RaftView;
  standing(): RaftPosition;
  /** Returns undefined if the entry is not in memory. */
  termAt(logIndex: number): number | undefined;
}
