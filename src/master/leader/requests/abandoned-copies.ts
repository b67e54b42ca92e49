/**
 * The copies that this leader has requested, and that ended before they started. A request that
 * timed out can create such a copy after the state has dropped its last record of it. As a dangling
 * shard, the copy would keep every index with its name away from the node.
 *
 * A copy that never started has no document that only it has acknowledged. Only the leader that
 * sent the first request knows this for sure: a restored state can end before the copy started.
 * Nodes with `fencing` reject the late requests of earlier leaders.
 */
import { isActive, type ShardRecord } from "../../../common/model/model.js";
import { limits } from "../limits.js";

export class AbandonedCopies {
  /**
   * Allocation IDs of the copies that this leader has requested, and that are still initializing.
   */
  readonly #requested = new Set<string>();
  /** Allocation IDs, the oldest first. */
  #abandoned = new Set<string>();

  has(allocationId: string): boolean {
    return this.#abandoned.has(allocationId);
  }

  /** Call this only if no earlier leader can have requested the copy. */
  noteFirstRequest(allocationId: string): void {
    this.#requested.add(allocationId);
  }

  /** Call this when a copy is no longer initializing. `shard` is undefined after its deletion. */
  noteEnd(allocationId: string, shard: ShardRecord | undefined): void {
    if (!this.#requested.delete(allocationId)) return;
    const hasStarted =
      shard?.inSync.includes(allocationId) === true ||
      shard?.copies.some((one) => one.allocationId === allocationId && isActive(one)) === true;
    if (hasStarted) return;
    this.#abandoned.add(allocationId);
    if (this.#abandoned.size <= 2 * limits.abandonedCopiesCount) return;
    this.#abandoned = new Set([...this.#abandoned].slice(-limits.abandonedCopiesCount));
  }

  /** Call this when an operator forces a stale primary. Any old files may be needed then. */
  clear(): void {
    this.#requested.clear();
    this.#abandoned.clear();
  }
}
