/** Documents in a form that is fast to send to another thread: three lists, not an object for each. */
import type { StoredDocument } from "../../library/engine.js";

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

export function packed(documents: readonly StoredDocument[]): PackedDocuments {
  const numbers = new Float64Array(4 * documents.length);
  const bodies = Buffer.allocUnsafeSlow(
    documents.reduce((sum, { body }) => sum + (body?.length ?? 0), 0),
  );
  let end = 0;
  const ids = documents.map(({ id, sequence, term, version, body }, at) => {
    if (body !== undefined) bodies.set(body, end);
    end += body?.length ?? 0;
    numbers[4 * at] = sequence;
    numbers[4 * at + 1] = term;
    numbers[4 * at + 2] = version;
    numbers[4 * at + 3] = end;
    return id;
  });
  return { ids, numbers, bodies };
}

export function unpacked({ ids, numbers, bodies }: PackedDocuments): StoredDocument[] {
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
