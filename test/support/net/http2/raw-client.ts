/** An HTTP/2 client that sends arbitrary frames to a server that the test started. */
import { connect, type Socket } from "node:net";

import {
  frameFlag,
  frameHeadBytes,
  FrameReader,
  frameType,
  FrameWriter,
  pingFrame,
  settingId,
  settingsFrame,
} from "../../../../src/common/net/http2/frames.js";
import {
  encodeHeaders,
  type Header,
  HeaderDecoder,
} from "../../../../src/common/net/http2/hpack.js";
import { windowBytesDefault } from "../../../../src/common/net/http2/limits.js";

export const preface: Buffer = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");

export interface ReceivedFrame {
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
  readonly payload: Buffer;
}

/** Returns a reader that copies each payload, so that frames stay valid after the callback. */
export function copyingFrameReader(onFrame: (frame: ReceivedFrame) => void): FrameReader {
  return new FrameReader(({ type, flags, streamId, bytes, start, end }) => {
    onFrame({ type, flags, streamId, payload: Buffer.from(bytes.subarray(start, end)) });
  });
}

export function frame(
  type: number,
  flags: number,
  streamId: number,
  payload: Buffer = Buffer.alloc(0),
): Buffer {
  return new FrameWriter(frameHeadBytes + payload.length)
    .head(payload.length, type, flags, streamId)
    .bytes(payload)
    .done();
}

export const requestHeaders: readonly Header[] = [
  [":method", "POST"],
  [":scheme", "http"],
  [":path", "/echo"],
  [":authority", "test"],
];

/** Builds the HEADERS frame of a POST request. `headers` are added to {@link requestHeaders}. */
export function requestFrame(
  streamId: number,
  hasNoBody: boolean,
  headers: readonly Header[] = [],
  pathHeader: Header = [":path", "/echo"],
): Buffer {
  const flags = frameFlag.endHeaders | (hasNoBody ? frameFlag.endStream : frameFlag.none);
  const defaults = requestHeaders.filter(([name]) => name !== ":path");
  const fields = [...defaults, pathHeader, ...headers];
  return frame(frameType.headers, flags, streamId, encodeHeaders(fields));
}

export class RawClient {
  /** Frames that the server has sent. */
  readonly frames: ReceivedFrame[] = [];
  readonly socket: Socket;
  isClosed = false;
  readonly #decoder = new HeaderDecoder();
  /** Makes the waiting call of `waitForFrame` check the frames again. */
  #wakeWaiter: () => void = () => undefined;

  constructor(port: number) {
    this.socket = connect({ port, host: "127.0.0.1", noDelay: true });
    const reader = copyingFrameReader((received) => this.frames.push(received));
    this.socket.on("data", (chunk: Buffer) => {
      reader.read(chunk, 0);
      this.#wakeWaiter();
    });
    this.socket.on("error", () => undefined);
    this.socket.on("close", () => {
      this.isClosed = true;
      this.#wakeWaiter();
    });
  }

  /** Connects, and sends the preface and a SETTINGS frame. Each setting is an ID and a value. */
  static withPreface(
    port: number,
    settings: readonly (readonly [number, number])[] = [],
  ): RawClient {
    const client = new RawClient(port);
    client.send(preface, settingsFrame(settings));
    return client;
  }

  send(...frames: readonly Buffer[]): void {
    this.socket.write(Buffer.concat(frames));
  }

  /** Waits for the first matching frame. Returns undefined if the connection closes first. */
  async waitForFrame(
    matches: (frame: ReceivedFrame) => boolean,
  ): Promise<ReceivedFrame | undefined> {
    for (;;) {
      const found = this.frames.find(matches);
      if (found !== undefined || this.isClosed) return found;
      await new Promise<void>((resolve) => {
        this.#wakeWaiter = resolve;
      });
    }
  }

  /**
   * Waits until flow control permits `bytesCount` bytes on a stream, including those already sent.
   * No other stream may send data. Returns false if the server ended the stream or the connection.
   */
  async waitForWindow(streamId: number, bytesCount: number): Promise<boolean> {
    const endsResponse = (received: ReceivedFrame): boolean =>
      received.type === frameType.reset ||
      (received.type === frameType.headers && endsStream(received));
    const hasEnded = (): boolean =>
      this.frames.some((received) => received.streamId === streamId && endsResponse(received));
    const fitsWindow = (): boolean =>
      Math.min(this.#totalCredit(0), this.#totalCredit(streamId)) >= bytesCount;
    // Also waits for the server's SETTINGS frame, because it can change the initial window.
    await this.waitForFrame(
      ({ type }) => type === frameType.settings && (hasEnded() || fitsWindow()),
    );
    return !this.isClosed && !hasEnded();
  }

  /** Total flow-control credit that the server has granted. Stream 0 is the connection. */
  #totalCredit(streamId: number): number {
    let bytes = windowBytesDefault;
    for (const { type, streamId: id, payload } of this.frames) {
      if (type === frameType.windowUpdate && id === streamId) bytes += payload.readUInt32BE(0);
      if (type !== frameType.settings || streamId === 0) continue;
      // A setting has an ID of 2 bytes and a value of 4 bytes.
      for (let offset = 0; offset < payload.length; offset += 6) {
        const isInitialWindow = payload.readUInt16BE(offset) === settingId.initialWindowBytes;
        // The setting replaces the default with which `bytes` started.
        if (isInitialWindow) bytes += payload.readUInt32BE(offset + 2) - windowBytesDefault;
      }
    }
    return bytes;
  }

  async goAwayCode(): Promise<number | undefined> {
    const goAway = await this.waitForFrame(({ type }) => type === frameType.goAway);
    return goAway?.payload.readUInt32BE(4); // The code follows the 4 bytes of the last stream ID.
  }

  /** The field Last-Stream-ID of each GOAWAY frame that the server has sent. */
  get goAwayStreamIds(): readonly number[] {
    const frames = this.frames.filter(({ type }) => type === frameType.goAway);
    return frames.map(({ payload }) => payload.readUInt32BE(0));
  }

  /** Acknowledges the server's latest PING request (no ACK flag). Only builds the frame. */
  pong(): Buffer {
    const ping = this.frames.findLast(({ type, flags }) => type === frameType.ping && flags === 0);
    return pingFrame(ping?.payload ?? Buffer.alloc(8), true);
  }

  async resetCode(streamId: number): Promise<number | undefined> {
    const reset = await this.waitForFrame(
      (received) => received.type === frameType.reset && received.streamId === streamId,
    );
    return reset?.payload.readUInt32BE(0);
  }

  /** Waits until the response or the connection has ended, and returns the response body. */
  async body(streamId: number): Promise<string> {
    await this.waitForFrame((received) => received.streamId === streamId && endsStream(received));
    const parts = this.frames.filter(
      (received) => received.type === frameType.data && received.streamId === streamId,
    );
    return Buffer.concat(parts.map(({ payload }) => payload)).toString("latin1");
  }

  /** Decodes the payload of a HEADERS frame. HPACK has state, so decode the frames in order. */
  decodeHeaders(payload: Buffer): Record<string, string> {
    const fields = this.#decoder.decode(payload, 0, payload.length) ?? [];
    return Object.fromEntries(fields.map(({ name, value }) => [name, value]));
  }

  close(): void {
    this.socket.destroy();
  }
}

export function endsStream({ type, flags }: ReceivedFrame): boolean {
  const mayEnd = type === frameType.data || type === frameType.headers;
  return mayEnd && (flags & frameFlag.endStream) !== 0;
}
