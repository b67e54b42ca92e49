/**
 * Decodes and checks the headers of requests ("heads") and of responses, as defined in
 * RFC 9113, section 8. Connections often repeat the same header block, so each connection caches
 * the results of its recent blocks.
 */
import { HeaderDecoder, type HeaderField, valueIn } from "./hpack.js";
import { repeatedBlockBytesMax, repeatedBlocksCount } from "./limits.js";

/** A request without its body. Identical header blocks can share one object. */
export interface RequestHead {
  readonly method: string;
  readonly path: string;
  /** All fields except pseudo-header fields, in their order. */
  readonly fields: readonly HeaderField[];
  readonly contentLength: number | undefined;
}

export type HeadProblem = "malformed" | "too-large";

/** Fields that are only valid in HTTP/1. */
const connectionFields: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "proxy-connection",
  "transfer-encoding",
  "upgrade",
]);

interface CheckedHead {
  readonly all: readonly HeaderField[];
  readonly head: RequestHead;
}

export class RequestHeads {
  readonly #decoder = new HeaderDecoder();
  readonly #cache = new BlockCache<RequestHead>(this.#decoder);
  #last: CheckedHead | undefined;

  /** @throws ConnectionError if the block cannot be decoded. */
  read(bytes: Buffer, start: number, end: number): RequestHead | HeadProblem {
    const known = this.#cache.find(bytes, start, end);
    if (known !== undefined) return known;
    const fields = this.#decoder.decode(bytes, start, end);
    const head = fields === undefined ? "too-large" : this.#checkAndRemember(fields);
    if (typeof head === "object") this.#cache.keep(bytes, start, end, head);
    return head;
  }

  /**
   * Returns true if the block is valid as the trailers of a request.
   *
   * @throws ConnectionError if it cannot be decoded.
   */
  readTrailers(bytes: Buffer, start: number, end: number): boolean {
    const fields = this.#decoder.decode(bytes, start, end);
    return fields?.every(isRegular) ?? false;
  }

  #checkAndRemember(all: readonly HeaderField[]): RequestHead | HeadProblem {
    const head = this.#last === undefined ? undefined : headFromPrevious(this.#last, all);
    const checked = head ?? headOf(all);
    if (typeof checked === "object") this.#last = { all, head: checked };
    return checked;
  }
}

/** True for a valid HTTP/2 field that is not a pseudo-header field such as `:path`. */
function isRegular({ name, value, isLegal }: HeaderField): boolean {
  if (!isLegal || name.startsWith(":") || connectionFields.has(name)) return false;
  return name !== "te" || value === "trailers";
}

/**
 * Derives the head from that of the previous request and checks only the changed values, or returns
 * undefined if a full check is needed. Clients usually repeat all fields except `grpc-timeout`.
 */
function headFromPrevious(
  { all: known, head }: CheckedHead,
  all: readonly HeaderField[],
): RequestHead | undefined {
  if (all.length !== known.length) return undefined;
  const pseudoCount = all.length - head.fields.length;
  for (const [at, field] of all.entries()) {
    const before = known[at];
    if (field === before) continue;
    const isOnlyValueChanged = at >= pseudoCount && field.name === before?.name;
    if (!isOnlyValueChanged || field.name === "content-length" || !isRegular(field))
      return undefined;
  }
  return { ...head, fields: all.slice(pseudoCount) };
}

function headOf(all: readonly HeaderField[]): RequestHead | HeadProblem {
  const pseudo = new Map<string, string>();
  for (const { name, value, isLegal } of all) {
    if (!name.startsWith(":")) break;
    if (!isLegal || !pseudoFields.has(name) || pseudo.has(name)) return "malformed";
    pseudo.set(name, value);
  }
  const method = pseudo.get(":method");
  const path = pseudo.get(":path");
  const hasRequiredFields = method !== undefined && pseudo.has(":scheme") && path !== undefined;
  const fields = all.slice(pseudo.size);
  if (!hasRequiredFields || path === "" || !fields.every(isRegular)) return "malformed";
  const contentLength = contentLengthOf(fields);
  if (Number.isNaN(contentLength)) return "malformed";
  return { method, path, fields, contentLength };
}

function contentLengthOf(fields: readonly HeaderField[]): number | undefined {
  const text = valueIn(fields, "content-length");
  if (text === undefined) return undefined;
  return /^\d{1,15}$/.test(text) ? Number(text) : NaN;
}

const pseudoFields: ReadonlySet<string> = new Set([":method", ":scheme", ":path", ":authority"]);

export interface ResponseBlock {
  /** Undefined for trailers. */
  readonly status: number | undefined;
  readonly fields: readonly HeaderField[];
  readonly isLegal: boolean;
}

export class ResponseBlocks {
  readonly #decoder = new HeaderDecoder();
  readonly #cache = new BlockCache<ResponseBlock>(this.#decoder);

  /**
   * Returns undefined if the fields of the block are too many or too large.
   *
   * @throws ConnectionError if it cannot be decoded.
   */
  read(bytes: Buffer, start: number, end: number): ResponseBlock | undefined {
    const known = this.#cache.find(bytes, start, end);
    if (known !== undefined) return known;
    const all = this.#decoder.decode(bytes, start, end);
    if (all === undefined) return undefined;
    const [first] = all;
    const isHead = first?.name === ":status" && /^\d{3}$/.test(first.value);
    const fields = isHead ? all.slice(1) : all;
    const status = isHead ? Number(first.value) : undefined;
    const block = { status, fields, isLegal: fields.every(isRegular) };
    this.#cache.keep(bytes, start, end, block);
    return block;
  }
}

interface CachedBlock<T> {
  readonly bytes: Buffer;
  readonly meaning: T;
}

/** A cached block is valid only while the decoder's dynamic table is unchanged. */
class BlockCache<T> {
  readonly #decoder: HeaderDecoder;
  #blocks: CachedBlock<T>[] = [];
  #nextSlot = 0;
  #validAtChangesCount = 0;

  constructor(decoder: HeaderDecoder) {
    this.#decoder = decoder;
  }

  find(bytes: Buffer, start: number, end: number): T | undefined {
    const { changesCount } = this.#decoder;
    if (this.#validAtChangesCount !== changesCount) {
      this.#validAtChangesCount = changesCount;
      if (this.#blocks.length > 0) this.#blocks = [];
      this.#nextSlot = 0;
    }
    for (const { bytes: known, meaning } of this.#blocks) {
      const { length } = known;
      if (length === end - start && bytes.compare(known, 0, length, start, end) === 0) {
        return meaning;
      }
    }
    return undefined;
  }

  /**
   * Stores the result of a block, unless the block is too large or has changed the dynamic table.
   */
  keep(bytes: Buffer, start: number, end: number, meaning: T): void {
    if (this.#validAtChangesCount !== this.#decoder.changesCount) return;
    if (end - start > repeatedBlockBytesMax) return;
    this.#blocks[this.#nextSlot] = { bytes: ownBytes(bytes.subarray(start, end)), meaning };
    this.#nextSlot = (this.#nextSlot + 1) % repeatedBlocksCount;
  }
}

/**
 * Copies long-lived data into a separate allocation. Node.js cuts small buffers from a shared pool,
 * so keeping one of them would keep the whole pool in memory.
 */
export function ownBytes(bytes: Uint8Array): Buffer {
  const own = Buffer.allocUnsafeSlow(bytes.length);
  own.set(bytes);
  return own;
}
