/** Reads and writes HTTP/2 frames (RFC 9113, sections 4 and 6). */
import {
  connectionWindowBytes,
  continuationsCountMax,
  frameBytesMax,
  headerBlockBytesMax,
  headerListBytesMax,
  windowBytesDefault,
  windowBytesMax,
} from "./limits.js";

export const preface: Buffer = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "latin1");

export const frameType = {
  data: 0,
  headers: 1,
  priority: 2,
  reset: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

/** `ack` is for SETTINGS and PING, `endStream` for DATA and HEADERS. */
export const frameFlag = {
  none: 0,
  ack: 1,
  endStream: 1,
  endHeaders: 4,
  padded: 8,
  priority: 32,
} as const;

export const settingId = {
  enablePush: 2,
  streamsCountMax: 3,
  initialWindowBytes: 4,
  frameBytesMax: 5,
  headerListBytesMax: 6,
} as const;

export const frameHeadBytes = 9;

export class FrameWriter {
  readonly #out: Buffer;
  #at = 0;

  constructor(size: number) {
    this.#out = Buffer.allocUnsafe(size);
  }

  /** `length` bytes of payload must follow. */
  head(length: number, type: number, flags: number, streamId: number): this {
    const out = this.#out;
    const at = this.#at;
    out[at] = length >>> 16;
    out[at + 1] = length >>> 8;
    out[at + 2] = length;
    out[at + 3] = type;
    out[at + 4] = flags;
    this.#at = at + 5;
    return this.uint32(streamId);
  }

  uint32(value: number): this {
    this.#at = this.#out.writeUInt32BE(value, this.#at);
    return this;
  }

  uint16(value: number): this {
    this.#at = this.#out.writeUInt16BE(value, this.#at);
    return this;
  }

  bytes(bytes: Uint8Array): this {
    this.#out.set(bytes, this.#at);
    this.#at += bytes.length;
    return this;
  }

  done(): Buffer {
    if (this.#at !== this.#out.length)
      throw new RangeError("the encoded frames must fill their buffer exactly");
    return this.#out;
  }
}

export function resetFrame(streamId: number, code: number): Buffer {
  return new FrameWriter(13).head(4, frameType.reset, 0, streamId).uint32(code).done();
}

/** Stream 0 stands for the connection. */
export function windowUpdateFrame(streamId: number, bytes: number): Buffer {
  return new FrameWriter(13).head(4, frameType.windowUpdate, 0, streamId).uint32(bytes).done();
}

/** `payload` has 8 bytes. */
export function pingFrame(payload: Uint8Array, isAck: boolean): Buffer {
  const flags = isAck ? frameFlag.ack : frameFlag.none;
  return new FrameWriter(17).head(8, frameType.ping, flags, 0).bytes(payload).done();
}

/** Streams with an ID above `lastStreamId` were not processed. */
export function goAwayFrame(lastStreamId: number, code: number, text: string): Buffer {
  const debug = Buffer.from(text, "latin1");
  return new FrameWriter(frameHeadBytes + 8 + debug.length)
    .head(8 + debug.length, frameType.goAway, 0, 0)
    .uint32(lastStreamId)
    .uint32(code)
    .bytes(debug)
    .done();
}

export function settingsFrame(settings: readonly (readonly [number, number])[]): Buffer {
  const length = settings.length * 6;
  const writer = new FrameWriter(frameHeadBytes + length).head(length, frameType.settings, 0, 0);
  for (const [id, value] of settings) writer.uint16(id).uint32(value);
  return writer.done();
}

export const settingsAck: Buffer = new FrameWriter(frameHeadBytes)
  .head(0, frameType.settings, frameFlag.ack, 0)
  .done();

export const errorCode = {
  none: 0,
  protocol: 1,
  internal: 2,
  flowControl: 3,
  streamClosed: 5,
  frameSize: 6,
  refusedStream: 7,
  cancel: 8,
  compression: 9,
  enhanceYourCalm: 11,
} as const;

export type ErrorCode = (typeof errorCode)[keyof typeof errorCode];

/** The other side has violated the protocol or a limit. The connection must be closed. */
export class ConnectionError extends Error {
  override readonly name = "ConnectionError";
  readonly code: ErrorCode;

  constructor(code: ErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}

/**
 * {@link FrameReader} reuses this object for the next frame. The reader never overwrites `bytes`,
 * but on a client, the next read from a socket can.
 */
export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
  /** Buffer in which only the range from `start` to `end` is the payload of this frame. */
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

/** Reads 32 bits without the highest bit, which is reserved or a flag. */
export function uint31(bytes: Buffer, at: number): number {
  return bytes.readUInt32BE(at) & 0x7fff_ffff;
}

export const emptyBuffer: Buffer = Buffer.alloc(0);

/** Splits received bytes into frames. Copies only the frames that span several reads. */
export class FrameReader {
  readonly #onFrame: (frame: Frame) => void;
  readonly #frame: { -readonly [K in keyof Frame]: Frame[K] };
  /**
   * An incomplete frame. The buffer has the size of a frame header until the header is complete,
   * and then the size of the whole frame.
   */
  #part: Buffer | undefined;
  #partBytes = 0;
  #stopped = false;

  constructor(onFrame: (frame: Frame) => void) {
    this.#onFrame = onFrame;
    this.#frame = { type: 0, flags: 0, streamId: 0, bytes: emptyBuffer, start: 0, end: 0 };
  }

  /** Stops the calls of `onFrame`, even for the remaining frames of the current read. */
  stop(): void {
    this.#stopped = true;
    this.#part = undefined;
  }

  /** @throws ConnectionError if a frame is too large. */
  read(chunk: Buffer, start: number): void {
    let at = this.#part === undefined ? start : this.#continuePartial(this.#part, chunk, start);
    while (!this.#stopped && chunk.length - at >= frameHeadBytes) {
      const end = at + frameHeadBytes + payloadLength(chunk, at);
      if (end > chunk.length) break;
      this.#emit(chunk, at, end);
      at = end;
    }
    if (!this.#stopped && at < chunk.length) this.#keepPartial(chunk, at);
    // Most of thousands of connections are idle. They must not keep a buffer.
    this.#frame.bytes = emptyBuffer;
  }

  #continuePartial(part: Buffer, chunk: Buffer, start: number): number {
    const taken = chunk.copy(part, this.#partBytes, start);
    this.#partBytes += taken;
    if (this.#partBytes < part.length) return chunk.length;
    this.#part = undefined;
    const size = frameHeadBytes + payloadLength(part, 0);
    if (size === part.length) {
      this.#emit(part, 0, size);
      return start + taken;
    }
    const whole = Buffer.allocUnsafe(size);
    this.#partBytes = part.copy(whole);
    this.#part = whole;
    return this.#continuePartial(whole, chunk, start + taken);
  }

  #keepPartial(chunk: Buffer, at: number): void {
    const hasHead = chunk.length - at >= frameHeadBytes;
    const size = hasHead ? frameHeadBytes + payloadLength(chunk, at) : frameHeadBytes;
    this.#part = Buffer.allocUnsafe(size);
    this.#partBytes = chunk.copy(this.#part, 0, at);
  }

  #emit(bytes: Buffer, at: number, end: number): void {
    const frame = this.#frame;
    frame.type = bytes[at + 3] ?? 0;
    frame.flags = bytes[at + 4] ?? 0;
    frame.streamId = uint31(bytes, at + 5);
    frame.bytes = bytes;
    frame.start = at + frameHeadBytes;
    frame.end = end;
    this.#onFrame(frame);
  }
}

function payloadLength(bytes: Buffer, at: number): number {
  const length = bytes.readUIntBE(at, 3);
  if (length <= frameBytesMax) return length;
  throw new ConnectionError(errorCode.frameSize, `frame too large: ${String(length)} bytes`);
}

export interface HeaderBlock {
  readonly streamId: number;
  /** True if the block ends its stream (END_STREAM). */
  readonly isLast: boolean;
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

/** @throws ConnectionError */
export function withoutPadding(frame: Frame): { readonly start: number; readonly end: number } {
  const { flags, bytes, start, end } = frame;
  if ((flags & frameFlag.padded) === 0) return frame;
  const padding = bytes[start] ?? 0;
  if (start + 1 + padding > end || start === end) {
    throw new ConnectionError(errorCode.protocol, "the padding exceeds the frame");
  }
  return { start: start + 1, end: end - padding };
}

/** Collects a header block that continues in CONTINUATION frames. */
export class OpenHeaderBlock {
  readonly #streamId: number;
  readonly #isLast: boolean;
  readonly #parts: Buffer[] = [];
  #bytes = 0;
  /** Time since the first frame of the block arrived, which the caller advances. */
  openMs = 0;

  constructor({ streamId, isLast, bytes, start, end }: HeaderBlock) {
    this.#streamId = streamId;
    this.#isLast = isLast;
    this.#add(bytes, start, end);
  }

  /**
   * Adds a CONTINUATION frame, and returns the block if that frame was its last one.
   *
   * @throws ConnectionError
   */
  next(frame: Frame): HeaderBlock | undefined {
    if (frame.type !== frameType.continuation || frame.streamId !== this.#streamId) {
      throw new ConnectionError(errorCode.protocol, "a header block is interrupted");
    }
    this.#add(frame.bytes, frame.start, frame.end);
    if ((frame.flags & frameFlag.endHeaders) === 0) {
      if (this.#parts.length <= continuationsCountMax) return undefined;
      throw new ConnectionError(errorCode.enhanceYourCalm, "too many CONTINUATION frames");
    }
    const bytes = Buffer.concat(this.#parts, this.#bytes);
    const { length: end } = bytes;
    return { streamId: this.#streamId, isLast: this.#isLast, bytes, start: 0, end };
  }

  #add(bytes: Buffer, start: number, end: number): void {
    this.#bytes += end - start;
    if (this.#bytes > headerBlockBytesMax) {
      throw new ConnectionError(errorCode.enhanceYourCalm, "a header block is too large");
    }
    // Copies the part, because a slice would keep the whole read buffer in memory.
    this.#parts.push(Buffer.from(bytes.subarray(start, end)));
  }
}

/** A field is undefined if the SETTINGS frame of the other side omits that setting. */
export interface PeerSettings {
  readonly windowBytes: number | undefined;
  readonly frameBytesMax: number | undefined;
  readonly streamsCountMax: number | undefined;
}

/** Returns the first frames of a connection: SETTINGS, and an update of the connection window. */
export function greeting(settings: readonly (readonly [number, number])[]): Buffer {
  return Buffer.concat([
    settingsFrame([...settings, [settingId.headerListBytesMax, headerListBytesMax]]),
    windowUpdateFrame(0, connectionWindowBytes - windowBytesDefault),
  ]);
}

/**
 * Returns undefined if the frame only acknowledges the settings of this side.
 *
 * @throws ConnectionError
 */
export function readSettings(frame: Frame): PeerSettings | undefined {
  const { bytes, start, end, flags, streamId } = frame;
  if (streamId !== 0) throw new ConnectionError(errorCode.protocol, "SETTINGS requires stream 0");
  const isAck = (flags & frameFlag.ack) !== 0;
  if ((end - start) % 6 !== 0 || (isAck && end > start)) {
    throw new ConnectionError(errorCode.frameSize, "a SETTINGS frame has an invalid length");
  }
  if (isAck) return undefined;
  let windowBytes: number | undefined;
  let frameBytesMax: number | undefined;
  let streamsCountMax: number | undefined;
  for (let at = start; at < end; at += 6) {
    const id = bytes.readUInt16BE(at);
    const value = bytes.readUInt32BE(at + 2);
    if (id === settingId.initialWindowBytes) {
      if (value > windowBytesMax) throw invalidSetting(errorCode.flowControl, "window", value);
      windowBytes = value;
    } else if (id === settingId.frameBytesMax) {
      if (value < 2 ** 14 || value >= 2 ** 24)
        throw invalidSetting(errorCode.protocol, "frame", value);
      frameBytesMax = value;
    } else if (id === settingId.streamsCountMax) {
      streamsCountMax = value;
    } else if (id === settingId.enablePush && value > 1) {
      throw invalidSetting(errorCode.protocol, "push", value);
    }
  }
  return { windowBytes, frameBytesMax, streamsCountMax };
}

function invalidSetting(
  code: typeof errorCode.protocol | typeof errorCode.flowControl,
  name: string,
  value: number,
): ConnectionError {
  return new ConnectionError(code, `invalid setting: ${name}=${String(value)}`);
}
