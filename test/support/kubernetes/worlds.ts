/**
 * Environments for masters in Kubernetes mode: the model of the API server in virtual time, or a
 * real server in real time. In both, a test can cut a master's connection to the server.
 */
import type { Clock } from "../../../src/base/clock.js";
import { createRandom, type Random } from "../../../src/base/random.js";
import { KubeClient } from "../../../src/kubernetes/client/client.js";
import type { KubeApi } from "../../../src/kubernetes/client/types.js";
import { systemClock } from "../../../src/host/system-clock.js";
import type { ProcessLoop } from "../cluster/process-loop.js";
import { VirtualClock } from "../virtual-clock.js";
import { Link } from "./link.js";
import { ModelClient } from "./model-client.js";
import { ModelServer } from "./model-server.js";
import type { RealServer } from "./real-server.js";
import { realUntil } from "./real-time.js";

/** The connection of a process to the API server. */
export interface Way {
  readonly api: KubeApi;
  /** Silently stops all traffic. */
  cut(): void;
  heal(): void;
}

export interface KubernetesWorld {
  readonly clock: Clock;
  connect(lane: ProcessLoop): Promise<Way>;
  /** Lets time pass until `probe` is true. */
  until(what: string, probe: () => boolean): Promise<void>;
  /** Waits for `ms`. */
  pass(ms: number): Promise<void>;
}

/** Lets time pass until `call` is settled. */
export async function settle<T>(world: KubernetesWorld, call: Promise<T>): Promise<T> {
  let isSettled = false;
  const mark = (): void => {
    isSettled = true;
  };
  call.then(mark, mark);
  await world.until("the call is settled", () => isSettled);
  return call;
}

/** Virtual time after which a wait counts as failed. */
const patienceMs = 120_000;

/** Uses the model of the API server. */
export class ModelWorld implements KubernetesWorld {
  readonly clock: VirtualClock = VirtualClock.repeatable();
  readonly server: ModelServer;
  /** One for each process that was started, oldest first. */
  readonly clients: ModelClient[] = [];
  readonly #random: Random;

  constructor(seed = 1) {
    this.server = new ModelServer(() => this.clock.wallMs());
    this.#random = createRandom(seed);
  }

  connect(lane: ProcessLoop): Promise<ModelClient & Way> {
    const client = new ModelClient({
      server: this.server,
      random: this.#random,
      clock: lane.clock,
      wire: this.clock,
      run: (callback) => {
        lane.run(callback);
      },
    });
    this.clients.push(client);
    return Promise.resolve(client);
  }

  async until(what: string, probe: () => boolean): Promise<void> {
    if (!(await this.clock.advanceUntil(probe, patienceMs))) throw new Error(`never: ${what}`);
  }

  pass(ms: number): Promise<void> {
    return this.clock.advance(ms);
  }
}

/** Uses a real server, which the caller starts and closes. */
export class RealWorld implements KubernetesWorld {
  readonly clock: Clock = systemClock;
  readonly #server: RealServer;
  readonly #links: Link[] = [];

  constructor(server: RealServer) {
    this.#server = server;
  }

  async connect(lane: ProcessLoop): Promise<Way> {
    const { server, ...access } = this.#server.access;
    const link = await Link.open(Number(new URL(server).port));
    this.#links.push(link);
    const there = { ...access, server: `https://127.0.0.1:${String(link.port)}` };
    const api = new KubeClient(there, lane.clock);
    return {
      api,
      cut: () => {
        link.cut();
      },
      heal: () => {
        link.heal();
      },
    };
  }

  until(what: string, probe: () => boolean): Promise<void> {
    return realUntil(what, probe);
  }

  async pass(ms: number): Promise<void> {
    await new Promise((resolve) => setTimeout(resolve, ms));
  }

  close(): void {
    for (const link of this.#links) link.close();
  }
}
