/**
 * The obsolete copies and purged indices that this leader has removed from the state, because their
 * node had no such files. An order that timed out can still create such a copy. As a dangling
 * shard, it would keep every index with its name away from the node.
 *
 * Only this leader's own records count as proof. The history in the state does not, because a
 * restore can bring back a history that ends before a copy or an index was used again. Nodes with
 * `fencing` reject the late orders of earlier leaders.
 */
import { limits } from "./limits.js";
import type { CleanedItems } from "./shard-events.js";

export class CleanedCopies {
  /** The oldest record comes first. */
  readonly #keys = new Set<string>();

  note(nodeId: string, { superseded, tombstones }: CleanedItems): void {
    for (const { allocationId } of superseded) this.#keys.add(`${nodeId} ${allocationId}`);
    for (const indexUuid of tombstones) this.#keys.add(`${nodeId} ${indexUuid}`);
    if (this.#keys.size <= 2 * limits.cleanedCopiesCount) return;
    for (const key of [...this.#keys].slice(0, -limits.cleanedCopiesCount)) this.#keys.delete(key);
  }

  /** `id` is an allocation ID or an index UUID. */
  has(nodeId: string, id: string): boolean {
    return this.#keys.has(`${nodeId} ${id}`);
  }
}
