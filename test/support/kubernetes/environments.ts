/**
 * An API server and a clock for masters that store their log in Kubernetes: either the fake
 * `ModelServer` in virtual time, or a real server in real time. Tests can cut each master off.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Clock } from "../../../src/common/base/clock.js";
import { createRandom, type Random } from "../../../src/common/base/random.js";
import { KubeClient } from "../../../src/master/kubernetes/client/client.js";
import type { KubeApi } from "../../../src/master/kubernetes/client/types.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import type { ProcessLoop } from "../cluster/process-loop.js";
import { VirtualClock, settledProbe } from "../virtual-clock.js";
import { PausableProxy } from "./pausable-proxy.js";
import { ModelClient } from "./model-client.js";
import { ModelServer } from "./model-server.js";
import type { RealServer } from "./real-server.js";
import { realUntil } from "./real-time.js";

/** The connection of a process to the API server. */
export interface ApiConnection {
  readonly api: KubeApi;
  /** Stops all traffic until `heal`, without an error. */
  cut(): void;
  heal(): void;
}

export interface KubernetesEnvironment {
  readonly clock: Clock;
  /** Connects a master. `loop` runs its callbacks, so that a test can pause or kill it. */
  connect(loop: ProcessLoop): Promise<ApiConnection>;
  /** Lets time pass until `condition` is true. */
  until(description: string, condition: () => boolean): Promise<void>;
  /** Lets `ms` milliseconds pass. */
  pass(ms: number): Promise<void>;
}

/** Lets time pass until `call` is settled. */
export async function settle<T>(environment: KubernetesEnvironment, call: Promise<T>): Promise<T> {
  await environment.until("the call is settled", settledProbe(call));
  return call;
}

/** Timeout of `ModelEnvironment.until`, in virtual time. */
const untilTimeoutMs = 120_000;

export class ModelEnvironment implements KubernetesEnvironment {
  readonly clock: VirtualClock = VirtualClock.repeatable();
  readonly server: ModelServer = new ModelServer(() => this.clock.wallMs());
  /** The client of each process that was started, oldest first. */
  readonly clients: ModelClient[] = [];
  readonly #random: Random = createRandom(1);

  connect(loop: ProcessLoop): Promise<ModelClient & ApiConnection> {
    const client = new ModelClient({
      server: this.server,
      random: this.#random,
      clock: loop.clock,
      networkClock: this.clock,
      run: loop.run.bind(loop),
    });
    this.clients.push(client);
    return Promise.resolve(client);
  }

  async until(description: string, condition: () => boolean): Promise<void> {
    if (!(await this.clock.advanceUntil(condition, untilTimeoutMs)))
      throw new Error(`never: ${description}`);
  }

  pass(ms: number): Promise<void> {
    return this.clock.advance(ms);
  }
}

/** Connects each master through a proxy to a real server, which the caller starts and closes. */
export class RealEnvironment implements KubernetesEnvironment {
  readonly clock: Clock = systemClock;
  readonly #server: RealServer;
  readonly #proxies: PausableProxy[] = [];

  constructor(server: RealServer) {
    this.#server = server;
  }

  async connect(loop: ProcessLoop): Promise<ApiConnection> {
    const { server: serverUrl, ...access } = this.#server.access;
    const proxy = await PausableProxy.open(Number(new URL(serverUrl).port));
    this.#proxies.push(proxy);
    const proxiedAccess = { ...access, server: `https://127.0.0.1:${String(proxy.port)}` };
    const api = new KubeClient(proxiedAccess, loop.clock);
    return { api, cut: proxy.cut.bind(proxy), heal: proxy.heal.bind(proxy) };
  }

  until(description: string, condition: () => boolean): Promise<void> {
    return realUntil(description, condition);
  }

  pass(ms: number): Promise<void> {
    return sleep(ms);
  }

  close(): void {
    for (const proxy of this.#proxies) proxy.close();
  }
}
