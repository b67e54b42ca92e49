/**
 * For tests that move the cluster state between its two backends, Raft and the Kubernetes API. Runs
 * the masters of both backends and a fake API server in one process, with one clock.
 * `at` is always the zero-based index of a master within its backend.
 */
import { MasterError } from "../../../../src/common/base/errors.js";
import { createRandom, type Random } from "../../../../src/common/base/random.js";
import type { MoveView } from "../../../../src/master/cluster/member.js";
import { ApiLog } from "../../../../src/master/kubernetes/moving/api-log.js";
import { takeOver } from "../../../../src/master/kubernetes/moving/takeover.js";
import { MoveToKubernetes } from "../../../../src/master/kubernetes/moving/move-to-kubernetes.js";
import { raftSideOf } from "../../../../src/master/kubernetes/moving/raft-side.js";
import { pause } from "../../../../src/common/host/pause.js";
import { withCall } from "../../../../src/master/kubernetes/client/requests.js";
import type { KubeApi, KubeMethod } from "../../../../src/master/kubernetes/client/types.js";
import type { Command } from "../../../../src/master/state/commands.js";
import type { Backend } from "../../../../src/common/model/model.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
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

/** Number of Kubernetes objects that store the log as a ring buffer. */
const ringSize = 512;
const uuidLength = 22;

/** Returns "fail" to fail an API request, a promise to delay it, or undefined to let it pass. */
export type Interference = (
  method: KubeMethod,
  path: string,
) => Promise<unknown> | "fail" | undefined;

/** Controls the move on one Raft master. `move` advances time until the master responds. */
export interface MoveControls extends Pick<MoveToKubernetes, "cancel" | "close" | "isMoving"> {
  move(to: Backend, moveId?: number): Promise<MoveView>;
}

export class TwoBackends implements KubernetesEnvironment {
  readonly raft: SimCluster;
  readonly server: ModelServer;
  /** Set by `start`. */
  kubernetes!: KubernetesCluster<TwoBackends>;
  /** Controls of the move on each Raft master, indexed by `at`. */
  readonly moves: MoveControls[] = [];
  /**
   * Called before a Raft master writes to the API. If it returns true, the master stops without
   * writing (the call never settles), and restarts a second later. This field is then cleared.
   */
  crashesBeforeWrite: ((at: number) => boolean) | undefined;
  /** Intercepts the requests of Raft masters. A delayed request arrives even after its timeout. */
  interfere: Interference | undefined;
  /** Settles when the master that `crashesBeforeWrite` stopped runs again. */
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

  /** Starts an initialized cluster of 3 Raft masters, and 2 empty masters in Kubernetes mode. */
  static async start(featureVersion: number = featureVersionMax): Promise<TwoBackends> {
    const backends = new TwoBackends(await SimCluster.formed({ size: 3 }));
    backends.kubernetes = await KubernetesCluster.start(backends, { size: 2, ringSize });
    for (const at of backends.raft.founderIndexes) backends.startMover(at);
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

  /** Starts or restarts the component that runs a move on a Raft master, and updates `moves`. */
  startMover(at: number): void {
    this.moves[at]?.close();
    const mover = new MoveToKubernetes({
      side: raftSideOf(this.raft.member(at)),
      openLog: () => this.openLog(at),
      clock: this.clock,
      logger: silentLogger,
      onFatal: this.#onFatal,
    });
    this.moves[at] = {
      move: (to, moveId) => this.raft.settle(mover.move(to, { deadlineMs: undefined, moveId })),
      get isMoving() {
        return mover.isMoving;
      },
      cancel: (options) => mover.cancel(options),
      close: mover.close.bind(mover),
    };
    mover.start();
  }

  /** Connects a Raft master to the log that is stored in Kubernetes. `wrapApi` can add faults. */
  openLog(at: number, wrapApi: (api: KubeApi) => KubeApi = (api) => api): ApiLog {
    const { server, clock } = this;
    const client = wrapApi(new ModelClient({ server, clock, random: this.#random }));
    const kube = withCall(client, (method, path, options) => {
      if (method !== "GET" && this.#crashIfRequested(at)) return new Promise(() => undefined);
      const fault = this.interfere?.(method, path);
      if (fault === undefined) return client.call(method, path, options);
      const failure = new MasterError("no_leader", "the API did not respond");
      if (fault === "fail") return Promise.reject(failure);
      const timeout = pause(clock, options.timeoutMs).then(() => Promise.reject(failure));
      return Promise.race([fault.then(() => client.call(method, path, options)), timeout]);
    });
    const member = {
      memberId: at + 1,
      nodeId: `m${String(at + 1)}`,
      grpcAddress: "",
      httpAddress: "",
      release: "test",
    };
    return new ApiLog({ namespace: "default", cluster: this.kubernetes.name, ringSize }, member, {
      kube,
      clock,
      logger: silentLogger,
      soon: setImmediate,
      newUuid: () => String(this.#random.uint32()).padEnd(uuidLength, "_"),
      onFatal: this.#onFatal,
    });
  }

  #crashIfRequested(at: number): boolean {
    if (this.crashesBeforeWrite?.(at) !== true) return false;
    this.crashesBeforeWrite = undefined;
    this.moves[at]?.close();
    this.restarted = this.raft
      .stop(at)
      .then(() => this.raft.pass(1000))
      .then(() => this.raft.restart(at))
      .then(() => {
        this.startMover(at);
      });
    return true;
  }

  /**
   * Starts an empty Raft master that waits to take the cluster over from Kubernetes. With `crash`,
   * the master crashes once, and restarts from a copy of its disk, which is passed as `dataDir`.
   * The master calls `onWait` with the reason why it still waits.
   */
  async startTakeover(
    at: number,
    onWait: (reason: string) => void = () => undefined,
    { crash, dataDir }: { readonly crash?: TakeoverCrash; readonly dataDir?: string } = {},
  ): Promise<void> {
    const log = this.openLog(at, crash?.wrapApi);
    const testDeps = { log, clock: this.clock, onWait, onFatal: this.#onFatal };
    const newUuid = (): string => "u".repeat(uuidLength);
    crash?.selectMaster(this.raft, at, (dir) => this.startTakeover(at, onWait, { dataDir: dir }));
    await this.raft.restart(
      at,
      { peers: [], ...(dataDir !== undefined && { dataDir }) },
      {
        ...(crash !== undefined && { disk: crash.disk }),
        takeOver: (self, memberDeps) => {
          const grpcAddress = `10.0.0.${String(at + 1)}:9301`;
          return takeOver({ ...self, grpcAddress }, { ...memberDeps, ...testDeps, newUuid });
        },
      },
    );
  }

  /** Waits for a Raft leader, and returns its control plane (state API). */
  async raftPlane(): Promise<PlaneWithTimeouts> {
    return this.raft.plane(await this.raft.leader());
  }

  /** Commits a command, and returns the new version of the cluster state. Throws if rejected. */
  async commit(plane: PlaneWithTimeouts, command: Command): Promise<number> {
    const proposed = plane.propose(command, { budgetMs: 20_000, origin: "test" });
    const { version, result } = await this.raft.settle(proposed);
    if (!result.ok) throw new Error(result.message);
    return version;
  }

  startWriters(count: number): RetryingWriter[] {
    const planes = (): PlaneWithTimeouts[] => [
      ...this.raft.running().map((at) => this.raft.plane(at)),
      ...this.kubernetes.masterNumbers
        .filter((at) => this.kubernetes.isRunning(at))
        .map((at) => this.kubernetes.plane(at)),
    ];
    const writers = Array.from(
      { length: count },
      (_, n) => new RetryingWriter(`w${String(n)}`, planes, this.clock),
    );
    this.#writers.push(...writers);
    return writers;
  }

  /** Stops the writers, and returns the names of the indices whose creation was acknowledged. */
  async stopWriters(writers: readonly RetryingWriter[]): Promise<string[]> {
    await this.raft.settle(Promise.all(writers.map((writer) => writer.stop())));
    return writers.flatMap((writer) => writer.acknowledged).sort();
  }

  /** Returns the index of the Raft leader, or -1. Also works after the cluster has moved away. */
  raftLeader(): number {
    const isLeader = (at: number): boolean =>
      this.raft.member(at).running?.replica.leader().isSelf === true;
    return this.raft.running().find(isLeader) ?? -1;
  }

  /** Sends the move request to the current Raft leader until the move is done. */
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
    for (const controls of Object.values(this.moves)) controls.close();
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
