/**
 * The replicated state machine: applies committed log entries in order. It is synchronous and does
 * no I/O. This file also has the clock for time stamps of entries (`ClusterTime`), and the rules
 * for a move of the cluster between its two possible backends: Raft and the Kubernetes
 * API.
 */
import { applySteps, type Command, undecodableReason } from "../../state/commands.js";
import { type Applied } from "../../state/draft.js";
import { type CommandResult, clusterMovedRejection } from "../../state/outcome.js";
import { assert } from "../../../common/base/assert.js";
import {
  exitCode,
  FatalError,
  type MasterError,
  rejectionError,
} from "../../../common/base/errors.js";
import type { Entry, MemberId } from "../../raft/types.js";
import type { StateDelta } from "../../state/changes.js";
import type { StateHash, TextHash } from "../../state/encoding/hash.js";
import { Holdings } from "../../state/nodes/shards-by-node.js";
import {
  type ClusterState,
  type Backend,
  backendOf,
  type WithBackend,
} from "../../../common/model/model.js";
import type { ProposalTag } from "../../peers/types.js";
import {
  CommandBytes,
  decodeEnvelope,
  type Envelope,
  type EnvelopeKind,
  payloadText,
} from "./log-entry.js";
import { applyMembershipEntry, type Directory } from "./member-directory.js";
import { paceAheadPercent, preparedBytesMax } from "../limits.js";
import { type HashReader, type ItemSink, RollingHash, type Slicing } from "./rolling-hash.js";
import type { Clock } from "../../../common/base/clock.js";
import { runToEnd, type Steps } from "../../../common/base/steps.js";
import { fieldsOf, jsonOrUndefined } from "./stored-json.js";

/** Leader of an epoch (like a Raft term), as the first entry of that epoch records it. */
export interface EpochLeader extends WithBackend {
  readonly epoch: number;
  readonly memberId: MemberId;
  readonly nodeId: string;
  readonly grpcAddress: string;
  readonly electedAtMs: number;
}

export const noEpochLeader: EpochLeader = {
  epoch: 0,
  memberId: 0,
  nodeId: "",
  grpcAddress: "",
  electedAtMs: 0,
};

/** Everything that log entries determine. Snapshots and the state store hold it. */
export interface MachineState {
  readonly logIndex: number;
  readonly term: number;
  readonly cluster: ClusterState;
  /**
   * Hash over all items (key-value pairs, see state/encoding/items.ts) of `cluster`. A getter
   * computes it on demand.
   */
  readonly hash: string;
  readonly leader: EpochLeader;
  /** Time stamp of the last entry, in milliseconds since the Unix epoch. It never decreases. */
  readonly timeMs: number;
  /** List of members. */
  readonly directory: Directory;
}

export interface AppliedEntry {
  /** ID of the proposal, or undefined for membership changes and empty entries. */
  readonly tag: ProposalTag | undefined;
  readonly result: CommandResult | undefined;
  /** Undefined if the version did not change. */
  readonly delta: StateDelta | undefined;
  readonly isEpochStart: boolean;
  readonly isMembership: boolean;
}

const noEffect: AppliedEntry = {
  tag: undefined,
  result: undefined,
  delta: undefined,
  isEpochStart: false,
  isMembership: false,
};

interface Outcome extends Pick<StateDelta, "policyStep"> {
  readonly applied: Applied;
  readonly timeMs: number;
  readonly tag: ProposalTag;
}

/** The computation of the outcome that `entry` has in `state`. */
interface Work {
  readonly entry: Entry;
  readonly state: MachineState;
  readonly steps: Steps<Outcome>;
  outcome: Outcome | undefined;
}

export class Machine {
  readonly #hash: RollingHash;
  readonly commands: CommandBytes = new CommandBytes();
  #state: MachineState;
  /** Lookup table from each data node to the shards that it holds. */
  #holdings: Holdings;
  #work: Work | undefined;
  /**
   * A longer entry pauses after each step, so that simulations, in which no time passes, pause too.
   */
  readonly #pausingBytes: number;

  /** Without `slicing`, all hashing is done at once. */
  constructor(state: MachineState, hashText: TextHash, slicing?: Slicing) {
    this.#state = state;
    this.#holdings = Holdings.of(state.cluster);
    this.#hash = new RollingHash(state.hash, hashText, slicing);
    this.#pausingBytes = slicing?.sliceLength ?? Infinity;
  }

  get state(): MachineState {
    return this.#state;
  }

  /** The reader returns the hash of the state as it is now, even after later changes. */
  hashReader(): HashReader {
    return this.#hash.reader();
  }

  /**
   * Passes changed items to `sink` when the hash is read, or when many have changed. After the hash
   * of the current state is read, the sink has received all changes so far.
   */
  onItems(sink: ItemSink): void {
    this.#hash.onItems(sink);
  }

  replace(state: MachineState): void {
    assert(state.logIndex > this.#state.logIndex, "a snapshot is newer than the current state");
    this.restart(state);
  }

  /** Continues with the state of another log, whose indexes are unrelated to the current ones. */
  restart(state: MachineState): void {
    this.#state = state;
    this.#holdings = Holdings.of(state.cluster);
    this.#hash.restart(state.hash);
  }

  /**
   * Computes the outcome of an uncommitted entry in advance, if it directly follows the last
   * applied entry. {@link applyEntry} uses the outcome if the same entry is applied to the same
   * state. Commands about indices and shards are the only ones that are prepared, because commands
   * about nodes can change thousands of shards.
   */
  prepare(entry: Entry, isDue: () => boolean = () => false): void {
    const { logIndex, data } = entry;
    if (logIndex !== this.#state.logIndex + 1 || data.length > preparedBytesMax) return;
    if (this.#workOn(entry, /^(?:index|shard)\./) !== undefined) this.compute(entry, isDue);
  }

  /**
   * Computes the outcome of the next entry until `isDue`, and leaves the state unchanged. Each call
   * makes progress. Returns true if the outcome is complete and there is time to apply the entry.
   */
  compute(entry: Entry, isDue: () => boolean): boolean {
    assert(entry.logIndex === this.#state.logIndex + 1, "only the next entry is computed");
    const work = this.#workOn(entry);
    while (work !== undefined && work.outcome === undefined) {
      const step = work.steps.next();
      if (step.done === true) work.outcome = step.value;
      if (entry.data.length > this.#pausingBytes || isDue()) return false;
    }
    return true;
  }

  /**
   * @throws FatalError 79 if this release does not support the entry. The state is unchanged then.
   */
  applyEntry(entry: Entry): AppliedEntry {
    assert(entry.logIndex === this.#state.logIndex + 1, "entries are applied in order");
    assert(entry.term >= this.#state.term, "terms in a log never go back");
    if (entry.kind === "membership") return this.#applyMembership(entry);
    if (entry.data.length === 0) {
      this.#advance(entry, {});
      return noEffect;
    }
    const work = this.#workOn(entry);
    this.#work = undefined;
    if (work !== undefined) return this.#adopt(entry, work.outcome ?? runToEnd(work.steps));
    const envelope = decodeEnvelope(entry.data);
    if (typeof envelope === "string") throw notUnderstood(entry, envelope);
    if (envelope.kind === "epoch") return this.#startEpoch(entry, envelope);
    throw notUnderstood(entry, undecodableReason(payloadText(envelope)));
  }

  /** Returns undefined unless the entry has a command that this release knows, of these `kinds`. */
  #workOn(entry: Entry, kinds?: RegExp): Work | undefined {
    const state = this.#state;
    if (this.#work?.entry === entry && this.#work.state === state) return this.#work;
    if (entry.kind === "membership" || entry.data.length === 0) return undefined;
    const envelope = decodeEnvelope(entry.data);
    if (typeof envelope === "string" || envelope.kind === "epoch") return undefined;
    const command = this.commands.ofEntry(entry.data, envelope);
    if (command === undefined || kinds?.test(command.kind) === false) return undefined;
    this.#work = { entry, state, steps: this.#outcomeOf(command, envelope), outcome: undefined };
    return this.#work;
  }

  #applyMembership(entry: Entry): AppliedEntry {
    const directory = applyMembershipEntry(this.#state.directory, entry.data);
    if (typeof directory === "string") throw notUnderstood(entry, directory);
    this.#advance(entry, { directory });
    return { ...noEffect, isMembership: true };
  }

  #startEpoch(entry: Entry, envelope: Envelope): AppliedEntry {
    const leader = decodeLeader(envelope);
    if (leader === undefined)
      throw notUnderstood(entry, "the first entry of a leader is malformed");
    assert(leader.epoch >= this.#state.leader.epoch, "epochs never go back");
    const timeMs = Math.max(this.#state.timeMs, envelope.timeMs);
    this.#advance(entry, { leader, timeMs });
    return { ...noEffect, tag: envelope.tag, isEpochStart: true };
  }

  *#outcomeOf(command: Command, { timeMs: leaderMs, uuid, tag }: Envelope): Steps<Outcome> {
    // Decoding the command may have used up the time.
    yield;
    const { cluster, leader } = this.#state;
    const timeMs = Math.max(this.#state.timeMs, leaderMs);
    const context = { nowMs: timeMs, uuid, epoch: leader.epoch, home: leader.home };
    const applied = yield* applySteps(cluster, command, context, (nodeId) =>
      this.#holdings.heldBy(nodeId),
    );
    return { applied, timeMs, tag, policyStep: policyStepOf(command) };
  }

  #adopt(entry: Entry, { applied, timeMs, tag, policyStep }: Outcome): AppliedEntry {
    this.commands.forget(entry.data);
    const before = this.#state.cluster;
    this.#holdings.follow(applied.changes);
    const isChanged = applied.state !== before;
    assert(
      isChanged === applied.changes.length > 0,
      "changes exist if and only if the state changed",
    );
    if (!isChanged) {
      this.#advance(entry, { timeMs });
      return { ...noEffect, tag, result: applied.result };
    }
    const delta: StateDelta = {
      before,
      after: applied.state,
      changes: applied.changes,
      atMs: timeMs,
      policyStep,
    };
    this.#hash.add(delta);
    this.#advance(entry, { timeMs, cluster: applied.state });
    return { ...noEffect, tag, result: applied.result, delta };
  }

  /** Copies the fields one by one, because spreading the state would call its `hash` getter. */
  #advance({ logIndex, term }: Entry, updates: Partial<Omit<MachineState, "hash">>): void {
    const old = this.#state;
    const { cluster = old.cluster, leader = old.leader } = updates;
    const { timeMs = old.timeMs, directory = old.directory } = updates;
    const state = { cluster, leader, timeMs, directory, logIndex, term };
    this.#state = new LazyHashState(state, this.#hash.reader());
  }
}

export function policyStepOf(command: Command): StateDelta["policyStep"] {
  if (command.kind !== "lifecycle.step") return undefined;
  return { indexName: command.name, kind: command.step.kind };
}

/** All instances share one getter, because V8 is slow for objects that each have their own. */
class LazyHashState implements MachineState {
  readonly logIndex: number;
  readonly term: number;
  readonly cluster: ClusterState;
  readonly leader: EpochLeader;
  readonly timeMs: number;
  readonly directory: Directory;
  declare readonly hash: string;
  readonly #reader: HashReader;

  static readonly #hashField: PropertyDescriptor = {
    enumerable: true,
    get(this: LazyHashState): StateHash {
      return this.#reader.read();
    },
  };

  constructor(state: Omit<MachineState, "hash">, reader: HashReader) {
    this.logIndex = state.logIndex;
    this.term = state.term;
    this.cluster = state.cluster;
    this.leader = state.leader;
    this.timeMs = state.timeMs;
    this.directory = state.directory;
    this.#reader = reader;
    Object.defineProperty(this, "hash", LazyHashState.#hashField);
  }

  afterHashing(use: () => void): void {
    this.#reader.afterHashing(use);
  }
}

/**
 * Calls `use` as soon as the hash of the newest state can be read without a long pause, which is
 * usually at once. The sink of the machine has then received exactly the changes up to `state`.
 */
export function afterHashing(state: MachineState, use: () => void): void {
  if (state instanceof LazyHashState) state.afterHashing(use);
  else use();
}

/** Like {@link afterHashing}. */
export function hashed(state: MachineState): Promise<void> {
  return new Promise((resolve) => {
    afterHashing(state, resolve);
  });
}

export function encodeLeader(leader: EpochLeader): Uint8Array {
  return Buffer.from(JSON.stringify(leader), "utf8");
}

function decodeLeader(envelope: Envelope): EpochLeader | undefined {
  return readEpochLeader(jsonOrUndefined(payloadText(envelope)));
}

export function readEpochLeader(value: unknown): EpochLeader | undefined {
  const { epoch, memberId, nodeId, grpcAddress, electedAtMs, home } = fieldsOf(value);
  const valid =
    (home === undefined || home === "kubernetes") &&
    Number.isSafeInteger(epoch) &&
    Number.isSafeInteger(memberId) &&
    typeof nodeId === "string" &&
    typeof grpcAddress === "string" &&
    Number.isSafeInteger(electedAtMs);
  if (!valid) return undefined;
  return {
    epoch: epoch as number,
    memberId: memberId as number,
    nodeId,
    grpcAddress,
    electedAtMs: electedAtMs as number,
    ...(home === undefined ? undefined : { home }),
  };
}

function notUnderstood(entry: Entry, why: string): FatalError {
  const where = `log position ${String(entry.logIndex)}, term ${String(entry.term)}`;
  const text = `cannot apply the entry at ${where}: ${why}; start the release that wrote it`;
  return new FatalError(exitCode.dataRefused, text, { logIndex: entry.logIndex });
}

/**
 * The time that a leader stamps on entries: its own clock, but never less than the last stamp. If a
 * wrong clock ran ahead and was corrected, cluster time continues from the last stamp at 96 % of
 * normal speed. So durations stay nearly right, and the difference disappears over time.
 */
export class ClusterTime {
  readonly #clock: Pick<Clock, "wallMs" | "monotonicMs">;
  readonly #machine: { readonly state: Pick<Machine["state"], "timeMs"> };
  #stampedMs = 0;
  #stampSeenAtMs = 0;

  constructor(
    clock: Pick<Clock, "wallMs" | "monotonicMs">,
    machine: { readonly state: Pick<Machine["state"], "timeMs"> },
  ) {
    this.#clock = clock;
    this.#machine = machine;
    this.update();
  }

  update(): void {
    const { timeMs } = this.#machine.state;
    if (timeMs === this.#stampedMs) return;
    this.#stampedMs = timeMs;
    this.#stampSeenAtMs = this.#clock.monotonicMs();
  }

  get aheadMs(): number {
    return this.nowMs() - Math.floor(this.#clock.wallMs());
  }

  /** Milliseconds since the Unix epoch. */
  nowMs(): number {
    this.update();
    const sinceMs = this.#clock.monotonicMs() - this.#stampSeenAtMs;
    const passedMs = Math.floor((sinceMs * paceAheadPercent) / 100);
    return Math.max(this.#clock.wallMs(), this.#stampedMs + passedMs);
  }
}

interface MoveState {
  readonly cluster: Pick<ClusterState, "clusterUuid" | "home">;
  readonly leader: Pick<EpochLeader, "epoch" | "home">;
}

/**
 * Returns true if masters on `backend` (Raft or Kubernetes) may append an entry of this
 * kind. While the cluster moves between the backends, masters on both could append to the log. The
 * result depends on two facts: the backend of the cluster, which the steps of a move set,
 * and the backend of the last leader, which that leader's first entry records.
 *
 * A new leader may start on the backend of the cluster or on that of the last leader. Commands may
 * be appended only on the backend of the last leader. After a move, the state machine ignores
 * commands from the old backend, except for the one that cancels the move.
 */
export function mayWrite(
  { cluster, leader }: MoveState,
  backend: Backend,
  kind: EnvelopeKind,
): boolean {
  if (leader.epoch === 0) return kind === "epoch";
  return backendOf(leader) === backend || (kind === "epoch" && backendOf(cluster) === backend);
}

/**
 * Backend to which the cluster has moved from `backend`. Undefined if it has not moved or is not
 * initialized yet.
 */
export function movedTo(
  { cluster }: Pick<MoveState, "cluster">,
  backend: Backend,
): Backend | undefined {
  const actual = backendOf(cluster);
  return cluster.clusterUuid === "" || actual === backend ? undefined : actual;
}

/**
 * Like {@link movedTo}, but only once the new backend has a leader, so that the move cannot be
 * cancelled.
 */
export function moveFinishedTo(
  { cluster, leader }: MoveState,
  backend: Backend,
): Backend | undefined {
  const actual = movedTo({ cluster }, backend);
  return backendOf(leader) === actual ? actual : undefined;
}

export function movedError(backend: Backend): MasterError {
  return rejectionError(clusterMovedRejection(backend));
}

/**
 * If this entry of the Kubernetes log is an `epoch` entry of a Raft leader, returns that leader. A
 * Raft leader writes such an entry when it takes the cluster over from Kubernetes, and when it
 * begins to copy its cluster to that log. The entries of such a copy must be applied to the copy's
 * snapshot, not to the state that the earlier entries produce.
 */
export function takeoverLeader(entry: Uint8Array): EpochLeader | undefined {
  const envelope = decodeEnvelope(entry);
  if (typeof envelope === "string" || envelope.kind !== "epoch") return undefined;
  const leader = decodeLeader(envelope);
  return leader !== undefined && backendOf(leader) === "raft" ? leader : undefined;
}
