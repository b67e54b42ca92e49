/**
 * Runs this project's HTTP/2 server (src/common/net/http2) on loopback, with a virtual clock. It echoes
 * each request's body, or its path if the body is empty. It never responds to the path `/silent`.
 */
import { once } from "node:events";
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { setImmediate } from "node:timers/promises";

import type {
  ConnectionLimits,
  Http2Stream,
  StreamListener,
} from "../../../../src/common/net/http2/server-connection.js";
import { encodeHeaders } from "../../../../src/common/net/http2/hpack.js";
import type { RequestHead } from "../../../../src/common/net/http2/headers.js";
import { Http2Server } from "../../../../src/common/net/http2/server.js";
import { VirtualClock } from "../../virtual-clock.js";

const kiB = 1024;

/** Limits that are low enough for a test to reach them. */
export const testLimits: ConnectionLimits = {
  streamsCountMax: 100,
  streamWindowBytes: 256 * kiB,
  heldBytesMax: 512 * kiB,
  unsentBytesMax: 512 * kiB,
  keepaliveIntervalMs: 10_000,
  keepaliveTimeoutMs: 5000,
  idleMsMax: 600_000,
  ageMsMax: 3_600_000,
  ageGraceMs: 60_000,
};

const okHeaders = encodeHeaders([[":status", "200"]]);
const trailers = encodeHeaders([["x-end", "1"]]);

export class EchoServer {
  readonly clock: VirtualClock = new VirtualClock();
  readonly http2: Http2Server;
  /** Each error for which the server closed a client's connection. */
  readonly failures: unknown[] = [];
  openStreamsCount = 0;
  onRequestHead: (head: RequestHead) => void = () => undefined;
  port = 0;
  readonly #listener: Server;
  readonly #sockets = new Set<Socket>();

  constructor(limits: Partial<ConnectionLimits> = {}) {
    this.http2 = new Http2Server(
      this.clock,
      { ...testLimits, ...limits },
      {
        onRequest: (stream, request) => this.#serve(stream, request),
        onFailure: (_peer, thrown) => {
          this.failures.push(thrown);
        },
      },
    );
    this.#listener = createServer({ noDelay: true }, (socket) => {
      this.#sockets.add(socket);
      this.http2.accept(socket);
    });
  }

  async listen(): Promise<number> {
    await once(this.#listener.listen(0, "127.0.0.1"), "listening");
    this.port = (this.#listener.address() as AddressInfo).port;
    return this.port;
  }

  /** Resolves when the server has read all data that `client` has written. */
  async untilRead(client: Socket): Promise<void> {
    for (;;) {
      const accepted = [...this.#sockets].find(({ remotePort }) => remotePort === client.localPort);
      if (accepted !== undefined && accepted.bytesRead === client.bytesWritten) return;
      await setImmediate();
    }
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await once(this.#listener.close(), "close");
  }

  #serve(stream: Http2Stream, request: RequestHead): StreamListener {
    const { path } = request;
    this.onRequestHead(request);
    const chunks: Buffer[] = [];
    this.openStreamsCount += 1;
    return {
      onData: (bytes, isLast) => {
        if (path === "/silent") return;
        chunks.push(bytes);
        if (!isLast) return;
        const body = Buffer.concat(chunks);
        const echo = body.length > 0 ? body : Buffer.from(path);
        stream.respond({ head: okHeaders, body: [echo], tail: trailers });
      },
      onClosed: () => {
        this.openStreamsCount -= 1;
      },
    };
  }
}
