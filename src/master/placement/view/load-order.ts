/**
 * Sorts nodes by their number of shard copies, so that the allocator's search for a node can start
 * with the nodes that have the fewest. A {@link LoadOrder} is updated for each added or removed
 * copy instead of being sorted again, and {@link LoadOrders} caches such orders.
 */
import { assert } from "../../../common/base/assert.js";
import { compareStrings } from "../../../common/base/sorted.js";
import type { NodeRecord } from "../../../common/model/model.js";
import { limits } from "../limits.js";

/**
 * Nodes sorted by ID. The number of a node is its index in `nodes`. A {@link LoadOrder} shares this
 * object with its clones.
 */
interface NumberedNodes {
  readonly nodes: readonly NodeRecord[];
  readonly numbers: ReadonlyMap<string, number>;
}

export class LoadOrder {
  readonly #numbered: NumberedNodes;
  /** Node numbers, fewest copies first. */
  readonly #order: Int32Array;
  /** By node number: the position in the order, and the number of copies. */
  readonly #positions: Int32Array;
  readonly #copies: Int32Array;

  private constructor(
    numbered: NumberedNodes,
    columns: readonly [order: Int32Array, positions: Int32Array, copies: Int32Array],
  ) {
    this.#numbered = numbered;
    [this.#order, this.#positions, this.#copies] = columns;
  }

  static of(nodes: readonly NodeRecord[], copiesOn: (nodeId: string) => number): LoadOrder {
    const sorted = [...nodes].sort((a, b) => compareStrings(a.nodeId, b.nodeId));
    const numbers = new Map(sorted.map(({ nodeId }, number) => [nodeId, number]));
    const copies = Int32Array.from(sorted, ({ nodeId }) => copiesOn(nodeId));
    const order = Int32Array.from(sorted.keys());
    order.sort((a, b) => int(copies, a) - int(copies, b) || a - b);
    const positions = new Int32Array(sorted.length);
    for (const [at, number] of order.entries()) positions[number] = at;
    return new LoadOrder({ nodes: sorted, numbers }, [order, positions, copies]);
  }

  copy(): LoadOrder {
    const columns = [this.#order.slice(), this.#positions.slice(), this.#copies.slice()] as const;
    return new LoadOrder(this.#numbered, columns);
  }

  slice(from: number, to: number): NodeRecord[] {
    const nodes: NodeRecord[] = [];
    for (const number of this.#order.subarray(from, to)) {
      const node = this.#numbered.nodes[number];
      if (node !== undefined) nodes.push(node);
    }
    return nodes;
  }

  first(countMax: number, accepts: (node: NodeRecord) => boolean): NodeRecord[] {
    const nodes: NodeRecord[] = [];
    for (const number of this.#order) {
      const node = this.#numbered.nodes[number];
      if (node !== undefined && accepts(node) && nodes.push(node) >= countMax) break;
    }
    return nodes;
  }

  /**
   * Adds or removes one copy. This method needs only a binary search, but nodes with equal numbers
   * of copies are then no longer sorted by ID.
   */
  count(nodeId: string, by: 1 | -1): void {
    const number = this.#numbered.numbers.get(nodeId);
    if (number === undefined) return;
    // Swaps the node with the last (when adding) or first (when removing) node that has as many
    // copies, so that the order is still correct after the change.
    const copies = int(this.#copies, number);
    const end = by > 0 ? this.#firstAfter(copies, Infinity) - 1 : this.#firstAfter(copies, -1);
    const at = int(this.#positions, number);
    this.#put(at, int(this.#order, end));
    this.#put(end, number);
    this.#copies[number] = copies + by;
  }

  /**
   * Adds or removes any number of copies, and keeps nodes with equal numbers of copies sorted by
   * ID. Such nodes must already be sorted by ID, so do not call this after {@link count}.
   */
  countSorted(nodeId: string, by: number): void {
    const number = this.#numbered.numbers.get(nodeId);
    if (number === undefined || by === 0) return;
    const copies = int(this.#copies, number) + by;
    const step = by > 0 ? 1 : -1;
    const end = this.#firstAfter(copies, number) - (by > 0 ? 1 : 0);
    for (let at = int(this.#positions, number); at !== end; at += step) {
      this.#put(at, int(this.#order, at + step));
    }
    this.#put(end, number);
    this.#copies[number] = copies;
  }

  /**
   * Returns the position of the first node that has more than `copies` copies, or that has exactly
   * as many and a node number above `number`.
   */
  #firstAfter(copies: number, number: number): number {
    let from = 0;
    let to = this.#order.length;
    while (from < to) {
      const middle = (from + to) >> 1;
      const other = int(this.#order, middle);
      const more = int(this.#copies, other) - copies;
      if (more > 0 || (more === 0 && other > number)) to = middle;
      else from = middle + 1;
    }
    return from;
  }

  #put(at: number, number: number): void {
    assert(at >= 0 && at < this.#order.length, "the position is in range");
    this.#order[at] = number;
    this.#positions[number] = at;
  }
}

function int(column: Int32Array, at: number): number {
  return column[at] ?? 0;
}

/**
 * One {@link LoadOrder} for each list of nodes that indices may use. The orders are cached between
 * allocator runs, so that a run only applies the changes. Changes are added up until an order is
 * needed, because many cancel out: a copy that only changes its state is removed and added again.
 */
export class LoadOrders {
  /** The key is the array of nodes, which callers replace when a node or a rule changes. */
  readonly #orders = new Map<readonly NodeRecord[], LoadOrder>();
  /**
   * By node ID: copies that were added, minus those that were removed, since the last call of
   * {@link of}.
   */
  readonly #changes = new Map<string, number>();

  /** Returns the cached order of these nodes, which callers must clone before they change it. */
  of(nodes: readonly NodeRecord[], copiesOn: (nodeId: string) => number): LoadOrder {
    for (const [nodeId, by] of this.#changes) {
      for (const order of this.#orders.values()) order.countSorted(nodeId, by);
    }
    this.#changes.clear();
    const known = this.#orders.get(nodes);
    if (known !== undefined) return known;
    const [oldest] = this.#orders.keys();
    const isFull = this.#orders.size >= limits.loadOrdersCountMax;
    if (isFull && oldest !== undefined) this.#orders.delete(oldest);
    const order = LoadOrder.of(nodes, copiesOn);
    this.#orders.set(nodes, order);
    return order;
  }

  /** Adds or removes one copy that is on the node, or that is waiting to be assigned to it. */
  count(nodeId: string, by: 1 | -1): void {
    if (this.#orders.size === 0) return;
    const sum = (this.#changes.get(nodeId) ?? 0) + by;
    if (sum === 0) this.#changes.delete(nodeId);
    else this.#changes.set(nodeId, sum);
  }

  clear(): void {
    this.#orders.clear();
    this.#changes.clear();
  }
}
