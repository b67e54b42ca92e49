/**
 * Moves a cluster from the Kubernetes API to Raft, seen from the first Raft member. This member
 * follows the log on the API until the move is requested, takes over the cluster by writing an
 * entry, and starts a Raft log with the state. Other members are added later. The entry names the
 * member that takes over, so after a restart only that member can continue. A second entry records
 * that its Raft log is durable, so that an old copy of its disk cannot continue a second time.
 */
import { Backoff } from "../../../common/base/backoff.js";
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { pause } from "../../../common/host/pause.js";
import { exitCode, FatalError, MasterError } from "../../../common/base/errors.js";
import type { OpenDeps, TakenOver } from "../../cluster/raft-backend/member-options.js";
import type { PeerAddress } from "../../peers/types.js";
import { namesNext } from "../log/log-reservations.js";
import { encodeBatch } from "../log/log-ring.js";
import type { LogFollower, NextPlace } from "../log/log-follower.js";
import { Machine, type EpochLeader } from "../../cluster/machine/machine.js";
import { emptyMachineState, hashText } from "../../cluster/machine/machine-codec.js";
import type { ApiLog } from "./api-log.js";
import {
  leaseRetryMs,
  leaseWitnessMs,
  logRetryMaxMs,
  logRetryMs,
  takeoverConfirmMs,
} from "../limits.js";
import { LogCopy } from "./log-copy.js";
import { nextTakeoverStep, type TakeoverStep } from "./takeover-steps.js";

export interface TakeoverMember extends PeerAddress {
  readonly grpcAddress: string;
}

type Copy = Parameters<NonNullable<OpenDeps["takeOver"]>>[1]["copy"];

export interface TakeoverDeps {
  readonly copy: Copy;
  readonly log: ApiLog;
  readonly clock: Clock;
  readonly newUuid: () => string;
  readonly onWait: (why: string) => void;
  readonly signal: AbortSignal;
  readonly onFatal: (error: unknown) => void;
}

/**
 * Waits until a move to Raft is requested, and takes over the cluster. While it waits, it keeps a
 * copy of the cluster in the data directory up to date, so that the move interrupts writes only
 * briefly.
 *
 * @throws FatalError with exit status 79 if the cluster was taken over before.
 * @throws MasterError `stopping` if the signal is aborted.
 */
export function takeOver(self: TakeoverMember, deps: TakeoverDeps): Promise<TakenOver> {
  return new Takeover(self, deps).run();
}

/** Number of entries that a takeover appends. */
const entriesCount = 2;

class Takeover {
  readonly #self: TakeoverMember;
  readonly #deps: TakeoverDeps;
  readonly #machine = new Machine(emptyMachineState([]), hashText);
  readonly #follower: LogFollower;
  readonly #backoff = new Backoff({ minMs: logRetryMs, maxMs: logRetryMaxMs });
  /** False until the log was read to its end. Earlier entries can describe earlier moves. */
  #isAtEnd = false;
  /**
   * Monotonic start time of the last read that found no request for a move at the end of the log.
   */
  #openAtMs = Number.NEGATIVE_INFINITY;
  #timer: TimerHandle | undefined;
  #restoresCount = 0;
  #hasSentEntry = false;
  /** Resolves when the local copy is open. Undefined while there is none for this snapshot. */
  #opening: Promise<void> | undefined;
  /** The last value of `#opening` that has resolved. */
  #opened: Promise<void> | undefined;
  /** Position up to which the ring may be overwritten, as far as this member knows. */
  #coveredPosition = 0;
  #wake = (): void => undefined;
  readonly #onChange = (): void => {
    this.#wake();
  };

  constructor(self: TakeoverMember, deps: TakeoverDeps) {
    this.#self = self;
    this.#deps = deps;
    this.#follower = deps.log.follower(
      this.#machine,
      {
        onPosition: this.#onChange,
        onDamage: this.#onChange,
        onEntry: (_, data) => {
          if (this.#opening !== undefined) deps.copy.follow(data, this.#machine.state.leader.epoch);
        },
        onRestored: ({ position }) => {
          this.#coveredPosition = position;
          this.#opening = undefined;
          this.#restoresCount += 1;
          this.#readToEnd();
        },
      },
      { witnessedAtMs: () => this.#witnessedAtMs() },
    );
  }

  /**
   * After an outage, the request for the move may be from a backup of etcd. That is impossible if
   * the log was still open after the outage, so an ordinary move does not wait.
   */
  #witnessedAtMs(): number {
    const { witnessedAtMs } = this.#deps.log.outages;
    const wasOpen = this.#isOpen() || this.#openAtMs >= witnessedAtMs - leaseWitnessMs;
    return wasOpen ? Number.NEGATIVE_INFINITY : witnessedAtMs;
  }

  #isOpen(): boolean {
    return nextTakeoverStep(this.#machine.state, this.#self.memberId) === "wait";
  }

  /** Without regular requests, the time between two entries would count as an outage. */
  #keepContact(): void {
    this.#timer = this.#deps.clock.after(leaseRetryMs, () => {
      this.#sync().catch(this.#deps.onFatal);
      this.#keepContact();
    });
  }

  async #sync(): Promise<void> {
    const startMs = this.#deps.clock.monotonicMs();
    await this.#follower.sync();
    if (this.#isOpen()) this.#openAtMs = startMs;
  }

  async run(): Promise<TakenOver> {
    const { signal, clock, onWait } = this.#deps;
    const stop = (): void => {
      this.#follower.stop();
      this.#wake();
    };
    signal.addEventListener("abort", stop);
    this.#follower.start();
    this.#keepContact();
    this.#readToEnd();
    const offer = new AbortController();
    this.#deps.log.offerTakeover(() => this.#isReady, offer.signal);
    let sinceMs: number | undefined;
    try {
      // Each `await` ends its iteration, so that every step is chosen for the current state.
      for (;;) {
        const changed = new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
        if (signal.aborted) throw new MasterError("stopping", "stopped before the cluster moved");
        const step = this.#nextStep();
        if (step === "takenByOther" || step === "outdated")
          throw rejectionOf(step, this.#machine.state.leader);
        this.#openCopy();
        sinceMs = step === "wait" ? undefined : (sinceMs ?? clock.monotonicMs());
        if (sinceMs === undefined || !this.#isCopyOpen) {
          onWait(this.#waitText());
          await changed;
        } else if (step === "take") await this.#tryToTake();
        else return { state: this.#machine.state, sinceMs, onDurable: this.#confirmation() };
      }
    } finally {
      signal.removeEventListener("abort", stop);
      offer.abort();
      this.#timer?.cancel();
      this.#follower.stop();
    }
  }

  #nextStep(): TakeoverStep {
    const step = nextTakeoverStep(this.#machine.state, this.#self.memberId);
    // The entry of this process has closed the log for good, so later damage does not matter.
    if (step === "resume" && this.#hasSentEntry) return step;
    return this.#isAtEnd && this.#follower.damage === undefined ? step : "wait";
  }

  #readToEnd(): void {
    const restoresCount = this.#restoresCount;
    this.#isAtEnd = false;
    // The first read began before the first contact, so only the second one shows an open log.
    this.#follower
      .sync()
      .then(() => this.#sync())
      .then(() => {
        this.#isAtEnd ||= this.#restoresCount === restoresCount;
        this.#wake();
      }, this.#deps.onFatal);
  }

  get #isCopyOpen(): boolean {
    return this.#opening !== undefined && this.#opened === this.#opening;
  }

  get #isReady(): boolean {
    const { damage, trouble } = this.#follower;
    return this.#isAtEnd && this.#isCopyOpen && (damage ?? trouble.text) === undefined;
  }

  #openCopy(): void {
    const { state } = this.#machine;
    if (this.#opening !== undefined || !this.#isAtEnd || state.cluster.clusterUuid === "") return;
    const opening = this.#deps.copy.begin(state);
    this.#opening = opening;
    opening.then(() => {
      this.#opened = opening;
      this.#wake();
    }, this.#deps.onFatal);
  }

  /** Does one thing towards the takeover entry. Afterwards, the state shows whether it exists. */
  async #tryToTake(): Promise<void> {
    const place = this.#follower.nextPlace();
    try {
      if (place === undefined) await this.#follower.sync();
      else if (this.#hasRoom()) await this.#writeEntry(place);
      else await this.#makeRoom();
    } catch (thrown) {
      if (!(thrown instanceof MasterError)) throw thrown;
      this.#follower.onUnknownResult();
      await pause(this.#deps.clock, this.#backoff.nextMs());
    }
  }

  #hasRoom(): boolean {
    return (
      this.#follower.position + entriesCount - this.#deps.log.ring.size <= this.#coveredPosition
    );
  }

  /** Saves a snapshot if the entries of the takeover would overwrite positions that none covers. */
  async #makeRoom(): Promise<void> {
    const { snapshots } = this.#deps.log;
    this.#coveredPosition = (await snapshots.newest())?.position ?? 0;
    if (this.#hasRoom()) return;
    const { position, base, checksum } = this.#follower;
    const saved = await snapshots.save({ position, base, checksum, state: this.#machine.state });
    this.#coveredPosition = saved.position;
  }

  async #writeEntry({ position, over, previous }: NextPlace): Promise<void> {
    const { log, clock } = this.#deps;
    const { state } = this.#machine;
    const { memberId, nodeId, grpcAddress } = this.#self;
    const epoch = state.leader.epoch + 1;
    const entry = log.encodeMarker(state, {
      epoch,
      memberId,
      nodeId,
      grpcAddress,
      electedAtMs: state.timeMs,
    });
    const data = encodeBatch([entry]);
    const { base } = this.#follower;
    const isReserving = namesNext(position, log.ring.size, { base, cluster: state.cluster });
    const next = isReserving ? await log.ring.reserve(position + 1) : undefined;
    this.#hasSentEntry = true;
    const response = await log.ring.put(position, data, over, { previous, next });
    if (response.kind === "written") {
      const { resourceVersion } = response;
      this.#follower.onWritten({ position, data, resourceVersion, next }, [entry]);
      return;
    }
    if (response.kind !== "taken") {
      this.#follower.onUnknownResult();
      await pause(
        clock,
        this.#backoff.nextMs(response.kind === "refused" ? response.retryAfterMs : 0),
      );
    }
    await this.#follower.sync();
  }

  /** Returns a function that appends the second entry in the background. */
  #confirmation(): () => void {
    const { log, clock, signal, newUuid, onFatal } = this.#deps;
    const { commands, state } = this.#machine;
    const { backendMove } = state.cluster;
    const { position, base, checksum } = this.#follower;
    return () => {
      if (backendMove === undefined) return;
      const event = { step: "finish", id: backendMove.id } as const;
      const entry = commands.encodeEntry({
        kind: "command",
        epoch: state.leader.epoch,
        timeMs: state.timeMs,
        uuid: newUuid(),
        origin: "move",
        tag: { member: this.#self.memberId, boot: 0, sequence: 0 },
        payload: commands.encode({ kind: "cluster.moveStep", event }),
      });
      const endMs = clock.monotonicMs() + takeoverConfirmMs;
      const shouldRetry = (): boolean => !signal.aborted && clock.monotonicMs() < endMs;
      new LogCopy(log.ring, clock, { position, base, checksum, cluster: state.cluster })
        .write([entry], shouldRetry)
        .catch(onFatal);
    };
  }

  #waitText(): string {
    const { clusterUuid } = this.#machine.state.cluster;
    const { position, damage, trouble } = this.#follower;
    const problem = damage?.text ?? trouble.text;
    if (problem !== undefined) return `cannot follow the log on the Kubernetes API: ${problem}`;
    if (!this.#isAtEnd) return "reading the log on the Kubernetes API";
    if (clusterUuid === "") return "there is no cluster on the Kubernetes API yet";
    if (!this.#isCopyOpen) return `copying cluster ${clusterUuid} from the Kubernetes API`;
    return (
      `following cluster ${clusterUuid} on the Kubernetes API, at position ` +
      `${String(position)}; run \`quidditch-admin cluster move --to raft\` there`
    );
  }
}

function rejectionOf(
  step: "takenByOther" | "outdated",
  { nodeId, grpcAddress }: EpochLeader,
): FatalError {
  const text =
    step === "takenByOther"
      ? `master ${nodeId} (${grpcAddress}) has taken over the cluster from the Kubernetes API: start ` +
        `this master with --join and with ${nodeId} in peers, then run \`quidditch-admin member add\``
      : "this master has already taken over the cluster from the Kubernetes API, and its data " +
        "directory is from before that time: empty the directory, and start this master with --join " +
        "and with the other members in peers. If there are none, use `quidditch-admin backup restore`";
  return new FatalError(exitCode.dataRefused, text, { takeover: step });
}
