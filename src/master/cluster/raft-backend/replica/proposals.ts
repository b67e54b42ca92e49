/**
 * Sends the writes of this member to the leader, and returns their results. The path of a write:
 *
 * 1. `RaftControlPlane.propose` checks the limits of this member and encodes the command.
 * 2. {@link Proposals.propose} gives it a tag (a unique ID), sends it to the leader and waits.
 * 3. {@link LeaderRoute.append} runs on the leader. It checks the command, adds time and UUID, and
 *    appends an entry to the log through the driver.
 * 4. The driver (driver.ts) writes and replicates the entry. Once it is committed, each member
 *    applies it.
 * 5. {@link Proposals.onApplied} runs on the member with the caller, finds the call by its tag and
 *    returns the result.
 *
 * A proposal is lost if the first entry of a newer epoch (Raft term) is applied before it. It is
 * then sent again, so that a change of leader causes a delay instead of an error.
 */
import { type CommandResult } from "../../../state/outcome.js";
import { type Command, featureGateProblem } from "../../../state/commands.js";
import { assertDefined } from "../../../../common/base/assert.js";
import type { Clock } from "../../../../common/base/clock.js";
import { type ErrorCode, MasterError } from "../../../../common/base/errors.js";
import type { Logger } from "../../../../common/base/log.js";
import { type MemberId, noMember, type SoftState } from "../../../raft/types.js";
import type {
  ForwardRequest,
  ForwardResult,
  ProposalTag,
  Transport,
  Rejection,
} from "../../../peers/types.js";
import { Deadline, isExpired, unknownOutcome } from "../../machine/deadline.js";
import {
  type ClusterTime,
  encodeLeader,
  type EpochLeader,
  type Machine,
} from "../../machine/machine.js";
import { encodeEnvelope } from "../../machine/log-entry.js";
import type { Proposed, ProposeOptions } from "../../control-plane.js";
import {
  commandBytesMax,
  forwardTimeoutMs,
  proposalRetryMs,
  rememberedTagsMax,
  timeAheadMs,
  waitingProposalsMax,
} from "../../limits.js";
import type { DiskWatch } from "./disk-watch.js";
import type { Driver } from "./driver.js";

export const notInCluster = "this member is not in a cluster yet";

export interface KnownLeader {
  readonly epoch: number;
  readonly isSelf: boolean;
}

export type TaggedProposal = Omit<ForwardRequest, "from">;

export type ProposalRoute = Pick<LeaderRoute, "leader" | "tagOf" | "append" | "forward">;

/** "unknown" means that the leader may have appended the proposal. */
type SendResult = "accepted" | "unknown" | Rejection;

/**
 * - `applied`: this member has applied the entry.
 * - `lost`: the entry can never be committed.
 * - `hidden`: a snapshot may contain the entry, so that its result cannot be known here.
 * - `unconfirmed`: nothing is known yet, and the leader has not confirmed the proposal.
 */
type Outcome =
  | { readonly kind: "applied"; readonly proposed: Proposed }
  | { readonly kind: "lost" | "hidden" | "unconfirmed" };

interface WaitingCall {
  readonly deadline: Deadline;
  /** Epoch of the leader that may have appended the proposal, or 0. */
  epoch: number;
  outcome: Outcome | undefined;
  notify: ((outcome: Outcome) => void) | undefined;
}

export const transientCodes: ReadonlySet<string> = new Set<ErrorCode>(["not_leader", "no_leader"]);

export class Proposals {
  readonly #clock: Clock;
  /** Waiting calls, keyed by the sequence number in their tag. */
  readonly #calls = new Map<number, WaitingCall>();
  readonly #leaderListeners = new Set<() => void>();
  #sequence = 0;
  /** Undefined until {@link open} is called, and proposals wait until then. */
  #route: ProposalRoute | undefined;
  #isStopped = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  open(route: ProposalRoute): void {
    this.#route = route;
    this.onLeaderChange();
  }

  /** Ends the waiting calls. New calls wait for the next {@link open}. */
  leave(): void {
    this.#route = undefined;
    this.endWaiting();
  }

  get waitingCount(): number {
    return this.#calls.size;
  }

  /** With `options.epoch`, the call fails unless this member is the leader in that epoch. */
  async propose(command: Uint8Array, options: ProposeOptions): Promise<Proposed> {
    if (this.#calls.size >= waitingProposalsMax) {
      throw new MasterError("overloaded", "too many proposals are waiting; try again later");
    }
    const deadline = new Deadline(options, this.#clock);
    this.#sequence += 1;
    const sequence = this.#sequence;
    const call: WaitingCall = { deadline, epoch: 0, outcome: undefined, notify: undefined };
    this.#calls.set(sequence, call);
    if (this.#isStopped) deadline.expire();
    try {
      return await this.#sendUntilApplied({ command, sequence, call, options });
    } finally {
      this.#calls.delete(sequence);
      deadline.close();
    }
  }

  /**
   * Each pass of the loop first waits for the outcome of the previous attempt, if a leader may have
   * appended it, and sends the proposal again if it is lost or unconfirmed.
   */
  async #sendUntilApplied(proposal: {
    readonly command: Uint8Array;
    readonly sequence: number;
    readonly call: WaitingCall;
    readonly options: ProposeOptions;
  }): Promise<Proposed> {
    const { command, sequence, call, options } = proposal;
    const { deadline } = call;
    let isConfirmed = true;
    for (;;) {
      const mayBeAppended = call.epoch !== 0;
      if (mayBeAppended) {
        const outcome = await this.#waitForOutcome(call, isConfirmed);
        if (outcome.kind === "applied") return outcome.proposed;
        if (outcome.kind === "lost") {
          if (options.epoch !== undefined) throw notLeading(options.epoch);
          reset(call);
          continue;
        }
        // The proposal is unconfirmed, and is sent again only in the same epoch: another leader
        // would not recognize the tag, and would append the proposal a second time.
        if (this.#route?.leader()?.epoch !== call.epoch) continue;
      }
      const leader = await this.#findLeader(options, deadline);
      // The member may have left its cluster while the call waited for a leader.
      if (leader === undefined || this.#route === undefined) throw this.#failure(mayBeAppended);
      const tag = this.#route.tagOf(sequence);
      call.epoch = leader.epoch;
      const tagged = { epoch: leader.epoch, command, tag, origin: options.origin };
      const result = await this.#send(tagged, leader, call);
      isConfirmed = result === "accepted";
      // If an earlier attempt may have succeeded, a rejection of this attempt does not prove that
      // the proposal has failed.
      if (result === "accepted" || result === "unknown" || mayBeAppended) continue;
      throwUnlessTransient(result, options);
      reset(call);
      if (!(await deadline.pause(proposalRetryMs))) throw this.#notProposed();
    }
  }

  /** Returns undefined on timeout. */
  async #findLeader(options: ProposeOptions, deadline: Deadline): Promise<KnownLeader | undefined> {
    const known = this.#route?.leader();
    if (options.epoch !== undefined) {
      if (known?.isSelf === true && known.epoch === options.epoch) return known;
      throw notLeading(options.epoch);
    }
    if (known !== undefined) return deadline.isOver ? undefined : known;
    const found = await deadline.wait<KnownLeader>((resolve) => {
      const check = (): void => {
        const leader = this.#route?.leader();
        if (leader !== undefined) resolve(leader);
      };
      this.#leaderListeners.add(check);
      return () => {
        this.#leaderListeners.delete(check);
      };
    });
    return isExpired(found) ? undefined : found;
  }

  /**
   * Stops waiting for the leader's response once this member's log shows the outcome of the
   * proposal, because the leader may hang.
   */
  async #send(
    proposal: TaggedProposal,
    { isSelf }: KnownLeader,
    call: WaitingCall,
  ): Promise<SendResult> {
    const route = assertDefined(this.#route, "a leader is known only in a cluster");
    if (isSelf) return sendResult(route.append(proposal));
    const result = await call.deadline.wait<SendResult>((resolve) => {
      call.notify = () => {
        resolve("unknown");
      };
      route.forward(proposal, forwardTimeoutMs).then(
        (response) => {
          resolve(sendResult(response));
        },
        () => {
          resolve("unknown");
        },
      );
      return () => {
        call.notify = undefined;
      };
    });
    return isExpired(result) ? "unknown" : result;
  }

  /**
   * Waits only `proposalRetryMs` for an unconfirmed proposal, so that it can be sent again.
   *
   * @throws MasterError `leader_lost` if the outcome cannot be known here in time.
   */
  async #waitForOutcome(call: WaitingCall, isConfirmed: boolean): Promise<Outcome> {
    const outcome =
      call.outcome ??
      (await call.deadline.wait<Outcome>((resolve) => {
        call.notify = resolve;
        const timer = isConfirmed
          ? undefined
          : this.#clock.after(proposalRetryMs, () => {
              resolve({ kind: "unconfirmed" });
            });
        return () => {
          call.notify = undefined;
          timer?.cancel();
        };
      }));
    if (isExpired(outcome)) throw unknownOutcome();
    if (outcome.kind === "hidden") {
      throw new MasterError(
        "leader_lost",
        "a state snapshot was installed; the outcome is unknown",
      );
    }
    return outcome;
  }

  #failure(mayBeAppended: boolean): MasterError {
    return mayBeAppended ? unknownOutcome() : this.#notProposed();
  }

  #notProposed(): MasterError {
    if (this.#isStopped) {
      return new MasterError("stopping", "this member is stopping; nothing was proposed");
    }
    const reason = this.#route === undefined ? notInCluster : "no leader was found in time";
    return new MasterError("no_leader", `${reason}; nothing was proposed`);
  }

  onLeaderChange(): void {
    for (const listener of [...this.#leaderListeners]) listener();
  }

  onApplied(tag: ProposalTag, version: number, result: CommandResult): void {
    const call = this.#calls.get(tag.sequence);
    if (call !== undefined) finish(call, { kind: "applied", proposed: { version, result } });
  }

  /**
   * Once the first entry of an epoch is applied, unapplied proposals of earlier epochs are lost.
   */
  onEpochApplied(epoch: number): void {
    for (const call of this.#calls.values()) {
      if (call.epoch !== 0 && call.epoch < epoch) finish(call, { kind: "lost" });
    }
  }

  onSnapshotInstalled(): void {
    for (const call of this.#calls.values()) {
      if (call.epoch !== 0) finish(call, { kind: "hidden" });
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.endWaiting();
  }

  endWaiting(): void {
    for (const { deadline } of this.#calls.values()) deadline.expire();
  }
}

function sendResult(result: ForwardResult): SendResult {
  return result.accepted ? "accepted" : result;
}

function finish(call: WaitingCall, outcome: Outcome): void {
  if (call.outcome !== undefined) return;
  call.outcome = outcome;
  call.notify?.(outcome);
}

/** Call this only if the previous attempt can never be committed. */
function reset(call: WaitingCall): void {
  call.epoch = 0;
  call.outcome = undefined;
}

function throwUnlessTransient({ code, message }: Rejection, { epoch }: ProposeOptions): void {
  if (!transientCodes.has(code)) throw new MasterError(code as ErrorCode, message);
  if (epoch !== undefined) throw notLeading(epoch);
}

function notLeading(epoch: number): MasterError {
  return new MasterError("not_leader", `this member no longer leads in epoch ${String(epoch)}`);
}

export interface MemberIdentity {
  readonly memberId: number;
  readonly nodeId: string;
  /** host:port of its gRPC API, for redirects. */
  readonly grpcAddress: string;
  /** Random positive safe integer, new for each process. */
  readonly boot: number;
}

/** Sequence number of the first entry of an epoch. Proposals start at 1. */
const epochSequence = 0;

export interface RouteDeps {
  readonly driver: Driver;
  readonly machine: Machine;
  readonly transport: Pick<Transport, "forward">;
  readonly disk: Pick<DiskWatch, "refusal">;
  readonly refuseUpgrade: (featureVersion: number) => Rejection | undefined;
  readonly time: Pick<ClusterTime, "nowMs" | "aheadMs">;
  readonly logger: Logger;
  readonly newUuid: () => string;
}

/** Appends proposals to the log while this member is the leader, and forwards them otherwise. */
export class LeaderRoute {
  readonly #identity: MemberIdentity;
  readonly #deps: RouteDeps;
  /** Completes a command before it enters the log, with details that only the leader knows. */
  complete: (command: Command) => Command = (command) => command;
  #appendedTags = new AppendedTags(rememberedTagsMax);

  constructor(identity: MemberIdentity, deps: RouteDeps) {
    this.#identity = identity;
    this.#deps = deps;
  }

  leader(): KnownLeader | undefined {
    const { role, leader, term } = this.#deps.driver.softState;
    return leader === noMember ? undefined : { epoch: term, isSelf: role === "leader" };
  }

  tagOf(sequence: number): ProposalTag {
    const { memberId, boot } = this.#identity;
    return { member: memberId, boot, sequence };
  }

  forward(proposal: TaggedProposal, timeoutMs: number): Promise<ForwardResult> {
    const { driver, transport } = this.#deps;
    const request = { ...proposal, from: this.#identity.memberId };
    return transport.forward(driver.leader, request, timeoutMs);
  }

  appendForwarded(request: ForwardRequest): ForwardResult {
    return request.command.length > commandBytesMax
      ? rejection("limit_exceeded", "the command is too large")
      : this.append(request);
  }

  /** Returns before the proposal is committed. */
  append(proposal: TaggedProposal): ForwardResult {
    const { driver, disk, machine, newUuid, time } = this.#deps;
    const { tag, origin } = proposal;
    const { role, term } = driver.softState;
    if (role !== "leader" || term !== proposal.epoch) {
      return rejection("not_leader", "this member is not the leader in the proposal's epoch");
    }
    if (this.#appendedTags.has(tag)) return { accepted: true };
    if (disk.refusal !== undefined) return rejection("overloaded", disk.refusal);
    const command = machine.commands.decode(proposal.command);
    // An unknown command in the log would stop every member that applies it.
    if (command === undefined) {
      return rejection("unimplemented", "the leader's release does not know this command");
    }
    const problem = this.#versionProblem(command);
    if (problem !== undefined) return problem;
    const completed = this.complete(command);
    const entry = machine.commands.encodeEntry({
      kind: "command",
      epoch: term,
      timeMs: time.nowMs(),
      tag,
      uuid: newUuid(),
      origin,
      payload: completed === command ? proposal.command : machine.commands.encode(completed),
    });
    const result = driver.propose(entry);
    if (!result.ok) {
      return result.reason === "uncommittedFull"
        ? rejection("overloaded", "too many entries are uncommitted")
        : rejection("not_leader", `rejected by the Raft core: ${result.reason}`);
    }
    this.#appendedTags.add(tag);
    for (const member of this.#waitingMembers(command, tag)) {
      if (member !== this.#identity.memberId) driver.notifyOnCommit(member, result.firstLogIndex);
    }
    return { accepted: true };
  }

  #versionProblem(command: Command): Rejection | undefined {
    const { machine, refuseUpgrade } = this.#deps;
    const refused =
      command.kind === "cluster.upgrade" ? refuseUpgrade(command.featureVersion) : undefined;
    if (refused !== undefined) return refused;
    const tooNew = featureGateProblem(machine.state.cluster, command);
    return tooNew === undefined ? undefined : { accepted: false, ...tooNew };
  }

  /**
   * Returns the members whose clients may wait for this command: the member that proposed it or,
   * for the start of a shard, all members.
   */
  #waitingMembers(command: Command, { member }: ProposalTag): readonly MemberId[] {
    if (command.kind !== "shard.started") return [member];
    return this.#deps.machine.state.directory.members.map(({ memberId }) => memberId);
  }

  /**
   * Forgets the appended tags when the role or the term changes: they are valid in one epoch only.
   */
  onSoftState({ role, term }: SoftState): void {
    this.#appendedTags = new AppendedTags(rememberedTagsMax);
    if (role === "leader") this.#startEpoch(term);
  }

  /**
   * Appends the first entry of a new leader. Once it is applied, every proposal of an earlier epoch
   * is either applied or lost.
   */
  #startEpoch(epoch: number): void {
    const { driver, logger, newUuid, time } = this.#deps;
    const { memberId, nodeId, grpcAddress } = this.#identity;
    const electedAtMs = time.nowMs();
    const { aheadMs } = time;
    if (aheadMs >= timeAheadMs) {
      const text = "the last log entry's timestamp is in the future: check the masters' clocks";
      logger.warn({ event: "time-ahead", aheadMs }, text);
    }
    const leader: EpochLeader = { epoch, memberId, nodeId, grpcAddress, electedAtMs };
    const entry = encodeEnvelope({
      kind: "epoch",
      epoch,
      timeMs: electedAtMs,
      tag: this.tagOf(epochSequence),
      uuid: newUuid(),
      origin: "leader",
      payload: encodeLeader(leader),
    });
    const result = driver.withNode((node) => node.propose([entry]));
    if (!result.ok) {
      logger.error({ event: "epoch-refused", reason: result.reason }, "cannot assume leadership");
    }
  }
}

export function rejection(code: ErrorCode, message: string): Rejection {
  return { accepted: false, code, message };
}

/**
 * Tags of the proposals that a leader has appended in its epoch, so that a repeated one is not
 * appended twice. It stores the newest `countMax` tags. Of older tags, it keeps only the highest
 * sequence number of each sending process, and treats all numbers up to that one as appended. If
 * such a proposal was in fact never appended, its sender times out with an unknown outcome, but no
 * proposal runs twice.
 */
export class AppendedTags {
  readonly #countMax: number;
  /** Oldest first. */
  readonly #known = new Map<string, ProposalTag>();
  readonly #forgotten = new Map<string, number>();

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  /** True if a proposal was appended, or may have been. */
  has(tag: ProposalTag): boolean {
    const forgotten = this.#forgotten.get(processOf(tag));
    return this.#known.has(keyOf(tag)) || (forgotten !== undefined && tag.sequence <= forgotten);
  }

  add(tag: ProposalTag): void {
    this.#known.set(keyOf(tag), tag);
    if (this.#known.size <= this.#countMax) return;
    for (const [key, oldest] of this.#known) {
      this.#known.delete(key);
      const process = processOf(oldest);
      const forgotten = this.#forgotten.get(process) ?? 0;
      this.#forgotten.set(process, Math.max(forgotten, oldest.sequence));
      return;
    }
  }
}

function processOf({ member, boot }: ProposalTag): string {
  return `${String(member)}/${String(boot)}`;
}

function keyOf(tag: ProposalTag): string {
  return `${processOf(tag)}/${String(tag.sequence)}`;
}
