/**
 * Connects the Raft core of this member to the log on disk, the network and the state machine
 * ({@link Driver}), with a helper that delays messages about commits ({@link CommitNotices}).
 */
import { assert } from "../../../../common/base/assert.js";
import type { Clock, TimerHandle } from "../../../../common/base/clock.js";
import type { Logger } from "../../../../common/base/log.js";
import { BoundedQueue } from "../../../../common/base/bounded-queue.js";
import type { DurablePosition } from "../../../peers/types.js";
import { checkStep } from "../../../raft/invariants.js";
import {
  type AppendMessage,
  type AppendResponseMessage,
  type Entry,
  type HardState,
  type MemberId,
  type Message,
  noMember,
  type ProposeResult,
  type RaftNodeApi,
  type RaftView,
  type ReadState,
  type Ready,
  type SnapshotMessage,
  type SnapshotMeta,
  type SoftState,
} from "../../../raft/types.js";
import { commitNoticeDelayMs, inboxMessagesMax } from "../../limits.js";
import type { AppliedEntry, Machine, MachineState } from "../../machine/machine.js";
import type { WriteTimer } from "./write-timer.js";

export interface DriverLog {
  /** Writes a batch atomically. Returns before the batch is on disk. */
  append(batch: {
    /** Sequence number (`mark`) of the {@link Ready}. */
    readonly seq: number;
    readonly hardState: HardState;
    readonly entries: readonly Entry[];
    readonly snapshot?: { readonly logIndex: number; readonly term: number };
  }): void;
  /** Sets the callback for durable writes: batch `seq` and all batches before it are on disk. */
  onDurable(callback: (seq: number) => void): void;
}

/**
 * The driver calls these methods synchronously from its loop. They must not throw: an exception
 * stops the driver.
 */
export interface DriverEvents {
  onSoftState(softState: SoftState): void;
  onApplied(entry: Entry, applied: AppliedEntry): void;
  /** Follows a series of `onApplied` calls. The core already has the new applied position. */
  onBatchApplied(state: MachineState): void;
  /** A snapshot has replaced the state, but is not durable yet. */
  onInstalled(state: MachineState): void;
  /** The installed snapshot is durable. No entry has been applied since `onInstalled`. */
  onInstallDurable(): void;
  /**
   * Membership changes up to `logIndex` are applied, and the log durably records their commit. The
   * transport must not get the new list of members earlier, because it would reject a removed
   * member, which then shuts down. If this member then lost the commit position in a crash, it
   * would return to the old configuration and could need the vote of the removed member.
   */
  onMembershipDurable(logIndex: number): void;
  onReadState(response: ReadState): void;
  /** This member is about to send a vote or pre-vote for another member. */
  onVoteGranted(candidate: MemberId): void;
}

/** The callbacks must not throw, like the {@link DriverEvents}. */
export interface DriverDeps {
  readonly node: RaftNodeApi;
  readonly machine: Machine;
  readonly log: DriverLog;
  readonly send: (messages: readonly Message[]) => void;
  /** Runs the callback in the next iteration of the event loop. */
  readonly soon: (callback: () => void) => void;
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * Called once per iteration of the driver's loop, before the driver takes a `Ready` from the
   * core.
   */
  readonly beforeReady: (node: RaftNodeApi) => void;
  readonly events: DriverEvents;
  /** Must fetch and verify the leader's snapshot, then call {@link Driver.installSnapshot}. */
  readonly onSnapshotOffered: (message: SnapshotMessage) => void;
  /**
   * The log contradicts the leader: it lacks entries that this member has acknowledged
   * (`entries-lost`), or it has a committed entry that the leader lacks (`log-diverged`).
   */
  readonly onLogContradicted: (reason: "entries-lost" | "log-diverged") => void;
  readonly onFatal: (error: unknown) => void;
  readonly writeTimer: WriteTimer;
  readonly tickMs: number;
  /** Called once for each run of the tick timer, however late it is. */
  readonly onTick?: () => void;
  /** Called for each tick. If it returns false, the core does not get that tick. */
  readonly takeTick?: () => boolean;
}

/** A `Ready` that is not durable yet. */
interface PendingBatch {
  readonly mark: number;
  /** Messages that must not leave before the batch is durable. */
  readonly messages: readonly Message[];
  /** True if nothing is written to the log. The batch is durable when the one before it is. */
  readonly isEmpty: boolean;
  readonly hasSnapshot: boolean;
  /** Position of the last membership change that this batch commits, or 0. */
  readonly membershipLogIndex: number;
  readonly hardState: HardState;
  /** End of the log after this batch, if the batch changes it. */
  readonly logEnd: LogEnd | undefined;
}

export type LogEnd = Pick<Entry, "logIndex" | "term">;

const readysPerIterationMax = 16;
/**
 * Number of changed state records (such as indices or shards) after which the remaining entries
 * wait for the next iteration.
 */
const changesPerIterationCount = 100;
/** The remaining entries also wait after this time, because one change can be expensive. */
const applyPerIterationMs = 10;
/** With at least this many uncommitted entries, new proposals are batched. */
const combineEntriesMin = 8;
/** Maximum time that an entry waits for others, to share messages and disk syncs with them. */
const combineDelayMs = 1;
/**
 * Maximum number of ticks that a late timer makes up for. With more, a member whose process was
 * paused would start an election before it reads the messages that arrived in the meantime.
 */
const ticksPerTimerMax = 3;

/**
 * Runs the Raft core. Apart from log compaction, only the driver changes the core, and only the
 * driver applies entries.
 *
 * The core returns its effects in batches of type {@link Ready}. The order of steps is fixed:
 *
 * 1. Send the messages that do not depend on the disk.
 * 2. Pass the batch to the log, without waiting for the disk.
 * 3. Apply committed entries and report the new position to the core.
 * 4. When the log reports the batch as durable, send the other messages, then confirm the batch to
 *    the core.
 *
 * Time, randomness, disk and network come from {@link DriverDeps}, so that tests can simulate them.
 */
export class Driver {
  readonly #deps: DriverDeps;
  readonly #inbox = new BoundedQueue<Message>(inboxMessagesMax);
  readonly #commitNotices: CommitNotices;
  #hardState: HardState;
  #softState: SoftState;
  #durableHardState: HardState;
  #durableLogEnd: LogEnd;
  /** Oldest first. */
  #pending: PendingBatch[] = [];
  /** Committed entries that are not applied yet, in log order. */
  #unapplied: Entry[] = [];
  /** Number of scheduled iterations for which the work on a long entry still waits. */
  #applyPausesCount = 0;
  /** Position of a durable membership change that has not been reported yet, or 0. */
  #durableMembershipLogIndex = 0;
  /** State of the offered snapshot. Set only while `installSnapshot` runs. */
  #snapshotState: MachineState | undefined;
  /**
   * Last successful append response that was sent, so that an identical one can be skipped.
   * Undefined if the next response must be sent even if it is identical.
   */
  #lastAppendResponse: AppendResponseMessage | undefined;
  #viewAtLastTick: RaftView | undefined;
  #tickTimer: TimerHandle | undefined;
  #combineTimer: TimerHandle | undefined;
  #lastTickMs: number;
  #droppedMessages = 0;
  #isScheduled = false;
  #isRunning = false;
  #isStopped = false;

  constructor(deps: DriverDeps, hardState: HardState, logEnd: LogEnd = { logIndex: 0, term: 0 }) {
    this.#deps = deps;
    this.#hardState = hardState;
    this.#durableHardState = hardState;
    this.#durableLogEnd = logEnd;
    this.#softState = { role: "follower", leader: noMember, term: hardState.term };
    this.#lastTickMs = deps.clock.monotonicMs();
    this.#commitNotices = new CommitNotices(deps.clock, (messages) => {
      this.#send(messages);
    });
    deps.log.onDurable((seq) => {
      this.#onDurable(seq);
    });
  }

  get softState(): SoftState {
    return this.#softState;
  }

  get leader(): MemberId {
    return this.#softState.leader;
  }

  get appliedLogIndex(): number {
    return this.#deps.machine.state.logIndex;
  }

  get durablePosition(): DurablePosition {
    const { term, vote, commit } = this.#durableHardState;
    const { logIndex, term: logTerm } = this.#durableLogEnd;
    return { term, vote, logIndex, logTerm, commitLogIndex: Math.min(commit, logIndex) };
  }

  get isVoteDurable(): boolean {
    const [current, durable] = [this.#hardState, this.#durableHardState];
    return current.term === durable.term && current.vote === durable.vote;
  }

  get droppedMessages(): number {
    return this.#droppedMessages;
  }

  start(): void {
    this.#startTickTimer();
    this.wake();
  }

  /** Stops for good. Batches in the log stay there, but their messages are never sent. */
  stop(): void {
    this.#isStopped = true;
    this.#tickTimer?.cancel();
    this.#combineTimer?.cancel();
    this.#commitNotices.close();
  }

  wake(): void {
    if (this.#isScheduled || this.#isStopped) return;
    this.#isScheduled = true;
    this.#deps.soon(() => {
      this.#isScheduled = false;
      if (this.#applyPausesCount > 0) this.#applyPausesCount -= 1;
      this.#runOnce();
    });
  }

  /** Drops messages if the inbox is full: Raft tolerates the loss. */
  onMessages(messages: readonly Message[]): void {
    for (const message of messages) {
      if (!this.#inbox.push(message)) this.#droppedMessages += 1;
    }
    // A scheduled iteration handles them together with everything that arrives before it.
    if (this.#isRunning) this.wake();
    else if (!this.#isScheduled) this.#runOnce();
  }

  /**
   * Appends an entry to the log of this member, which must be the leader. While many entries are
   * uncommitted, sending is delayed by up to `combineDelayMs`.
   */
  propose(data: Uint8Array): ProposeResult {
    const { lastLogIndex, commit } = this.#deps.node.standing();
    const isBusy = lastLogIndex - commit >= combineEntriesMin;
    const result = this.#callNode((node) => node.propose([data]));
    if (isBusy) {
      this.#combineTimer ??= this.#deps.clock.after(combineDelayMs, () => {
        this.#combineTimer = undefined;
        this.wake();
      });
    } else this.wake();
    return result;
  }

  /**
   * Calls the core, then schedules the loop to handle the effects. Other classes must use this
   * method to change the core, except for log compaction. If the core throws, the driver stops and
   * rethrows the error.
   */
  withNode<T>(call: (node: RaftNodeApi) => T): T {
    const result = this.#callNode(call);
    this.wake();
    return result;
  }

  #callNode<T>(call: (node: RaftNodeApi) => T): T {
    try {
      return call(this.#deps.node);
    } catch (thrown) {
      this.#fail(thrown);
      throw thrown;
    }
  }

  /**
   * Requests a log position at which a read is linearizable. The response arrives in `onReadState`,
   * or never if the leader is lost. Outside `beforeReady`, call {@link wake} afterwards. Returns
   * false if the core rejects the request, for example because there is no leader.
   */
  requestReadIndex(requestId: number): boolean {
    return this.#deps.node.readIndex(requestId).ok;
  }

  /**
   * Sends the commit position to `member` without the usual delay when the entry at `logIndex` is
   * committed, for example because a client of that member waits for it.
   */
  notifyOnCommit(member: MemberId, logIndex: number): void {
    this.#commitNotices.noteAwaited(member, logIndex);
  }

  /**
   * The data of the offered snapshot must have been fetched and verified. If there is a new leader
   * by now, the snapshot counts as sent by that leader: it contains only committed entries, so it
   * is valid in every later term.
   */
  installSnapshot(message: SnapshotMessage, state: MachineState): void {
    assert(message.snapshot.logIndex === state.logIndex, "the data matches the offered snapshot");
    if (this.#isStopped) return;
    const isNewer = state.logIndex > this.appliedLogIndex;
    this.#snapshotState = isNewer ? state : undefined;
    const { leader: from, term } = this.#softState;
    const isFromOldLeader = from !== noMember && term > message.term;
    this.#stopOnError(() => {
      this.#step(isFromOldLeader ? { ...message, from, term } : message);
    });
    this.#runOnce();
    this.#snapshotState = undefined;
  }

  #startTickTimer(): void {
    const { clock, node, tickMs } = this.#deps;
    this.#tickTimer = clock.after(tickMs, () => {
      if (this.#isStopped) return;
      const nowMs = clock.monotonicMs();
      const elapsedTicks = Math.floor((nowMs - this.#lastTickMs) / tickMs);
      const ticks = Math.min(ticksPerTimerMax, Math.max(1, elapsedTicks));
      this.#lastTickMs = nowMs;
      this.#startTickTimer();
      this.#stopOnError(() => {
        for (let i = 0; i < ticks; i += 1) if (this.#deps.takeTick?.() !== false) node.tick();
        this.#checkInvariants();
        this.#deps.onTick?.();
        // Most ticks have no effects.
        if (node.hasReady()) this.wake();
      });
    });
  }

  /** Runs once per tick. Tests run this check after every step, which is too slow here. */
  #checkInvariants(): void {
    const view = this.#deps.node.inspect();
    checkStep(this.#viewAtLastTick ?? view, view);
    this.#viewAtLastTick = view;
  }

  #runOnce(): void {
    if (this.#isRunning || this.#isStopped) return;
    const { node, beforeReady } = this.#deps;
    this.#isRunning = true;
    const hasMore = this.#stopOnError(() => {
      for (const message of this.#inbox.drain()) this.#onMessage(message);
      beforeReady(node);
      for (let i = 0; i < readysPerIterationMax; i += 1) {
        if (node.hasReady()) this.#handleReady(node.ready());
        else this.#applyEntries();
        // A backlog of entries does not stop replication: each iteration still handles one batch.
        if (this.#unapplied.length > 0 || !node.hasReady()) break;
      }
      return this.#inbox.size > 0 || node.hasReady() || this.#unapplied.length > 0;
    });
    this.#isRunning = false;
    if (hasMore === true) this.wake();
  }

  #onMessage(message: Message): void {
    const isNewSnapshot =
      message.kind === "snapshot" && message.snapshot.logIndex > this.appliedLogIndex;
    // An offer of an old snapshot goes to the core, whose response stops the leader from repeating
    // the offer.
    if (isNewSnapshot) this.#deps.onSnapshotOffered(message);
    else this.#step(message);
  }

  #step(message: Message): void {
    const { node } = this.#deps;
    const isCommitUpdate =
      message.kind === "append" &&
      message.entries.length === 0 &&
      message.commit > node.standing().commit;
    // `#send` may skip a repeated append response only after a message that just raises the commit
    // position. Any other message may be a retry after a lost response.
    if (!isCommitUpdate) this.#lastAppendResponse = undefined;
    node.step(message);
  }

  #handleReady(ready: Ready): void {
    const { events, logger, machine, writeTimer, onLogContradicted } = this.#deps;
    for (const { event, fields } of ready.events) {
      logger.debug({ event: `raft-${event}`, ...fields }, "consensus event");
      if (event === "impossible-commit") onLogContradicted("entries-lost");
      if (event === "committed-conflict") onLogContradicted("log-diverged");
    }
    if (this.#isStopped) return;
    if (ready.softState !== undefined) {
      this.#softState = ready.softState;
      this.#commitNotices.forgetAwaited();
      events.onSoftState(ready.softState);
    }
    this.#expediteChanges(ready);
    this.#send(this.#commitNotices.filter(ready.sendNow));
    if (ready.hardState !== undefined) this.#hardState = ready.hardState;
    if (ready.snapshot !== undefined) this.#install(ready.snapshot);
    this.#persist(ready);
    this.#unapplied.push(...ready.committed);
    writeTimer.onCommitted(ready.committed.at(-1)?.logIndex ?? 0);
    this.#applyEntries();
    for (const response of ready.readStates) events.onReadState(response);
    // Precomputes the next entry's result while waiting for the disk and the other members.
    const next = ready.entries[0];
    if (next !== undefined) machine.prepare(next, this.#applyBudget());
  }

  /**
   * If this member leads, tells all members that a membership change is committed without the usual
   * delay. Members that have not applied the change may need the vote of a removed member, which
   * may already have shut down.
   */
  #expediteChanges({ entries, committed }: Ready): void {
    const isChange = ({ kind }: Entry): boolean => kind === "membership";
    this.#expedite(entries.findLast(isChange));
    // If the last committed entry is from an earlier term and another batch follows, that batch may
    // commit a membership change. So the commit of the last entry is sent without delay too.
    const last = committed.at(-1);
    const hasMore =
      last !== undefined && last.term < this.#softState.term && this.#deps.node.hasReady();
    this.#expedite(hasMore ? last : committed.findLast(isChange));
  }

  #expedite(entry: Entry | undefined): void {
    if (entry === undefined) return;
    const { progress } = this.#deps.node.inspect();
    for (const { member } of progress) this.notifyOnCommit(member, entry.logIndex);
  }

  /** The core counts the snapshot as applied when its batch is durable. */
  #install(snapshot: SnapshotMeta): void {
    const state = this.#snapshotState;
    assert(state?.logIndex === snapshot.logIndex, "the data of the snapshot is available");
    this.#deps.machine.replace(state);
    // The snapshot already contains the effects of these entries.
    this.#unapplied = [];
    this.#deps.events.onInstalled(state);
  }

  #persist(ready: Ready): void {
    const { log, node, writeTimer } = this.#deps;
    const { mark, entries, snapshot } = ready;
    const lastChange = ready.committed.findLast((entry) => entry.kind === "membership");
    const membershipLogIndex = lastChange?.logIndex ?? 0;
    const onlyMovesCommit = !ready.mustSync && entries.length === 0 && snapshot === undefined;
    const isEmpty = onlyMovesCommit && membershipLogIndex === 0;
    if (isEmpty && this.#pending.length === 0) {
      // The new commit position is written with the next batch. Losing it in a crash is harmless.
      this.#send(ready.sendAfterPersist);
      node.persisted(mark);
      return;
    }
    const hasSnapshot = snapshot !== undefined;
    const messages = ready.sendAfterPersist;
    const lastEntry = entries.at(-1);
    const hardState = this.#hardState;
    const logEnd = lastEntry ?? snapshot;
    this.#pending.push({
      mark,
      messages,
      isEmpty,
      hasSnapshot,
      membershipLogIndex,
      hardState,
      logEnd,
    });
    if (isEmpty) return;
    if (lastEntry !== undefined) writeTimer.onLogged(mark, lastEntry.logIndex);
    const batch = { seq: mark, hardState, entries };
    if (snapshot === undefined) log.append(batch);
    else log.append({ ...batch, snapshot: { logIndex: snapshot.logIndex, term: snapshot.term } });
  }

  #onDurable(seq: number): void {
    // A stopped member must not send anything, not even a vote that is durable by now.
    if (this.#isStopped) return;
    this.#stopOnError(() => {
      const firstWaiting = this.#pending.findIndex(({ mark, isEmpty }) => mark > seq && !isEmpty);
      const durableCount = firstWaiting === -1 ? this.#pending.length : firstWaiting;
      this.#send(this.#pending.slice(0, durableCount).flatMap(({ messages }) => messages));
      this.#confirmDurable(durableCount);
    });
    this.#runOnce();
  }

  /** Confirms the oldest batches to the core. Their messages must have been sent. */
  #confirmDurable(count: number): void {
    const { events, node, writeTimer } = this.#deps;
    for (let i = 0; i < count; i += 1) {
      const batch = this.#pending.shift();
      assert(batch !== undefined, "only pending batches are confirmed");
      node.persisted(batch.mark);
      this.#durableHardState = batch.hardState;
      this.#durableLogEnd = batch.logEnd ?? this.#durableLogEnd;
      writeTimer.onDurable(batch.mark);
      // If a newer snapshot is pending, it has already replaced the state and is not durable yet.
      const isReplaced = this.#pending.some((later) => later.hasSnapshot);
      if (batch.hasSnapshot && !isReplaced) events.onInstallDurable();
      this.#durableMembershipLogIndex = Math.max(
        this.#durableMembershipLogIndex,
        batch.membershipLogIndex,
      );
    }
    this.#reportMembership();
  }

  #applyEntries(): void {
    if (this.#unapplied.length === 0 || this.#applyPausesCount > 0) return;
    const { events, machine, node, writeTimer } = this.#deps;
    const isDue = this.#applyBudget();
    let changesCount = 0;
    let appliedCount = 0;
    for (const entry of this.#unapplied) {
      if (changesCount >= changesPerIterationCount) break;
      if (appliedCount > 0 && isDue()) break;
      if (!machine.compute(entry, isDue)) {
        // The first scheduled iteration can come before any timer or I/O has run.
        this.#applyPausesCount = 2;
        break;
      }
      const applied = machine.applyEntry(entry);
      events.onApplied(entry, applied);
      changesCount += applied.delta?.changes.length ?? 0;
      appliedCount += 1;
    }
    if (appliedCount === 0) return;
    this.#unapplied = this.#unapplied.slice(appliedCount);
    node.applied(machine.state.logIndex);
    writeTimer.onApplied(machine.state.logIndex);
    events.onBatchApplied(machine.state);
    this.#reportMembership();
  }

  /** Returns a function that is true once the time of this iteration is used up. */
  #applyBudget(): () => boolean {
    const { clock } = this.#deps;
    const endMs = clock.monotonicMs() + applyPerIterationMs;
    return () => clock.monotonicMs() >= endMs;
  }

  #reportMembership(): void {
    const logIndex = this.#durableMembershipLogIndex;
    if (logIndex === 0 || logIndex > this.appliedLogIndex) return;
    this.#durableMembershipLogIndex = 0;
    this.#deps.events.onMembershipDurable(logIndex);
  }

  #send(messages: readonly Message[]): void {
    const outgoing: Message[] = [];
    for (const message of messages) {
      if (message.kind === "appendResponse") {
        const last = this.#lastAppendResponse;
        this.#lastAppendResponse = message.reject ? undefined : message;
        // The core responds to every append, even if only the commit position is new. Such a
        // response equals the previous one, and sending it would cost one more message per write.
        if (last !== undefined && isSameResponse(last, message)) continue;
      }
      const isVote = message.kind === "voteResponse" || message.kind === "preVoteResponse";
      if (isVote && !message.reject) this.#deps.events.onVoteGranted(message.to);
      outgoing.push(message);
    }
    if (outgoing.length > 0) this.#deps.send(outgoing);
  }

  /**
   * If `action` throws, stops the driver and returns undefined, because a batch that was handled in
   * part cannot be repeated.
   */
  #stopOnError<T>(action: () => T): T | undefined {
    try {
      return action();
    } catch (thrown) {
      this.#fail(thrown);
      return undefined;
    }
  }

  #fail(thrown: unknown): void {
    this.stop();
    this.#deps.onFatal(thrown);
  }
}

function isSameResponse(one: AppendResponseMessage, other: AppendResponseMessage): boolean {
  return (
    one.reject === other.reject &&
    one.to === other.to &&
    one.term === other.term &&
    one.logIndex === other.logIndex
  );
}

/**
 * Delays messages that only report a new commit position. Such a message is sent with the next
 * other message to its receiver, or after 5 ms. A later append replaces the delayed message,
 * because every append carries the commit position. Raft tolerates this like a slow network. If the
 * receiver waits for the commit, the message is sent immediately.
 */
export class CommitNotices {
  readonly #clock: Clock;
  readonly #send: (messages: readonly Message[]) => void;
  /** Appends without entries, by receiver. */
  readonly #held = new Map<MemberId, Message>();
  /** For each member, the first and last log position for whose commit it waits. */
  readonly #awaited = new Map<MemberId, { first: number; last: number }>();
  #timer: TimerHandle | undefined;

  constructor(clock: Clock, send: (messages: readonly Message[]) => void) {
    this.#clock = clock;
    this.#send = send;
  }

  /** Exempts the commit of `logIndex` from the delay, because `member` waits for it. */
  noteAwaited(member: MemberId, logIndex: number): void {
    const { first, last } = this.#awaited.get(member) ?? { first: logIndex, last: logIndex };
    const range = { first: Math.min(first, logIndex), last: Math.max(last, logIndex) };
    this.#awaited.set(member, range);
  }

  /**
   * Call this when the leader changes: other members then no longer wait for commit positions from
   * this member.
   */
  forgetAwaited(): void {
    this.#awaited.clear();
  }

  /**
   * Returns the messages to send now, and holds back those that only report a commit position. A
   * message that was held back earlier is added before the next message to its receiver, unless
   * that is an append.
   */
  filter(messages: readonly Message[]): readonly Message[] {
    const outgoing: Message[] = [];
    for (const message of messages) {
      const isAppend = message.kind === "append";
      const isAwaited = isAppend && this.#isAwaited(message);
      if (isAppend && message.entries.length === 0 && !isAwaited) {
        this.#held.set(message.to, message);
        continue;
      }
      const held = this.#held.get(message.to);
      this.#held.delete(message.to);
      if (held !== undefined && !isAppend) outgoing.push(held);
      outgoing.push(message);
    }
    if (this.#held.size > 0) this.#arm();
    return outgoing;
  }

  close(): void {
    this.#timer?.cancel();
    this.#held.clear();
  }

  #isAwaited({ to, commit }: AppendMessage): boolean {
    const awaited = this.#awaited.get(to);
    if (awaited === undefined || commit < awaited.first) return false;
    if (commit < awaited.last) awaited.first = commit + 1;
    else this.#awaited.delete(to);
    return true;
  }

  #arm(): void {
    this.#timer ??= this.#clock.after(commitNoticeDelayMs, () => {
      this.#timer = undefined;
      const notices = [...this.#held.values()];
      this.#held.clear();
      if (notices.length > 0) this.#send(notices);
    });
  }
}
