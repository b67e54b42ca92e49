/**
 * Implements {@link ControlPlane} on the Kubernetes API. The state machine is the same as in Raft
 * mode, and its log is a ring of objects, in which each position holds one batch of entries
 * (log-ring.ts). A Kubernetes Lease selects the leader, whose first entry starts an epoch, the
 * equivalent of a Raft term (leader-election.ts).
 */
import { MasterError } from "../../../common/base/errors.js";
import type { KubeApi } from "../client/types.js";
import type { Command } from "../../state/commands.js";
import { Deadline } from "../../cluster/machine/deadline.js";
import {
  type AppliedEntry,
  ClusterTime,
  Machine,
  movedError,
} from "../../cluster/machine/machine.js";
import { emptyMachineState, hashText, pauseBy } from "../../cluster/machine/machine-codec.js";
import type { MemberDeps } from "../../cluster/machine/member-deps.js";
import { WatchHub } from "../../cluster/machine/watch-hub.js";
import type {
  CallOptions,
  Consistency,
  ControlPlane,
  LeaderView,
  Proposed,
  ProposeOptions,
  ReadView,
  ResumingSink,
  Subscription,
} from "../../cluster/control-plane.js";
import { encodeBatch, LogRing, RingCleaner, type RingOptions } from "./log-ring.js";
import { LeaderElection, Lease, type LeaseTimes } from "./leader-election.js";
import { type LeaseRecords, readLeaseRecords } from "./lease-records.js";
import { batchBytesMax, commandBytesMax, objectTextLengthMax, waitingReadsMax } from "../limits.js";
import type { Damage } from "./log-damage.js";
import { LogFollower, type FollowerSink } from "./log-follower.js";
import { namesNext, type ReservingLog } from "./log-reservations.js";
import {
  type LogProposal,
  LogWriter,
  notLeader,
  OtherWriters,
  stoppingError,
  type WriterIdentity,
} from "./log-writer.js";
import { OutageWatch } from "./outage-watch.js";
import { ServerTime } from "./server-time.js";
import { type Restored, SnapshotKeeper, Snapshots } from "./snapshots.js";
import { WriteLimits } from "./write-limits.js";

export interface ControlPlaneOptions extends RingOptions {
  readonly self: WriterIdentity;
  readonly times: LeaseTimes;
}

export interface ControlPlaneDeps extends MemberDeps {
  readonly kube: KubeApi;
  /** Called when this member has found the log damaged, or has caught up after a snapshot. */
  readonly onStandingChanged?: () => void;
}

export class KubernetesControlPlane implements ControlPlane {
  readonly machine: Machine = new Machine(emptyMachineState([]), hashText, {
    soon: (callback) => {
      this.#deps.soon(callback);
    },
  });
  readonly follower: LogFollower;
  /** See `OutageWatch.witnessedAtMs`. */
  readonly witnessedAtMs: () => number;
  readonly writer: LogWriter;
  readonly lease: Lease;
  readonly kube: KubeApi;
  readonly serverTime: ServerTime;
  readonly store: { readonly ring: LogRing; readonly snapshots: Snapshots };
  readonly #options: ControlPlaneOptions;
  readonly #deps: ControlPlaneDeps;
  readonly #hub: WatchHub;
  readonly #time: ClusterTime;
  readonly #election: LeaderElection;
  readonly #otherWriters: OtherWriters;
  readonly #snapshotKeeper: SnapshotKeeper;
  readonly #cleaner: RingCleaner;
  readonly #completed: CompletedCommands;
  /**
   * Deadlines of the linearizable reads that wait until this member has read the log to its end.
   */
  readonly #reads = new Set<Deadline>();
  #isStopped = false;
  #hasStarted = false;
  readonly #started = Promise.withResolvers<undefined>();
  /** True if the batch that is being applied contains an entry that another member wrote. */
  #hasForeignEntry = false;

  constructor(options: ControlPlaneOptions, deps: ControlPlaneDeps) {
    this.#options = options;
    this.#deps = deps;
    const { clock, onFatal } = deps;
    const { machine } = this;
    const { self } = options;
    const serverTime = new ServerTime(clock);
    const outages = new OutageWatch(clock);
    const kube = outages.connect(serverTime.following(deps.kube));
    this.kube = kube;
    this.serverTime = serverTime;
    const limits = new WriteLimits(clock);
    const ring = new LogRing(kube, options);
    const snapshots = new Snapshots(
      {
        kube,
        clock,
        pause: pauseBy(deps.soon),
        writer: String(self.memberId),
        beforeBytes: (count) => limits.beforeSnapshotBytes(count, this.#snapshotKeeper.isUrgent),
      },
      options,
    );
    this.store = { ring, snapshots };
    this.#hub = new WatchHub(machine.state.cluster);
    this.#time = new ClusterTime(serverTime, machine);
    const leaseRecords = (): Promise<LeaseRecords> => readLeaseRecords(kube, options);
    this.witnessedAtMs = () => outages.witnessedAtMs;
    this.follower = new LogFollower(
      { machine, ring, snapshots, leaseRecords, witnessedAtMs: this.witnessedAtMs, clock, onFatal },
      this.#sink(),
    );
    this.lease = this.#createLease(kube);
    this.#election = new LeaderElection({
      machine,
      lease: this.lease,
      memberId: self.memberId,
      clock,
      leaseDurationMs: options.times.durationMs,
      isFollowing: () => this.#hasStarted && this.follower.damage === undefined,
      claim: () => this.#proposeEpochEntry(),
    });
    this.#otherWriters = new OtherWriters(clock, () => {
      const leader = this.leader();
      return !leader.isSelf && leader.grpcAddress !== "";
    });
    this.#snapshotKeeper = new SnapshotKeeper({
      snapshots,
      machine,
      clock,
      onFatal,
      logger: deps.logger,
      ringSize: ring.size,
      place: () => this.follower,
      leads: () => this.leader().isSelf,
      onSaved: (floor) => {
        this.#emptyLargeObjects(floor);
      },
    });
    this.#cleaner = new RingCleaner({
      ring,
      clock,
      versionOf: (position) => this.follower.versionOf(position),
      namesNext: (position) => this.#namesNext(position),
      leads: () => this.leader().isSelf,
    });
    this.#completed = new CompletedCommands(machine.commands, () => this.leader());
    this.writer = this.#createWriter(limits);
  }

  #createWriter(limits: WriteLimits): LogWriter {
    const { clock, random, newUuid, onFatal } = this.#deps;
    return new LogWriter({
      self: this.#options.self,
      machine: this.machine,
      ring: this.store.ring,
      clock,
      limits,
      onFatal,
      random,
      newUuid,
      follower: this.follower,
      others: this.#otherWriters,
      nowMs: () => this.nowMs(),
      isOwnEpoch: (epoch) => this.#election.isOwn(epoch),
      namesNext: (position, cluster) => this.#namesNext(position, cluster),
      mayClaim: () => this.lease.isMine,
      awaitSpace: (position) => this.#snapshotKeeper.awaitSpace(position),
      payloadOf: (proposal) => this.#completed.payloadOf(proposal),
    });
  }

  #namesNext(
    position: number,
    cluster: ReservingLog["cluster"] = this.machine.state.cluster,
  ): boolean {
    return namesNext(position, this.store.ring.size, { base: this.follower.base, cluster });
  }

  #createLease(kube: KubeApi): Lease {
    const { namespace, cluster, times, self } = this.#options;
    const { clock, onFatal } = this.#deps;
    return new Lease(
      {
        kube,
        clock,
        onFatal,
        position: () => this.#positionToRecord(),
        batch: () => {
          const { position, base, checksum } = this.follower;
          return position > base && checksum !== undefined ? { position, checksum } : undefined;
        },
        mayHold: () => this.follower.damage === undefined,
        onChecked: () => {
          this.follower.onLeaseRead(this.lease.records);
          this.#election.onLease();
          this.#snapshotKeeper.onTick();
          this.#started.resolve(undefined);
        },
      },
      { namespace, name: cluster, times, identity: identityOf(self) },
    );
  }

  /** A master that has found damage may know more than it has applied, and the Lease may be new. */
  #positionToRecord(): number {
    const { position, recordedPosition, damage } = this.follower;
    if (damage === undefined) return position;
    return Math.max(position + (damage.isFork === true ? 1 : 0), recordedPosition);
  }

  /** Reads the log to its end and joins the election. Also resolves if the log is damaged. */
  async start(): Promise<void> {
    // The first responses after the start name the leader only if the Lease is known.
    await this.lease.read();
    await this.follower.findSnapshot();
    this.follower.start();
    await this.follower.sync();
    if (this.#isStopped) return;
    this.#hasStarted = true;
    // A leader may have been elected since the Lease was read. Reads then wait for its next check.
    const mayMissLeader = !this.lease.isHeld && this.machine.state.leader.epoch !== 0;
    if (!mayMissLeader) this.#started.resolve(undefined);
    this.writer.open();
    this.#election.announce();
    this.lease.start();
  }

  /** Rejects all waiting and new proposals and linearizable reads, and ends all watches. */
  endCalls(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.writer.stop();
    for (const deadline of [...this.#reads]) deadline.expire();
    this.#hub.close();
  }

  stop(): void {
    this.endCalls();
    this.lease.stop();
    this.follower.stop();
    this.#election.announce();
  }

  nowMs(): number {
    return this.#time.nowMs();
  }

  async propose(command: Command, options: ProposeOptions): Promise<Proposed> {
    if (this.#isStopped) throw stoppingError();
    const { epoch } = options;
    if (epoch !== undefined && !this.#election.leads(epoch)) throw notLeader(epoch);
    const payload = this.machine.commands.encode(command);
    refuseLarge(payload);
    return this.writer.propose({ kind: "command", payload, epoch }, options);
  }

  async read(consistency: Consistency, options: CallOptions): Promise<ReadView> {
    if (consistency === "local") return this.local();
    if (this.#isStopped) throw stoppingError();
    const isNewest = await this.#confirmNewest(options);
    if (this.#hasStopped()) throw stoppingError();
    const view = { ...this.local(), stale: !isNewest };
    if (view.leader.movedTo !== undefined) throw movedError(view.leader.movedTo);
    if (isNewest) return view;
    throw this.#unconfirmedError();
  }

  /**
   * Waits until this member has applied all earlier entries, even if the cluster has moved away.
   *
   * @throws MasterError `no_leader`.
   */
  async catchUp(options: CallOptions): Promise<void> {
    if (!(await this.#confirmNewest(options))) throw this.#unconfirmedError();
  }

  #unconfirmedError(): MasterError {
    const { damage, trouble } = this.follower;
    const why = damage?.text ?? trouble.text ?? "it did not respond in time";
    return new MasterError("no_leader", `cannot confirm that this state is the newest: ${why}`);
  }

  local(): ReadView {
    return { state: this.machine.state.cluster, leader: this.leader(), stale: true };
  }

  watch(fromVersion: number | undefined, sink: ResumingSink): Subscription {
    if (this.#isStopped) throw stoppingError();
    return this.#hub.subscribe(fromVersion, sink);
  }

  completeCommands(complete: (command: Command) => Command): Subscription {
    return this.#completed.completeWith(complete);
  }

  leader(): LeaderView {
    return this.#election.view();
  }

  onLeaderChange(listener: (leader: LeaderView) => void): Subscription {
    return this.#election.subscribe(listener);
  }

  async confirmLeadership(epoch: number, options: CallOptions): Promise<boolean> {
    const leads = (): boolean => this.#election.leads(epoch);
    // If there is a later leader, the read applies its first entry, and the second call of `leads`
    // returns false.
    return leads() && (await this.#confirmNewest(options)) && leads();
  }

  /**
   * Reads the log to its end with a read that starts after this call, and returns true if that read
   * finishes in time.
   */
  async #confirmNewest(options: CallOptions): Promise<boolean> {
    if (this.#reads.size >= waitingReadsMax) {
      throw new MasterError("overloaded", "too many reads are waiting; try again later");
    }
    const deadline = new Deadline(options, this.#deps.clock);
    this.#reads.add(deadline);
    const isRead = await deadline.wait<true>((resolve) => {
      // Waits until `start` has finished, because until then a damaged log can look like an empty
      // one.
      const reading = this.#started.promise.then(() => this.follower.sync());
      reading.then(() => {
        // If the log is damaged, the wait is not resolved, so it ends when the deadline expires.
        if (this.follower.damage === undefined) resolve(true);
      }, this.#deps.onFatal);
      return () => undefined;
    });
    this.#reads.delete(deadline);
    deadline.close();
    return isRead === true && !this.#isStopped;
  }

  /** A method, because TypeScript assumes that the field cannot change during an `await`. */
  #hasStopped(): boolean {
    return this.#isStopped;
  }

  #proposeEpochEntry(): Promise<Proposed> {
    const deadlineMs = this.#deps.clock.monotonicMs() + this.#options.times.durationMs;
    const proposal = { kind: "epoch", payload: new Uint8Array(), epoch: undefined } as const;
    return this.writer.propose(proposal, { origin: "lease", deadlineMs });
  }

  #sink(): FollowerSink {
    return {
      onEntry: (applied) => {
        this.#onEntry(applied);
      },
      onPosition: (textLength) => {
        this.#onPosition(textLength);
      },
      onRestored: (restored) => {
        this.#onRestored(restored);
      },
      onReservationDeleted: () => {
        this.writer.onReservationDeleted();
      },
      onDamage: (damage) => {
        this.#onDamage(damage);
      },
    };
  }

  #onEntry(applied: AppliedEntry): void {
    const { tag, delta, isEpochStart } = applied;
    this.#hasForeignEntry ||= tag !== undefined && tag.member !== this.#options.self.memberId;
    if (delta !== undefined) this.#hub.publish(delta);
    if (isEpochStart) this.#election.onEpoch(this.#hasStarted);
    // `home` is the backend that stores the log: Raft or Kubernetes. It changes when the cluster
    // moves between them, which can start or end a leadership.
    if (delta?.before.home !== delta?.after.home) this.#election.onLease();
    this.writer.onEntry(applied);
  }

  #onPosition(textLength: number): void {
    if (this.#hasForeignEntry) this.#otherWriters.onBatch();
    this.#hasForeignEntry = false;
    this.writer.onPosition(this.follower.position);
    this.#snapshotKeeper.onPosition(textLength);
    this.#cleaner.onPosition(this.follower.position, textLength);
    this.writer.wake();
  }

  /**
   * Empties large log objects up to position `floor`, which a snapshot covers. After a failure, the
   * remaining objects are emptied after the next snapshot.
   */
  #emptyLargeObjects(floor: number): void {
    this.#cleaner.clean(floor).catch((thrown: unknown) => {
      const { code, message } = MasterError.from(thrown);
      if (code === "internal") this.#deps.onFatal(thrown);
      else this.#deps.logger.debug({ event: "log-not-emptied", code }, message);
    });
  }

  #onRestored({ position, state }: Restored): void {
    const { version } = state.cluster;
    this.#deps.logger.info(
      { event: "snapshot-restored", position, version },
      "restored a state snapshot",
    );
    this.#hub.replace(state.cluster);
    this.#snapshotKeeper.onRestored(position);
    this.#election.onEpoch(false);
    this.writer.onRestored(position);
    if (this.#hasStarted)
      this.follower.sync().then(this.#deps.onStandingChanged, this.#deps.onFatal);
  }

  #onDamage({ event, text }: Damage): void {
    this.#deps.logger.error({ event, position: this.follower.position }, text);
    this.writer.onDamage({ event, text });
    this.#election.announce();
    // After a failure, the next check of the Lease repeats this.
    this.lease.recordPosition().catch(() => undefined);
    this.#deps.onStandingChanged?.();
  }
}

export function identityOf({ nodeId, memberId }: Omit<WriterIdentity, "grpcAddress">): string {
  return `${nodeId}_${String(memberId)}`;
}

function refuseLarge(payload: Uint8Array): void {
  const { length } = payload;
  if (length > commandBytesMax) {
    const text = `the encoded command has ${String(length)} bytes`;
    throw new MasterError("limit_exceeded", `${text}; the maximum is ${String(commandBytesMax)}`);
  }
  // A command within `batchBytesMax` always fits into an object. A larger one fits only if it
  // compresses well enough.
  if (length <= batchBytesMax) return;
  const packed = encodeBatch([payload]).length;
  if (packed + 1024 <= objectTextLengthMax) return;
  const text = `the command has ${String(packed)} bytes after compression; an object of the Kubernetes API`;
  throw new MasterError("limit_exceeded", `${text} can hold ${String(objectTextLengthMax)}`);
}

/**
 * Completes commands with details that only the leader knows, such as the nodes for the shards of a
 * new index. The completed command is cached for the current epoch, because its write is repeated
 * if another master takes the log position first.
 */
class CompletedCommands {
  readonly #commands: Pick<Machine["commands"], "decode" | "encode">;
  readonly #leader: () => LeaderView;
  readonly #completed = new WeakMap<
    LogProposal,
    { readonly epoch: number; readonly payload: Uint8Array }
  >();
  #complete: ((command: Command) => Command) | undefined;

  constructor(commands: Pick<Machine["commands"], "decode" | "encode">, leader: () => LeaderView) {
    this.#commands = commands;
    this.#leader = leader;
  }

  completeWith(complete: (command: Command) => Command): Subscription {
    this.#complete = complete;
    return {
      close: () => {
        if (this.#complete === complete) this.#complete = undefined;
      },
    };
  }

  payloadOf(proposal: LogProposal): Uint8Array {
    if (this.#complete === undefined || proposal.kind !== "command") return proposal.payload;
    const { epoch, isSelf } = this.#leader();
    if (!isSelf) return proposal.payload;
    const cached = this.#completed.get(proposal);
    if (cached?.epoch === epoch) return cached.payload;
    const payload = this.#completedPayload(proposal.payload, this.#complete);
    this.#completed.set(proposal, { epoch, payload });
    return payload;
  }

  #completedPayload(payload: Uint8Array, complete: (command: Command) => Command): Uint8Array {
    const command = this.#commands.decode(payload);
    const completed = command && complete(command);
    if (completed === undefined || completed === command) return payload;
    const longer = this.#commands.encode(completed);
    // If the completed command is too large, write the original: the leader can add the details
    // later.
    return longer.length > batchBytesMax ? payload : longer;
  }
}
