/** Descriptions of the masters, shared by the cluster, its transport and its storage. */

export type Suffrage = "voter" | "learner";

export interface PeerAddress {
  readonly memberId: number;
  readonly nodeId: string;
  /** As `host:port`. */
  readonly address: string;
}

export interface MemberView {
  readonly memberId: number;
  readonly nodeId: string;
  /** host:port of its Raft port. */
  readonly peerAddress: string;
  /** host:port of its gRPC API. Empty until the first message of the member. */
  readonly grpcAddress: string;
  readonly suffrage: Suffrage;
  readonly isLeader: boolean;
  /** True for a learner that becomes a voter automatically once it has caught up. */
  readonly promotes: boolean;
  /** Member that this learner replaces when it is promoted, or 0. */
  readonly replaces: number;
  /**
   * True for a standby learner that can replace a lost voter. If `promotes` is also true, the spare
   * is a former voter, and gets its vote back after it has caught up.
   */
  readonly spare?: boolean;
  readonly zone?: string | undefined;
  /**
   * The term and the log positions come from the member's last periodic report. They are 0 if there
   * is no report yet.
   */
  readonly term: number;
  readonly lastLogIndex: number;
  readonly commitLogIndex: number;
  readonly appliedLogIndex: number;
  /** Entries of the leader that the member has not confirmed. */
  readonly lagEntriesCount: number;
  /** Milliseconds since its last message, or undefined if this leader has received none. */
  readonly lastContactMs: number | undefined;
  /** True if the member has stopped reporting to this master. Not sent to other masters. */
  readonly isSilent?: boolean;
  /**
   * True if the disk of its data directory is nearly full. Undefined until the member reports it.
   */
  readonly diskLow?: boolean | undefined;
  /** True if its disk is so full that the member accepts no log entries. */
  readonly diskCritical?: boolean | undefined;
}

export interface MembersDescription {
  readonly clusterUuid: string;
  readonly epoch: number;
  /** Sorted by member ID. */
  readonly members: readonly MemberView[];
  /** True during a joint configuration, while several voters change at once. */
  readonly isJoint: boolean;
  /** IDs of removed members, ascending. They are never used again. */
  readonly removed: readonly number[];
  /** Sentences for operators about the last and the next automatic membership change. */
  readonly automaticChanges?: readonly string[];
  /**
   * True if a voter is lost, and is not replaced because the members run different releases. Known
   * to the leader only.
   */
  readonly waitsForUpgrade?: boolean;
}

export type MemberOperation =
  | {
      readonly kind: "add";
      readonly peerAddress: string;
      readonly suffrage: Suffrage;
      /** True for a learner that automatically replaces a lost voter. */
      readonly spare?: boolean;
    }
  | { readonly kind: "promote"; readonly memberId: number }
  | { readonly kind: "remove"; readonly memberId: number }
  | { readonly kind: "replace"; readonly memberId: number; readonly peerAddress: string }
  | { readonly kind: "update"; readonly memberId: number; readonly peerAddress: string }
  /** Makes `memberId` the leader. With 0, the current leader selects an up-to-date voter. */
  | { readonly kind: "transfer"; readonly memberId: number };

/** A run of a cluster that a revival or a restore has begun. */
export interface Incarnation {
  /** A random positive safe integer. */
  readonly id: number;
  /** Term, from which the incarnation continues. A newer incarnation has a higher one. */
  readonly firstTerm: number;
  /** Addresses at which masters of earlier incarnations may return. */
  readonly formerAddresses: readonly string[];
}

/** The incarnation to which the data of a master belongs. */
export interface Lineage {
  /** This field and `firstTerm` are 0 if the master has no record of an incarnation. */
  readonly incarnationId: number;
  readonly firstTerm: number;
  /** Term of a recent entry in the log, or 0 if that is not known. */
  readonly logTerm: number;
}

export interface Introduction extends PeerAddress, Lineage {
  readonly clusterUuid: string;
}
