/**
 * Runs real masters that store their log in Kubernetes, in this process, and injects faults. A
 * `KubernetesEnvironment` provides the API server and the clock. "Member" means master. The
 * parameter `at` is the zero-based number of a master.
 */
import { randomBytes } from "node:crypto";
import { assertDefined } from "../../../src/common/base/assert.js";
import { MasterError } from "../../../src/common/base/errors.js";
import type { LogFields } from "../../../src/common/base/log.js";
import { createRandom, type Random } from "../../../src/common/base/random.js";
import {
  KubernetesMember,
  type KubernetesStatus,
} from "../../../src/master/kubernetes/log/kubernetes-member.js";
import type { Proposed } from "../../../src/master/cluster/control-plane.js";
import type { Command } from "../../../src/master/state/commands.js";
import { drawText } from "../../sim/seeded.js";
import { planeWithTimeouts, type PlaneWithTimeouts } from "../cluster/with-timeouts.js";
import { ProcessLoop } from "../cluster/process-loop.js";
import { recordingLogger } from "../log-lines.js";
import { settle, type KubernetesEnvironment, type ApiConnection } from "./environments.js";

export interface KubernetesClusterOptions {
  readonly size: number;
  /** Number of objects in the log's ring buffer. A smaller ring needs more snapshots. */
  readonly ringSize?: number;
}

interface MasterProcess {
  readonly member: KubernetesMember;
  readonly loop: ProcessLoop;
  readonly connection: ApiConnection;
  /** Listeners that end the pending calls to this master when it is killed. */
  readonly killListeners: Set<() => void>;
}

const proposalTimeoutMs = 8000;

export class KubernetesCluster<Env extends KubernetesEnvironment = KubernetesEnvironment> {
  readonly environment: Env;
  /** Errors that would have ended a master's process. */
  readonly fatal: unknown[] = [];
  /** Fields of all logged lines, oldest first. The field `at` identifies the master. */
  readonly events: LogFields[] = [];
  /** Skew of each master's wall clock, by `at`. */
  readonly wallOffsetMs: Map<number, number> = new Map<number, number>();
  /** Prefix of the names of Kubernetes objects. Random, because clusters may share a server. */
  readonly name: string = `t${randomBytes(4).toString("hex")}`;
  readonly #options: KubernetesClusterOptions;
  readonly #random: Random = createRandom(1);
  /** The process of each master, by `at`. Undefined while the master is stopped or killed. */
  readonly #processes: (MasterProcess | undefined)[] = [];

  private constructor(environment: Env, options: KubernetesClusterOptions) {
    this.environment = environment;
    this.#options = options;
  }

  /** Starts all members without waiting for a leader. */
  static async start<Env extends KubernetesEnvironment>(
    environment: Env,
    options: KubernetesClusterOptions,
  ): Promise<KubernetesCluster<Env>> {
    const cluster = new KubernetesCluster(environment, options);
    for (const at of cluster.masterNumbers) await cluster.restart(at);
    return cluster;
  }

  /** The number `at` of each master, running or not: 0, 1, … */
  get masterNumbers(): number[] {
    return Array.from({ length: this.#options.size }, (_, at) => at);
  }

  isRunning(at: number): boolean {
    return this.#processes[at] !== undefined;
  }

  member(at: number): KubernetesMember {
    return this.#runningProcess(at).member;
  }

  /** Returns a master's control plane, which reads and changes the cluster state. */
  plane(at: number): PlaneWithTimeouts {
    return planeWithTimeouts(this.member(at).controlPlane, this.environment.clock);
  }

  status(at: number): KubernetesStatus {
    return assertDefined(this.member(at).status(), "the master must have joined");
  }

  /** Waits until one of `candidates` is the leader, and returns its number. */
  async leader(candidates: readonly number[] = this.masterNumbers): Promise<number> {
    const isLeader = (at: number): boolean =>
      this.#processes[at]?.member.controlPlane.leader().isSelf === true;
    await this.environment.until("there is a leader", () => candidates.some(isLeader));
    return candidates.find(isLeader) ?? -1;
  }

  others(at: number): number[] {
    return this.masterNumbers.filter((other) => other !== at);
  }

  /** Lets time pass until `call` is settled. */
  settle<T>(call: Promise<T>): Promise<T> {
    return settle(this.environment, call);
  }

  /** Cuts a master off from the API server. */
  cut(at: number): void {
    this.#runningProcess(at).connection.cut();
  }

  /** Reconnects all masters after `cut`. */
  heal(): void {
    for (const master of this.#processes) master?.connection.heal();
  }

  pause(at: number): void {
    this.#runningProcess(at).loop.pause();
  }

  resume(at: number): void {
    this.#runningProcess(at).loop.resume();
  }

  /** Kills the process. Requests that it has sent may still arrive. */
  kill(at: number): void {
    const { loop, connection, killListeners } = this.#runningProcess(at);
    loop.end();
    connection.api.close();
    this.#processes[at] = undefined;
    for (const listener of killListeners) listener();
  }

  /** Returns undefined if the master is killed before it responds. */
  async #callUnlessKilled<T>(
    at: number,
    call: (plane: PlaneWithTimeouts) => Promise<T>,
  ): Promise<T | undefined> {
    const { killListeners } = this.#runningProcess(at);
    const killed = Promise.withResolvers<undefined>();
    const listener = (): void => {
      killed.resolve(undefined);
    };
    killListeners.add(listener);
    try {
      return await Promise.race([call(this.plane(at)), killed.promise]);
    } finally {
      killListeners.delete(listener);
    }
  }

  /**
   * Proposes on a master. If that master rejects with `falling_behind`, forwards the command to the
   * leader, as a real master does. Returns undefined if the master is killed before it responds.
   */
  async propose(at: number, command: Command): Promise<Proposed | undefined> {
    const deadlineMs = this.environment.clock.monotonicMs() + proposalTimeoutMs;
    const proposeOn = (target: number): Promise<Proposed | undefined> => {
      const options = {
        budgetMs: deadlineMs - this.environment.clock.monotonicMs(),
        origin: "test",
      };
      return this.#callUnlessKilled(target, (plane) => plane.propose(command, options));
    };
    try {
      return await proposeOn(at);
    } catch (thrown) {
      const { nodeId } = this.member(at).controlPlane.leader();
      const leader = this.masterNumbers.find((other) => nodeIdOf(other) === nodeId);
      const mustForward = MasterError.from(thrown).code === "falling_behind";
      if (!mustForward || leader === undefined || !this.isRunning(leader)) throw thrown;
      return await proposeOn(leader);
    }
  }

  /** Stops a master gracefully. */
  async stop(at: number): Promise<void> {
    const { member } = this.#runningProcess(at);
    await this.settle(member.close());
    this.#processes[at] = undefined;
  }

  /** Starts a master, for the first time or again. All its data comes from the API server. */
  async restart(at: number): Promise<void> {
    const { clock } = this.environment;
    const offsetMs = (): number => this.wallOffsetMs.get(at) ?? 0;
    const loop = new ProcessLoop({
      wallMs: () => Math.floor(clock.wallMs()) + offsetMs(),
      monotonicMs: () => clock.monotonicMs(),
      after: (delayMs, callback) => clock.after(delayMs, callback),
    });
    const connection = await this.environment.connect(loop);
    const member = new KubernetesMember(
      {
        namespace: "default",
        cluster: this.name,
        nodeId: nodeIdOf(at),
        release: "test",
        grpcAddress: `10.0.0.${String(at + 1)}:9301`,
        clusterUuid: undefined,
        httpAddress: `10.0.0.${String(at + 1)}:9302`,
        ...(this.#options.ringSize !== undefined && { ringSize: this.#options.ringSize }),
      },
      {
        kube: connection.api,
        clock: loop.clock,
        random: this.#random,
        logger: recordingLogger((fields) => this.events.push({ ...fields, at })),
        soon: (callback) => {
          loop.clock.after(0, callback);
        },
        // A random positive ID of about 42 bits.
        newId: () => this.#random.uint32() * 1024 + this.#random.below(1024) + 1,
        newUuid: () => drawText(this.#random, 22),
        newClusterUuid: () => `cluster-${drawText(this.#random, 8)}`,
        onFatal: (error) => {
          this.fatal.push(error);
        },
      },
    );
    this.#processes[at] = { member, loop, connection, killListeners: new Set() };
    await member.listen();
    member.join().catch((thrown: unknown) => {
      // A failed join is expected if the master has been stopped or killed meanwhile.
      if (this.#processes[at]?.member === member) this.fatal.push(thrown);
    });
  }

  /** Waits until the running masters have applied the same entries. Throws if states differ. */
  async untilAgreed(): Promise<void> {
    const running = this.masterNumbers.filter((at) => this.isRunning(at));
    const statuses = (): (KubernetesStatus | undefined)[] =>
      running.map((at) => this.member(at).status());
    await this.environment.until("all masters have applied the same entries", () => {
      const appliedPositions = statuses().map((status) => status?.position);
      return !appliedPositions.includes(undefined) && new Set(appliedPositions).size === 1;
    });
    const hashes = new Set(statuses().map((status) => status?.stateHash));
    if (hashes.size !== 1) throw new Error(`hashes differ: ${[...hashes].join(" ")}`);
  }

  async close(): Promise<void> {
    this.heal();
    for (const at of this.masterNumbers) {
      if (!this.isRunning(at)) continue;
      this.resume(at);
      await this.stop(at);
    }
    if (this.fatal.length > 0) {
      throw new Error("a master's process would have ended", { cause: this.fatal[0] });
    }
  }

  #runningProcess(at: number): MasterProcess {
    return assertDefined(this.#processes[at], "the master must be running");
  }
}

function nodeIdOf(at: number): string {
  return `m${String(at)}`;
}
