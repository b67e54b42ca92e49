/**
 * A node can restart with an old image of its disk, before the masters notice the restart. Its
 * replicas then count as in-sync, but lack acknowledged writes. So a restarted replica makes its
 * primary compare their logs. If it is promoted before that, it yields to a longer log
 * (replica-group.ts).
 */
import { pause } from "../../../common/host/pause.js";
import type { PeerCopy__Output as PeerCopy } from "../../../common/generated/quidditch/data/PeerCopy.js";
import { restartCheckMs } from "./limits.js";
import { type ReplicationDeps, targetOf } from "./replication-deps.js";
import type { StoredCopy } from "./stored-copy.js";

export class RestartCheck {
  readonly #deps: ReplicationDeps;
  readonly #stopping: AbortSignal;
  /** The newest peers of each replica that is being checked. */
  readonly #peers = new Map<StoredCopy, readonly PeerCopy[]>();

  constructor(deps: ReplicationDeps, stopping: AbortSignal) {
    this.#deps = deps;
    this.#stopping = stopping;
  }

  /** Must be called after each UpdateShard. */
  update(copy: StoredCopy, peers: readonly PeerCopy[]): void {
    const isRunning = this.#peers.has(copy);
    if (!isRunning && !this.#isNeeded(copy)) return;
    this.#peers.set(copy, peers);
    if (isRunning) return;
    this.#run(copy).catch((error: unknown) => {
      copy.fail(error);
    });
  }

  #isNeeded(copy: StoredCopy): boolean {
    const isReplica = copy.record.role === "replica" && copy.record.state === "STARTED";
    return copy.mayBeReset && isReplica && copy.readable && !this.#stopping.aborted;
  }

  /** For a read, the primary calls each replica. The other peers reject the read. */
  async #run(copy: StoredCopy): Promise<void> {
    const { links, clock } = this.#deps;
    const limits = { deadlineMs: restartCheckMs, signal: this.#stopping };
    while (this.#isNeeded(copy)) {
      const peers = this.#peers.get(copy) ?? [];
      if (peers.length === 0) break;
      const reads = peers.map(({ address, node_id: nodeId }) => {
        const request = { target: targetOf(this.#deps, copy.record, nodeId), ids: [] };
        return links.call(address, "Read", request, limits);
      });
      const results = await Promise.allSettled(reads);
      if (results.some(({ status }) => status === "fulfilled")) break;
      await pause(clock, restartCheckMs, this.#stopping);
    }
    this.#peers.delete(copy);
  }
}
