/**
 * Encodes the data of a log entry as an "envelope": a fixed header, then the payload. This layout
 * has not changed since the first release:
 *
 *   u8 version, u8 kind, u16 length of origin, f64 epoch, f64 leader time in ms,
 *   f64 tag member, f64 tag boot, f64 tag sequence, 22 bytes uuid, origin (UTF-8), payload
 *
 * Integers are big-endian; f64 holds safe integers. A member that reads an unknown version or kind
 * stops before it applies the entry, because its state would diverge if it skipped an entry that
 * other members apply.
 */
import { canonicalCommand, type Command, decodeCommand } from "../../state/commands.js";
import { assert } from "../../../common/base/assert.js";
import type { ProposalTag } from "../../peers/types.js";

/** An `epoch` entry is the first entry of a new leader; a `command` entry changes the state. */
export type EnvelopeKind = "command" | "epoch";

export interface Envelope {
  readonly kind: EnvelopeKind;
  /** Epoch (like a Raft term) of the leader that appended the entry. */
  readonly epoch: number;
  /** Time stamp from that leader, in milliseconds since the Unix epoch. */
  readonly timeMs: number;
  /**
   * Identifies the proposal by its member, that member's process (`boot`) and a sequence number.
   */
  readonly tag: ProposalTag;
  /** Random UUID for an index that the command may create: 22 characters of base64url. */
  readonly uuid: string;
  /** Requester: the address of a caller, or a part of the master. */
  readonly origin: string;
  readonly payload: Uint8Array;
}

const envelopeVersion = 1;
const kinds: readonly EnvelopeKind[] = ["command", "epoch"];
const uuidBytes = 22;
const fixedBytes = 4 + 5 * 8 + uuidBytes;
const originBytesMax = 512;

export function encodeEnvelope(envelope: Envelope): Uint8Array {
  const origin = Buffer.from(envelope.origin, "utf8").subarray(0, originBytesMax);
  assert(envelope.uuid.length === uuidBytes, "a uuid has 22 characters");
  const { epoch, timeMs, tag } = envelope;
  const numbers = [epoch, timeMs, tag.member, tag.boot, tag.sequence];
  assert(numbers.every(isWhole), "an entry's numbers are non-negative safe integers");
  // Thousands of entries stay in memory. A slice of Node's shared buffer pool would keep the whole
  // pool alive.
  const bytes = Buffer.allocUnsafeSlow(fixedBytes + origin.length + envelope.payload.length);
  bytes.writeUInt8(envelopeVersion, 0);
  bytes.writeUInt8(kinds.indexOf(envelope.kind), 1);
  bytes.writeUInt16BE(origin.length, 2);
  bytes.writeDoubleBE(envelope.epoch, 4);
  bytes.writeDoubleBE(envelope.timeMs, 12);
  bytes.writeDoubleBE(envelope.tag.member, 20);
  bytes.writeDoubleBE(envelope.tag.boot, 28);
  bytes.writeDoubleBE(envelope.tag.sequence, 36);
  bytes.write(envelope.uuid, 44, "latin1");
  bytes.set(origin, fixedBytes);
  bytes.set(envelope.payload, fixedBytes + origin.length);
  return bytes;
}

function isWhole(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}

export function payloadText({ payload }: Pick<Envelope, "payload">): string {
  return Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength).toString("utf8");
}

/** Returns an error message if this release cannot decode the entry. */
export function decodeEnvelope(data: Uint8Array): Envelope | string {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.byteLength);
  if (bytes.length < fixedBytes) return `the entry is too short (${String(bytes.length)} bytes)`;
  const version = bytes.readUInt8(0);
  if (version !== envelopeVersion)
    return `entry format ${String(version)} is newer than this release`;
  const kindNumber = bytes.readUInt8(1);
  const kind = kinds[kindNumber];
  if (kind === undefined) return `entry kind ${String(kindNumber)} is newer than this release`;
  const originLength = bytes.readUInt16BE(2);
  if (bytes.length < fixedBytes + originLength) return "the entry's origin is cut off";
  const epoch = bytes.readDoubleBE(4);
  const timeMs = bytes.readDoubleBE(12);
  const tag = {
    member: bytes.readDoubleBE(20),
    boot: bytes.readDoubleBE(28),
    sequence: bytes.readDoubleBE(36),
  };
  const areWhole =
    isWhole(epoch) &&
    isWhole(timeMs) &&
    isWhole(tag.member) &&
    isWhole(tag.boot) &&
    isWhole(tag.sequence);
  if (!areWhole) return "the entry contains an invalid number";
  return {
    kind,
    epoch,
    timeMs,
    tag,
    uuid: bytes.toString("latin1", 44, 44 + uuidBytes),
    origin: bytes.toString("utf8", fixedBytes, fixedBytes + originLength),
    payload: bytes.subarray(fixedBytes + originLength),
  };
}

/**
 * Encodes commands and caches them by their bytes, so that this member does not decode its own
 * commands again when it applies them. A command is forgotten when the array with its bytes is
 * garbage-collected.
 */
export class CommandBytes {
  readonly #cache = new WeakMap<Uint8Array, Command>();

  /** Encodes a command that `validateCommand` has accepted. */
  encode(command: Command): Uint8Array {
    const { text, canonical } = canonicalCommand(command);
    const bytes = Buffer.from(text, "utf8");
    if (canonical !== undefined) this.#cache.set(bytes, canonical);
    return bytes;
  }

  decode(bytes: Uint8Array): Command | undefined {
    const command = this.#cache.get(bytes) ?? decodeCommand(payloadText({ payload: bytes }));
    if (command !== undefined) this.#cache.set(bytes, command);
    return command;
  }

  encodeEntry(envelope: Envelope): Uint8Array {
    const data = encodeEnvelope(envelope);
    const command = this.#cache.get(envelope.payload);
    if (command !== undefined) this.#cache.set(data, command);
    return data;
  }

  /** An applied entry stays in the log, but its command is not needed again. */
  forget(data: Uint8Array): void {
    this.#cache.delete(data);
  }

  /** Returns the command in the log entry `data`; `envelope` must be the decoded form of `data`. */
  ofEntry(data: Uint8Array, envelope: Envelope): Command | undefined {
    return this.#cache.get(data) ?? decodeCommand(payloadText(envelope));
  }
}
