/** Waits until this node, or all nodes, have the changes that the masters have acknowledged. */
import { ended, Mutex } from "../async.js";
import type { Fence } from "../copies/fence.js";
import type { GrpcMasterLink } from "../network/connections.js";
import type { Masters } from "../network/masters.js";
import type { GrpcReplicationLinks } from "../network/replication-links.js";
import { catchUpMsMax } from "../replication/limits.js";
import type { ClusterView } from "./cluster-view.js";
import type { StateWatch } from "./state-watch.js";

export interface BarrierDeps {
  readonly nodeId: string;
  readonly watch: StateWatch;
  readonly fence: Pick<Fence, "record">;
  readonly masters: Masters<GrpcMasterLink>;
  readonly peers: GrpcReplicationLinks;
  readonly stopping: AbortSignal;
}

/** No method throws: a master or node that does not respond in time is skipped. */
export class StateBarrier {
  readonly #deps: BarrierDeps;
  /** A running call can predate a change, so new callers share the next one. */
  readonly #newestVersion = new Mutex().shared(() => this.#fetchVersion());
  /** The newest version that this node has sent to all others, and the end of those calls. */
  #announced: { readonly version: number; readonly ended: Promise<unknown> } | undefined;

  constructor(deps: BarrierDeps) {
    this.#deps = deps;
  }

  /** Version of the state that this node has. */
  get version(): number {
    return this.#deps.watch.version;
  }

  /** True if this node has lacked a version for some seconds. */
  get isOld(): boolean {
    return this.#deps.watch.isOld;
  }

  /** Needs no master. Returns false if this node lacks a version that it knows of. */
  async untilCurrent(): Promise<boolean> {
    if (await this.#deps.watch.untilCurrent()) return true;
    // A wrong version from another node must not block this one until its restart.
    this.#newestVersion().catch(() => undefined);
    return false;
  }

  async onThisNode(): Promise<void> {
    await this.#deps.watch.awaitVersion(await this.#newestVersion());
  }

  async onAllNodes(): Promise<void> {
    await this.announce(await this.#newestVersion());
  }

  /** Waits until all nodes have this version, or know that they lack it. Needs no master. */
  async announce(version: number): Promise<void> {
    const { view } = this.#deps.watch;
    const isRepeated = version <= (this.#announced?.version ?? 0);
    // After a restore, the versions can be lower than before.
    const isRestored = (this.#announced?.version ?? 0) > this.#deps.watch.newestVersion;
    if (!isRepeated || isRestored)
      this.#announced = { version, ended: this.#callAll(version, view) };
    await this.#announced?.ended;
  }

  #callAll(version: number, { nodes }: ClusterView): Promise<unknown> {
    const { nodeId, watch, peers, stopping } = this.#deps;
    const limits = { deadlineMs: catchUpMsMax, signal: stopping };
    const calls: Promise<unknown>[] = [watch.awaitVersion(version)];
    for (const [id, { address, isHealthy }] of nodes) {
      if (id === nodeId) continue;
      const call = ended(peers.awaitVersion(address, version, limits));
      // A node that the masters have lost can still have clients, but it must delay no request.
      if (isHealthy) calls.push(call);
    }
    return Promise.all(calls);
  }

  async #fetchVersion(): Promise<number> {
    const { masters, watch, fence, stopping } = this.#deps;
    const limits = { deadlineMs: catchUpMsMax, signal: stopping };
    const { newestVersion } = watch;
    const state = await masters
      .tryEach((link) => link.call("GetClusterState", {}, limits))
      .catch(() => undefined);
    const own = fence.record.clusterUuid;
    if (state === undefined || (own !== "" && state.cluster_uuid !== own)) return 0;
    if (state.stale !== true && state.version < newestVersion) watch.forget(newestVersion);
    return state.version;
  }
}
