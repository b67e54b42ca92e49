/**
 * Fuzzes decoders with valid input that is truncated, changed, repeated or mixed. A decoder must
 * accept or reject each input with little time and memory.
 * `DECODER_RUNS=100000 npm test -- test/integration/security` tests more inputs, with a random seed.
 */
import process from "node:process";
import { getHeapStatistics } from "node:v8";

import * as fc from "fast-check";
import { expect } from "vitest";

const { DECODER_RUNS: requestedRuns = "" } = globalThis.process.env;
/** Size at which the edit "repeat" stops, so that fixed resource limits suit every input. */
const inputBytesMax: number = 64 * 1024;
/** Maximum CPU time and memory growth while one input is decoded. */
const cpuMsMax = 400;
const memoryBytesMax: number = 96 * 1024 * 1024;

interface Edit {
  /** "cut" removes the rest, "drop" up to 16 bytes. "number" overwrites a 32-bit integer. */
  readonly kind: "cut" | "byte" | "bit" | "number" | "insert" | "repeat" | "drop";
  /** Position of the edit, as a fraction of the input's length. */
  readonly position: number;
  /** Selects the new byte or number, the flipped bit, or the length, depending on `kind`. */
  readonly value: number;
  /** Bytes that an "insert" adds. */
  readonly noise: Uint8Array;
}

const anyEdit: fc.Arbitrary<Edit> = fc.record({
  kind: fc.constantFrom("cut", "byte", "bit", "number", "insert", "repeat", "drop"),
  position: fc.double({ min: 0, max: 1, noNaN: true }),
  value: fc.oneof(fc.constantFrom(0, 1, 0x7f, 0x80, 0xff, 0x7fffffff, 0xffffffff), fc.nat()),
  noise: fc.uint8Array({ maxLength: 12 }),
});

/** Generates edited samples (5/8), intact ones, splices of two, and noise (1/8 each). */
export function corrupted(samples: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Buffer> {
  const edited = fc
    .tuple(samples, fc.array(anyEdit, { minLength: 1, maxLength: 5 }))
    .map(([sample, edits]) => edits.reduce(applyEdit, Buffer.from(sample)));
  const spliced = fc
    .tuple(edited, edited)
    .map(([a, b]) => Buffer.concat([a.subarray(0, a.length / 2), b.subarray(b.length / 2)]));
  return fc.oneof(
    samples.map((sample) => Buffer.from(sample)),
    { weight: 5, arbitrary: edited },
    spliced,
    fc.uint8Array({ maxLength: 100 }).map((noise) => Buffer.from(noise)),
  );
}

function applyEdit(bytes: Buffer, { kind, position, value, noise }: Edit): Buffer {
  const at = Math.floor(position * bytes.length);
  const before = bytes.subarray(0, at);
  const after = bytes.subarray(at);
  const changed = Buffer.from(bytes);
  switch (kind) {
    case "cut":
      return before;
    case "byte":
      return Buffer.concat([before, Buffer.from([value & 0xff]), after.subarray(1)]);
    case "bit":
      if (at < bytes.length) changed[at] = (changed[at] ?? 0) ^ (1 << (value % 8));
      return changed;
    case "number":
      if (at + 4 > bytes.length) return bytes;
      if (value % 2 === 0) changed.writeUInt32BE(value >>> 0, at);
      else changed.writeUInt32LE(value >>> 0, at);
      return changed;
    case "insert":
      return Buffer.concat([before, noise, after]);
    case "drop":
      return Buffer.concat([before, after.subarray(1 + (value % 16))]);
    case "repeat": {
      const piece = after.subarray(0, 1 + (value % 64));
      const freeBytes = Math.max(0, inputBytesMax - bytes.length);
      const count =
        piece.length === 0 ? 0 : Math.min(value % 4000, Math.floor(freeBytes / piece.length));
      return Buffer.concat([before, ...Array.from({ length: count }, () => piece), after]);
    }
  }
}

const invalidValues: fc.Arbitrary<unknown> = fc.oneof(
  fc.constantFrom<unknown>(null, true, "", 0, -1, 1.5, 1e300, 2 ** 53, [], {}, [null], "\u0000"),
  fc.constantFrom<unknown>("__proto__", "constructor", "-1", "1e9", "*", "../..", "9".repeat(400)),
  fc.string({ unit: "binary", maxLength: 12 }),
  fc.constant(JSON.parse('{"__proto__":{"polluted":true}}') as unknown),
  // Deeply nested arrays.
  fc.nat(2000).map((depth) => JSON.parse("[".repeat(depth + 1) + "]".repeat(depth + 1)) as unknown),
);

/** Generates JSON in which some values, at any depth, are wrong or missing. */
export function corruptedJson(samples: fc.Arbitrary<unknown>): fc.Arbitrary<unknown> {
  // One replacement in five is undefined, which removes the value.
  const change = fc.tuple(fc.nat(), fc.option(invalidValues, { nil: undefined, freq: 5 }));
  return fc.tuple(samples, fc.array(change, { maxLength: 3 })).map(([sample, changes]) =>
    changes.reduce((value, [pathIndex, replacement]) => {
      const paths = pathsIn(value);
      const path = paths[pathIndex % paths.length];
      return path === undefined ? replacement : replaced(value, path, replacement);
    }, sample),
  );
}

/** Like `JSON.stringify`, but returns an empty string for a removed (undefined) value. */
export function jsonText(value: unknown): string {
  return value === undefined ? "" : JSON.stringify(value);
}

/** Keys from the root to a value. The empty path is the root. */
type JsonPath = readonly string[];

/** Lists the paths to a value and its descendants, with at most 30 children for each value. */
function pathsIn(value: unknown, depthMax = 8): JsonPath[] {
  if (typeof value !== "object" || value === null || depthMax === 0) return [[]];
  const children = Object.entries(value).slice(0, 30);
  const pathsOfChild = ([key, child]: [string, unknown]): JsonPath[] =>
    pathsIn(child, depthMax - 1).map((path) => [key, ...path]);
  return [[], ...children.flatMap(pathsOfChild)];
}

/** Returns a copy with `replacement` at a path. An undefined replacement removes the key. */
function replaced(value: unknown, [key, ...rest]: JsonPath, replacement: unknown): unknown {
  if (key === undefined) return replacement;
  const entries = Object.entries(value as object).flatMap(([name, child]: [string, unknown]) => {
    const next = name === key ? replaced(child, rest, replacement) : child;
    return next === undefined ? [] : [[name, next] as const];
  });
  return Array.isArray(value) ? entries.map(([, child]) => child) : Object.fromEntries(entries);
}

/** A decoder under test, with the generator of its inputs. */
export interface Decoder<T> {
  readonly inputs: fc.Arbitrary<T>;
  /** Decodes an input. Returns to accept it, and throws to reject it. */
  readonly read: (input: T) => unknown;
  /** Returns true for an error that rejects an input. Any other error fails the test. */
  readonly isExpectedError: (thrown: unknown) => boolean;
  /** Number of inputs to test unless DECODER_RUNS is set. Default: 300. */
  readonly runsCount?: number;
}

/** Fails if an input causes an unexpected error, or takes too much CPU time or memory. */
export async function fuzzDecoder<T>(decoder: Decoder<T>): Promise<void> {
  const { inputs, read, isExpectedError, runsCount = 300 } = decoder;
  const counts = { accepted: 0, rejected: 0 };
  await fc.assert(
    fc.property(inputs, async (input) => {
      const before = resourceUsage();
      try {
        await read(input);
        counts.accepted += 1;
      } catch (thrown) {
        if (!isExpectedError(thrown)) throw thrown;
        counts.rejected += 1;
      }
      const after = resourceUsage();
      expect(after.cpuMs - before.cpuMs).toBeLessThan(cpuMsMax);
      expect(after.memoryBytes - before.memoryBytes).toBeLessThan(memoryBytesMax);
    }),
    // The fixed seed is arbitrary. It makes the default run repeatable.
    requestedRuns === "" ? { seed: 15, numRuns: runsCount } : { numRuns: Number(requestedRuns) },
  );
  // Both outcomes must occur. Otherwise, the inputs are all valid or all noise.
  expect(Math.min(counts.accepted, counts.rejected), JSON.stringify(counts)).toBeGreaterThan(0);
}

/** Measures only this thread, because other threads may be busy. */
function resourceUsage(): { readonly cpuMs: number; readonly memoryBytes: number } {
  const { user, system } = process.threadCpuUsage();
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
  return { cpuMs: (user + system) / 1000, memoryBytes: heap + external };
}
