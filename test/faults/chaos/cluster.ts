/**
 * The members of a chaos run: real daemons in their places, restarted after an exit as by a service
 * manager, and monitored for unexpected exits. Does no faults and no client's work.
 */
import {
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";

import { exitCode } from "../../../src/common/base/errors.js";
import { dataPaths } from "../../../src/master/storage/data-directory.js";
import { AllocationClient } from "../../support/allocation-client.js";
import { MasterClient } from "../../support/master-client.js";
import { memberStatus, type MemberStatus } from "../../support/member-status.js";
import { eventually, ManagedProcess, masterProgram, type Exit } from "../../support/processes.js";
import { formWithinMs, membersCount, restartAfterMs } from "./limits.js";
import { logFindings } from "./log-findings.js";
import type { Place, Places } from "./places.js";

const raftPort = 9300;
const grpcPort = 9301;
const httpPort = 9400;
const leaderAskMs = 400;

/** Small segments and few entries a snapshot, so that a short run sees many of both. */
const settings = `disk_low_bytes: 64MiB
raft:
  snapshot_threshold: 500
  snapshot_size: 1MiB
  wal_segment_size: 16MiB
`;

/** After these a service manager does not start the daemon again. */
const endsForGood: ReadonlySet<number> = new Set([
  exitCode.usage,
  exitCode.config,
  exitCode.dataRefused,
]);

/** One life of a data directory. */
export interface Member {
  readonly nodeId: string;
  readonly place: Place;
  readonly process: ManagedProcess;
  /** True while it should run. An exit during that time is unexpected. */
  wanted: boolean;
  /** When its process was last started, by the monotonic clock, and how long its log was then. */
  startedMs: number;
  logBytes: number;
  /** True while it is being replaced, so it may exit with status 79. */
  leaving: boolean;
  /** Ended for good. */
  gone: boolean;
  /** True once its place has been emptied. */
  cleared: boolean;
}

export class ChaosCluster {
  readonly places: Places;
  readonly #directory: string;
  readonly #configFile: string;
  readonly #members: Member[] = [];
  readonly #findings: string[] = [];
  readonly #restarts = new Set<NodeJS.Timeout>();
  readonly #livesOfPlace = new Map<Place, number>();
  #restartsCount = 0;
  #closed = false;

  constructor(places: Places, directory: string) {
    this.places = places;
    this.#directory = directory;
    this.#configFile = join(directory, "master.yml");
    writeFileSync(this.#configFile, settings);
  }

  /** Starts the founders and waits until they have a leader. */
  async form(): Promise<void> {
    const founders = this.places.all.slice(0, membersCount);
    const peers = founders.map(raftAddress);
    for (const place of founders)
      this.#members.push(this.#newMember(place, ["--peers", peers.join(",")]));
    for (const member of this.#members) this.start(member);
    await eventually("a leader is elected", () => this.leader(), formWithinMs);
    await this.#disableReplacement();
  }

  /** The operator of the run replaces members, so one with a wiped disk must end. */
  async #disableReplacement(): Promise<void> {
    const [first] = this.places.all;
    if (first === undefined) throw new Error("there is no place");
    const client = new AllocationClient(grpcAddress(first));
    try {
      await client.setClusterSettings({ "cluster.masters.replace_lost_after": "0" });
    } finally {
      client.close();
    }
  }

  /** Current and joining members, in any order. Excludes replaced members. */
  get members(): readonly Member[] {
    return this.#members.filter((member) => !member.gone);
  }

  /** Unexpected events, observed from outside or logged by the members. */
  get findings(): readonly string[] {
    const logged = this.#members.flatMap(({ nodeId, process }) =>
      logFindings(process.log()).map((line) => `${nodeId} says: ${line}`),
    );
    return [...this.#findings, ...new Set(logged)];
  }

  /** Restarts after unexpected exits. Each is also a finding, unless the disk was full. */
  get restartsCount(): number {
    return this.#restartsCount;
  }

  addFinding(text: string): void {
    this.#findings.push(text);
  }

  /** An empty place, without a member or the files of a former one. */
  sparePlace(): Place | undefined {
    return this.places.all.find((place) =>
      this.#members.every((member) => member.cleared || member.place !== place),
    );
  }

  /** Creates and starts a new member that waits to be added. */
  join(place: Place): Member {
    const peers = [...this.members.map((member) => member.place), place].map(raftAddress);
    const member = this.#newMember(place, ["--join", "--peers", peers.join(",")]);
    this.#members.push(member);
    this.start(member);
    return member;
  }

  /** Stops a member permanently and empties its place. */
  async discard(member: Member): Promise<void> {
    await this.takeDown(member, "SIGKILL");
    member.gone = true;
    for (const name of readdirSync(member.place.disk)) {
      rmSync(join(member.place.disk, name), { recursive: true, force: true });
    }
    member.cleared = true;
  }

  /**
   * Stops a member, deletes its data, and restarts it under the same name as an existing member,
   * like an operator who mistakenly does so after replacing a disk.
   */
  async wipe(member: Member): Promise<Member> {
    await this.discard(member);
    const peers = this.members.map(({ place }) => place);
    const extra = ["--peers", [...peers, member.place].map(raftAddress).join(",")];
    const wiped = this.#newMember(member.place, extra, member.nodeId);
    // It is no longer a member: another member has its name.
    wiped.leaving = true;
    this.#members.push(wiped);
    this.start(wiped);
    return wiped;
  }

  /** True if a member has ever had a log. Without one, it cannot have voted. */
  hasLog({ place }: Member): boolean {
    return existsSync(dataPaths(dataDirectory(place)).wal);
  }

  /** A member that was discarded meanwhile stays away. */
  start(member: Member): void {
    if (this.#closed || member.gone) return;
    member.wanted = true;
    member.startedMs = performance.now();
    member.logBytes = statSync(member.process.logFile, { throwIfNoEntry: false })?.size ?? 0;
    member.process.start();
    member.process.exit().then(
      (exit) => {
        this.#onEnd(member, exit);
      },
      (thrown: unknown) => {
        this.addFinding(`${member.nodeId} could not be started: ${String(thrown)}`);
      },
    );
  }

  /**
   * Stops a member until {@link start}, and returns its exit. If another fault is already stopping
   * it, that fault takes precedence and checks the exit.
   */
  async takeDown(member: Member, signal: "SIGKILL" | "SIGTERM"): Promise<Exit | undefined> {
    const isEnding = !member.wanted;
    member.wanted = false;
    if (!member.process.isRunning) return undefined;
    if (isEnding) {
      await member.process.exit();
      return undefined;
    }
    member.process.signal(signal);
    const exit = await member.process.exit();
    // It was faster than the signal.
    if (signal === "SIGKILL" && exit.signal !== signal) this.#judgeEnd(member, exit);
    return exit;
  }

  /** The member that most others name as leader; undefined when none is named. */
  async leader(): Promise<Member | undefined> {
    const named = await Promise.all(
      this.members.filter((member) => member.process.isRunning).map(leaderNameAt),
    );
    const counts = new Map<string, number>();
    for (const name of named) {
      if (name !== "") counts.set(name, (counts.get(name) ?? 0) + 1);
    }
    const [most] = [...counts].sort(([, a], [, b]) => b - a);
    return this.members.find((member) => member.nodeId === most?.[0]);
  }

  /** Waits until all members have applied the same; their statuses. */
  async agreement(withinMs: number): Promise<readonly MemberStatus[]> {
    let seen = "nothing";
    try {
      return await eventually(
        "all members have applied the same",
        async () => {
          const statuses = await Promise.all(
            this.members.map(({ place }) => memberStatus(httpPort, place.address)),
          );
          seen = statuses
            .map((one) => `${String(one.appliedLogIndex)} ${one.stateHash.slice(0, 16)}`)
            .join(", ");
          const [first] = statuses;
          const same = statuses.every(
            (one) =>
              one.appliedLogIndex === first?.appliedLogIndex &&
              one.stateHash === first.stateHash &&
              one.version === first.version,
          );
          return same ? statuses : undefined;
        },
        withinMs,
      );
    } catch (thrown) {
      throw new Error(`the members do not agree (applied, hash: ${seen})`, { cause: thrown });
    }
  }

  /** Copies the members' data to a location that outlives their disks. */
  keepData(): void {
    for (const { disk, number } of this.places.all) {
      const target = join(this.#directory, `data-${String(number)}`);
      mkdirSync(target, { recursive: true });
      cpSync(disk, target, { recursive: true, filter: isKept });
    }
  }

  async close(): Promise<void> {
    this.#closed = true;
    for (const timer of this.#restarts) clearTimeout(timer);
    await Promise.all(
      this.#members.map(async (member) => {
        await this.takeDown(member, "SIGKILL");
        member.process.close();
      }),
    );
  }

  /** Ends every process at once. */
  killNow(): void {
    this.#closed = true;
    for (const { process } of this.#members) process.signal("SIGKILL");
  }

  #newMember(
    place: Place,
    extra: readonly string[],
    nodeId: string = this.#newName(place),
  ): Member {
    const { program, args } = this.places.inside(place, masterProgram);
    const all = [
      ...args,
      ...["--node-id", nodeId, "--config", this.#configFile, "--bind-addr", place.address],
      ...["--raft-port", String(raftPort), "--grpc-port", String(grpcPort)],
      "--http-writes",
      ...["--http-port", String(httpPort), "--data-dir", dataDirectory(place), ...extra],
    ];
    const log = join(this.#directory, `${nodeId}.log`);
    const process = new ManagedProcess(nodeId, { program, args: all }, log);
    const fresh = {
      wanted: false,
      startedMs: 0,
      logBytes: 0,
      leaving: false,
      gone: false,
      cleared: false,
    };
    return { nodeId, place, process, ...fresh };
  }

  #newName(place: Place): string {
    const life = (this.#livesOfPlace.get(place) ?? 0) + 1;
    this.#livesOfPlace.set(place, life);
    return `m${String(place.number)}${life === 1 ? "" : `-${String(life)}`}`;
  }

  #onEnd(member: Member, { code, signal }: Exit): void {
    if (!member.wanted || this.#closed) return;
    this.#judgeEnd(member, { code, signal });
    if (code !== null && endsForGood.has(code)) {
      member.wanted = false;
      member.gone = code === exitCode.dataRefused && member.leaving;
      return;
    }
    this.#restartsCount += 1;
    const timer = setTimeout(() => {
      this.#restarts.delete(timer);
      if (member.wanted && !member.process.isRunning) this.start(member);
    }, restartAfterMs);
    this.#restarts.add(timer);
  }

  /** True once a member's newest process has logged its start. From then on it handles signals. */
  hasBegun({ process, logBytes, startedMs }: Member): boolean {
    const log = readFileSync(process.logFile).subarray(logBytes).toString();
    const times = log.matchAll(/"time":"([^"]+)","node":"[^"]*","event":"starting"/g);
    // The last lines of the previous process can be written after this one has started.
    const sinceMs = performance.timeOrigin + startedMs;
    return [...times].some(([, time = ""]) => Date.parse(time) >= sinceMs);
  }

  /** True if a member exited because its disk was full while its process ran. */
  endedForRoom({ place, startedMs }: Member, { code }: Exit): boolean {
    return code === exitCode.temporary && this.places.wasFull(place, startedMs);
  }

  /** Checks an exit that no fault caused. Only a full disk or a replacement justifies one. */
  #judgeEnd(member: Member, { code, signal }: Exit): void {
    if (code === exitCode.dataRefused && member.leaving) return;
    if (this.endedForRoom(member, { code, signal })) return;
    const how = code === null ? `signal ${String(signal)}` : `code ${String(code)}`;
    this.addFinding(`${member.nodeId} ended with ${how}: see ${member.process.logFile}`);
  }
}

/** Sockets cannot be copied, and files that only filled a disk are not evidence. */
function isKept(path: string): boolean {
  const file = lstatSync(path);
  return (file.isFile() || file.isDirectory()) && !/\/(ballast|rest)$/.test(path);
}

function dataDirectory(place: Place): string {
  return join(place.disk, "data");
}

/** host:port that other members reach a place by. */
export function raftAddress(place: Place): string {
  return `${place.address}:${String(raftPort)}`;
}

/** host:port of the API at a place. */
export function grpcAddress(place: Place): string {
  return `${place.address}:${String(grpcPort)}`;
}

async function leaderNameAt({ place }: Member): Promise<string> {
  const client = new MasterClient(grpcAddress(place));
  try {
    const state = await client.state("CONSISTENCY_LOCAL", leaderAskMs);
    return state.master_node?.node_id ?? "";
  } catch {
    return "";
  } finally {
    client.close();
  }
}
