/**
 * The earlier states of a database that points in time still search. Stored bytes never change, so
 * such a state is only a root. Invariant: no call removes a row that a pinned root leads to.
 */
import { Mutex } from "../../library/async.js";
import type { Root } from "../../search/blocks/layout.js";

export class PinnedRoots {
  hasUnusedRows = false;
  /** The number of users of each root, the oldest root first. */
  readonly #counts = new Map<Root, number>();
  /** The roots for which a rebuild has kept rows. */
  readonly #outdated = new WeakSet<Root>();
  /** No row is removed between the reading of a root and its pinning. */
  readonly #turns = new Mutex();

  pinPresent(read: () => Promise<Root>): Promise<Root> {
    return this.#turns.run(async () => {
      const root = await read();
      this.#counts.set(root, 1);
      return root;
    });
  }

  /** The root must be pinned. It stays so during the work. */
  using<Result>(root: Root, work: () => Promise<Result>): Promise<Result> {
    this.#counts.set(root, (this.#counts.get(root) ?? 0) + 1);
    return work().finally(() => {
      this.unpin(root);
    });
  }

  unpin(root: Root): void {
    const count = (this.#counts.get(root) ?? 0) - 1;
    if (count > 0) this.#counts.set(root, count);
    else this.#counts.delete(root);
    if (count === 0 && this.#outdated.has(root)) this.hasUnusedRows = true;
  }

  /** A present row that an older root needs also belongs to the newest one. */
  rebuilding<Result>(apply: (newest: Root | undefined) => Promise<Result>): Promise<Result> {
    return this.#turns.run(() => {
      const roots = [...this.#counts.keys()];
      for (const root of roots) this.#outdated.add(root);
      return apply(roots.at(-1));
    });
  }

  /** @param removeSome Returns false if it has found no unused row. */
  async removeUnused(removeSome: (roots: Root[]) => Promise<boolean>): Promise<void> {
    while (this.hasUnusedRows) {
      this.hasUnusedRows = false;
      let hasMore = true;
      try {
        hasMore = await this.#turns.run(() => removeSome([...this.#counts.keys()]));
      } finally {
        if (hasMore) this.hasUnusedRows = true;
      }
    }
  }
}
