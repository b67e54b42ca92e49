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
import type { PlaneWithTimeouts } from "../../cluster/with-timeouts.js";
import type { ProcessLoop } from "../../cluster/process-loop.js";
import { SimCluster } from "../../cluster/sim-cluster.js";
import { silentLogger } from "../../cluster/silent-logger.js";
import { KubernetesCluster } from "../kubernetes-cluster.js";
import { ModelClient } from "../model-client.js";
import { ModelServer } from "../model-server.js";
import type { KubernetesEnvironment } from "../environments.js";
import type { TakeoverCrash } from "./takeover-crash.js";
import { RetryingWriter } from "./retrying-writer.js";

const ringSize = 512;

/** Returns a promise that delays the request, "fail", or undefined to let the request pass. */
export type Interference = (
  method: KubeMethod,
  path: string,
) => Promise<unknown> | "fail" | undefined;

/** The move commands of one Raft master. `move` lets time pass until its request is committed. */
export interface MoveCommands extends Pick<MoveToKubernetes, "cancel" | "close" | "isMoving"> {
  move(to: Backend, moveId?: number): Promise<MoveView>;
}

export class TwoBackends implements KubernetesEnvironment {
  readonly raft: SimCluster;
  readonly server: ModelServer;
  /** Set by `start`. */
  kubernetes!: KubernetesCluster<TwoBackends>;
  /** Indexed by the place (0, 1, 2, ...) of the Raft master. */
  readonly moves: MoveCommands[] = [];
  /**
   * Called before a Raft master writes to the API. If it returns true, the process is killed first,
   * and restarts a second later. It is not called for the new process.
   */
  crashesBeforeWrite: ((place: number) => boolean) | undefined;
  /** Applies to requests of Raft masters. A delayed request arrives even after its timeout. */
  interfere: Interference | undefined;
  /** Settles when the killed master runs again. */
  restarted: Promise<void> = Promise.resolve();
  readonly #random: Random = createRandom(7);
  readonly #writers: RetryingWriter[] = [];

  readonly #onFatal = (error: unknown): void => {
    this.raft.fatal.push(error);
  };

  private constructor(raft: SimCluster) {
    this.raft = raft;
    this.server = new ModelServer(() => Math.floor(raft.clock.wallMs()));
  }

  /** Starts a named cluster of Raft masters, and masters in Kubernetes mode without any data. */
  static async start(featureVersion: number = featureVersionMax): Promise<TwoBackends> {
    const backends = new TwoBackends(await SimCluster.formed({ size: 3 }));
    backends.kubernetes = await KubernetesCluster.start(backends, { size: 2, ringSize });
    for (const place of backends.raft.members) backends.openMove(place);
    const identity = { clusterUuid: "moving", clusterName: "c", featureVersion };
    await backends.commit(await backends.raftPlane(), { kind: "cluster.init", ...identity });
    return backends;
  }

  get clock(): SimCluster["clock"] {
    return this.raft.clock;
  }

  until(description: string, probe: () => boolean): Promise<void> {
    return this.raft.until(description, probe);
  }

  pass(ms: number): Promise<void> {
    return this.raft.pass(ms);
  }

  connect(loop: ProcessLoop): Promise<ModelClient> {
    const run = loop.run.bind(loop);
    const { server, clock } = this;
    const deps = { server, random: this.#random, clock: loop.clock, networkClock: clock, run };
    return Promise.resolve(new ModelClient(deps));
  }

  /** Starts the move logic of the Raft master at this place. */
  openMove(place: number): void {
    this.moves[place]?.close();
    const move = new MoveToKubernetes({
      side: raftSideOf(this.raft.member(place)),
      openLog: () => this.openLog(place),
      clock: this.clock,
      logger: silentLogger,
      onFatal: this.#onFatal,
    });
    this.moves[place] = {
      move: (to, moveId) => this.raft.settle(move.move(to, { deadlineMs: undefined, moveId })),
      get isMoving() {
        return move.isMoving;
      },
      cancel: (options) => move.cancel(options),
      close: move.close.bind(move),
    };
    move.start();
  }

  /** Opens a Raft master's access to the log in Kubernetes. `wrapApi` can add faults. */
  openLog(place: number, wrapApi: (api: KubeApi) => KubeApi = (api) => api): ApiLog {
    const { server, clock } = this;
    const client = wrapApi(new ModelClient({ server, clock, random: this.#random }));
    const kube: KubeApi = {
      call: (method, path, options) => {
        if (method !== "GET" && this.#crashIfRequested(place)) return new Promise(() => undefined);
        const fault = this.interfere?.(method, path);
        if (fault === undefined) return client.call(method, path, options);
        const failure = new MasterError("no_leader", "the API did not respond");
        if (fault === "fail") return Promise.reject(failure);
        const timeout = pause(clock, options.timeoutMs).then(() => Promise.reject(failure));
        return Promise.race([fault.then(() => client.call(method, path, options)), timeout]);
      },
      watch: (path, from, sink) => client.watch(path, from, sink),
      close: () => {
        client.close();
      },
    };
    const self = {
      memberId: place + 1,
      nodeId: `m${String(place + 1)}`,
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
      onFatal: this.#onFatal,
    });
  }

  #crashIfRequested(place: number): boolean {
    if (this.crashesBeforeWrite?.(place) !== true) return false;
    this.crashesBeforeWrite = undefined;
    this.moves[place]?.close();
    this.restarted = this.raft
      .stop(place)
      .then(() => this.raft.pass(1000))
      .then(() => this.raft.restart(place))
      .then(() => {
        this.openMove(place);
      });
    return true;
  }

  /**
   * Starts a Raft master with an empty directory that waits to take over from Kubernetes. With
   * `crash`, its process crashes once, and restarts from its disk at that moment.
   */
  async startTakeover(
    place: number,
    onWait: (why: string) => void = () => undefined,
    { crash, dataDir }: { readonly crash?: TakeoverCrash; readonly dataDir?: string } = {},
  ): Promise<void> {
    const log = this.openLog(place, crash?.wrapApi);
    const deps = { log, clock: this.clock, onWait, onFatal: this.#onFatal };
    const newUuid = (): string => "u".repeat(22);
    crash?.prepare(this.raft, place, (copy) =>
      this.startTakeover(place, onWait, { dataDir: copy }),
    );
    await this.raft.restart(
      place,
      { peers: [], ...(dataDir !== undefined && { dataDir }) },
      {
        ...(crash !== undefined && { disk: crash.disk }),
        takeOver: (self, waiting) => {
          const grpcAddress = `10.0.0.${String(place + 1)}:9301`;
          return takeOver({ ...self, grpcAddress }, { ...waiting, ...deps, newUuid });
        },
      },
    );
  }

  async raftPlane(): Promise<PlaneWithTimeouts> {
    return this.raft.plane(await this.raft.leader());
  }

  /** Commits a command that must be accepted; returns its version. */
  async commit(plane: PlaneWithTimeouts, command: Command): Promise<number> {
    const proposed = plane.propose(command, { budgetMs: 20_000, origin: "test" });
    const { version, result } = await this.raft.settle(proposed);
    if (!result.ok) throw new Error(result.message);
    return version;
  }

  /** Starts clients that write to either backend. */
  startWriters(count: number): RetryingWriter[] {
    const planes = (): PlaneWithTimeouts[] => [
      ...this.raft.running().map((place) => this.raft.plane(place)),
      ...this.kubernetes.places
        .filter((place) => this.kubernetes.isRunning(place))
        .map((place) => this.kubernetes.plane(place)),
    ];
    const writers = Array.from(
      { length: count },
      (_, n) => new RetryingWriter(`w${String(n)}`, planes, this.clock),
    );
    this.#writers.push(...writers);
    return writers;
  }

  /** Stops the clients, and returns their acknowledged writes. */
  async stopWriters(writers: readonly RetryingWriter[]): Promise<string[]> {
    await this.raft.settle(Promise.all(writers.map((writer) => writer.stop())));
    return writers.flatMap((writer) => writer.acknowledged).sort();
  }

  /** Returns the place of the Raft leader, even after the cluster has moved away, or -1. */
  raftLeader(): number {
    const leads = (place: number): boolean =>
      this.raft.member(place).running?.replica.leader().isSelf === true;
    return this.raft.running().find(leads) ?? -1;
  }

  /** Repeats the move request to the current leader until the new backend has a leader. */
  async moveToKubernetes(): Promise<void> {
    let view: MoveView | undefined;
    while (view?.isDone !== true) {
      await this.until("the masters have a leader", () => this.raftLeader() >= 0);
      view = await this.moves[this.raftLeader()]?.move("kubernetes").catch(ignoreTransient);
      await this.pass(1000);
    }
  }

  async close(): Promise<void> {
    await this.stopWriters(this.#writers);
    for (const move of Object.values(this.moves)) move.close();
    await this.kubernetes.close();
    await this.raft.close();
  }
}

/** Ignores the errors after which `quidditch-admin` repeats the request. */
function ignoreTransient(thrown: unknown): undefined {
  const transientCodes = ["not_leader", "no_leader", "leader_lost", "stopping"];
  if (thrown instanceof MasterError && transientCodes.includes(thrown.code)) return undefined;
  throw thrown;
}
