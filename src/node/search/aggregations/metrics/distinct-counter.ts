/**
 * Counts different hashes: exactly up to a threshold, and then with HyperLogLog. The libraries for
 * it hash each value themselves, but a search reuses the hashes of a dictionary.
 */
import { Buffer } from "node:buffer";
import { lowBitsRange } from "../core/hashes.js";

/** The hashes or the registers, in base 64. */
export type CounterJson = readonly [kind: "hashes" | "registers", bytes: string];

/** The standard error is 1.04 divided by the root of this number. */
const registersCount = 2 ** 14;
const rankMax = 33;

export class DistinctCounter {
  readonly #exactCountMax: number;
  /** A hash table, in which 0 is a free place. A Set would allocate each number. */
  #table = new Float64Array(8);
  #count = 0;
  #registers: Uint8Array | undefined;

  constructor(exactCountMax: number) {
    this.#exactCountMax = exactCountMax;
  }

  get count(): number {
    return this.#registers === undefined ? this.#count : estimateOf(this.#registers);
  }

  addAt(hashes: Float64Array, positions: Uint32Array): void {
    let at = 0;
    while (at < positions.length && !this.#registers) this.#add(hashes[positions[at++] ?? 0] ?? 0);
    const registers = this.#registers;
    if (registers === undefined) return;
    for (; at < positions.length; at++) register(registers, hashes[positions[at] ?? 0] ?? 0);
  }

  merge([kind, text]: CounterJson): void {
    const bytes = Buffer.from(text, "base64");
    if (kind === "hashes") {
      for (let at = 0; at < bytes.length; at += 8) this.#add(bytes.readDoubleLE(at));
      return;
    }
    const own = this.#registers ?? this.#startEstimating();
    for (let at = 0; at < registersCount; at++) own[at] = Math.max(own[at] ?? 0, bytes[at] ?? 0);
  }

  toJson(): CounterJson {
    if (this.#registers) return ["registers", Buffer.from(this.#registers).toString("base64")];
    const bytes = Buffer.allocUnsafe(8 * this.#count);
    let at = 0;
    for (const hash of this.#table) if (hash !== 0) at = bytes.writeDoubleLE(hash, at);
    return ["hashes", bytes.toString("base64")];
  }

  #add(hash: number): void {
    if (this.#registers !== undefined) register(this.#registers, hash);
    else if (!insert(this.#table, hash)) return;
    else if (++this.#count > this.#exactCountMax) this.#startEstimating();
    else if (2 * this.#count > this.#table.length) this.#grow();
  }

  #grow(): void {
    const old = this.#table;
    this.#table = new Float64Array(4 * old.length);
    for (let at = 0; at < old.length; at++) if (old[at] !== 0) insert(this.#table, old[at] ?? 0);
  }

  #startEstimating(): Uint8Array {
    const [table, registers] = [this.#table, new Uint8Array(registersCount)];
    for (let at = 0; at < table.length; at++) {
      if (table[at] !== 0) register(registers, table[at] ?? 0);
    }
    this.#registers = registers;
    return registers;
  }
}

/** Returns true for a new hash. */
function insert(table: Float64Array, hash: number): boolean {
  const mask = table.length - 1;
  let at = hash & mask;
  for (; table[at] !== 0; at = (at + 1) & mask) if (table[at] === hash) return false;
  table[at] = hash;
  return true;
}

function register(registers: Uint8Array, hash: number): void {
  const at = hash & (registersCount - 1);
  const rank = Math.clz32(hash / lowBitsRange) + 1;
  if (rank > (registers[at] ?? 0)) registers[at] = rank;
}

/** Ertl's estimator corrects the weight of empty registers, so it needs no tables of biases. */
function estimateOf(registers: Uint8Array): number {
  const counts = new Uint32Array(rankMax + 1);
  for (let at = 0; at < registersCount; at++) {
    const rank = registers[at] ?? 0;
    counts[rank] = (counts[rank] ?? 0) + 1;
  }
  let sum = counts.reduce((total, count, rank) => total + count / 2 ** rank, 0);
  let power = (counts[0] ?? 0) / registersCount;
  for (let weight = registersCount; power > 0 && power < 1; weight *= 2) {
    power *= power;
    sum += power * weight;
  }
  return Math.round(registersCount ** 2 / (2 * Math.LN2 * sum));
}
