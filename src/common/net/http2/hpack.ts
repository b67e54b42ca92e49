/** Encodes and decodes header blocks (HPACK, RFC 7541). */
import { ConnectionError, errorCode } from "./frames.js";
import { headerListBytesMax, headersCountMax, headerTableBytesMax } from "./limits.js";

/** Static table (RFC 7541, appendix A). The first field has index 1. */
const staticTable: readonly (readonly [name: string, value: string])[] = [
  [":authority", ""],
  [":method", "GET"],
  [":method", "POST"],
  [":path", "/"],
  [":path", "/index.html"],
  [":scheme", "http"],
  [":scheme", "https"],
  [":status", "200"],
  [":status", "204"],
  [":status", "206"],
  [":status", "304"],
  [":status", "400"],
  [":status", "404"],
  [":status", "500"],
  ["accept-charset", ""],
  ["accept-encoding", "gzip, deflate"],
  ["accept-language", ""],
  ["accept-ranges", ""],
  ["accept", ""],
  ["access-control-allow-origin", ""],
  ["age", ""],
  ["allow", ""],
  ["authorization", ""],
  ["cache-control", ""],
  ["content-disposition", ""],
  ["content-encoding", ""],
  ["content-language", ""],
  ["content-length", ""],
  ["content-location", ""],
  ["content-range", ""],
  ["content-type", ""],
  ["cookie", ""],
  ["date", ""],
  ["etag", ""],
  ["expect", ""],
  ["expires", ""],
  ["from", ""],
  ["host", ""],
  ["if-match", ""],
  ["if-modified-since", ""],
  ["if-none-match", ""],
  ["if-range", ""],
  ["if-unmodified-since", ""],
  ["last-modified", ""],
  ["link", ""],
  ["location", ""],
  ["max-forwards", ""],
  ["proxy-authenticate", ""],
  ["proxy-authorization", ""],
  ["range", ""],
  ["referer", ""],
  ["refresh", ""],
  ["retry-after", ""],
  ["server", ""],
  ["set-cookie", ""],
  ["strict-transport-security", ""],
  ["transfer-encoding", ""],
  ["user-agent", ""],
  ["vary", ""],
  ["via", ""],
  ["www-authenticate", ""],
];

/** A decoded field, whose object can be shared by several header blocks. */
export interface HeaderField {
  readonly name: string;
  readonly value: string;
  /** True if all characters are allowed (RFC 9113, section 8.2.1). */
  readonly isLegal: boolean;
}

export function valueIn(fields: readonly HeaderField[], name: string): string | undefined {
  for (const field of fields) if (field.name === name) return field.value;
  return undefined;
}

const fieldOverheadBytes = 32;
const legalName = /^:?[!#$%&'*+.^_`|~0-9a-z-]+$/;
const illegalValue = /[\0\r\n]/;

const staticFields: readonly HeaderField[] = staticTable.map(([name, value]) => ({
  name,
  value,
  isLegal: true,
}));

/**
 * A block can refer to fields of earlier blocks, so all blocks of a connection must be decoded, in
 * order.
 */
export class HeaderDecoder {
  /** Newest last. */
  readonly #dynamicTable: HeaderField[] = [];
  #tableBytes = 0;
  #tableBytesMax = headerTableBytesMax;
  #changesCount = 0;
  #bytes: Buffer = Buffer.alloc(0);
  #at = 0;
  #end = 0;

  /** Increases with each change of the dynamic table. */
  get changesCount(): number {
    return this.#changesCount;
  }

  /**
   * Returns undefined if there are too many fields, or if they are too large.
   *
   * @throws ConnectionError if the block is invalid. Later blocks cannot be decoded either.
   */
  decode(bytes: Buffer, start: number, end: number): readonly HeaderField[] | undefined {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
    const fields: HeaderField[] = [];
    let listBytes = 0;
    while (this.#at < end) {
      // The highest bits give the kind of entry: 1 for an indexed field, 01 for a literal that is
      // added to the table, 001 for a table size update, and 000 for any other literal.
      const first = bytes[this.#at] ?? 0;
      if (first >= 0x20 && first < 0x40) {
        if (listBytes > 0) throw compressionError("a table size update follows a header field");
        this.#resize(this.#integer(0x1f));
        continue;
      }
      const field = this.#field(first);
      listBytes += sizeOf(field);
      // Fields beyond the limits are dropped, but must still be decoded to update the table.
      if (listBytes <= headerListBytesMax && fields.length < headersCountMax) fields.push(field);
      else listBytes = Infinity;
    }
    return listBytes <= headerListBytesMax ? fields : undefined;
  }

  #field(first: number): HeaderField {
    if (first >= 0x80) return this.#indexed(this.#integer(0x7f));
    const addsToTable = first >= 0x40;
    const index = this.#integer(addsToTable ? 0x3f : 0x0f);
    const name = index === 0 ? this.#text() : this.#indexed(index).name;
    const value = this.#text();
    const isLegal = legalName.test(name) && !illegalValue.test(value);
    const field = { name, value, isLegal };
    if (addsToTable) this.#addToTable(field);
    return field;
  }

  #indexed(index: number): HeaderField {
    const { length } = staticFields;
    const field =
      index <= length
        ? staticFields[index - 1]
        : this.#dynamicTable[this.#dynamicTable.length - (index - length)];
    if (field === undefined) throw compressionError(`field ${String(index)} does not exist`);
    return field;
  }

  #addToTable(field: HeaderField): void {
    this.#changesCount += 1;
    this.#dynamicTable.push(field);
    this.#tableBytes += sizeOf(field);
    this.#evict();
  }

  #resize(bytesMax: number): void {
    if (bytesMax > headerTableBytesMax)
      throw compressionError(`the table size ${String(bytesMax)} exceeds the limit`);
    this.#changesCount += 1;
    this.#tableBytesMax = bytesMax;
    this.#evict();
  }

  #evict(): void {
    let count = 0;
    while (this.#tableBytes > this.#tableBytesMax) {
      const oldest = this.#dynamicTable[count];
      if (oldest === undefined) break;
      this.#tableBytes -= sizeOf(oldest);
      count += 1;
    }
    if (count > 0) this.#dynamicTable.splice(0, count);
  }

  #integer(prefixMask: number): number {
    let value = this.#byte() & prefixMask;
    if (value < prefixMask) return value;
    for (let factor = 1; factor <= 0x20_0000; factor *= 0x80) {
      const byte = this.#byte();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    throw compressionError("an integer is too long");
  }

  #text(): string {
    const isHuffman = (this.#bytes[this.#at] ?? 0) >= 0x80;
    const length = this.#integer(0x7f);
    const start = this.#at;
    const end = start + length;
    if (end > this.#end) throw compressionError("a string is truncated");
    this.#at = end;
    if (!isHuffman) return this.#bytes.toString("latin1", start, end);
    const text = decodeHuffman(this.#bytes, start, end);
    if (text === undefined) throw compressionError("invalid Huffman code");
    return text;
  }

  #byte(): number {
    if (this.#at >= this.#end) throw compressionError("the block is incomplete");
    const byte = this.#bytes[this.#at] ?? 0;
    this.#at += 1;
    return byte;
  }
}

function sizeOf({ name, value }: HeaderField): number {
  return name.length + value.length + fieldOverheadBytes;
}

function compressionError(text: string): ConnectionError {
  return new ConnectionError(errorCode.compression, `header block: ${text}`);
}

/** The name is in lower case. Name and value are in Latin-1. */
export type Header = readonly [name: string, value: string];

/** Must precede the first block of a connection. It sets the size of the dynamic table to 0. */
export const dynamicTableSizeZero: Buffer = Buffer.from([0x20]);

const literalFieldBits = 0x00;
const indexedFieldBits = 0x80;

/**
 * Encodes a header block that never refers to fields of earlier blocks. So the block can be encoded
 * once and sent on all connections.
 */
export function encodeHeaders(headers: readonly Header[]): Buffer {
  const out: number[] = [];
  for (const [name, value] of headers) {
    const whole = staticTable.findIndex((known) => known[0] === name && known[1] === value);
    if (whole >= 0) {
      writeInteger(out, indexedFieldBits, 0x7f, whole + 1);
      continue;
    }
    const index = staticTable.findIndex((known) => known[0] === name) + 1;
    writeInteger(out, literalFieldBits, 0x0f, index);
    if (index === 0) writeText(out, name);
    writeText(out, value);
  }
  return Buffer.from(out);
}

function writeInteger(out: number[], first: number, prefixMask: number, value: number): void {
  if (value < prefixMask) {
    out.push(first | value);
    return;
  }
  out.push(first | prefixMask);
  let rest = value - prefixMask;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) out.push((rest % 0x80) | 0x80);
  out.push(rest);
}

function writeText(out: number[], value: string): void {
  const bytes = Buffer.from(value, "latin1");
  writeInteger(out, 0, 0x7f, bytes.length);
  for (const byte of bytes) out.push(byte);
}

/**
 * Huffman code (RFC 7541, appendix B): length in bits of the code of each byte, and of the
 * end-of-string symbol, which is never sent. The code is canonical, so the lengths define it.
 */
const codeLengths: readonly number[] = [
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28,
  28, 28, 28, 28, 28, 28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5,
  6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7,
  7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6, 15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6,
  7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23,
  23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22, 21, 20, 22,
  22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22,
  23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27,
  27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25,
  24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30,
];
const endOfStringSymbol = 256;
/** The last byte is padded with the beginning of the longest code, which consists of ones. */
const paddingBitsMax = 7;

interface TreeNode {
  readonly id: number;
  readonly next: [TreeNode | number | undefined, TreeNode | number | undefined];
  /** True if a string may end here, because the bits from the root are valid padding. */
  readonly mayEnd: boolean;
}

/**
 * Decodes four bits per step. In `steps[node * 16 + bits]`, the lower 16 bits are the ID of the
 * next tree node, and the upper 16 bits are the decoded symbol + 1, or 0 if there is none yet.
 */
interface Automaton {
  readonly steps: Int32Array;
  readonly mayEnd: readonly boolean[];
}

const invalidCode = -1;
const { steps, mayEnd } = makeAutomaton();

let sharedDecodeBuffer = Buffer.allocUnsafe(1024);

function decodeHuffman(bytes: Buffer, start: number, end: number): string | undefined {
  const lengthMax = Math.ceil(((end - start) * 8) / 5);
  if (sharedDecodeBuffer.length < lengthMax) sharedDecodeBuffer = Buffer.allocUnsafe(lengthMax);
  const out = sharedDecodeBuffer;
  let node = 0;
  let length = 0;
  for (let at = start; at < end; at += 1) {
    const byte = bytes[at] ?? 0;
    const first = steps[node * 16 + (byte >>> 4)] ?? invalidCode;
    if (first === invalidCode) return undefined;
    if (first > 0xffff) out[length++] = (first >>> 16) - 1;
    const second = steps[(first & 0xffff) * 16 + (byte & 15)] ?? invalidCode;
    if (second === invalidCode) return undefined;
    if (second > 0xffff) out[length++] = (second >>> 16) - 1;
    node = second & 0xffff;
  }
  return mayEnd[node] === true ? out.toString("latin1", 0, length) : undefined;
}

function makeAutomaton(): Automaton {
  const nodes = makeTree();
  const table = new Int32Array(nodes.length * 16);
  for (const from of nodes) {
    for (let bits = 0; bits < 16; bits += 1) table[from.id * 16 + bits] = step(from, bits, nodes);
  }
  return { steps: table, mayEnd: nodes.map((node) => node.mayEnd) };
}

/**
 * Returns the entry of `steps` for four `bits` after the node `from`. Each code has at least five
 * bits, so four bits complete at most one symbol.
 */
function step(from: TreeNode, bits: number, nodes: readonly TreeNode[]): number {
  let node = from;
  let symbol = 0;
  for (let bit = 3; bit >= 0; bit -= 1) {
    const next = node.next[((bits >>> bit) & 1) as 0 | 1];
    if (next === undefined || next === endOfStringSymbol) return invalidCode;
    if (typeof next === "number") {
      symbol = next + 1;
      node = nodes[0] ?? node;
    } else {
      node = next;
    }
  }
  return (symbol << 16) | node.id;
}

/** Returns the inner nodes of the Huffman tree, the root first. */
function makeTree(): readonly TreeNode[] {
  const root: TreeNode = { id: 0, next: [undefined, undefined], mayEnd: true };
  const nodes = [root];
  // In a canonical code, each code is the previous one plus 1, with zeros appended up to its own
  // length.
  const bySize = codeLengths.map((length, symbol) => ({ length, symbol }));
  bySize.sort((a, b) => a.length - b.length || a.symbol - b.symbol);
  let code = 0;
  let codeLength = 0;
  for (const { length, symbol } of bySize) {
    code *= 2 ** (length - codeLength);
    codeLength = length;
    let node = root;
    for (let bit = length - 1; bit > 0; bit -= 1) {
      const side = ((code >>> bit) & 1) as 0 | 1;
      let next = node.next[side];
      if (typeof next !== "object") {
        const isPadding = node.mayEnd && side === 1 && length - bit <= paddingBitsMax;
        next = { id: nodes.length, next: [undefined, undefined], mayEnd: isPadding };
        nodes.push(next);
        node.next[side] = next;
      }
      node = next;
    }
    node.next[(code & 1) as 0 | 1] = symbol;
    code += 1;
  }
  return nodes;
}
