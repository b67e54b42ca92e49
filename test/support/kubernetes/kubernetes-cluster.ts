/**
 * A cluster of real masters in Kubernetes mode in this process, with fault injection. A
 * `KubernetesWorld` provides the API server and the clock.
 */
import { randomBytes } from "node:crypto";
import { assertDefined } from "../../../src/base/assert.js";
import { MasterError } from "../../../src/base/errors.js";
import type { LogFields, Logger } from "../../../src/base/log.js";
import { createRandom, type Random } from "../../../src/base/random.js";
import {
  KubernetesMember,
  type KubernetesStatus,
} from "../../../src/kubernetes/log/kubernetes-member.js";
import type { Proposed } from "../../../src/cluster/control-plane.js";
import type { Command } from "../../../src/state/commands.js";
import { budgetedPlane, type BudgetedPlane } from "../cluster/budgeted.js";
import { ProcessLoop } from "../cluster/process-loop.js";
import { mustMakeLine } from "../log-lines.js";
import { settle, type KubernetesWorld, type Way } from "./worlds.js";

export interface KubernetesClusterOptions {
  readonly size: number;
  /** Number of slots in the log. A small number causes frequent snapshots. */
  readonly ringSize?: number;
  readonly seed?: number;
}

interface Running {
  readonly member: KubernetesMember;
  readonly lane: ProcessLoop;
  readonly way: Way;
  /** Called when the process is killed. */
  readonly onKilled: Set<() => void>;
}

/** Timeout of a proposal. */
const budgetMs = 8000;

export class KubernetesCluster<W extends KubernetesWorld = KubernetesWorld> {
  readonly world: W;
  /** Errors that would have ended a master's process. */
  readonly fatal: unknown[] = [];
  /** Fields of all log lines, with the place of the master that wrote them, oldest first. */
  readonly events: LogFields[] = [];
  /** Error of the wall clock, by place. */
  readonly wallOffsetMs: Map<number, number> = new Map<number, number>();
  readonly #options: KubernetesClusterOptions;
  readonly #random: Random;
  readonly #name: string;
  readonly #running: (Running | undefined)[] = [];

  private constructor(world: W, options: KubernetesClusterOptions) {
    this.world = world;
    this.#options = options;
    this.#random = createRandom(options.seed ?? 1);
    // Several clusters may follow each other on one real server.
    this.#name = `t${randomBytes(4).toString("hex")}`;
  }

  /** Starts all members and waits for nothing. */
  static async start<W extends KubernetesWorld>(
    world: W,
    options: KubernetesClusterOptions,
  ): Promise<KubernetesCluster<W>> {
    const cluster = new KubernetesCluster(world, options);
    for (const at of cluster.places) await cluster.restart(at);
    return cluster;
  }

  get places(): number[] {
    return Array.from({ length: this.#options.size }, (_, at) => at);
  }

  /** Prefix of the names of the cluster's objects. */
  get name(): string {
    return this.#name;
  }

  isRunning(at: number): boolean {
    return this.#running[at] !== undefined;
  }

  member(at: number): KubernetesMember {
    return this.#at(at).member;
  }

  plane(at: number): BudgetedPlane {
    return budgetedPlane(this.member(at).controlPlane, this.world.clock);
  }

  status(at: number): KubernetesStatus {
    return assertDefined(this.member(at).status(), "the member takes part");
  }

  /** Waits for a leader among `those` and returns its place. */
  async leader(those: readonly number[] = this.places): Promise<number> {
    const find = (): number =>
      those.find((at) => this.#running[at]?.member.controlPlane.leader().isSelf === true) ?? -1;
    await this.world.until("there is a leader", () => find() >= 0);
    return find();
  }

  others(at: number): number[] {
    return this.places.filter((other) => other !== at);
  }

  settle<T>(call: Promise<T>): Promise<T> {
    return settle(this.world, call);
  }

  /** Cuts a master off from the API server. */
  cut(at: number): void {
    this.#at(at).way.cut();
  }

  heal(): void {
    for (const running of this.#running) running?.way.heal();
  }

  /** Pauses the whole process. */
  pause(at: number): void {
    this.#at(at).lane.pause();
  }

  resume(at: number): void {
    this.#at(at).lane.resume();
  }

  /** Kills the process. Requests that it has sent may still arrive. */
  kill(at: number): void {
    const { lane, way, onKilled } = this.#at(at);
    lane.end();
    way.api.close();
    this.#running[at] = undefined;
    for (const tell of onKilled) tell();
  }

  /** Runs a call on a master. Returns undefined if the master is killed before it responds. */
  async served<T>(at: number, call: (plane: BudgetedPlane) => Promise<T>): Promise<T | undefined> {
    const { onKilled } = this.#at(at);
    let tell = (): void => undefined;
    const killed = new Promise<undefined>((resolve) => {
      tell = () => {
        resolve(undefined);
      };
    });
    onKilled.add(tell);
    try {
      return await Promise.race([call(this.plane(at)), killed]);
    } finally {
      onKilled.delete(tell);
    }
  }

  /**
   * Proposes on a master, and forwards to the leader if necessary, as the API does. Returns
   * undefined if the master is killed before it responds.
   */
  async propose(at: number, command: Command): Promise<Proposed | undefined> {
    const deadlineMs = this.world.clock.monotonicMs() + budgetMs;
    const ask = (place: number): Promise<Proposed | undefined> => {
      const options = { budgetMs: deadlineMs - this.world.clock.monotonicMs(), origin: "test" };
      return this.served(place, (plane) => plane.propose(command, options));
    };
    try {
      return await ask(at);
    } catch (thrown) {
      const { nodeId } = this.member(at).controlPlane.leader();
      const leader = this.places.find((place) => nodeIdOf(place) === nodeId);
      const isLeft = MasterError.from(thrown).code === "falling_behind";
      if (!isLeft || leader === undefined || !this.isRunning(leader)) throw thrown;
      return await ask(leader);
    }
  }

  /** Stops a master gracefully. */
  async stop(at: number): Promise<void> {
    const { member } = this.#at(at);
    await this.settle(member.close());
    this.#running[at] = undefined;
  }

  /** Starts a master's process, with only the data on the API server. */
  async restart(at: number): Promise<void> {
    const { clock } = this.world;
    const offsetMs = (): number => this.wallOffsetMs.get(at) ?? 0;
    const lane = new ProcessLoop({
      wallMs: () => Math.floor(clock.wallMs()) + offsetMs(),
      monotonicMs: () => clock.monotonicMs(),
      after: (delayMs, callback) => clock.after(delayMs, callback),
    });
    const way = await this.world.connect(lane);
    const logger = this.#logger(at);
    const text = (length: number): string => this.#text(length);
    const member = new KubernetesMember(
      {
        namespace: "default",
        cluster: this.#name,
        nodeId: nodeIdOf(at),
        release: "test",
        grpcAddress: `10.0.0.${String(at + 1)}:9301`,
        clusterUuid: undefined,
        httpAddress: `10.0.0.${String(at + 1)}:9302`,
        ...(this.#options.ringSize !== undefined && { ringSize: this.#options.ringSize }),
      },
      {
        kube: way.api,
        clock: lane.clock,
        random: this.#random,
        logger,
        soon: (callback) => {
          lane.clock.after(0, callback);
        },
        newId: () => this.#random.uint32() * 1024 + this.#random.below(1024) + 1,
        newUuid: () => text(22),
        newClusterUuid: () => `cluster-${text(8)}`,
        onFatal: (error) => {
          this.fatal.push(error);
        },
      },
    );
    this.#running[at] = { member, lane, way, onKilled: new Set() };
    await member.listen();
    member.join().catch((thrown: unknown) => {
      if (this.#running[at]?.member === member) this.fatal.push(thrown);
    });
  }

  /** Waits until all running masters have applied the same, and compares their states. */
  async agreement(): Promise<void> {
    const running = this.places.filter((at) => this.isRunning(at));
    const all = (): (KubernetesStatus | undefined)[] =>
      running.map((at) => this.member(at).status());
    await this.world.until("all have applied the same", () => {
      const positions = all().map((one) => one?.position);
      return !positions.includes(undefined) && new Set(positions).size === 1;
    });
    const hashes = new Set(all().map((one) => one?.stateHash));
    if (hashes.size !== 1) throw new Error(`hashes differ: ${[...hashes].join(" ")}`);
  }

  async close(): Promise<void> {
    this.heal();
    for (const at of this.places) {
      if (!this.isRunning(at)) continue;
      this.resume(at);
      await this.stop(at);
    }
    if (this.fatal.length > 0) {
      throw new Error("a master's process would have ended", { cause: this.fatal[0] });
    }
  }

  #at(at: number): Running {
    return assertDefined(this.#running[at], "the member runs");
  }

  #logger(at: number): Logger {
    const note = (fields: LogFields, text: string): void => {
      mustMakeLine(fields, text);
      this.events.push({ ...fields, at });
    };
    const logger: Logger = {
      error: note,
      warn: note,
      info: note,
      debug: mustMakeLine,
      child: () => logger,
    };
    return logger;
  }

  #text(length: number): string {
    const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
    return Array.from({ length }, () => letters.charAt(this.#random.below(64))).join("");
  }
}

function nodeIdOf(at: number): string {
  return `m${String(at)}`;
}
