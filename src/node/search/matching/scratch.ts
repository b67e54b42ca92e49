/**
 * Memory for the lists of one search in one segment. Allocating each list would take longer than
 * filling it. A thread runs one search at a time, and new lists have arbitrary contents.
 */
import { scratchBytes } from "../limits.js";

let memory: ArrayBuffer | undefined;
let usedBytes = 0;

interface ListType<List> {
  new (buffer: ArrayBuffer, start: number, length: number): List;
  readonly BYTES_PER_ELEMENT: number;
}

export function scratch<List>(Type: ListType<List>, length: number): List {
  const bytes = 8 * Math.ceil((length * Type.BYTES_PER_ELEMENT) / 8);
  if (usedBytes + bytes > scratchBytes) return new Type(new ArrayBuffer(bytes), 0, length);
  memory ??= new ArrayBuffer(scratchBytes);
  usedBytes += bytes;
  return new Type(memory, usedBytes - bytes, length);
}

/** The lists that `work` allocates are invalid afterwards. */
export function withScratch<Result>(work: () => Result): Result {
  const before = usedBytes;
  try {
    return work();
  } finally {
    usedBytes = before;
  }
}
