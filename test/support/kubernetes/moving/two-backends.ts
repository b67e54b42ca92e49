/**
 * Runs Raft masters, masters in Kubernetes mode and the model of the API server in one process with
 * one clock, for tests that move a cluster between the two backends.
 */
import { MasterError } from "../../../../src/base/errors.js";
import { createRandom, type Random } from "../../../../src/base/random.js";
import type { MoveView } from "../../../../src/cluster/member.js";
import { ApiLog } from "../../../../src/kubernetes/moving/api-log.js";
import { takeOver } from "../../../../src/kubernetes/moving/takeover.js";
import { MoveToKubernetes } from "../../../../src/kubernetes/moving/move-to-kubernetes.js";
import { raftSideOf } from "../../../../src/kubernetes/moving/raft-side.js";
import { pause } from "../../../../src/host/pause.js";
import type { KubeApi, KubeMethod } from "../../../../src/kubernetes/client/types.js";
import type { Command } from "../../../../src/state/commands.js";
import type { Backend } from "../../../../src/state/model/model.js";
import { featureVersionMax } from "../../../../src/state/versions.js";
import type { BudgetedPlane } from "../../cluster/budgeted.js";
import type { ProcessLoop } from "../../cluster/process-loop.js";
import { SimCluster } from "../../cluster/sim-cluster.js";
import { silentLogger } from "../../cluster/silent-logger.js";
import { KubernetesCluster } from "../kubernetes-cluster.js";
import { ModelClient } from "../model-client.js";
import { ModelServer } from "../model-server.js";
import type { KubernetesWorld } from "../worlds.js";
import type { ArrivalCrash } from "./arrival-crash.js";
import { Writer } from "./writer.js";

const ringSize = 512;

export type Interference = (
  method: KubeMethod,
  path: string,
) => Promise<unknown> | "fail" | undefined;

/** The move commands of one Raft master. `move` lets time pass until its request is committed. */
export interface HarnessMove extends Pick<MoveToKubernetes, "cancel" | "close" | "isMoving"> {
  move(to: Backend, moveId?: number): Promise<MoveView>;
}

export class TwoBackends implements KubernetesWorld {
  readonly raft: SimCluster;
  readonly server: ModelServer;
  /** Undefined until masters are started there. */
  kubernetes!: KubernetesCluster<TwoBackends>;
  /** By place. */
  readonly moves: HarnessMove[] = [];
  /**
   * Called before a Raft master writes to the API. If it returns true, the process is killed first,
   * and restarts a second later. It is not called for the new process.
   */
  diesBefore: ((at: number) => boolean) | undefined;
  /** Can delay a request of a Raft master, or fail it. A delayed request arrives after its timeout. */
  interfere: Interference | undefined;
  /** Settles when the killed master runs again. */
  revived: Promise<void> = Promise.resolve();
  readonly #random: Random = createRandom(7);
  readonly #writers: Writer[] = [];

  private constructor(raft: SimCluster) {
    this.raft = raft;
    this.server = new ModelServer(() => Math.floor(raft.clock.wallMs()));
  }

  /** Starts a named cluster of Raft masters, and masters in Kubernetes mode without any data. */
  static async start(featureVersion: number = featureVersionMax): Promise<TwoBackends> {
    const homes = new TwoBackends(await SimCluster.formed({ size: 3 }));
    homes.kubernetes = await KubernetesCluster.start(homes, { size: 2, ringSize });
    for (const at of homes.raft.members) homes.openMove(at);
    const uuid = { clusterUuid: "moving", clusterName: "c", featureVersion };
    await homes.change(await homes.raftPlane(), { kind: "cluster.init", ...uuid });
    return homes;
  }

  get clock(): SimCluster["clock"] {
    return this.raft.clock;
  }

  until(what: string, probe: () => boolean): Promise<void> {
    return this.raft.until(what, probe);
  }

  pass(ms: number): Promise<void> {
    return this.raft.pass(ms);
  }

  connect(lane: ProcessLoop): Promise<ModelClient> {
    const run = (callback: () => void): void => {
      lane.run(callback);
    };
    const { server, clock } = this;
    const deps = { server, random: this.#random, clock: lane.clock, wire: clock, run };
    return Promise.resolve(new ModelClient(deps));
  }

  /** Starts the move logic of the Raft master at this place. */
  openMove(at: number): void {
    this.moves[at]?.close();
    const move = new MoveToKubernetes({
      side: raftSideOf(this.raft.member(at)),
      openLog: () => this.openLog(at),
      clock: this.clock,
      logger: silentLogger,
      onFatal: (error) => {
        this.raft.fatal.push(error);
      },
    });
    this.moves[at] = {
      move: (to, moveId) => this.raft.settle(move.move(to, { deadlineMs: undefined, moveId })),
      get isMoving() {
        return move.isMoving;
      },
      cancel: (options) => move.cancel(options),
      close: () => {
        move.close();
      },
    };
    move.start();
  }

  openLog(at: number, around: (api: KubeApi) => KubeApi = (api) => api): ApiLog {
    const { server, clock } = this;
    const client = around(new ModelClient({ server, clock, random: this.#random }));
    const kube: KubeApi = {
      call: (method, path, options) => {
        if (method !== "GET" && this.#mustDie(at)) return new Promise(() => undefined);
        const obstacle = this.interfere?.(method, path);
        if (obstacle === undefined) return client.call(method, path, options);
        const failure = new MasterError("no_leader", "the API did not respond");
        if (obstacle === "fail") return Promise.reject(failure);
        const timeout = pause(clock, options.timeoutMs).then(() => Promise.reject(failure));
        return Promise.race([obstacle.then(() => client.call(method, path, options)), timeout]);
      },
      watch: (path, from, sink) => client.watch(path, from, sink),
      close: () => {
        client.close();
      },
    };
    const self = {
      memberId: at + 1,
      nodeId: `m${String(at + 1)}`,
      grpcAddress: "",
      httpAddress: "",
      release: "test",
    };
    return new ApiLog({ namespace: "default", cluster: this.kubernetes.name, ringSize }, self, {
      kube,
      clock,
      logger: silentLogger,
      soon: setImmediate,
      newUuid: () => String(this.#random.uint32()).padEnd(22, "_"),
      onFatal: (error) => {
        this.raft.fatal.push(error);
      },
    });
  }

  #mustDie(at: number): boolean {
    if (this.diesBefore?.(at) !== true) return false;
    this.diesBefore = undefined;
    this.moves[at]?.close();
    this.revived = this.raft
      .stop(at)
      .then(() => this.raft.pass(1000))
      .then(() => this.raft.restart(at))
      .then(() => {
        this.openMove(at);
      });
    return true;
  }

  /**
   * Starts a Raft master with an empty directory that waits to take over from Kubernetes. With
   * `crash`, its process crashes once, and restarts from its disk at that moment.
   */
  async startArriving(
    at: number,
    onWait: (why: string) => void = () => undefined,
    { crash, dataDir }: { readonly crash?: ArrivalCrash; readonly dataDir?: string } = {},
  ): Promise<void> {
    const onFatal = (error: unknown): void => {
      this.raft.fatal.push(error);
    };
    const log = this.openLog(at, crash?.around);
    const deps = { log, clock: this.clock, onWait, onFatal };
    const newUuid = (): string => "u".repeat(22);
    crash?.prepare(this.raft, at, (image) => this.startArriving(at, onWait, { dataDir: image }));
    await this.raft.restart(
      at,
      { peers: [], ...(dataDir !== undefined && { dataDir }) },
      {
        ...(crash !== undefined && { disk: crash.disk }),
        takeOver: (self, waiting) => {
          const known = { ...waiting, ...deps, newUuid };
          return takeOver({ ...self, grpcAddress: `10.0.0.${String(at + 1)}:9301` }, known);
        },
      },
    );
  }

  async raftPlane(): Promise<BudgetedPlane> {
    return this.raft.plane(await this.raft.leader());
  }

  /** Commits a command that must be accepted; returns its version. */
  async change(plane: BudgetedPlane, command: Command): Promise<number> {
    const proposed = plane.propose(command, { budgetMs: 20_000, origin: "test" });
    const { version, result } = await this.raft.settle(proposed);
    if (!result.ok) throw new Error(result.message);
    return version;
  }

  /** Starts clients that write to either backend, except to the Raft masters in `without`. */
  write(count: number, without: ReadonlySet<number> = new Set()): Writer[] {
    const planes = (): BudgetedPlane[] => [
      ...this.raft
        .running()
        .filter((at) => !without.has(at))
        .map((at) => this.raft.plane(at)),
      ...this.kubernetes.places
        .filter((at) => this.kubernetes.isRunning(at))
        .map((at) => this.kubernetes.plane(at)),
    ];
    const all = Array.from(
      { length: count },
      (_, n) => new Writer(`w${String(n)}`, planes, this.clock),
    );
    this.#writers.push(...all);
    return all;
  }

  /** Stops the clients, and returns their acknowledged writes. */
  async finish(writers: readonly Writer[]): Promise<string[]> {
    await this.raft.settle(Promise.all(writers.map((one) => one.stop())));
    return writers.flatMap((one) => one.acknowledged).sort();
  }

  /** Returns the leader of the Raft masters, even after their cluster has moved away. */
  leading(): number {
    const leads = (at: number): boolean =>
      this.raft.member(at).running?.replica.leader().isSelf === true;
    return this.raft.running().find(leads) ?? -1;
  }

  /** Repeats the move request to the current leader until the new backend has a leader. */
  async moveOut(): Promise<void> {
    let view: MoveView | undefined;
    while (view?.isDone !== true) {
      await this.until("the masters have a leader", () => this.leading() >= 0);
      view = await this.moves[this.leading()]?.move("kubernetes").catch(unlessPassing);
      await this.pass(1000);
    }
  }

  async close(): Promise<void> {
    await this.finish(this.#writers);
    for (const move of Object.values(this.moves)) move.close();
    await this.kubernetes.close();
    await this.raft.close();
  }
}

/** Ignores the errors after which `quidditch-admin` repeats the request. */
function unlessPassing(thrown: unknown): undefined {
  if (
    thrown instanceof MasterError &&
    ["not_leader", "no_leader", "leader_lost", "stopping"].includes(thrown.code)
  )
    return undefined;
  throw thrown;
}
