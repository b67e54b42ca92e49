/** Frames of HTTP/2, as far as a client of prepared requests needs them (RFC 9113, section 4.1). */

export const frameType = {
  data: 0,
  headers: 1,
  reset: 3,
  settings: 4,
  ping: 6,
  windowUpdate: 8,
} as const;

/** A frame that was read. */
export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
  /** Length of the payload. */
  readonly length: number;
  /** Kept of settings and pings alone; empty of all others. */
  readonly payload: Buffer;
}

const headerBytes = 9;
const none = Buffer.alloc(0);

/** A complete frame with stream id 0. For a stream, the caller overwrites the id. */
export function frame(type: number, flags: number, payload: Buffer): Buffer {
  const header = Buffer.alloc(headerBytes);
  header.writeUIntBE(payload.length, 0, 3);
  header.writeUInt8(type, 3);
  header.writeUInt8(flags, 4);
  return Buffer.concat([header, payload]);
}

/** Splits a socket's data into frames, regardless of chunk boundaries. */
export class FrameReader {
  readonly #onFrame: (frame: Frame) => void;
  readonly #header = Buffer.alloc(headerBytes);
  #headerLength = 0;
  #payloadLeftBytes = 0;
  #kept: Buffer = none;

  constructor(onFrame: (frame: Frame) => void) {
    this.#onFrame = onFrame;
  }

  read(chunk: Buffer): void {
    let at = 0;
    while (at < chunk.length) {
      if (this.#headerLength < headerBytes) {
        const taken = chunk.copy(this.#header, this.#headerLength, at);
        this.#headerLength += taken;
        at += taken;
        if (this.#headerLength < headerBytes) return;
        this.#payloadLeftBytes = this.#header.readUIntBE(0, 3);
      }
      const taken = Math.min(this.#payloadLeftBytes, chunk.length - at);
      if (this.#isKept()) this.#kept = Buffer.concat([this.#kept, chunk.subarray(at, at + taken)]);
      this.#payloadLeftBytes -= taken;
      at += taken;
      if (this.#payloadLeftBytes === 0) this.#tell();
    }
  }

  #isKept(): boolean {
    const type = this.#header.readUInt8(3);
    return type === frameType.settings || type === frameType.ping;
  }

  #tell(): void {
    const payload = this.#kept;
    this.#kept = none;
    this.#headerLength = 0;
    this.#onFrame({
      type: this.#header.readUInt8(3),
      flags: this.#header.readUInt8(4),
      streamId: this.#header.readUInt32BE(5),
      length: this.#header.readUIntBE(0, 3),
      payload,
    });
  }
}
