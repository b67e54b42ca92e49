/** Reads the parts of one segment, from a disk or from memory, and derives further ones. */
import type { Buffer } from "node:buffer";
import type { Steps } from "../../../common/base/steps.js";
import { derivingBytesMax } from "../limits.js";
import { ByteReader, type Span } from "./bytes.js";
import type { Cost } from "./collections.js";
import { CachedParts, type PartCache, type PartKind } from "./part-cache.js";

interface Derivation {
  readonly owner: SegmentBytes;
  readonly key: string;
  readonly cost: Cost;
  readonly steps: Steps<unknown>;
}

/** This thread's derivations whose search has ended early, the oldest first. */
let paused: Derivation[] = [];
const pausedCountMax = 8;

export class SegmentBytes extends CachedParts {
  readonly read: (span: Span) => Buffer;

  static inMemory(cache: PartCache, bytes: Buffer): SegmentBytes {
    return new SegmentBytes(cache, ([start, length]) => bytes.subarray(start, start + length));
  }

  constructor(cache: PartCache, read: (span: Span) => Buffer) {
    super(cache);
    this.read = read;
  }

  /** The span must not be empty, because its start identifies it in the cache. */
  decoded<Part>(
    span: Span,
    decode: (reader: ByteReader) => Part,
    bytesOf: (part: Part) => number,
    kind?: PartKind,
  ): Part {
    return this.get(span[0], () => decode(new ByteReader(this.read(span))), bytesOf, kind);
  }

  /** For slow work. If `checkTime` throws, the next call with this key continues the steps. */
  derived<Part extends { readonly memoryBytes: number }>(
    key: string,
    checkTime: () => void,
    start: (cost: Cost) => Steps<Part>,
  ): Part {
    const load = (): Part => {
      const known = paused.find((one) => one.owner === this && one.key === key);
      paused = paused.filter((one) => one !== known);
      const cost = { bytes: 0 };
      return finish(known ?? { owner: this, key, cost, steps: start(cost) }, checkTime) as Part;
    };
    return this.get(key, load, ({ memoryBytes }) => memoryBytes);
  }

  override clear(): void {
    super.clear();
    if (paused.length > 0) paused = paused.filter(({ owner }) => owner !== this);
  }
}

function finish(derivation: Derivation, checkTime: () => void): unknown {
  for (;;) {
    const step = derivation.steps.next();
    if (step.done === true) return step.value;
    try {
      checkTime();
    } catch (error) {
      pause(derivation);
      throw error;
    }
  }
}

function pause(derivation: Derivation): void {
  paused.push(derivation);
  const isTooLarge = (): boolean =>
    paused.reduce((sum, { cost }) => sum + cost.bytes, 0) > derivingBytesMax;
  while (paused.length > pausedCountMax || (paused.length > 1 && isTooLarge())) paused.shift();
}
