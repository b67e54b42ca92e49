/**
 * The binary format of direct connections, which link members without gRPC (see link.ts). A frame
 * has the length and the CRC-32 of its body, then the body with one or more records. A record has
 * its kind, a flag and four numbers, then parts of variable length. All numbers are little-endian.
 * Records do not contain the sender and the receiver, because the connection identifies both.
 */
import { crc32 } from "node:zlib";

import { assert, assertNever } from "../../../common/base/assert.js";
import type { Entry, MemberId, Message } from "../../raft/types.js";
import { appendEntriesMax, frameMessagesMax } from "../limits.js";
import { malformed, memberId } from "../message-codec.js";
import type { ForwardRequest, ForwardResult } from "../types.js";

/** Snapshot messages are rare and use gRPC. */
export type DirectMessage = Exclude<Message, { kind: "snapshot" }>;

export type DirectRecord =
  | DirectMessage
  /** A proposal for the leader, which responds with a `forwardResult` that has the same ID. */
  | { readonly kind: "forward"; readonly id: number; readonly request: ForwardRequest }
  | { readonly kind: "forwardResult"; readonly id: number; readonly result: ForwardResult }
  | { readonly kind: "alive" };

export interface Ends {
  readonly from: MemberId;
  readonly to: MemberId;
}

export const frameHeadBytes = 8;

const kindCodes: Readonly<Record<DirectRecord["kind"], number>> = {
  append: 1,
  appendResponse: 2,
  vote: 3,
  voteResponse: 4,
  preVote: 5,
  preVoteResponse: 6,
  heartbeat: 7,
  heartbeatResponse: 8,
  readIndex: 10,
  readIndexResponse: 11,
  timeoutNow: 12,
  transferLeader: 13,
  forward: 32,
  forwardResult: 33,
  alive: 34,
};
const kindsByCode: readonly (DirectRecord["kind"] | undefined)[] = (() => {
  const byCode = new Array<DirectRecord["kind"] | undefined>(256).fill(undefined);
  for (const [kind, code] of Object.entries(kindCodes)) byCode[code] = kind as DirectRecord["kind"];
  return byCode;
})();

/** Size of the fixed part of a record: one byte each for kind and flag, and four numbers. */
const recordBytes = 2 + 4 * 8;
const entryHeadBytes = 8 + 1 + 4;
const wordRange = 2 ** 32;
const safeHighWordEnd = 2 ** 21;

/** True if the member `self` can send the message over a direct connection. */
export function isDirectMessage(message: Message, self: MemberId): message is DirectMessage {
  if (message.kind === "snapshot") return false;
  if (message.from !== self) return false;
  return message.kind !== "append" || message.entries.length <= appendEntriesMax;
}

export function bytesOf(record: DirectRecord): number {
  switch (record.kind) {
    case "append": {
      let bytes = recordBytes + 4;
      for (const entry of record.entries) bytes += entryHeadBytes + entry.data.length;
      return bytes;
    }
    case "forward": {
      const { origin, command } = record.request;
      return recordBytes + 8 + 8 + Buffer.byteLength(origin) + command.length;
    }
    case "forwardResult": {
      const { result } = record;
      if (result.accepted) return recordBytes;
      return recordBytes + 8 + Buffer.byteLength(result.code) + Buffer.byteLength(result.message);
    }
    default:
      return recordBytes;
  }
}

/** `bodyBytes` is the sum of the sizes from {@link bytesOf}. */
export function encodeFrame(records: readonly DirectRecord[], bodyBytes: number): Buffer {
  const frame = Buffer.allocUnsafe(frameHeadBytes + bodyBytes);
  const writer = new Writer(frame, frameHeadBytes);
  for (const record of records) writeRecord(writer, record);
  assert(writer.at === frame.length, "the frame size must equal the size of its records");
  frame.writeUInt32LE(bodyBytes, 0);
  frame.writeUInt32LE(crc32(frame.subarray(frameHeadBytes)), 4);
  return frame;
}

/**
 * The returned entries and commands share memory with `body`, which must not change after the call.
 *
 * @throws MasterError `invalid_argument` with the name of the invalid field.
 */
export function decodeBody(body: Buffer, ends: Ends): DirectRecord[] {
  const reader = new Reader(body);
  const records: DirectRecord[] = [];
  while (reader.at < body.length) {
    if (records.length >= frameMessagesMax) throw malformed("records", records.length + 1);
    records.push(readRecord(reader, ends));
  }
  return records;
}

class Writer {
  readonly #bytes: Buffer;
  readonly #view: DataView;
  at: number;

  constructor(bytes: Buffer, at: number) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.at = at;
  }

  head(kind: DirectRecord["kind"], flag = false): this {
    this.byte(kindCodes[kind]);
    this.byte(flag ? 1 : 0);
    return this;
  }

  numbers(a: number, b: number, c: number, d: number): void {
    this.number(a);
    this.number(b);
    this.number(c);
    this.number(d);
  }

  number(value: number): void {
    assert(Number.isSafeInteger(value) && value >= 0, "frame values must be safe integers >= 0");
    this.#view.setUint32(this.at, value % wordRange, true);
    this.#view.setUint32(this.at + 4, Math.floor(value / wordRange), true);
    this.at += 8;
  }

  length(value: number): void {
    this.#view.setUint32(this.at, value, true);
    this.at += 4;
  }

  byte(value: number): void {
    this.#view.setUint8(this.at, value);
    this.at += 1;
  }

  data(data: Uint8Array): void {
    this.length(data.length);
    this.#bytes.set(data, this.at);
    this.at += data.length;
  }

  text(text: string): void {
    const written = this.#bytes.write(text, this.at + 4, "utf8");
    this.length(written);
    this.at += written;
  }
}

function writeRecord(writer: Writer, record: DirectRecord): void {
  switch (record.kind) {
    case "forward": {
      const { epoch, tag, origin, command } = record.request;
      writer.head("forward").numbers(epoch, tag.member, tag.boot, tag.sequence);
      writer.number(record.id);
      writer.text(origin);
      writer.data(command);
      return;
    }
    case "forwardResult": {
      const { id, result } = record;
      writer.head("forwardResult", result.accepted).numbers(id, 0, 0, 0);
      if (result.accepted) return;
      writer.text(result.code);
      writer.text(result.message);
      return;
    }
    case "alive":
      writer.head("alive").numbers(0, 0, 0, 0);
      return;
    default:
      writeMessage(writer, record);
  }
}

function writeMessage(writer: Writer, message: DirectMessage): void {
  const { kind, term } = message;
  switch (kind) {
    case "append":
      writer.head(kind).numbers(term, message.prevLogIndex, message.prevLogTerm, message.commit);
      writer.length(message.entries.length);
      for (const entry of message.entries) {
        writer.number(entry.term);
        writer.byte(entry.kind === "membership" ? 1 : 0);
        writer.data(entry.data);
      }
      return;
    case "appendResponse": {
      const { reject, logIndex, hintLogIndex, hintTerm } = message;
      writer.head(kind, reject).numbers(term, logIndex, hintLogIndex, hintTerm);
      return;
    }
    case "vote":
    case "preVote":
      writer
        .head(kind, message.transfer)
        .numbers(term, message.lastLogIndex, message.lastLogTerm, 0);
      return;
    case "voteResponse":
    case "preVoteResponse": {
      const { reject, commit = 0, commitTerm = 0 } = message;
      writer.head(kind, reject).numbers(term, commit, commitTerm, 0);
      return;
    }
    case "heartbeat":
      writer.head(kind).numbers(term, message.commit, message.readRound, 0);
      return;
    default:
      writeShortMessage(writer, message);
  }
}

type ShortMessage = Extract<
  DirectMessage,
  {
    kind: "heartbeatResponse" | "readIndex" | "readIndexResponse" | "timeoutNow" | "transferLeader";
  }
>;

function writeShortMessage(writer: Writer, message: ShortMessage): void {
  const { kind, term } = message;
  switch (kind) {
    case "heartbeatResponse":
      writer.head(kind).numbers(term, message.readRound, 0, 0);
      return;
    case "readIndex":
      writer.head(kind).numbers(term, message.requestId, 0, 0);
      return;
    case "readIndexResponse":
      writer.head(kind).numbers(term, message.requestId, message.logIndex, 0);
      return;
    case "timeoutNow":
    case "transferLeader":
      writer.head(kind).numbers(term, 0, 0, 0);
      return;
    default:
      assertNever(kind, "unknown message kind");
  }
}

/**
 * Reads the records of a frame body. The method `head()` reads the fixed part of the next record
 * into `kind`, `flag` and the numbers `a` to `d`, whose meanings depend on the kind.
 */
class Reader {
  readonly #bytes: Buffer;
  readonly #view: DataView;
  at = 0;
  kind: DirectRecord["kind"] = "alive";
  flag = false;
  a = 0;
  b = 0;
  c = 0;
  d = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  head(): void {
    const code = this.byte("kind");
    const kind = kindsByCode[code];
    if (kind === undefined) throw malformed("kind", code);
    this.kind = kind;
    this.flag = this.bit("flag");
    this.a = this.number("first");
    this.b = this.number("second");
    this.c = this.number("third");
    this.d = this.number("fourth");
  }

  number(field: string): number {
    const at = this.#take(8, field);
    const high = this.#view.getUint32(at + 4, true);
    if (high >= safeHighWordEnd) throw malformed(field, high);
    return high * wordRange + this.#view.getUint32(at, true);
  }

  length(field: string): number {
    return this.#view.getUint32(this.#take(4, field), true);
  }

  byte(field: string): number {
    return this.#view.getUint8(this.#take(1, field));
  }

  bit(field: string): boolean {
    const value = this.byte(field);
    if (value > 1) throw malformed(field, value);
    return value === 1;
  }

  data(field: string): Buffer {
    const length = this.length(field);
    const at = this.#take(length, field);
    return this.#bytes.subarray(at, at + length);
  }

  text(field: string): string {
    const length = this.length(field);
    const at = this.#take(length, field);
    return this.#bytes.toString("utf8", at, at + length);
  }

  #take(bytes: number, field: string): number {
    const at = this.at;
    if (bytes > this.#bytes.length - at) throw malformed(field, bytes);
    this.at = at + bytes;
    return at;
  }
}

function readRecord(reader: Reader, ends: Ends): DirectRecord {
  reader.head();
  const { kind, flag, a, b, c, d } = reader;
  switch (kind) {
    case "forward": {
      const tag = { member: memberId(b, "tag"), boot: memberId(c, "tag"), sequence: d };
      const id = reader.number("id");
      const origin = reader.text("origin");
      const command = reader.data("command");
      return { kind, id, request: { from: ends.from, epoch: a, tag, origin, command } };
    }
    case "forwardResult": {
      if (flag) return { kind, id: a, result: { accepted: true } };
      const [code, message] = [reader.text("code"), reader.text("message")];
      return { kind, id: a, result: { accepted: false, code, message } };
    }
    case "alive":
      return { kind };
    case "append":
      return readAppend(reader, ends);
    default:
      return readMessage(reader, kind, ends);
  }
}

function readAppend(reader: Reader, { from, to }: Ends): DirectMessage {
  const { a: term, b: prevLogIndex, c: prevLogTerm, d: commit } = reader;
  const count = reader.length("entries");
  if (count > appendEntriesMax) throw malformed("entries", count);
  if (prevLogIndex + count > Number.MAX_SAFE_INTEGER) throw malformed("log_index", prevLogIndex);
  const entries: Entry[] = [];
  for (let i = 1; i <= count; i += 1) {
    const entryTerm = reader.number("entries.term");
    const kind = reader.bit("entries.kind") ? "membership" : "normal";
    const data = reader.data("entries.data");
    entries.push({ logIndex: prevLogIndex + i, term: entryTerm, kind, data });
  }
  return { kind: "append", from, to, term, prevLogIndex, prevLogTerm, entries, commit };
}

type FixedKind = Exclude<DirectMessage["kind"], "append">;

function readMessage(reader: Reader, kind: FixedKind, { from, to }: Ends): DirectMessage {
  const { flag, a: term, b, c, d } = reader;
  switch (kind) {
    case "appendResponse":
      return { kind, from, to, term, logIndex: b, reject: flag, hintLogIndex: c, hintTerm: d };
    case "vote":
    case "preVote":
      return { kind, from, to, term, lastLogIndex: b, lastLogTerm: c, transfer: flag };
    case "voteResponse":
    case "preVoteResponse":
      if (!flag || b === 0) return { kind, from, to, term, reject: flag };
      return { kind, from, to, term, reject: true, commit: b, commitTerm: c };
    case "heartbeat":
      return { kind, from, to, term, commit: b, readRound: c };
    case "heartbeatResponse":
      return { kind, from, to, term, readRound: b };
    case "readIndex":
      return { kind, from, to, term, requestId: b };
    case "readIndexResponse":
      return { kind, from, to, term, requestId: b, logIndex: c };
    case "timeoutNow":
    case "transferLeader":
      return { kind, from, to, term };
    default:
      return assertNever(kind, "unknown message kind");
  }
}

/**
 * Version of this format, which a member announces in its hello, the first message of its gRPC
 * stream to a peer. A member that opens no direct connections announces 0.
 */
export const directVersion = 1;
/**
 * Metadata keys in the response to an accepted hello: the token that permits a direct connection,
 * in hexadecimal digits, and the version.
 */
export const directTokenKey = "quidditch-plain-token";
export const directVersionKey = "quidditch-plain-version";

/**
 * First byte of a direct connection, which distinguishes it from HTTP/2, which starts with "P", and
 * from HTTP/1, which starts with a byte below 128.
 */
export const directFirstByte = 0xd1;
export const tokenBytes = 16;
/**
 * Size of the opening, the first bytes of a connection: `directFirstByte`, "QD", the version, and
 * the token.
 */
export const openingBytes: number = 4 + tokenBytes;

/** The receiver responds to the opening with an `alive` record, or closes the connection. */
export function encodeOpening(token: string): Buffer {
  const opening = Buffer.from([directFirstByte, 0x51, 0x44, directVersion]);
  const bytes = Buffer.concat([opening, Buffer.from(token, "hex")]);
  assert(bytes.length === openingBytes, "invalid connection token length");
  return bytes;
}

/** Returns the token, or undefined if the version is unknown. */
export function decodeOpening(bytes: Buffer): string | undefined {
  assert(bytes.length === openingBytes, "incomplete connection opening");
  const token = bytes.toString("hex", openingBytes - tokenBytes);
  return encodeOpening(token).equals(bytes) ? token : undefined;
}
