/**
 * A lookup table from each node to its shards, so that the loss of a node does not require a scan
 * of all shards. The owner of the table passes the changes of each applied log entry to `follow`.
 * Code that has no table uses {@link heldIn}, which finds the same shards by scanning all copies in
 * each call. The table stores one small integer for each shard copy, so a million copies take a few
 * megabytes.
 */
import { assert, assertDefined } from "../../../common/base/assert.js";
import { compareStrings } from "../../../common/base/sorted.js";
import type { Change } from "../changes.js";
import { limits } from "../../../common/model/limits.js";
import type {
  ClusterState,
  IndexRecord,
  ShardCopy,
  ShardRecord,
  UnassignedCopy,
} from "../../../common/model/model.js";

export interface HeldShard {
  readonly indexName: string;
  readonly shard: number;
}

/**
 * Returns the shards with a copy that the loss of a node changes: an assigned one, or one that its
 * primary has failed. They are sorted by index name and shard number.
 */
export type HeldBy = (nodeId: string) => readonly HeldShard[];

/** Details of `copy_missing` for a copy without files. Any other detail is the error of a copy. */
export const absentCopyDetails = {
  active: "the node does not have the shard",
  returned: "the node rejoined without the shard",
} as const;

export function isAbsent({ detail }: UnassignedCopy): boolean {
  return Object.values(absentCopyDetails).some((text) => detail.endsWith(text));
}

export function isFailedByPrimary(copy: ShardCopy): copy is UnassignedCopy {
  return copy.state === "UNASSIGNED" && copy.reason === "primary_failed";
}

function isHeld(copy: ShardCopy): boolean {
  return copy.state !== "UNASSIGNED" || copy.reason === "primary_failed";
}

export class Holdings {
  readonly #indexNames: string[] = [];
  readonly #indexNumbers = new Map<string, number>();
  readonly #freeIndexNumbers: number[] = [];
  /** A ref is one integer that combines a position in `#indexNames` with a shard number. */
  readonly #refsByNode = new Map<string, number[]>();

  /** Returns the table that {@link prepareFor} created for this state, or builds a new one. */
  static of(state: ClusterState): Holdings {
    const known = prepared.get(state);
    // `follow` modifies the table, so a prepared table is returned only once.
    prepared.delete(state);
    if (known !== undefined) return known;
    const holdings = new Holdings();
    for (const index of state.indices.values()) holdings.addIndex(index);
    return holdings;
  }

  /**
   * Returns an empty table that {@link of} will return for this state, so that the caller can add
   * the indices of a large state in small steps. The caller must add every index before it calls
   * {@link of}.
   */
  static prepareFor(state: ClusterState): Holdings {
    const holdings = new Holdings();
    prepared.set(state, holdings);
    return holdings;
  }

  addIndex(index: IndexRecord): void {
    assert(!this.#indexNumbers.has(index.name), "an index is added once");
    const number = this.#freeIndexNumbers.pop() ?? this.#indexNames.length;
    this.#indexNames[number] = index.name;
    this.#indexNumbers.set(index.name, number);
    for (const shard of index.shards) this.#add(this.#refOf(index.name, shard.number), shard);
  }

  follow(changes: readonly Change[]): void {
    for (const change of changes) {
      if (change.kind === "shard") this.#updateShard(change);
      if (change.kind !== "index") continue;
      if (change.before === undefined && change.after !== undefined) this.addIndex(change.after);
      if (change.before !== undefined && change.after === undefined) this.#dropIndex(change.before);
    }
  }

  heldBy(nodeId: string): readonly HeldShard[] {
    const refs = this.#refsByNode.get(nodeId) ?? [];
    return [...new Set(refs)]
      .map((ref) => {
        const shard = ref % limits.shardsPerIndexCountMax;
        const number = (ref - shard) / limits.shardsPerIndexCountMax;
        return { indexName: assertDefined(this.#indexNames[number], "the index is known"), shard };
      })
      .sort((a, b) => compareStrings(a.indexName, b.indexName) || a.shard - b.shard);
  }

  #refOf(indexName: string, shard: number): number {
    const number = assertDefined(this.#indexNumbers.get(indexName), "the index was added");
    return number * limits.shardsPerIndexCountMax + shard;
  }

  #dropIndex(index: IndexRecord): void {
    for (const shard of index.shards) this.#remove(this.#refOf(index.name, shard.number), shard);
    this.#freeIndexNumbers.push(
      assertDefined(this.#indexNumbers.get(index.name), "the index was added"),
    );
    this.#indexNumbers.delete(index.name);
  }

  #updateShard({ indexName, shard, before, after }: Extract<Change, { kind: "shard" }>): void {
    if (before !== undefined && after !== undefined && haveSameNodes(before, after)) return;
    const ref = this.#refOf(indexName, shard);
    if (before !== undefined) this.#remove(ref, before);
    if (after !== undefined) this.#add(ref, after);
  }

  #add(ref: number, shard: ShardRecord): void {
    for (const copy of shard.copies) {
      if (!isHeld(copy)) continue;
      const { nodeId } = copy;
      const refs = this.#refsByNode.get(nodeId);
      if (refs === undefined) this.#refsByNode.set(nodeId, [ref]);
      else refs.push(ref);
    }
  }

  #remove(ref: number, shard: ShardRecord): void {
    for (const copy of shard.copies) {
      if (!isHeld(copy)) continue;
      const { nodeId } = copy;
      const refs = assertDefined(this.#refsByNode.get(nodeId), "a removed copy was added before");
      const at = refs.indexOf(ref);
      const last = refs.pop();
      assert(at >= 0 && last !== undefined, "a removed copy was added before");
      if (at < refs.length) refs[at] = last;
      if (refs.length === 0) this.#refsByNode.delete(nodeId);
    }
  }
}

const prepared = new WeakMap<ClusterState, Holdings>();

function haveSameNodes(before: ShardRecord, after: ShardRecord): boolean {
  if (before.copies.length !== after.copies.length) return false;
  return before.copies.every((copy, at) => {
    const other = after.copies[at];
    return copy.nodeId === other?.nodeId && isHeld(copy) === isHeld(other);
  });
}

export function heldIn(state: ClusterState): HeldBy {
  return (nodeId) => {
    const held: HeldShard[] = [];
    for (const { name, shards } of state.indices.sortedValues()) {
      for (const { number, copies } of shards) {
        const hasCopy = copies.some((one) => isHeld(one) && one.nodeId === nodeId);
        if (hasCopy) held.push({ indexName: name, shard: number });
      }
    }
    return held;
  };
}
