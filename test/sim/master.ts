/**
 * One simulated master: a machine with a disk, whose processes run the real member, controller and
 * watchdog. They are connected as in the daemon. Only time, random numbers, disk and network are
 * simulated. A process whose exit status requests a restart is restarted automatically.
 */
import { assert, assertDefined } from "../../src/common/base/assert.js";
import { exitCode, MasterError } from "../../src/common/base/errors.js";
import type { LogFields, Logger } from "../../src/common/base/log.js";
import type { Random } from "../../src/common/base/random.js";
import type { Controller } from "../../src/master/leader/controller.js";
import type { DataNodeClient } from "../../src/master/leader/requests/data-node-calls.js";
import { handOverWaitMs } from "../../src/master/cluster/limits.js";
import type {
  MemberOptions,
  MemberPosition,
  MemberStatus,
  OpenDeps,
} from "../../src/master/cluster/raft-backend/member-options.js";
import { nameCluster } from "../../src/master/cluster/name-cluster.js";
import { RaftMember } from "../../src/master/cluster/raft-backend/raft-member.js";
import {
  WalWatchdog,
  type WatchedMember,
} from "../../src/master/cluster/raft-backend/replica/wal-watchdog.js";
import { noMember, type MemberId } from "../../src/master/raft/types.js";
import type { Disk } from "../../src/master/storage/disk.js";
import { failureOf } from "../../src/common/host/exit.js";
import { type OpenedWal, openInlineWal } from "../../src/master/storage/wal/wal.js";
import { openLog } from "../../src/master/storage/wal/recovery.js";
import type { WalOptions } from "../../src/master/storage/wal/engine.js";
import { FakeTransport } from "../support/cluster/fake-transport.js";
import type { NetworkCall } from "../support/devnode/node-network.js";
import { suspectedDamageEvents } from "../support/suspected-damage-events.js";
import { assertValidLogCall } from "../support/log-lines.js";
import type { DirectCall } from "../support/api/direct-service.js";
import { DiskCrash, MemoryDisk, type CrashStyle } from "../support/storage/memory-disk.js";
import { bootIdPath, processDisk, type DiskConditions, type ProcessDisk } from "./disk.js";
import { EventLoop, type ClockFaults } from "./event-loop.js";
import type { SimNetwork } from "./network.js";
import type { Routes } from "./routes.js";
import type { RaftChecker } from "./raft-checker.js";
import { drawText, pick, streamOf } from "./seeded.js";
import { answerCall, openServices } from "./services.js";
import type { Coverage, Findings } from "./violation.js";
import { watchedWal } from "./watched-wal.js";
import type { World } from "./world.js";

/** A crash ends only the process, or cuts the power of its machine. */
export type EndStyle = "kill" | CrashStyle;

/** Disk calls during which the power may fail: syncs of the log, calls for snapshots, or all. */
export type CallPlace = "logSync" | "snapshots" | "any";

/** A checker must watch the log. Its other methods are optional. */
export type MasterChecker = Pick<RaftChecker, "onAppend" | "onDurable"> & Partial<RaftChecker>;

/** The parts of a new process that a subclass can use. */
export interface ProcessParts {
  /** Unique in the run. */
  readonly name: string;
  readonly loop: EventLoop;
  readonly random: Random;
  readonly log: Logger;
  readonly onFatal: (error: unknown) => void;
}

/** An exit of a process with an error. */
export interface Exit {
  readonly code: number;
  readonly message: string;
}

export interface MasterDeps {
  readonly seed: number;
  readonly world: World;
  readonly network: SimNetwork;
  readonly checker: MasterChecker;
  readonly findings: Findings;
  readonly coverage: Coverage;
  readonly dialDataNode: (place: number, loop: EventLoop, address: string) => DataNodeClient;
  readonly routes: Routes;
  readonly walMergedBytesMax?: number | undefined;
  readonly wasRemoved: (memberId: MemberId) => boolean;
  /** Called when a process at this place runs a callback. */
  readonly onTouched: (place: number) => void;
  readonly onEnded: (place: number) => void;
}

interface Process {
  readonly loop: EventLoop;
  readonly random: Random;
  transport: FakeTransport | undefined;
  member: RaftMember | undefined;
  controller: Controller | undefined;
  /** The API as data nodes call it. */
  service: DirectCall | undefined;
  watchdog: WalWatchdog | undefined;
  stopping: boolean;
  /** True if its disk was full, failed or was slow. */
  metDiskFault: boolean;
}

/**
 * Lower than in production, where only catching up over a megabyte splits an append into several
 * records. Here, a crash between two records of an append is common.
 */
const walMergedBytesMax = 1024;
/** Delay after which the process manager restarts a process. */
const restartDelayMs = 300;

export class SimMaster {
  readonly place: number;
  readonly diskConditions: DiskConditions;
  readonly clockFaults: ClockFaults;
  readonly #deps: MasterDeps;
  #options: MemberOptions;
  #disk = new MemoryDisk();
  #process: Process | undefined;
  #startsCount = 0;
  /** If true, no process is started automatically. */
  #isOff = false;
  /** True if the place was never used, or its member was removed. */
  #isFree: boolean;
  /** True if its member is not a founder. */
  #joins: boolean;
  /** True if it stays down until {@link restore}. */
  #isLost = false;
  /** Member whose disk was erased, until the next one has joined. */
  #erasedId: MemberId | undefined;

  constructor(
    place: number,
    options: MemberOptions,
    deps: MasterDeps,
    conditions: { readonly disk: DiskConditions; readonly clock: ClockFaults },
  ) {
    this.place = place;
    this.#options = options;
    this.#joins = options.joinsAsSpare === true;
    this.#isFree = options.join && !this.#joins;
    this.#deps = deps;
    this.diskConditions = conditions.disk;
    this.clockFaults = conditions.clock;
    this.#markBoot();
    this.#addRoute();
  }

  #addRoute(): void {
    const { grpcAddress } = this.#options;
    const answers = (): boolean =>
      this.#process?.service !== undefined && this.#options.grpcAddress === grpcAddress;
    this.#deps.routes.add(grpcAddress, {
      place: this.place,
      loop: () => (answers() ? this.loop : undefined),
      answer: (call, from) => this.#answer(call, from),
    });
  }

  get options(): MemberOptions {
    return this.#options;
  }

  get transport(): FakeTransport | undefined {
    return this.#process?.transport;
  }

  get isUp(): boolean {
    return this.#process !== undefined;
  }

  /** True if the place was never used, or its member was removed. */
  get isUnused(): boolean {
    return this.#process === undefined && this.#isFree;
  }

  /** True if an operator must add its member. */
  get needsOperator(): boolean {
    return this.#isFree || (this.#joins && this.#options.joinsAsSpare !== true);
  }

  get peerAddress(): string {
    return this.#options.peerAddress;
  }

  /** Undefined until a process has opened its member. */
  get member(): RaftMember | undefined {
    return this.#process?.member;
  }

  get controller(): Controller | undefined {
    return this.#process?.controller;
  }

  get loop(): EventLoop | undefined {
    return this.#process?.loop;
  }

  get disk(): MemoryDisk {
    return this.#disk;
  }

  status(): MemberStatus | undefined {
    return this.#process?.member?.status();
  }

  standing(): MemberPosition | undefined {
    return this.#process?.member?.standing();
  }

  /** Starts a process unless one runs. */
  start(): void {
    if (this.#isFree || this.#isLost) return;
    this.#isOff = false;
    if (this.#process !== undefined) return;
    const { world, seed, onTouched, coverage } = this.#deps;
    this.#startsCount += 1;
    const name = `m${String(this.place)}/${String(this.#startsCount)}`;
    const random = streamOf(seed, name);
    const loop = new EventLoop(world, {
      random: streamOf(seed, `${name}/timers`),
      faults: this.clockFaults,
      onTouched: () => {
        onTouched(this.place);
      },
      onThrown: (thrown) => {
        this.#onFatal(process, thrown);
      },
    });
    const process: Process = {
      loop,
      random,
      stopping: false,
      metDiskFault: false,
      transport: undefined,
      member: undefined,
      controller: undefined,
      watchdog: undefined,
      service: undefined,
    };
    this.#process = process;
    coverage.count("master started");
    loop.soon(() => {
      this.#run(process).catch((thrown: unknown) => {
        this.#onFatal(process, thrown);
      });
    });
  }

  /** Takes a free place: a process on an empty disk that waits to be added. */
  startAfresh(): void {
    assert(this.isUnused, "only a free place is taken");
    this.#isFree = false;
    this.#joins = true;
    this.#emptyDisk();
    this.start();
  }

  /** Ends the process. It stays down until {@link restore}. */
  lose(): void {
    this.crash("kill");
    this.#isLost = true;
  }

  /** Allows a lost master to start again. */
  restore(): void {
    this.#isLost = false;
  }

  /** Ends the process, and erases its disk. */
  erase(): void {
    this.crash("kill");
    this.#isLost = false;
    this.#erasedId = this.#deps.checker.memberIdOf?.(this.place) ?? this.#erasedId;
    this.#emptyDisk();
  }

  /** The process ends. The next one starts on this disk, which the given member has used before. */
  mount(disk: MemoryDisk, memberId: MemberId): void {
    this.crash("kill");
    this.#isFree = false;
    this.#disk = disk;
    this.#deps.checker.recall?.(this.place, memberId);
  }

  /** Changes the configuration for the next process, which may then have other addresses. */
  reconfigure(changes: Partial<MemberOptions>): void {
    this.#options = { ...this.#options, ...changes };
    this.#joins = changes.join ?? this.#joins;
    this.#addRoute();
  }

  /** Kills the process and takes the place. The next process starts on this disk. */
  replaceDisk(disk: MemoryDisk): void {
    this.crash("kill");
    this.#isFree = false;
    this.#disk = disk;
    this.#markBoot();
  }

  /** Kills the process and frees the place. */
  vacate(): void {
    this.crash("kill");
    this.#isFree = true;
  }

  /** Returns dependencies that replace or complete those of a new member. */
  protected moreDeps(_parts: ProcessParts, _disk: Disk): Partial<OpenDeps> {
    return {};
  }

  /** Called before the member joins its cluster. */
  protected onListening(_member: RaftMember, _parts: ProcessParts): void {
    // Only subclasses run more tasks.
  }

  /** Called at the start of a graceful shutdown. */
  protected onStopping(): void {
    // Only subclasses run more tasks.
  }

  /** Returns the reaction to an exit, or undefined if only the rules of this class apply. */
  protected reactionTo(_exit: Exit): "restart" | "stay down" | undefined {
    return undefined;
  }

  /** No fault damages synced data, so a member must never distrust its data. */
  protected checkLog({ event, detail }: LogFields, _text: string): void {
    this.#deps.findings.expect(!suspectedDamageEvents.has(event), "trust", () => {
      return `m${String(this.place)} does not trust its data: ${event} ${String(detail)}`;
    });
  }

  #emptyDisk(): void {
    this.#disk = new MemoryDisk();
    this.#markBoot();
    this.#deps.checker.forget?.(this.place);
  }

  /** Ends the process without a shutdown. It stays down until {@link start}. */
  crash(style: EndStyle): void {
    this.#isOff = true;
    if (this.#process !== undefined) this.#end(this.#process, style);
  }

  /** Sets the capacity of the disk, also for later processes. */
  setCapacity(bytes: number): void {
    this.#disk.capacityBytes = bytes;
  }

  /** Restores the free space, and cancels pending disk faults. */
  mendDisk(): void {
    this.setCapacity(2 ** 40);
    this.#disk.onMutation = undefined;
    this.#disk.failNextSync = false;
  }

  /** Cuts the power during the n-th modifying disk call of this kind from now. */
  cutPowerAtCall(callsCount: number, place: CallPlace): void {
    const disk = this.#disk;
    let left = callsCount;
    disk.onMutation = (call, path) => {
      if (place === "logSync" && (call !== "sync" || !path.includes("/wal/"))) return;
      if (place === "snapshots" && !path.includes("/snapshots")) return;
      left -= 1;
      if (left > 0) return;
      disk.onMutation = undefined;
      disk.crashAt = disk.mutations;
      throw new DiskCrash();
    };
  }

  pause(): void {
    this.#process?.loop.pause();
  }

  resume(): void {
    this.#process?.loop.resume();
  }

  /** Shuts down gracefully, as on SIGTERM. The master stays down until {@link start}. */
  stop(): void {
    const process = this.#process;
    this.#isOff = true;
    if (process?.member === undefined || process.stopping) return;
    process.stopping = true;
    process.loop.run(() => {
      this.#stop(process).then(
        () => {
          this.#deps.coverage.count("master stopped in good order");
          this.#end(process, "kill");
        },
        (thrown: unknown) => {
          this.#onFatal(process, thrown);
        },
      );
    });
  }

  /** Requests a transfer of the leadership. */
  handOver(): void {
    const process = this.#process;
    const member = process?.member;
    if (process === undefined || member === undefined) return;
    if (member.status()?.role !== "leader") return;
    process.loop.run(() => {
      this.#deps.coverage.count("leadership transfer asked");
      member.handOver(handOverWaitMs).then(
        () => {
          if (member.status()?.role !== "leader") this.#deps.coverage.count("transfer done");
        },
        (thrown: unknown) => {
          this.#onFatal(process, thrown);
        },
      );
    });
  }

  async #run(process: Process): Promise<void> {
    const { random, loop } = process;
    const { seed, coverage } = this.#deps;
    const disk = processDisk(this.#disk, {
      loop,
      random: streamOf(seed, `m${String(this.place)}/${String(this.#startsCount)}/disk`),
      conditions: this.diskConditions,
      onPowerLost: () => {
        this.#onPowerLost(process);
      },
      onFault: (fault) => {
        coverage.count(`disk: ${fault}`);
        process.metDiskFault = true;
      },
    });
    const newUuid = (): string => drawText(random, 22);
    const log = this.#logger();
    const onFatal = (error: unknown): void => {
      this.#onFatal(process, error);
    };
    const join = this.#joins;
    const name = `m${String(this.place)}/${String(this.#startsCount)}`;
    const parts = { name, loop, random, log, onFatal };
    const member = await RaftMember.open(
      { ...this.#options, join },
      {
        disk: disk.disk,
        openKeyValue: disk.openKeyValue,
        acquireLock: () => Promise.resolve({ release: () => Promise.resolve() }),
        clock: loop.clock,
        random,
        logger: log,
        soon: loop.soon,
        newId: () => random.uint32() * 1024 + random.below(1024) + 1,
        newUuid,
        newClusterUuid: () => `cluster-${newUuid()}`,
        onFatal,
        openWal: (options) => this.#openWal(process, disk, options),
        createTransport: (options, handlers) => {
          const deps = { network: this.#deps.network, loop, machineIndex: this.place };
          process.transport = new FakeTransport(options, handlers, deps);
          return process.transport;
        },
        ...this.moreDeps(parts, disk.disk),
      },
    );
    if (loop.hasEnded) return;
    process.member = member;
    const electionTimeoutMs = this.#options.electionTimeoutTicks * this.#options.tickMs;
    const services = openServices({
      place: this.place,
      loop,
      random,
      log,
      electionTimeoutMs,
      routes: this.#deps.routes,
      dialDataNode: this.#deps.dialDataNode,
      controlPlane: member.controlPlane,
      grpcAddress: this.#options.grpcAddress,
    });
    process.controller = services.controller;
    process.service = services.service;
    const clusterUuid = (): string => member.clusterUuid;
    nameCluster(member.controlPlane, {
      clusterName: "sim",
      clusterUuid,
      log,
      clock: loop.clock,
      featureVersion: () => member.foundingFeatureVersion,
    });
    await member.listen();
    const watched = this.#countedHandOvers(member);
    process.watchdog = new WalWatchdog(watched, {
      clock: loop.clock,
      log,
      electionTimeoutMs,
      onFatal,
      dataDir: this.#options.dataDir,
    });
    this.onListening(member, parts);
    await member.join();
    coverage.count("master joined");
  }

  /** Returns the member for the disk watchdog, and counts the leaders that it makes step down. */
  #countedHandOvers(member: RaftMember): WatchedMember {
    return {
      status: () => member.status(),
      replication: () => member.replication(),
      handOver: async (waitMs, candidates) => {
        await member.handOver(waitMs, candidates);
        if (member.status()?.role !== "leader") this.#deps.coverage.count("slow disk hand-over");
      },
    };
  }

  /** Serves a call of a data node, which another master may have forwarded. */
  #answer(call: NetworkCall, from: number): Promise<object> {
    const service = assertDefined(this.#process?.service, "only a running master answers");
    return answerCall(service, call, from);
  }

  async #stop(process: Process): Promise<void> {
    const member = assertDefined(process.member, "an opened member is stopped");
    process.watchdog?.close();
    this.onStopping();
    await member.handOver(handOverWaitMs);
    process.controller?.close();
    await member.close();
  }

  #openWal(process: Process, disk: ProcessDisk, options: WalOptions): Promise<OpenedWal> {
    // An error must become a rejection.
    return Promise.resolve().then(() => {
      const opened = openInlineWal({
        ...options,
        snapshot: options.snapshot,
        disk: disk.disk,
        schedule: (work) => {
          disk.schedule(() => {
            work();
            this.#checkRestart(options);
          });
        },
        monotonicMs: () => process.loop.clock.monotonicMs(),
        mergedBytesMax: this.#deps.walMergedBytesMax ?? walMergedBytesMax,
      });
      const { finding } = opened.recovered;
      if (finding.kind === "torn") this.#deps.coverage.count("torn tail cut");
      const { checker } = this.#deps;
      checker.onOpened?.(this.place, options.identity.memberId, opened.recovered);
      this.#erasedId = undefined;
      return { recovered: opened.recovered, wal: watchedWal(opened.wal, this.place, this.#deps) };
    });
  }

  /** Checks what a restart would find if the power went now, while a log write is incomplete. */
  #checkRestart(options: WalOptions): void {
    const { checker, seed } = this.#deps;
    if (checker.isChangingMembers?.(this.place) !== true) return;
    const disk = this.#disk.crash(streamOf(seed, "restart"), "lost");
    // The recovery writes a copy of a torn tail, and the original disk may be full.
    if (disk.capacityBytes === 0) this.#deps.coverage.count("restart checked on a full disk");
    disk.capacityBytes = 2 ** 40;
    const { recovered } = openLog({ ...options, snapshot: options.snapshot, disk });
    checker.checkMembershipCommits?.(this.place, recovered);
  }

  #onPowerLost(process: Process): void {
    if (process.loop.hasEnded) return;
    // The interrupted disk call is still on the stack. No more code of this process may run.
    this.#deps.coverage.count("power lost in a disk call");
    const styles = ["lost", "torn", "torn", "reordered", "any"] as const;
    const style = pick(process.random, styles);
    this.#end(process, style);
  }

  #onFatal(process: Process, thrown: unknown): void {
    if (process.loop.hasEnded) return;
    const { coverage } = this.#deps;
    const isStop =
      process.stopping || (thrown instanceof MasterError && thrown.code === "stopping");
    if (isStop) {
      this.#end(process, "kill");
      return;
    }
    const { code } = failureOf(thrown);
    if (code === exitCode.temporary && process.metDiskFault) {
      coverage.count("master exited 75");
      this.#end(process, "kill");
      return;
    }
    const memberId = process.transport?.options.memberId ?? noMember;
    const ids = [memberId, this.#erasedId ?? noMember];
    if (code === exitCode.dataRefused && ids.some((id) => this.#deps.wasRemoved(id))) {
      coverage.count("removed member ended");
      this.#isFree = true;
      this.#isOff = true;
      this.#end(process, "kill");
      return;
    }
    this.#onUnplannedExit(process, code, thrown);
  }

  #onUnplannedExit(process: Process, code: number, thrown: unknown): void {
    const { findings } = this.#deps;
    const reaction = this.reactionTo({ code, message: MasterError.from(thrown).message });
    if (reaction !== undefined) {
      this.#isOff ||= reaction === "stay down";
      this.#end(process, "kill");
      return;
    }
    const text = thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
    findings.add("process died", `m${String(this.place)}: ${text}`);
    this.#end(process, "kill");
  }

  /** Restarts a process that has exited. */
  #restartLater(): void {
    if (this.#isOff) return;
    this.#deps.world.after(restartDelayMs, () => {
      if (!this.#isOff) this.start();
    });
  }

  #end(process: Process, style: EndStyle): void {
    if (process.loop.hasEnded) return;
    // The writes and responses of its last event still count.
    const standing = process.member?.standing();
    if (standing !== undefined) this.#deps.checker.check?.(this.place, standing);
    process.loop.end();
    this.#process = undefined;
    const { network, world, coverage, onEnded, seed } = this.#deps;
    if (process.transport !== undefined) network.remove(process.transport, style === "kill");
    if (style === "kill") this.#disk = this.#disk.restart();
    else {
      coverage.count("power lost");
      const random = streamOf(seed, `power/${String(this.place)}/${String(world.eventsCount)}`);
      this.#disk = this.#disk.crash(random, style);
      this.#markBoot();
    }
    onEnded(this.place);
    this.#restartLater();
  }

  /** Gives the machine a new boot ID. */
  #markBoot(): void {
    const name = `boot ${String(this.place)} ${String(this.#deps.world.eventsCount)}`;
    this.#disk.putFile(bootIdPath, Buffer.from(name, "latin1"));
  }

  #logger(): Logger {
    const { coverage, world } = this.#deps;
    const note = (fields: LogFields, text: string): void => {
      assertValidLogCall(fields, text);
      const { event } = fields;
      world.trace.addText(event);
      coverage.count(`log: ${event}`);
      this.checkLog(fields, text);
    };
    const logger: Logger = {
      error: note,
      warn: note,
      info: note,
      debug: () => undefined,
      child: () => logger,
    };
    return logger;
  }
}
