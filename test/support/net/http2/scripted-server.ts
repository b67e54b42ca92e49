/**
 * A fake HTTP/2 server in memory, for tests of this project's gRPC client. It records the frames
 * that the client sends, and responds with the frames that the test chooses.
 */
import { Duplex } from "node:stream";
import { setImmediate } from "node:timers/promises";

import { assertDefined } from "../../../../src/common/base/assert.js";
import {
  frameFlag,
  frameType,
  preface,
  settingsFrame,
} from "../../../../src/common/net/http2/frames.js";
import {
  encodeHeaders,
  type Header,
  HeaderDecoder,
} from "../../../../src/common/net/http2/hpack.js";
import { copyingFrameReader, endsStream, frame, type ReceivedFrame } from "./raw-client.js";

/** Builds a HEADERS frame. With `isLast`, it ends the response. */
export function headersFrame(streamId: number, fields: readonly Header[], isLast = false): Buffer {
  const flags = frameFlag.endHeaders | (isLast ? frameFlag.endStream : frameFlag.none);
  return frame(frameType.headers, flags, streamId, encodeHeaders(fields));
}

export const okHeaders: readonly Header[] = [
  [":status", "200"],
  ["content-type", "application/grpc"],
];

/** Prepends the 5-byte prefix of gRPC: the compression flag and the length. */
export function grpcMessage(message: Buffer | string, isCompressed = false): Buffer {
  const bytes = Buffer.from(message);
  const prefix = Buffer.from([isCompressed ? 1 : 0, 0, 0, 0, 0]);
  prefix.writeUInt32BE(bytes.length, 1);
  return Buffer.concat([prefix, bytes]);
}

/** Builds the complete response of a successful call. */
export function grpcResponse(streamId: number, message: Buffer | string): Buffer {
  return Buffer.concat([
    headersFrame(streamId, okHeaders),
    frame(frameType.data, frameFlag.none, streamId, grpcMessage(message)),
    headersFrame(streamId, [["grpc-status", "0"]], true),
  ]);
}

export class ScriptedConnection {
  /** Frames that the client has sent. */
  readonly frames: ReceivedFrame[] = [];
  /** The client's end of the connection. */
  readonly socket: Duplex;
  #prefaceBytesRead = 0;
  readonly #decoder = new HeaderDecoder();

  constructor(onFrame: (frame: ReceivedFrame, connection: ScriptedConnection) => void) {
    const reader = copyingFrameReader((received) => {
      this.frames.push(received);
      onFrame(received, this);
    });
    this.socket = new Duplex({
      read: () => undefined,
      write: (chunk: Buffer, _encoding, done) => {
        const bytesToSkip = Math.min(preface.length - this.#prefaceBytesRead, chunk.length);
        this.#prefaceBytesRead += bytesToSkip;
        reader.read(chunk, bytesToSkip);
        done();
      },
    });
  }

  send(...frames: readonly Buffer[]): void {
    if (!this.socket.destroyed) this.socket.push(Buffer.concat(frames));
  }

  /** Stream IDs of the received requests, in order. */
  get requestStreamIds(): readonly number[] {
    return this.#framesOfType(frameType.headers).map(({ streamId }) => streamId);
  }

  bodyOf(streamId: number): Buffer {
    const dataFrames = this.#framesOfType(frameType.data);
    const parts = dataFrames.filter((received) => received.streamId === streamId);
    return Buffer.concat(parts.map(({ payload }) => payload));
  }

  resetCodeOf(streamId: number): number | undefined {
    const resets = this.#framesOfType(frameType.reset);
    const reset = resets.find((received) => received.streamId === streamId);
    return reset?.payload.readUInt32BE(0);
  }

  /** The header fields of the first request. */
  get firstRequestHeaders(): Record<string, string> {
    const payload = this.#framesOfType(frameType.headers)[0]?.payload ?? Buffer.alloc(0);
    const fields = this.#decoder.decode(payload, 0, payload.length) ?? [];
    return Object.fromEntries(fields.map(({ name, value }) => [name, value]));
  }

  #framesOfType(type: number): ReceivedFrame[] {
    return this.frames.filter((received) => received.type === type);
  }
}

export class ScriptedServer {
  /** All connections, oldest first. */
  readonly connections: ScriptedConnection[] = [];
  /** Returns the response to a complete request, or undefined to send none. */
  reply: (streamId: number, connection: ScriptedConnection) => Buffer | undefined = () => undefined;
  /** The frames that the server sends first on each connection. */
  greeting: Buffer = settingsFrame([]);
  /** If false, new connections stay `connecting`, like a TCP socket to an unreachable host. */
  isReachable = true;

  /** Opens an in-memory connection, and returns the client's socket. */
  readonly dial = ({ onOpen }: { readonly onOpen: () => void }): Duplex => {
    const connection = this.#addConnection();
    if (!this.isReachable) return Object.assign(connection.socket, { connecting: true });
    queueMicrotask(() => {
      connection.send(this.greeting);
      onOpen();
    });
    return connection.socket;
  };

  /** Serves a client that has connected through a real socket instead of {@link dial}. */
  accept(socket: Duplex): void {
    const connection = this.#addConnection();
    socket.pipe(connection.socket).pipe(socket);
    socket.on("error", () => undefined);
    connection.send(this.greeting);
  }

  #addConnection(): ScriptedConnection {
    const connection = new ScriptedConnection((received) => {
      if (!endsStream(received)) return;
      // A real server cannot respond before the client's synchronous writes have ended.
      queueMicrotask(() => {
        const frames = this.reply(received.streamId, connection);
        if (frames !== undefined) connection.send(frames);
      });
    });
    this.connections.push(connection);
    return connection;
  }

  get lastConnection(): ScriptedConnection {
    return assertDefined(this.connections.at(-1), "a client has connected");
  }
}

/** Waits until the data in flight on in-memory connections has arrived. */
export async function waitForDelivery(): Promise<void> {
  // Four iterations of the event loop are enough for a request and its response.
  for (let iteration = 0; iteration < 4; iteration += 1) await setImmediate();
}
