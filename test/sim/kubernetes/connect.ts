/** Connects a simulated process to the model of the API server. */
import { ModelClient } from "../../support/kubernetes/model-client.js";
import type { ModelServer } from "../../support/kubernetes/model-server.js";
import type { EventLoop } from "../event-loop.js";
import { streamOf } from "../seeded.js";
import type { Coverage } from "../violation.js";
import type { World } from "../world.js";

interface ConnectDeps {
  readonly seed: number;
  readonly config: { readonly latencyMinMs: number; readonly latencyMeanMs: number };
  readonly world: World;
  readonly server: ModelServer;
  readonly coverage: Coverage;
}

/** `name` identifies the process, and selects its random numbers. */
export function connect(loop: EventLoop, name: string, deps: ConnectDeps): ModelClient {
  const { seed, world, server, coverage, config } = deps;
  const client = new ModelClient({
    server,
    clock: loop.clock,
    random: streamOf(seed, `${name}/wire`),
    run: (callback) => {
      loop.run(callback);
    },
    networkClock: {
      after: (delayMs, callback) => world.after(delayMs, callback),
      monotonicMs: () => world.nowMs,
    },
    onFault: (what) => {
      coverage.count(`wire: ${what}`);
    },
  });
  const { latencyMinMs, latencyMeanMs } = config;
  Object.assign(client.faults, { latencyMinMs, latencyMeanMs });
  return client;
}
