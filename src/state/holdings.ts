/**
 * An index of copies by node, so that the loss of a node does not require a scan of all shards. It
 * follows the changes of one sequence of states. `apply` gets the same result without it, but more
 * slowly. A copy needs one small integer, so a million copies take a few megabytes.
 */
import { assert, assertDefined } from "../base/assert.js";
import { compareStrings } from "../base/sorted.js";
import type { Change } from "./changes.js";
import { limits } from "./limits.js";
import type { ClusterState, IndexRecord, ShardRecord } from "./model.js";

export interface HeldShard {
  readonly indexName: string;
  readonly shard: number;
}

/** Returns the shards with an assigned copy on a node, by index name and shard number. */
export type HeldBy = (nodeId: string) => readonly HeldShard[];

export class Holdings {
  readonly #names: string[] = [];
  readonly #numbers = new Map<string, number>();
  readonly #free: number[] = [];
  readonly #held = new Map<string, number[]>();

  /** Returns the prepared holdings of this state, or computes them. */
  static of(state: ClusterState): Holdings {
    const known = prepared.get(state);
    // The holdings change with later states, so callers cannot share them.
    prepared.delete(state);
    if (known !== undefined) return known;
    const holdings = new Holdings();
    for (const index of state.indices.values()) holdings.addIndex(index);
    return holdings;
  }

  /**
   * Prepares the holdings of a large state. The caller adds all indices one by one before it calls
   * {@link of}.
   */
  static prepareFor(state: ClusterState): Holdings {
    const holdings = new Holdings();
    prepared.set(state, holdings);
    return holdings;
  }

  addIndex(index: IndexRecord): void {
    assert(!this.#numbers.has(index.name), "an index is added once");
    const number = this.#free.pop() ?? this.#names.length;
    this.#names[number] = index.name;
    this.#numbers.set(index.name, number);
    for (const shard of index.shards) this.#add(this.#refOf(index.name, shard.number), shard);
  }

  follow(changes: readonly Change[]): void {
    for (const change of changes) {
      if (change.kind === "shard") this.#move(change);
      if (change.kind !== "index") continue;
      if (change.before === undefined && change.after !== undefined) this.addIndex(change.after);
      if (change.before !== undefined && change.after === undefined) this.#drop(change.before);
    }
  }

  heldBy(nodeId: string): readonly HeldShard[] {
    const refs = this.#held.get(nodeId) ?? [];
    return refs
      .map((ref) => {
        const shard = ref % limits.shardsPerIndexCountMax;
        const number = (ref - shard) / limits.shardsPerIndexCountMax;
        return { indexName: assertDefined(this.#names[number], "the index is known"), shard };
      })
      .sort((a, b) => compareStrings(a.indexName, b.indexName) || a.shard - b.shard);
  }

  #refOf(indexName: string, shard: number): number {
    const number = assertDefined(this.#numbers.get(indexName), "the index was added");
    return number * limits.shardsPerIndexCountMax + shard;
  }

  #drop(index: IndexRecord): void {
    for (const shard of index.shards) this.#remove(this.#refOf(index.name, shard.number), shard);
    this.#free.push(assertDefined(this.#numbers.get(index.name), "the index was added"));
    this.#numbers.delete(index.name);
  }

  #move({ indexName, shard, before, after }: Extract<Change, { kind: "shard" }>): void {
    if (before !== undefined && after !== undefined && areInPlace(before, after)) return;
    const ref = this.#refOf(indexName, shard);
    if (before !== undefined) this.#remove(ref, before);
    if (after !== undefined) this.#add(ref, after);
  }

  #add(ref: number, shard: ShardRecord): void {
    for (const { state, nodeId } of shard.copies) {
      if (state === "UNASSIGNED") continue;
      const refs = this.#held.get(nodeId);
      if (refs === undefined) this.#held.set(nodeId, [ref]);
      else refs.push(ref);
    }
  }

  #remove(ref: number, shard: ShardRecord): void {
    for (const { state, nodeId } of shard.copies) {
      if (state === "UNASSIGNED") continue;
      const refs = assertDefined(this.#held.get(nodeId), "what is taken away was added");
      const at = refs.indexOf(ref);
      const last = refs.pop();
      assert(at >= 0 && last !== undefined, "what is taken away was added");
      if (at < refs.length) refs[at] = last;
      if (refs.length === 0) this.#held.delete(nodeId);
    }
  }
}

const prepared = new WeakMap<ClusterState, Holdings>();

function areInPlace(before: ShardRecord, after: ShardRecord): boolean {
  if (before.copies.length !== after.copies.length) return false;
  return before.copies.every((copy, at) => {
    const other = after.copies[at];
    const isAssigned = copy.state !== "UNASSIGNED";
    return copy.nodeId === other?.nodeId && isAssigned === (other.state !== "UNASSIGNED");
  });
}

/** Returns the same result from the state alone. Each call scans all copies of the cluster. */
export function heldIn(state: ClusterState): HeldBy {
  return (nodeId) => {
    const held: HeldShard[] = [];
    for (const { name, shards } of state.indices.sortedValues()) {
      for (const { number, copies } of shards) {
        const isHeld = copies.some((one) => one.state !== "UNASSIGNED" && one.nodeId === nodeId);
        if (isHeld) held.push({ indexName: name, shard: number });
      }
    }
    return held;
  };
}
