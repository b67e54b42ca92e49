/**
 * The mutable Raft state of one member ({@link Core}), which the other files of this folder work
 * on. It has the basic operations too: queueing messages and events, appending to the log, and
 * changing the role.
 *
 * The core does no I/O: its caller, the driver, collects the effects in batches of type `Ready`.
 */
import { assert, assertDefined } from "../../common/base/assert.js";
import { assertConfig, eventCountMax } from "./limits.js";
import { RaftLog } from "./log.js";
import { assertMembership, isVoter } from "./membership.js";
import type { Progress } from "./progress.js";
import type { AckedOf, VoteOf } from "./quorum.js";
import type { ReadQueue } from "./read-index.js";
import {
  type Entry,
  type HardState,
  type MemberId,
  type Membership,
  type Message,
  noMember,
  type RaftConfig,
  type RaftEvent,
  type ReadState,
  type RestoredState,
  type Role,
  type SoftState,
  type VoteResponseMessage,
} from "./types.js";

export interface Leadership {
  readonly progress: Map<MemberId, Progress>;
  /** All other members, sorted, so that broadcasts need no sorting. */
  peers: readonly Progress[];
  /** Log position of the empty entry that the leader appended after its election. */
  readonly firstLogIndex: number;
  readonly reads: ReadQueue;
  readonly matchOf: AckedOf;
  readonly activeOf: VoteOf;
  transferTarget: MemberId;
  /** Membership changes are rejected until this log position is applied. */
  pendingMembershipLogIndex: number;
  /** Payload bytes that were proposed in this leadership and are not committed. */
  uncommittedBytes: number;
  /**
   * True if members may lack entries or the commit position. The next `Ready` contains appends for
   * them.
   */
  appendsWanted: boolean;
  ageTicks: number;
}

export interface Outbox {
  sendNow: Message[];
  sendAfterPersist: Message[];
  /** Votes of this member for itself. They count once the batch that contains them is durable. */
  toSelf: VoteResponseMessage[];
  readStates: ReadState[];
  events: RaftEvent[];
}

/**
 * Sequence number (`mark`), hard state and soft state of the last Ready, so that the next Ready
 * contains these states only if they have changed.
 */
export interface Reported {
  mark: number;
  hardState: HardState;
  softState: SoftState;
}

export interface Core {
  readonly config: RaftConfig;
  readonly memberId: MemberId;
  readonly log: RaftLog;
  readonly votes: Map<MemberId, boolean>;
  readonly voteOf: VoteOf;
  readonly outbox: Outbox;
  readonly reported: Reported;
  role: Role;
  term: number;
  vote: MemberId;
  leader: MemberId;
  /** The configuration at the applied position. */
  membership: Membership;
  /**
   * Membership entries that the driver has received in `Ready.committed` but not applied yet. They
   * are kept here as well as in the log, because a snapshot can replace the log in the meantime.
   */
  handedOutChanges: Entry[];
  electionElapsedTicks: number;
  heartbeatElapsedTicks: number;
  /** A random timeout, drawn again by {@link resetForTerm}, so that split votes do not repeat. */
  electionTimeoutTicks: number;
  leadership: Leadership | undefined;
}

export function createCore(config: RaftConfig, restored: RestoredState): Core {
  assertConfig(config);
  assertMembership(restored.membership);
  assertMembership(restored.snapshot.membership);
  const { term, vote } = restored.hardState;
  const votes = new Map<MemberId, boolean>();
  return {
    config,
    memberId: config.memberId,
    log: new RaftLog(restored),
    votes,
    voteOf: (member) => votes.get(member),
    outbox: { sendNow: [], sendAfterPersist: [], toSelf: [], readStates: [], events: [] },
    reported: {
      mark: 0,
      hardState: restored.hardState,
      softState: { role: "follower", leader: noMember, term },
    },
    role: "follower",
    term,
    vote,
    leader: noMember,
    membership: restored.membership,
    handedOutChanges: [],
    electionElapsedTicks: 0,
    heartbeatElapsedTicks: 0,
    electionTimeoutTicks: randomElectionTimeout(config),
    leadership: undefined,
  };
}

function randomElectionTimeout(config: RaftConfig): number {
  const { electionTimeoutTicks } = config;
  const timeoutTicks = electionTimeoutTicks + config.random.below(electionTimeoutTicks);
  assert(timeoutTicks >= electionTimeoutTicks, "a campaign starts after the leader's lease ends");
  return timeoutTicks;
}

export function leadershipOf(core: Core): Leadership {
  assert(core.role === "leader", "only a leader has leadership state");
  return assertDefined(core.leadership, "a leader has leadership state");
}

/** True if this member may campaign. */
export function isPromotable(core: Core): boolean {
  return isVoter(core.membership, core.memberId) && !core.log.installing;
}

/**
 * True if an entry of the current term is committed. Only then does a new leader know the highest
 * committed position.
 */
export function hasCommittedInTerm(core: Core): boolean {
  assert(core.role === "leader", "only a leader knows if it has committed an entry in its term");
  return core.log.commit >= leadershipOf(core).firstLogIndex;
}

/** Queues a message that does not depend on the disk. */
export function send(core: Core, message: Message): void {
  assert(message.to !== core.memberId, "a member does not send to itself");
  assert(message.to !== noMember, "a message has a receiver");
  core.outbox.sendNow.push(message);
}

/** Queues a message that must wait until all state so far is durable. */
export function sendAfterPersist(core: Core, message: Message): void {
  assert(message.to !== core.memberId, "a member does not send to itself");
  assert(message.to !== noMember, "a message has a receiver");
  core.outbox.sendAfterPersist.push(message);
}

export function emit(core: Core, event: string, fields: RaftEvent["fields"]): void {
  assert(core.outbox.events.length <= eventCountMax, "event count is limited");
  if (core.outbox.events.length < eventCountMax) core.outbox.events.push({ event, fields });
}

/** Appends the payloads to the log, and returns the position of the first new entry. */
export function appendAsLeader(
  core: Core,
  payloads: readonly Pick<Entry, "kind" | "data">[],
): number {
  const leadership = leadershipOf(core);
  assert(payloads.length > 0, "an append is not empty");
  const firstLogIndex = core.log.lastLogIndex + 1;
  core.log.append(
    payloads.map(({ kind, data }, at) => ({
      logIndex: firstLogIndex + at,
      term: core.term,
      kind,
      data,
    })),
  );
  leadership.appendsWanted = true;
  return firstLogIndex;
}

/** Resets the leader, the timers and the vote count, and clears the vote if `term` is new. */
export function resetForTerm(core: Core, term: number): void {
  if (core.term !== term) {
    core.term = term;
    core.vote = noMember;
  }
  core.leader = noMember;
  core.electionElapsedTicks = 0;
  core.heartbeatElapsedTicks = 0;
  core.electionTimeoutTicks = randomElectionTimeout(core.config);
  core.votes.clear();
  core.leadership = undefined;
}

export function becomeFollower(core: Core, term: number, leader: MemberId): void {
  assert(leader !== core.memberId, "a member does not follow itself");
  const changed = core.role !== "follower" || core.term !== term;
  resetForTerm(core, term);
  core.role = "follower";
  core.leader = leader;
  if (changed) emit(core, "became-follower", { term, leader });
}

/**
 * A pre-vote changes neither the term nor the vote, so it does not disturb a working leader (Raft
 * dissertation, 9.6).
 */
export function becomePreCandidate(core: Core): void {
  assert(core.role !== "leader", "a leader does not campaign");
  assert(isPromotable(core), "only a voter campaigns");
  core.role = "preCandidate";
  core.leader = noMember;
  core.votes.clear();
  emit(core, "became-pre-candidate", { term: core.term });
}

export function becomeCandidate(core: Core): void {
  assert(core.role !== "leader", "a leader does not campaign");
  assert(isPromotable(core), "only a voter campaigns");
  resetForTerm(core, core.term + 1);
  core.role = "candidate";
  core.vote = core.memberId;
  emit(core, "became-candidate", { term: core.term });
}
