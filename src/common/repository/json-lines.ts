/**
 * Stores a long list as lines of JSON, in the objects `0`, `1` and so on of a folder. A part can
 * end at any byte. Each step handles one part, so no list blocks the event loop.
 */
import { Buffer } from "node:buffer";

import type { Codec } from "../model/codec.js";
import { BadObjectError } from "./object-store.js";

/** Returns the content of a sealed object, or throws a `BadObjectError`. */
export type ObjectReader = (key: string) => Promise<Uint8Array>;

/** Returns the number of parts, which is at least 1. */
export function* linesInParts<T>(
  folder: string,
  values: readonly T[],
  codec: Codec<T>,
  partBytes: number,
): Generator<{ readonly key: string; readonly content: Uint8Array }, number> {
  let partsCount = 0;
  let pending: Buffer[] = [];
  let pendingBytes = 0;
  for (const value of values) {
    const line = Buffer.from(`${codec.text(value)}\n`);
    pending.push(line);
    pendingBytes += line.length;
    while (pendingBytes > partBytes) {
      const joined = Buffer.concat(pending);
      yield { key: `${folder}${partsCount}`, content: joined.subarray(0, partBytes) };
      partsCount += 1;
      pending = [joined.subarray(partBytes)];
      pendingBytes -= partBytes;
    }
  }
  yield { key: `${folder}${partsCount}`, content: Buffer.concat(pending) };
  return partsCount + 1;
}

export async function* readLines<T>(
  read: ObjectReader,
  folder: string,
  partsCount: number,
  codec: Codec<T>,
): AsyncGenerator<T, undefined> {
  const decoder = new TextDecoder();
  let rest = "";
  for (let part = 0; part < partsCount; part += 1) {
    const key = `${folder}${part}`;
    const lines = (rest + decoder.decode(await read(key), { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    if (rest !== "" && part === partsCount - 1) throw new BadObjectError(key, "damaged");
    for (const line of lines) yield decodeLine(key, line, codec);
  }
}

/** The checksum of the object is correct, so only another format can explain a rejected line. */
export function decodeLine<T>(key: string, line: string, codec: Codec<T>): T {
  const value = codec.parse(line);
  if (value === undefined) throw new BadObjectError(key, "from a newer release");
  return value;
}
