/**
 * A cluster of masters in one process, for unit tests: the real Raft, log, snapshots and
 * state store, with a network in memory. Methods identify a member by its zero-based index `at`.
 * Virtual time advances only while a test waits, by at most 1 ms per iteration of the event loop.
 */
import { cpSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { assertDefined } from "../../../src/common/base/assert.js";
import type { LogFields } from "../../../src/common/base/log.js";
import { createRandom, type Random } from "../../../src/common/base/random.js";
import type {
  MemberOptions,
  MemberStatus,
  OpenDeps,
  SnapshotPolicy,
} from "../../../src/master/cluster/raft-backend/member-options.js";
import { RaftMember } from "../../../src/master/cluster/raft-backend/raft-member.js";
import { createDisk, type Disk } from "../../../src/master/storage/disk.js";
import { dataPaths, type DataPaths } from "../../../src/master/storage/data-directory.js";
import { openInlineWal } from "../../../src/master/storage/wal/wal.js";
import type { PeerProbeResponse } from "../../../src/master/peers/types.js";
import { drawText } from "../../sim/seeded.js";
import {
  adminWithTimeouts,
  planeWithTimeouts,
  type AdminWithTimeouts,
  type PlaneWithTimeouts,
} from "./with-timeouts.js";
import { recordingLogger } from "../log-lines.js";
import { VirtualClock, settledProbe } from "../virtual-clock.js";
import { FakeTransport } from "./fake-transport.js";
import { ProcessLoop } from "./process-loop.js";
import { MemoryNetwork } from "./memory-network.js";

export interface SimClusterOptions {
  readonly size: number;
  readonly seed?: number;
  readonly snapshot?: SnapshotPolicy;
  readonly walSegmentBytes?: number;
  /** If true, members list their peers by host name, but advertise their own IP addresses. */
  readonly named?: boolean;
  /** A folder that {@link SimCluster.copyDataTo} wrote. The members start with a copy of it. */
  readonly from?: string;
}

interface RunningMember {
  readonly member: RaftMember;
  readonly loop: ProcessLoop;
  transport: FakeTransport;
  /** Settles when the member has joined the cluster, or has failed to. */
  readonly joined: Promise<void>;
}

const rareSnapshots: SnapshotPolicy = { entriesCount: 1_000_000, logBytes: 2 ** 40 };
/** Limit of `#creditMs`, so that virtual time does not race ahead after the thread was blocked. */
const creditMsMax = 50;
const waitTimeoutVirtualMs = 60_000;

export class SimCluster {
  readonly clock: VirtualClock = new VirtualClock();
  readonly network: MemoryNetwork = new MemoryNetwork();
  /** Free disk space by member index. The default is 1 TiB. */
  readonly freeBytes: Map<number, number> = new Map<number, number>();
  /** Errors that would have ended a member's process. */
  readonly fatal: unknown[] = [];
  /** Fields of all logger output, oldest first. The field `at` is the index of the member. */
  readonly logFields: LogFields[] = [];
  readonly #rootDirectory: string;
  readonly #options: SimClusterOptions;
  readonly #random: Random;
  /** By member index. Undefined for a member that is stopped. */
  readonly #running: (RunningMember | undefined)[] = [];
  #joiningCount = 0;
  /** Runs restarts one at a time. A member restarts when others invite it to found a cluster. */
  #invitedRestarts: Promise<void> = Promise.resolve();
  #lastStepRealMs = performance.now();
  /** Virtual time by which `#step` may still advance the clock. Grows as real time passes. */
  #creditMs = 0;

  private constructor(options: SimClusterOptions) {
    this.#options = options;
    this.#random = createRandom(options.seed ?? 1);
    this.#rootDirectory = mkdtempSync(join(fastTempDirectory(), "quidditch-members-"));
    for (const at of this.founderIndexes)
      this.network.addressesByName.set(this.namedAddressOf(at), this.addressOf(at));
    if (options.from !== undefined) cpSync(options.from, this.#rootDirectory, { recursive: true });
  }

  /** Creates the cluster without starting a member. */
  static create(options: SimClusterOptions): SimCluster {
    return new SimCluster(options);
  }

  /** Copies the data directories to a new folder. All members must be stopped. */
  copyDataTo(folder: string): void {
    cpSync(this.#rootDirectory, folder, { recursive: true });
  }

  /** Starts all members without waiting for a leader. */
  static async start(options: SimClusterOptions): Promise<SimCluster> {
    const cluster = new SimCluster(options);
    for (let at = 0; at < options.size; at += 1) await cluster.restart(at);
    return cluster;
  }

  /** Starts all members and waits for a leader. */
  static async formed(options: SimClusterOptions): Promise<SimCluster> {
    const cluster = await SimCluster.start(options);
    await cluster.leader();
    return cluster;
  }

  /** Returns the member's control plane, through which tests propose commands and read state. */
  plane(at: number): PlaneWithTimeouts {
    return planeWithTimeouts(this.#runningAt(at).member.controlPlane, this.clock);
  }

  admin(at: number): AdminWithTimeouts {
    return adminWithTimeouts(this.#runningAt(at).member.admin, this.clock);
  }

  member(at: number): RaftMember {
    return this.#runningAt(at).member;
  }

  joined(at: number): Promise<void> {
    return this.#runningAt(at).joined;
  }

  transport(at: number): FakeTransport {
    return this.#runningAt(at).transport;
  }

  status(at: number): MemberStatus {
    return assertDefined(this.member(at).status(), "the member has joined");
  }

  paths(at: number): DataPaths {
    return dataPaths(this.#dataDir(at));
  }

  /** Indexes of the founding members. */
  get founderIndexes(): number[] {
    return Array.from({ length: this.#options.size }, (_, at) => at);
  }

  /** Returns the indexes of the members that are not stopped, including paused ones. */
  running(): number[] {
    return [...this.#running.keys()].filter((at) => this.#running[at] !== undefined);
  }

  addressOf(at: number): string {
    return `10.0.0.${String(at + 1)}:9300`;
  }

  /** Returns the peer address with a host name instead of the IP address. */
  namedAddressOf(at: number): string {
    return `master-${String(at + 1)}:9300`;
  }

  probeResponse(at: number): PeerProbeResponse | undefined {
    return this.#running[at]?.transport.handlers.describe();
  }

  /** Returns the Raft member ID, which is random and unrelated to the index. */
  idOf(at: number): number {
    return this.transport(at).options.memberId;
  }

  /** Starts a member that waits until it is added to the cluster. */
  async startJoining(at: number, overrides: Partial<MemberOptions> = {}): Promise<void> {
    await this.restart(at, {
      join: true,
      peers: this.founderIndexes.map((founder) => this.addressOf(founder)),
      ...overrides,
    });
  }

  /** Removes the data directory of a stopped member. */
  wipe(at: number): void {
    rmSync(this.#dataDir(at), { recursive: true, force: true });
  }

  /** Returns and clears the fatal errors, for a test that expects them. */
  takeFatal(): unknown[] {
    return this.fatal.splice(0);
  }

  /** Waits until one of the given members is the leader, and returns its index. */
  async leader(indexes: readonly number[] = this.founderIndexes): Promise<number> {
    const leaderIndex = (): number =>
      indexes.find((at) => this.#running[at]?.member.controlPlane.leader().isSelf === true) ?? -1;
    await this.until("there is a leader", () => leaderIndex() >= 0);
    return leaderIndex();
  }

  /** Returns the indexes of the founding members, except `at`. */
  others(at: number): number[] {
    return this.founderIndexes.filter((other) => other !== at);
  }

  isolate(at: number): void {
    this.network.isolate(this.transport(at));
  }

  pause(at: number): void {
    this.#runningAt(at).loop.pause();
  }

  resume(at: number): void {
    this.#runningAt(at).loop.resume();
  }

  /** Advances time until `promise` is settled. */
  async settle<T>(promise: Promise<T>): Promise<T> {
    await this.until("the call is settled", settledProbe(promise));
    return promise;
  }

  /** Advances time until `condition` is true. Throws after 60 s of virtual time. */
  async until(description: string, condition: () => boolean): Promise<void> {
    const endMs = this.clock.monotonicMs() + waitTimeoutVirtualMs;
    while (!condition()) {
      if (this.clock.monotonicMs() > endMs) throw new Error(`never: ${description}`);
      await this.#step();
    }
  }

  /** Advances the virtual time by `ms`. */
  async pass(ms: number): Promise<void> {
    const endMs = this.clock.monotonicMs() + ms;
    await this.until("time passes", () => this.clock.monotonicMs() >= endMs);
  }

  /** Waits until the members have applied the same entries. Throws if their state hashes differ. */
  async waitForAgreement(indexes: readonly number[] = this.founderIndexes): Promise<void> {
    await this.until("all have applied the same", () => {
      const statuses = indexes.map((at) => this.member(at).status());
      const first = statuses[0];
      return statuses.every(
        (status) => status !== undefined && status.appliedLogIndex === first?.lastLogIndex,
      );
    });
    const hashes = new Set(indexes.map((at) => this.status(at).stateHash));
    if (hashes.size !== 1) throw new Error(`hashes differ: ${[...hashes].join(" ")}`);
  }

  async stop(at: number): Promise<void> {
    const { member } = this.#runningAt(at);
    const joined = this.#runningAt(at).joined.catch(() => undefined);
    await this.settle(member.close());
    await this.settle(joined);
    this.#running[at] = undefined;
  }

  /** Ends a member abruptly, like a power loss: its peers get no connection reset. */
  kill(at: number): void {
    const { loop, transport } = this.#runningAt(at);
    this.network.isolate(transport);
    loop.end();
    this.#running[at] = undefined;
  }

  /** Starts a member, for the first time or again. Does not wait until it has joined. */
  async restart(
    at: number,
    overrides: Partial<MemberOptions> = {},
    deps: Partial<OpenDeps> = {},
  ): Promise<void> {
    const loop = new ProcessLoop(this.clock);
    let transport: FakeTransport | undefined;
    const disk: Disk = { ...createDisk(), freeBytes: () => this.freeBytes.get(at) ?? 2 ** 40 };
    const opening = RaftMember.open(
      { ...this.#memberOptions(at), ...overrides },
      {
        disk,
        clock: loop.clock,
        random: this.#random,
        logger: recordingLogger((fields) => this.logFields.push({ ...fields, at })),
        soon: loop.soon,
        newId: () => this.#random.uint32() + 1,
        newUuid: () => drawText(this.#random, 22),
        newClusterUuid: () => `cluster-${drawText(this.#random, 8)}`,
        onFatal: (error) => {
          this.fatal.push(error);
        },
        onInvited: (peers) => {
          this.#invitedRestarts = this.#invitedRestarts
            .then(() => this.stop(at))
            .then(() => this.restart(at, { ...overrides, peers }));
        },
        openWal: (options) =>
          Promise.resolve().then(() =>
            openInlineWal({
              ...options,
              snapshot: options.snapshot,
              disk: createDisk(),
              schedule: loop.soon,
              monotonicMs: () => this.clock.monotonicMs(),
            }),
          ),
        createTransport: (options, handlers) => {
          const transportDeps = { network: this.network, loop, machineIndex: at };
          transport = new FakeTransport(options, handlers, transportDeps);
          const running = this.#running[at];
          // The same process creates a second transport when its member gets a new identity.
          if (running?.loop === loop) running.transport = transport;
          return transport;
        },
        ...deps,
      },
    );
    const member = await this.settle(opening);
    await member.listen();
    const joined = member.join();
    this.#joiningCount += 1;
    const onJoinSettled = (): void => {
      this.#joiningCount -= 1;
    };
    // `joined` rejects if a test stops the member before it has joined.
    joined.then(onJoinSettled, onJoinSettled);
    this.#running[at] = {
      member,
      loop,
      transport: assertDefined(transport, "a member has a transport"),
      joined,
    };
  }

  /** Stops all members and removes the files. Throws if a member had a fatal error. */
  async close(): Promise<void> {
    this.network.heal();
    for (const [at, running] of this.#running.entries()) {
      if (running === undefined) continue;
      running.loop.resume();
      await this.stop(at);
    }
    rmSync(this.#rootDirectory, { recursive: true, force: true });
    if (this.fatal.length > 0)
      throw new Error("a member's process would have ended", {
        cause: this.fatal[0],
      });
  }

  /**
   * Advances by up to 1 ms. Virtual time runs at most `speedupMax` times as fast as real time,
   * so that the real disk causes no timeouts. The limit is lower while members join.
   */
  async #step(): Promise<void> {
    const speedupMax = this.#joiningCount > 0 ? 10 : 100;
    const realMs = performance.now();
    const earnedMs = (realMs - this.#lastStepRealMs) * speedupMax;
    this.#creditMs = Math.min(this.#creditMs + earnedMs, creditMsMax);
    this.#lastStepRealMs = realMs;
    if (this.#creditMs >= 1) {
      this.#creditMs -= 1;
      this.clock.advanceSync(1);
    }
    await setImmediate();
  }

  #runningAt(at: number): RunningMember {
    return assertDefined(this.#running[at], "the member runs");
  }

  #dataDir(at: number): string {
    return join(this.#rootDirectory, `m${String(at + 1)}`);
  }

  #memberOptions(at: number): MemberOptions {
    const { size, named = false } = this.#options;
    const peers = this.founderIndexes.map((index) =>
      named ? this.namedAddressOf(index) : this.addressOf(index),
    );
    return {
      nodeId: `m${String(at + 1)}`,
      dataDir: this.#dataDir(at),
      listenAddress: this.addressOf(at),
      peerAddress: this.addressOf(at),
      grpcAddress: `10.0.0.${String(at + 1)}:9301`,
      peers: size === 1 && !named ? [] : peers,
      clusterUuid: undefined,
      join: false,
      tickMs: 100,
      electionTimeoutTicks: 10,
      appendEntriesCountMax: 100,
      walSegmentBytes: this.#options.walSegmentBytes ?? 256 * 1024,
      diskLowBytes: 512 * 1024,
      snapshot: this.#options.snapshot ?? rareSnapshots,
    };
  }
}

/** Prefers a file system in memory, where fsync is fast. */
function fastTempDirectory(): string {
  const exists = statSync("/dev/shm", { throwIfNoEntry: false })?.isDirectory() === true;
  return exists ? "/dev/shm" : tmpdir();
}
