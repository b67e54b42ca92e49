/**
 * Records which shards of a data node shard-request-driver.ts must check with `reconcileShard`,
 * which compares the cluster state with the node's report and returns the necessary actions. A
 * shard is _due_ if it was marked for a check. It is _open_ if that result can change without a
 * mark.
 *
 * Invariant: for a shard that is neither due nor open, `reconcileShard` returns nothing, and its
 * dangling copies (those that the state does not explain) are exactly those recorded here. This
 * holds because the result depends only on these inputs:
 *
 * - The records of the shard and its index, and deleted indices. A change marks the shard on every
 *   node that the old or the new record contains.
 * - The copies on the node. A report marks the shards that it changed, and a request to create,
 *   update or delete a copy marks its shard when it ends.
 * - The record of the node. Its status affects copies that are not active, and its list of dangling
 *   shards affects only the shards in that list.
 * - The free space of the node, and the report of the primary. They only matter for a superseded
 *   copy, whose shard is open.
 * - Time, the age of the report, failed requests, and the addresses of other nodes. These inputs
 *   only matter if the result contains an action, or if a copy is not active. Such a shard is open:
 *   it is due again with each report, and whenever a proposal about a started, failed or deleted
 *   copy may have been lost.
 *
 * A periodic review checks all shards and logs those that should have been marked.
 */
import type { DanglingShard } from "../../../common/model/model.js";

export interface ShardCheckResult {
  /** True if another check can have another result without a mark. */
  readonly isOpen: boolean;
  readonly dangling: readonly DanglingShard[];
}

export class ShardMarks {
  readonly #due = new Set<string>();
  #isAllDue = false;
  /** True from {@link markAll} until all shards have been checked. */
  #isFullCheckRunning = false;
  readonly #open = new Set<string>();
  readonly #dangling = new Map<string, readonly DanglingShard[]>();
  #isReviewDue = false;
  #unreviewed: string[] = [];

  get hasDue(): boolean {
    return this.#isAllDue || this.#due.size > 0;
  }

  get hasUnreviewed(): boolean {
    return this.#isReviewDue || this.#unreviewed.length > 0;
  }

  get open(): ReadonlySet<string> {
    return this.#open;
  }

  get dangling(): readonly DanglingShard[] {
    return [...this.#dangling.values()].flat();
  }

  mark(key: string): void {
    this.#due.add(key);
  }

  markAll(): void {
    this.#isAllDue = true;
  }

  markOpen(): void {
    for (const key of this.#open) this.#due.add(key);
  }

  review(): void {
    this.#isReviewDue = true;
  }

  take(countMax: number, allKeys: () => Iterable<string>): string[] {
    if (this.#isAllDue) {
      this.#isAllDue = false;
      this.#isFullCheckRunning = true;
      for (const key of allKeys()) this.#due.add(key);
    }
    const taken: string[] = [];
    for (const key of this.#due) {
      if (taken.length >= countMax) break;
      this.#due.delete(key);
      taken.push(key);
    }
    return taken;
  }

  /** Returns true once after {@link markAll}, when all shards have been checked. */
  takeFullCheckEnded(): boolean {
    const isFinished = this.#isFullCheckRunning && !this.hasDue;
    if (isFinished) this.#isFullCheckRunning = false;
    return isFinished;
  }

  takeUnreviewed(countMax: number, allKeys: () => Iterable<string>): string[] {
    if (this.#isReviewDue) {
      this.#isReviewDue = false;
      this.#unreviewed = [...new Set(allKeys())];
    }
    return this.#unreviewed.splice(0, countMax);
  }

  /** Records the result of a check, and returns true if the dangling copies have changed. */
  note(key: string, { isOpen, dangling }: ShardCheckResult): boolean {
    if (isOpen) this.#open.add(key);
    else this.#open.delete(key);
    if (this.#hasSameDangling(key, dangling)) return false;
    if (dangling.length === 0) this.#dangling.delete(key);
    else this.#dangling.set(key, dangling);
    return true;
  }

  /** Records shards as open, so that they are due again with the next report. */
  keepOpen(keys: Iterable<string>): void {
    for (const key of keys) this.#open.add(key);
  }

  /**
   * Returns true if a review has found nothing new: the shard is already recorded as open, or the
   * result matches what is recorded.
   */
  matches(key: string, { isOpen, dangling }: ShardCheckResult): boolean {
    return this.#open.has(key) || (!isOpen && this.#hasSameDangling(key, dangling));
  }

  clear(): void {
    this.#isAllDue = false;
    this.#isFullCheckRunning = false;
    this.#due.clear();
    this.#open.clear();
    this.#dangling.clear();
    this.#isReviewDue = false;
    this.#unreviewed = [];
  }

  #hasSameDangling(key: string, dangling: readonly DanglingShard[]): boolean {
    const known = this.#dangling.get(key) ?? [];
    return (
      known.length === dangling.length &&
      known.every(({ indexUuid }, at) => indexUuid === dangling[at]?.indexUuid)
    );
  }
}
