/**
 * Lets Raft members read the log on the Kubernetes API and write a copy of the Raft log there,
 * while a cluster moves between Raft and Kubernetes. The log on the API is a ring of objects
 * (log/log-ring.ts). A copy starts in the object where the old log would continue, but with a
 * position that is higher by a multiple of the ring size. So the next write of a master to the old
 * log fails, and a reader sees the gap and loads the snapshot of the copy. The first entry of a
 * copy (the claim) names the leader that writes it. A leader with an earlier epoch (term) stops
 * copying when it reads that entry.
 */
import type { Clock } from "../../base/clock.js";
import { pause } from "../../host/pause.js";
import { MasterError } from "../../base/errors.js";
import type { Logger } from "../../base/log.js";
import { Backoff, RetryAfterApi } from "../client/retry-after.js";
import type { KubeApi } from "../client/types.js";
import { decodeBatch, encodeBatch, LogRing, type Slot } from "../log/log-ring.js";
import {
  batchBytesMax,
  batchEntriesMax,
  logRetryMaxMs,
  logRetryMs,
  requestTimeoutMs,
  ringObjectsCount,
  logReadTimeoutMs,
} from "../limits.js";
import { LogFollower, type FollowerSink } from "../log/log-follower.js";
import { MasterList, type MasterIdentity } from "../log/master-list.js";
import { ServerTime } from "../log/server-time.js";
import { Snapshots } from "../log/snapshots.js";
import { WriteLimits } from "../log/write-limits.js";
import { Budget } from "../../cluster/machine/budget.js";
import { encodeEnvelope } from "../../cluster/machine/log-entry.js";
import {
  encodeLeader,
  Machine,
  type MachineState,
  takeoverLeader,
} from "../../cluster/machine/machine.js";
import { emptyMachineState, hashText, pauseBy } from "../../cluster/machine/machine-codec.js";
import { featureVersionMax } from "../../state/versions.js";
import type { ApiLogSummary } from "./move-steps.js";

export interface ApiLogPlace {
  readonly namespace: string;
  readonly cluster: string;
  /** Number of objects in the log, if not `ringObjectsCount`. Only tests set it. */
  readonly ringSize?: number;
}

export type Copier = Omit<MasterIdentity, "featureVersionMax">;

export interface ApiLogDeps {
  readonly kube: KubeApi;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly soon: (callback: () => void) => void;
  readonly newUuid: () => string;
  readonly onFatal: (error: unknown) => void;
}

export interface FoundLog extends ApiLogSummary {
  readonly logIndex: number;
  readonly position: number;
  /** Content of the object for `position + 1`, or undefined if that object does not exist. */
  readonly next: Slot | undefined;
}

const ignore = (): void => undefined;

export class ApiLog {
  readonly ring: LogRing;
  readonly snapshots: Snapshots;
  readonly #deps: ApiLogDeps;
  readonly #masters: MasterList;

  constructor(place: ApiLogPlace, self: Copier, deps: ApiLogDeps) {
    const { ringSize = ringObjectsCount } = place;
    const { clock, logger, soon } = deps;
    const time = new ServerTime(clock);
    const kube = new RetryAfterApi(time.following(deps.kube), clock);
    const limits = new WriteLimits(clock);
    const options = { ...place, ringSize, requestTimeoutMs };
    this.#deps = deps;
    this.ring = new LogRing(kube, options);
    this.snapshots = new Snapshots(
      {
        kube,
        clock,
        pause: pauseBy(soon),
        writer: String(self.memberId),
        beforeBytes: (count) => limits.beforeSnapshotBytes(count, true),
      },
      options,
    );
    const reads = { position: () => 0, leads: () => false, nowMs: () => time.wallMs() };
    this.#masters = new MasterList(
      { kube, clock, logger, ...reads },
      { ...self, featureVersionMax },
      options,
    );
  }

  follower(machine: Machine, sink: Partial<FollowerSink> = {}): LogFollower {
    const { ring, snapshots } = this;
    const { clock, onFatal } = this.#deps;
    return new LogFollower(
      { machine, ring, snapshots, clock, onFatal },
      {
        onEntry: ignore,
        onPosition: ignore,
        onRestored: ignore,
        onDamage: ignore,
        ...sink,
      },
    );
  }

  /**
   * Reads the log to its end.
   *
   * @throws MasterError `no_leader`; `wrong_state` if it is damaged.
   */
  async read(): Promise<FoundLog> {
    const machine = new Machine(emptyMachineState([]), hashText);
    const follower = this.follower(machine);
    const { clock, onFatal } = this.#deps;
    const budget = new Budget({ deadlineMs: clock.monotonicMs() + logReadTimeoutMs }, clock);
    const isRead = await budget.wait<true>((resolve) => {
      follower.sync().then(() => {
        resolve(true);
      }, onFatal);
      return () => {
        follower.stop();
      };
    });
    budget.close();
    const { position, damage, trouble = "it did not respond in time" } = follower;
    if (isRead !== true) throw logUnusable(trouble);
    const next = await this.ring.get(position + 1);
    const claim = next === undefined || next.position <= position ? undefined : claimOf(next);
    // The follower also reports damage if a copy has its first entry (the claim) but no snapshot,
    // although that copy is only unfinished.
    if (damage !== undefined && claim === undefined) {
      throw new MasterError("wrong_state", `the log on the Kubernetes API: ${damage.text}`);
    }
    const { cluster, leader, logIndex } = machine.state;
    return { cluster, leader, logIndex, position, next, claimedEpoch: claim?.epoch ?? 0 };
  }

  /**
   * Starts a copy with `state`, at a higher position than any that {@link read} found.
   *
   * @throws MasterError `version_conflict` if another process has written in the meantime. Then the
   *   log must be read again.
   */
  async begin(found: FoundLog, state: MachineState): Promise<LogCopy> {
    const { position, next, claimedEpoch } = found;
    const { size } = this.ring;
    // A master may have written `next` after `read` had reached the end of the log.
    const isUnread = next !== undefined && next.position > position;
    if (isUnread && (claimedEpoch === 0 || next.position === position + 1)) throw logTaken();
    // Skip whole passes (laps) through the ring: at least one, and enough to get beyond the
    // position that the object holds now.
    const laps = Math.floor(Math.max(0, (next?.position ?? 0) - position - 1) / size) + 1;
    const first = position + 1 + laps * size;
    const logIndex = Math.max(state.logIndex, found.logIndex + 1);
    const copied: MachineState = { ...state, logIndex };
    const claim = encodeBatch([this.#encodeClaim(state)]);
    const answer = await this.ring.put(first, claim, next?.resourceVersion);
    if (answer.kind === "taken") throw logTaken();
    if (answer.kind !== "written") throw logUnusable(answer.why);
    const base = first - 1;
    await this.snapshots.save({ position: base, base, state: copied });
    return new LogCopy(this.ring, this.#deps.clock, first);
  }

  /**
   * Node IDs of the masters in Kubernetes mode that have applied the log at least up to `position`.
   */
  async followersOf(position: number): Promise<readonly string[]> {
    const all = await this.#masters.refresh();
    return all.filter((one) => one.position >= position).map(({ nodeId }) => nodeId);
  }

  #encodeClaim({ leader, timeMs }: MachineState): Uint8Array {
    return encodeEnvelope({
      kind: "epoch",
      epoch: leader.epoch,
      timeMs,
      origin: "move",
      tag: { member: leader.memberId, boot: 0, sequence: 0 },
      uuid: this.#deps.newUuid(),
      payload: encodeLeader(leader),
    });
  }
}

/** A copy that is being written. It contains the entries of the Raft log unchanged, in order. */
export class LogCopy {
  readonly first: number;
  readonly #ring: LogRing;
  readonly #clock: Clock;
  readonly #backoff = new Backoff({ minMs: logRetryMs, maxMs: logRetryMaxMs });
  #position: number;

  constructor(ring: LogRing, clock: Clock, first: number) {
    this.first = first;
    this.#ring = ring;
    this.#clock = clock;
    this.#position = first;
  }

  get position(): number {
    return this.#position;
  }

  /**
   * Number of written positions. The caller must keep it below the size of the ring, or the copy
   * would overwrite its own start.
   */
  get length(): number {
    return this.#position - this.first + 1;
  }

  /**
   * Appends the entries, and repeats failed writes while `shouldRetry` returns true. Returns false
   * if it gives up, or if another process has written to the next position.
   */
  async write(entries: readonly Uint8Array[], shouldRetry: () => boolean): Promise<boolean> {
    for (const batch of batchesOf(entries)) {
      const data = encodeBatch(batch);
      for (;;) {
        const outcome = await this.#put(data);
        if (outcome === "written") break;
        if (outcome === "taken" || !shouldRetry()) return false;
        const delayMs = this.#backoff.nextMs();
        await pause(this.#clock, delayMs);
      }
      this.#backoff.reset();
      this.#position += 1;
    }
    return true;
  }

  /** Reads the object first, because an earlier write without a response may have taken effect. */
  async #put(data: string): Promise<"written" | "taken" | "unknown"> {
    const position = this.#position + 1;
    try {
      const slot = await this.#ring.get(position);
      if (slot !== undefined && slot.position >= position) {
        return slot.data === data ? "written" : "taken";
      }
      const answer = await this.#ring.put(position, data, slot?.resourceVersion);
      return answer.kind === "written" ? "written" : "unknown";
    } catch (thrown) {
      if (thrown instanceof MasterError) return "unknown";
      throw thrown;
    }
  }
}

function claimOf(slot: Slot): ReturnType<typeof takeoverLeader> {
  const [first] = decodeBatch(slot.data) ?? [];
  return first && takeoverLeader(first);
}

function* batchesOf(entries: readonly Uint8Array[]): Generator<readonly Uint8Array[], undefined> {
  let batch: Uint8Array[] = [];
  let bytes = 0;
  for (const entry of entries) {
    bytes += entry.length;
    if (batch.length > 0 && (bytes > batchBytesMax || batch.length === batchEntriesMax)) {
      yield batch;
      batch = [];
      bytes = entry.length;
    }
    batch.push(entry);
  }
  if (batch.length > 0) yield batch;
  return undefined;
}

function logTaken(): MasterError {
  return new MasterError("version_conflict", "another process is writing to the log");
}

function logUnusable(why: string): MasterError {
  return new MasterError("no_leader", `cannot use the log on the Kubernetes API: ${why}`);
}
