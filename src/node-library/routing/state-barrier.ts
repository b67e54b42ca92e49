/** Waits until this node, or all nodes, have the changes that the masters have acknowledged. */
import { Mutex } from "../async.js";
import type { GrpcMasterLink } from "../network/connections.js";
import type { Masters } from "../network/masters.js";
import type { GrpcReplicationLinks } from "../network/replication-links.js";
import { catchUpMsMax } from "../replication/limits.js";
import type { StateWatch } from "./state-watch.js";

export interface BarrierDeps {
  readonly nodeId: string;
  readonly watch: StateWatch;
  readonly masters: Masters<GrpcMasterLink>;
  readonly peers: GrpcReplicationLinks;
  readonly stopping: AbortSignal;
}

/** No method throws: a master or node that does not respond in time is skipped. */
export class StateBarrier {
  readonly #deps: BarrierDeps;
  /** A running call can predate a change, so new callers share the next one. */
  readonly #newestVersion = new Mutex().shared(() => this.#fetchVersion());

  constructor(deps: BarrierDeps) {
    this.#deps = deps;
  }

  async onThisNode(): Promise<void> {
    await this.#deps.watch.awaitVersion(await this.#newestVersion());
  }

  async onAllNodes(): Promise<void> {
    const { nodeId, watch, peers, stopping } = this.#deps;
    const version = await this.#newestVersion();
    const limits = { deadlineMs: catchUpMsMax, signal: stopping };
    const calls = [...watch.view.nodes]
      .filter(([id, { isHealthy }]) => id !== nodeId && isHealthy)
      .map(([, { address }]) => peers.awaitVersion(address, version, limits));
    await Promise.allSettled([watch.awaitVersion(version), ...calls]);
  }

  #fetchVersion(): Promise<number> {
    const { masters, stopping } = this.#deps;
    const limits = { deadlineMs: catchUpMsMax, signal: stopping };
    return masters
      .tryEach((link) => link.call("GetClusterState", {}, limits))
      .then(
        ({ version }) => version,
        () => 0,
      );
  }
}
