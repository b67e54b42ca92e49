/**
 * Runs real masters that store their log in Kubernetes, in this process, and injects faults. A
 * `KubernetesEnvironment` provides the API server and the clock. "Member" means master. The
 * parameter `at` is the zero-based index of a master.
 */
import { randomBytes } from "node:crypto";
import { assertDefined } from "../../../src/base/assert.js";
import { MasterError } from "../../../src/base/errors.js";
import type { LogFields } from "../../../src/base/log.js";
import { createRandom, type Random } from "../../../src/base/random.js";
import {
  KubernetesMember,
  type KubernetesStatus,
} from "../../../src/kubernetes/log/kubernetes-member.js";
import type { Proposed } from "../../../src/cluster/control-plane.js";
import type { Command } from "../../../src/state/commands.js";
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
  readonly onKilled: Set<() => void>;
}

const proposalTimeoutMs = 8000;

export class KubernetesCluster<Env extends KubernetesEnvironment = KubernetesEnvironment> {
  readonly environment: Env;
  /** Errors that would have ended a master's process. */
  readonly fatal: unknown[] = [];
  /** Fields of all logger output, oldest first. The field `at` identifies the master. */
  readonly events: LogFields[] = [];
  readonly wallOffsetMs: Map<number, number> = new Map<number, number>(); // By `at`.
  /** Prefix of object names. Random, because clusters may share a real server. */
  readonly name: string = `t${randomBytes(4).toString("hex")}`;
  readonly #options: KubernetesClusterOptions;
  readonly #random: Random = createRandom(1);
  readonly #running: (MasterProcess | undefined)[] = [];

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
    for (const at of cluster.indexes) await cluster.restart(at);
    return cluster;
  }

  /** The index `at` of each master: 0, 1, … */
  get indexes(): number[] {
    return Array.from({ length: this.#options.size }, (_, at) => at);
  }

  isRunning(at: number): boolean {
    return this.#running[at] !== undefined;
  }

  member(at: number): KubernetesMember {
    return this.#process(at).member;
  }

  /** Returns the interface through which a master reads and changes the cluster state. */
  plane(at: number): PlaneWithTimeouts {
    return planeWithTimeouts(this.member(at).controlPlane, this.environment.clock);
  }

  status(at: number): KubernetesStatus {
    return assertDefined(this.member(at).status(), "the master must have joined");
  }

  /** Waits until one of `candidates` is the leader, and returns its index. */
  async leader(candidates: readonly number[] = this.indexes): Promise<number> {
    const isLeader = (at: number): boolean =>
      this.#running[at]?.member.controlPlane.leader().isSelf === true;
    await this.environment.until("there is a leader", () => candidates.some(isLeader));
    return candidates.find(isLeader) ?? -1;
  }

  others(at: number): number[] {
    return this.indexes.filter((other) => other !== at);
  }

  settle<T>(call: Promise<T>): Promise<T> {
    return settle(this.environment, call);
  }

  /** Cuts a master off from the API server. */
  cut(at: number): void {
    this.#process(at).connection.cut();
  }

  heal(): void {
    for (const running of this.#running) running?.connection.heal();
  }

  pause(at: number): void {
    this.#process(at).loop.pause();
  }

  resume(at: number): void {
    this.#process(at).loop.resume();
  }

  /** Kills the process. Requests that it has sent may still arrive. */
  kill(at: number): void {
    const { loop, connection, onKilled } = this.#process(at);
    loop.end();
    connection.api.close();
    this.#running[at] = undefined;
    for (const listener of onKilled) listener();
  }

  /** Returns undefined if the master is killed before it responds. */
  async #callUnlessKilled<T>(
    at: number,
    call: (plane: PlaneWithTimeouts) => Promise<T>,
  ): Promise<T | undefined> {
    const { onKilled } = this.#process(at);
    const killed = Promise.withResolvers<undefined>();
    const listener = (): void => {
      killed.resolve(undefined);
    };
    onKilled.add(listener);
    try {
      return await Promise.race([call(this.plane(at)), killed.promise]);
    } finally {
      onKilled.delete(listener);
    }
  }

  /**
   * Proposes on a master. After the error `falling_behind`, forwards the command to the leader, as
   * a real master does. Returns undefined if the master is killed before it responds.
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
      const leader = this.indexes.find((other) => nodeIdOf(other) === nodeId);
      const mustForward = MasterError.from(thrown).code === "falling_behind";
      if (!mustForward || leader === undefined || !this.isRunning(leader)) throw thrown;
      return await proposeOn(leader);
    }
  }

  /** Stops a master gracefully. */
  async stop(at: number): Promise<void> {
    const { member } = this.#process(at);
    await this.settle(member.close());
    this.#running[at] = undefined;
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
    this.#running[at] = { member, loop, connection, onKilled: new Set() };
    await member.listen();
    member.join().catch((thrown: unknown) => {
      if (this.#running[at]?.member === member) this.fatal.push(thrown);
    });
  }

  /** Waits until the running masters have applied the same entries. Throws if states differ. */
  async untilAgreed(): Promise<void> {
    const running = this.indexes.filter((at) => this.isRunning(at));
    const statuses = (): (KubernetesStatus | undefined)[] =>
      running.map((at) => this.member(at).status());
    await this.environment.until("all masters have applied the same entries", () => {
      const positions = statuses().map((status) => status?.position);
      return !positions.includes(undefined) && new Set(positions).size === 1;
    });
    const hashes = new Set(statuses().map((status) => status?.stateHash));
    if (hashes.size !== 1) throw new Error(`hashes differ: ${[...hashes].join(" ")}`);
  }

  async close(): Promise<void> {
    this.heal();
    for (const at of this.indexes) {
      if (!this.isRunning(at)) continue;
      this.resume(at);
      await this.stop(at);
    }
    if (this.fatal.length > 0) {
      throw new Error("a master's process would have ended", { cause: this.fatal[0] });
    }
  }

  #process(at: number): MasterProcess {
    return assertDefined(this.#running[at], "the master must be running");
  }
}

function nodeIdOf(at: number): string {
  return `m${String(at)}`;
}
