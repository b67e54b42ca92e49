/** Documents in a form that is fast to send to another thread: three lists, not an object for each. */
import type { StoredDocument } from "../../library/engine.js";
import type { DraftedBatch } from "../../search/blocks/batches.js";
import { bufferOf } from "../../search/blocks/bytes.js";
import { type Allocate, allocateOwn, joined, lengthOf } from "./shared-buffers.js";

export interface PackedDocuments {
  readonly ids: readonly string[];
  /** For each document: its sequence number, term and version, and the end of its body. */
  readonly numbers: Float64Array;
  readonly bodies: Uint8Array;
}

export interface PackedPage {
  readonly documents: PackedDocuments;
  readonly cursor: string | undefined;
}

export function packed(
  documents: readonly StoredDocument[],
  allocate: Allocate = allocateOwn,
): PackedDocuments {
  const numbers = new Float64Array(4 * documents.length);
  let end = 0;
  const ids = documents.map(({ id, sequence, term, version, body }, at) => {
    end += body?.length ?? 0;
    numbers[4 * at] = sequence;
    numbers[4 * at + 1] = term;
    numbers[4 * at + 2] = version;
    numbers[4 * at + 3] = end;
    return id;
  });
  return {
    ids,
    numbers,
    bodies: joined(
      documents.map(({ body }) => body),
      allocate,
    ),
  };
}

export type PackedBatch = Omit<DraftedBatch, "documents"> & { readonly documents: PackedDocuments };

export function packedBatch(batch: DraftedBatch, allocate: Allocate): PackedBatch {
  const moved = <Part extends { readonly bytes: Uint8Array }>(part: Part): Part => ({
    ...part,
    bytes: joined([part.bytes], allocate),
  });
  const [log, drafts] = [batch.log.map(moved), (batch.drafts ?? []).map(moved)];
  const image = batch.imagePart && { imagePart: moved(batch.imagePart) };
  return { ...batch, ...image, log, drafts, documents: packed(batch.documents, allocate) };
}

/** The bytes that {@link packedBatch} allocates. */
export function packedLengthOf({ log, drafts = [], imagePart, documents }: DraftedBatch): number {
  const parts = [...log, ...drafts, imagePart].map((part) => part?.bytes);
  return lengthOf(parts) + lengthOf(documents.map(({ body }) => body));
}

export interface PackedBytes {
  readonly ends: Uint32Array;
  readonly bytes: Uint8Array;
}

export function packedBytes(parts: readonly Uint8Array[], allocate: Allocate): PackedBytes {
  const ends = new Uint32Array(parts.length);
  for (let at = 0, end = 0; at < parts.length; at++) ends[at] = end += parts[at]?.length ?? 0;
  return { ends, bytes: joined(parts, allocate) };
}

export function unpackedBytes({ ends, bytes }: PackedBytes): Uint8Array[] {
  return Array.from(ends, (end, at) => bytes.subarray(ends[at - 1] ?? 0, end));
}

export function unpacked({ ids, numbers, bodies: given }: PackedDocuments): StoredDocument[] {
  // Copying a part of shared memory is slow, unless it is a buffer.
  const bodies = bufferOf(given);
  let end = 0;
  return ids.map((id, at) => {
    const start = end;
    end = numbers[4 * at + 3] ?? 0;
    return {
      id,
      sequence: numbers[4 * at] ?? 0,
      term: numbers[4 * at + 1] ?? 0,
      version: numbers[4 * at + 2] ?? 0,
      body: start === end ? undefined : bodies.subarray(start, end),
    };
  });
}

/** A message has the whole memory of each list, which can be much larger than the list. */
export function withOwnMemory(bytes: Uint8Array): Uint8Array {
  return bytes.buffer.byteLength > 2 * bytes.length ? new Uint8Array(bytes) : bytes;
}
