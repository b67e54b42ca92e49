/**
 * Runs real masters in Kubernetes mode in the test's process, and injects faults. A
 * `KubernetesEnvironment` provides the API server and the clock. A master is identified by its
 * place: 0, 1, 2, and so on.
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
  /** Number of slots in the log. A small number causes frequent snapshots. */
  readonly ringSize?: number;
}

interface MasterProcess {
  readonly member: KubernetesMember;
  readonly loop: ProcessLoop;
  readonly connection: ApiConnection;
  /** Called when the process is killed. */
  readonly onKilled: Set<() => void>;
}

/** Timeout of a proposal. */
const budgetMs = 8000;

export class KubernetesCluster<W extends KubernetesEnvironment = KubernetesEnvironment> {
  readonly environment: W;
  /** Errors that would have ended a master's process. */
  readonly fatal: unknown[] = [];
  /** Fields of all log lines, with the place of the master that wrote them, oldest first. */
  readonly events: LogFields[] = [];
  /** Offset of each master's wall clock, by place. */
  readonly wallOffsetMs: Map<number, number> = new Map<number, number>();
  /** Prefix of the cluster's object names. Random, because clusters may share a real server. */
  readonly name: string = `t${randomBytes(4).toString("hex")}`;
  readonly #options: KubernetesClusterOptions;
  readonly #random: Random = createRandom(1);
  readonly #running: (MasterProcess | undefined)[] = [];

  private constructor(world: W, options: KubernetesClusterOptions) {
    this.environment = world;
    this.#options = options;
  }

  /** Starts all members without waiting for a leader. */
  static async start<W extends KubernetesEnvironment>(
    world: W,
    options: KubernetesClusterOptions,
  ): Promise<KubernetesCluster<W>> {
    const cluster = new KubernetesCluster(world, options);
    for (const place of cluster.places) await cluster.restart(place);
    return cluster;
  }

  get places(): number[] {
    return Array.from({ length: this.#options.size }, (_, place) => place);
  }

  isRunning(place: number): boolean {
    return this.#running[place] !== undefined;
  }

  member(place: number): KubernetesMember {
    return this.#process(place).member;
  }

  plane(place: number): PlaneWithTimeouts {
    return planeWithTimeouts(this.member(place).controlPlane, this.environment.clock);
  }

  status(place: number): KubernetesStatus {
    return assertDefined(this.member(place).status(), "the member has joined");
  }

  /** Waits for a leader among `candidates` and returns its place. */
  async leader(candidates: readonly number[] = this.places): Promise<number> {
    const isLeader = (place: number): boolean =>
      this.#running[place]?.member.controlPlane.leader().isSelf === true;
    await this.environment.until("there is a leader", () => candidates.some(isLeader));
    return candidates.find(isLeader) ?? -1;
  }

  others(place: number): number[] {
    return this.places.filter((other) => other !== place);
  }

  /** Lets time pass until `call` is settled. */
  settle<T>(call: Promise<T>): Promise<T> {
    return settle(this.environment, call);
  }

  /** Cuts a master off from the API server. */
  cut(place: number): void {
    this.#process(place).connection.cut();
  }

  heal(): void {
    for (const running of this.#running) running?.connection.heal();
  }

  /** Pauses the whole process. */
  pause(place: number): void {
    this.#process(place).loop.pause();
  }

  resume(place: number): void {
    this.#process(place).loop.resume();
  }

  /** Kills the process. Requests that it has sent may still arrive. */
  kill(place: number): void {
    const { loop, connection, onKilled } = this.#process(place);
    loop.end();
    connection.api.close();
    this.#running[place] = undefined;
    for (const listener of onKilled) listener();
  }

  /** Runs a call on a master. Returns undefined if the master is killed before it responds. */
  async #callUnlessKilled<T>(
    place: number,
    call: (plane: PlaneWithTimeouts) => Promise<T>,
  ): Promise<T | undefined> {
    const { onKilled } = this.#process(place);
    let listener = (): void => undefined;
    const killed = new Promise<undefined>((resolve) => {
      listener = () => {
        resolve(undefined);
      };
    });
    onKilled.add(listener);
    try {
      return await Promise.race([call(this.plane(place)), killed]);
    } finally {
      onKilled.delete(listener);
    }
  }

  /**
   * Proposes on a master, and forwards to the leader if necessary, as the API does. Returns
   * undefined if the master is killed before it responds.
   */
  async propose(place: number, command: Command): Promise<Proposed | undefined> {
    const deadlineMs = this.environment.clock.monotonicMs() + budgetMs;
    const proposeOn = (target: number): Promise<Proposed | undefined> => {
      const options = {
        budgetMs: deadlineMs - this.environment.clock.monotonicMs(),
        origin: "test",
      };
      return this.#callUnlessKilled(target, (plane) => plane.propose(command, options));
    };
    try {
      return await proposeOn(place);
    } catch (thrown) {
      const { nodeId } = this.member(place).controlPlane.leader();
      const leader = this.places.find((other) => nodeIdOf(other) === nodeId);
      const mustForward = MasterError.from(thrown).code === "falling_behind";
      if (!mustForward || leader === undefined || !this.isRunning(leader)) throw thrown;
      return await proposeOn(leader);
    }
  }

  /** Stops a master gracefully. */
  async stop(place: number): Promise<void> {
    const { member } = this.#process(place);
    await this.settle(member.close());
    this.#running[place] = undefined;
  }

  /** Starts a master's process, with only the data on the API server. */
  async restart(place: number): Promise<void> {
    const { clock } = this.environment;
    const offsetMs = (): number => this.wallOffsetMs.get(place) ?? 0;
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
        nodeId: nodeIdOf(place),
        release: "test",
        grpcAddress: `10.0.0.${String(place + 1)}:9301`,
        clusterUuid: undefined,
        httpAddress: `10.0.0.${String(place + 1)}:9302`,
        ...(this.#options.ringSize !== undefined && { ringSize: this.#options.ringSize }),
      },
      {
        kube: connection.api,
        clock: loop.clock,
        random: this.#random,
        logger: recordingLogger((fields) => this.events.push({ ...fields, at: place })),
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
    this.#running[place] = { member, loop, connection, onKilled: new Set() };
    await member.listen();
    member.join().catch((thrown: unknown) => {
      if (this.#running[place]?.member === member) this.fatal.push(thrown);
    });
  }

  /** Waits until all running masters have applied the same log position, and compares hashes. */
  async untilAgreed(): Promise<void> {
    const running = this.places.filter((place) => this.isRunning(place));
    const statuses = (): (KubernetesStatus | undefined)[] =>
      running.map((place) => this.member(place).status());
    await this.environment.until("all have applied the same", () => {
      const positions = statuses().map((status) => status?.position);
      return !positions.includes(undefined) && new Set(positions).size === 1;
    });
    const hashes = new Set(statuses().map((status) => status?.stateHash));
    if (hashes.size !== 1) throw new Error(`hashes differ: ${[...hashes].join(" ")}`);
  }

  async close(): Promise<void> {
    this.heal();
    for (const place of this.places) {
      if (!this.isRunning(place)) continue;
      this.resume(place);
      await this.stop(place);
    }
    if (this.fatal.length > 0) {
      throw new Error("a master's process would have ended", { cause: this.fatal[0] });
    }
  }

  #process(place: number): MasterProcess {
    return assertDefined(this.#running[place], "the member runs");
  }
}

function nodeIdOf(place: number): string {
  return `m${String(place)}`;
}
