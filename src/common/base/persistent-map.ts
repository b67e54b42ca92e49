/**
 * An immutable map with string keys: a hash array mapped trie (Bagwell, 2001). A change copies at
 * most seven small nodes. The order of iteration depends only on the keys, not on earlier changes.
 * Sort the keys where users see the order.
 */
import { assert } from "./assert.js";
import { compareStrings } from "./sorted.js";

const bitsPerLevel = 5;
const levelMask = 31;
const shiftMax = 30;

interface Leaf<V> {
  readonly kind: "leaf";
  readonly hash: number;
  readonly key: string;
  readonly value: V;
}
/** Keys with the same hash, sorted. */
interface Collision<V> {
  readonly kind: "collision";
  readonly hash: number;
  readonly leaves: readonly Leaf<V>[];
}
/**
 * Children in the order of their hash bits. Bit i of `bitmap` is set if there is a child for the
 * keys whose five hash bits at this level equal i.
 */
interface Branch<V> {
  readonly kind: "branch";
  readonly bitmap: number;
  readonly children: readonly TrieNode<V>[];
}
type TrieNode<V> = Leaf<V> | Collision<V> | Branch<V>;

export class PersistentMap<V> {
  static readonly #empty: PersistentMap<never> = new PersistentMap<never>(undefined, 0);
  readonly #root: TrieNode<V> | undefined;
  readonly size: number;

  private constructor(root: TrieNode<V> | undefined, size: number) {
    this.#root = root;
    this.size = size;
  }

  static empty<V>(): PersistentMap<V> {
    return PersistentMap.#empty;
  }

  static from<V>(entries: Iterable<readonly [string, V]>): PersistentMap<V> {
    let map = PersistentMap.empty<V>();
    for (const [key, value] of entries) map = map.set(key, value);
    return map;
  }

  get(key: string): V | undefined {
    return this.#find(key, hashOf(key));
  }

  #find(key: string, hash: number): V | undefined {
    let node = this.#root;
    for (let shift = 0; node !== undefined; shift += bitsPerLevel) {
      if (node.kind === "leaf") return node.key === key ? node.value : undefined;
      if (node.kind === "collision") return node.leaves.find((leaf) => leaf.key === key)?.value;
      const bit = bitOf(hash, shift);
      if ((node.bitmap & bit) === 0) return undefined;
      node = node.children[childIndex(node.bitmap, bit)];
    }
    return undefined;
  }

  has(key: string): boolean {
    return this.get(key) !== undefined;
  }

  set(key: string, value: V): PersistentMap<V> {
    assert(value !== undefined, "values must be defined");
    const hash = hashOf(key);
    const leaf: Leaf<V> = { kind: "leaf", hash, key, value };
    if (this.#root === undefined) return new PersistentMap(leaf, 1);
    const grown = this.#find(key, hash) === undefined ? 1 : 0;
    return new PersistentMap(insert(this.#root, leaf, 0), this.size + grown);
  }

  delete(key: string): PersistentMap<V> {
    if (this.#root === undefined || !this.has(key)) return this;
    const root = remove(this.#root, { key, hash: hashOf(key) }, 0);
    return root === undefined ? PersistentMap.empty<V>() : new PersistentMap(root, this.size - 1);
  }

  *entries(): Generator<readonly [string, V], undefined> {
    for (const { key, value } of this.#leaves()) yield [key, value];
  }

  *keys(): Generator<string, undefined> {
    for (const { key } of this.#leaves()) yield key;
  }

  *values(): Generator<V, undefined> {
    for (const { value } of this.#leaves()) yield value;
  }

  /** Sorted by code unit. */
  sortedKeys(): string[] {
    return this.#leaves()
      .map(({ key }) => key)
      .sort(compareStrings);
  }

  sortedValues(): V[] {
    return this.#leaves()
      .sort((a, b) => compareStrings(a.key, b.key))
      .map(({ value }) => value);
  }

  /** Collects all leaves in an array, because recursive generators are many times slower. */
  #leaves(): Leaf<V>[] {
    const leaves: Leaf<V>[] = [];
    if (this.#root !== undefined) collect(this.#root, leaves);
    return leaves;
  }
}

/** FNV-1a over UTF-16 code units, with a final mixing step that spreads the low bits evenly. */
export function hashOf(key: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < key.length; i += 1) {
    hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193);
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  return (hash ^ (hash >>> 13)) >>> 0;
}

function bitOf(hash: number, shift: number): number {
  return 1 << ((hash >>> shift) & levelMask);
}

function childIndex(bitmap: number, bit: number): number {
  return popCount(bitmap & (bit - 1));
}

function popCount(value: number): number {
  let v = value - ((value >>> 1) & 0x55555555);
  v = (v & 0x33333333) + ((v >>> 2) & 0x33333333);
  return Math.imul((v + (v >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

function insert<V>(node: TrieNode<V>, leaf: Leaf<V>, shift: number): TrieNode<V> {
  switch (node.kind) {
    case "leaf":
      if (node.key === leaf.key) return leaf;
      return join(node, leaf, shift);
    case "collision": {
      if (node.hash !== leaf.hash) return join(node, leaf, shift);
      const others = node.leaves.filter((other) => other.key !== leaf.key);
      const leaves = [...others, leaf].sort((a, b) => compareStrings(a.key, b.key));
      return { kind: "collision", hash: node.hash, leaves };
    }
    case "branch": {
      const bit = bitOf(leaf.hash, shift);
      const at = childIndex(node.bitmap, bit);
      const child = (node.bitmap & bit) === 0 ? undefined : node.children[at];
      // `slice` allocates exactly the necessary memory. An array that grows by `push` reserves
      // space for 16 more elements.
      const children =
        child === undefined ? node.children.toSpliced(at, 0, leaf) : node.children.slice();
      if (child !== undefined) children[at] = insert(child, leaf, shift + bitsPerLevel);
      return { kind: "branch", bitmap: node.bitmap | bit, children };
    }
  }
}

function join<V>(a: Leaf<V> | Collision<V>, b: Leaf<V>, shift: number): TrieNode<V> {
  if (a.hash === b.hash) {
    assert(a.kind === "leaf", "only two leaves can form a new collision node");
    const leaves = [a, b].sort((x, y) => compareStrings(x.key, y.key));
    return { kind: "collision", hash: a.hash, leaves };
  }
  assert(shift <= shiftMax, "different hashes differ within 32 bits");
  const bitA = bitOf(a.hash, shift);
  const bitB = bitOf(b.hash, shift);
  if (bitA === bitB) {
    return { kind: "branch", bitmap: bitA, children: [join(a, b, shift + bitsPerLevel)] };
  }
  const children = bitA >>> 0 < bitB >>> 0 ? [a, b] : [b, a];
  return { kind: "branch", bitmap: bitA | bitB, children };
}

/**
 * Removes a key, which must exist. The remaining tree is simplified, so that its form depends only
 * on the keys.
 */
function remove<V>(
  node: TrieNode<V>,
  target: { readonly key: string; readonly hash: number },
  shift: number,
): TrieNode<V> | undefined {
  switch (node.kind) {
    case "leaf":
      return undefined;
    case "collision": {
      const leaves = node.leaves.filter((leaf) => leaf.key !== target.key);
      return leaves.length === 1 ? leaves[0] : { kind: "collision", hash: node.hash, leaves };
    }
    case "branch": {
      const bit = bitOf(target.hash, shift);
      const at = childIndex(node.bitmap, bit);
      const child = node.children[at];
      assert(child !== undefined, "the key to remove must be in the map");
      const rest = remove(child, target, shift + bitsPerLevel);
      const children =
        rest === undefined ? node.children.toSpliced(at, 1) : node.children.with(at, rest);
      const only = children.length === 1 ? children[0] : undefined;
      if (only !== undefined && only.kind !== "branch") return only;
      if (children.length === 0) return undefined;
      return {
        kind: "branch",
        bitmap: rest === undefined ? node.bitmap & ~bit : node.bitmap,
        children,
      };
    }
  }
}

function collect<V>(node: TrieNode<V>, into: Leaf<V>[]): void {
  if (node.kind === "leaf") into.push(node);
  else if (node.kind === "collision") into.push(...node.leaves);
  else for (const child of node.children) collect(child, into);
}
