/**
 * Generates load with one unary gRPC call at minimal client cost, so that it measures the server.
 * The request's frames are prepared once, and only the frame headers of responses are read. Runs as
 * a separate process, so that it never waits for its parent's work.
 * usage: raw-client.ts HOST:PORT METHOD HEX_REQUEST CALLERS CONNECTIONS SECONDS
 * [CERTIFICATE_FOLDER]
 */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { connect as connectSecured } from "node:tls";

import { assert, assertDefined } from "../../src/common/base/assert.js";
import { FrameReader, frame, frameType, type Frame } from "./http2-frames.js";
import { requestHeaders } from "./http2-headers.js";
import { warmUp } from "./load.js";
import { percentile } from "./statistics.js";
import { runInSlices } from "./turns.js";

/** Calls before the clock starts, while both programs are still being compiled. */
const warmUpCallsCount = 2000;
const endStreamFlag = 1;
const endHeadersFlag = 4;
const ackFlag = 1;
const streamIdOffset = 5;
const headerTableSizeId = 1;
const windowSizeId = 4;
const defaultHeaderTableBytes = 4096;
const initialWindowBytes = 65_535;
const windowBytesMax = 2 ** 31 - 1;
const preface = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
/** Length and compression flag in front of every gRPC message. */
const messagePrefixBytes = 5;

/** Output of a load, printed as one line of JSON. */
export interface RawLoad {
  readonly rps: number;
  readonly p50: number;
  readonly p99: number;
  /** Number of failed calls, including those before the measurement. */
  readonly bad: number;
  /** Size of the last answer. */
  readonly bytes: number;
  /** All calls, including those before the measurement. Other clients may omit it. */
  readonly calls?: number;
}

interface Call {
  answerBytes: number;
  readonly done: (answerBytes: number) => void;
}

/** Address of the server, and the certificate folder if it uses TLS. */
interface Target {
  readonly address: string;
  readonly certificate: string | undefined;
}

function socketTo({ address, certificate }: Target): Socket {
  const [, host = "", port = ""] = /^(.*):(\d+)$/.exec(address) ?? [];
  const where = { host, port: Number(port), noDelay: true };
  if (certificate === undefined) return connect(where);
  const read = (name: string): string => readFileSync(join(certificate, name), "utf8");
  const files = { ca: read("ca.crt"), cert: read("tls.crt"), key: read("tls.key") };
  return connectSecured({ ...where, ...files, ALPNProtocols: ["h2"] });
}

/** One connection; it has no more streams open than it has callers. */
class Connection {
  readonly #socket: Socket;
  readonly #call: { readonly address: string; readonly method: string; readonly body: Buffer };
  readonly #calls = new Map<number, Call>();
  readonly #ready: Promise<void>;
  #becameReady: () => void = () => undefined;
  #first = Buffer.alloc(0);
  #next = Buffer.alloc(0);
  #nextStreamId = 1;
  #receivedBytes = 0;

  constructor(target: Target, method: string, body: Buffer) {
    const { address } = target;
    this.#call = { address, method, body };
    this.#ready = new Promise((resolve) => {
      this.#becameReady = resolve;
    });
    const reader = new FrameReader((one) => {
      this.#take(one);
    });
    this.#socket = socketTo(target);
    this.#socket.on("data", (chunk: Buffer) => {
      // Answers that came together let their callers send together.
      this.#socket.cork();
      reader.read(chunk);
      process.nextTick(() => {
        this.#socket.uncork();
      });
    });
    this.#socket.on("close", () => {
      throw new Error(`${address} closed the connection`);
    });
    const settings = Buffer.alloc(6);
    settings.writeUInt16BE(windowSizeId);
    settings.writeUInt32BE(windowBytesMax, 2);
    this.#socket.write(Buffer.concat([preface, frame(frameType.settings, 0, settings)]));
    this.#widen(windowBytesMax - initialWindowBytes);
  }

  /** Resolves with the size of the response message. 0 means no message, which is a failure. */
  async send(): Promise<number> {
    await this.#ready;
    const streamId = this.#nextStreamId;
    this.#nextStreamId += 2;
    const prepared = streamId === 1 ? this.#first : this.#next;
    const bytes = Buffer.from(prepared);
    const dataOffset = bytes.length - (this.#call.body.length + messagePrefixBytes) - 9;
    bytes.writeUInt32BE(streamId, streamIdOffset);
    bytes.writeUInt32BE(streamId, dataOffset + streamIdOffset);
    return new Promise((done) => {
      this.#calls.set(streamId, { answerBytes: 0, done });
      this.#socket.write(bytes);
    });
  }

  #take({ type, flags, streamId, length, payload }: Frame): void {
    if (type === frameType.settings && (flags & ackFlag) === 0) this.#greet(payload);
    if (type === frameType.ping && (flags & ackFlag) === 0) {
      this.#socket.write(frame(frameType.ping, ackFlag, payload));
    }
    const call = this.#calls.get(streamId);
    if (call === undefined) return;
    if (type === frameType.data) {
      call.answerBytes += length;
      this.#receivedBytes += length;
      if (this.#receivedBytes > windowBytesMax / 2) {
        this.#widen(this.#receivedBytes);
        this.#receivedBytes = 0;
      }
    }
    const isLast =
      (type === frameType.data || type === frameType.headers) && (flags & endStreamFlag) !== 0;
    if (!isLast && type !== frameType.reset) return;
    this.#calls.delete(streamId);
    call.done(Math.max(0, call.answerBytes - messagePrefixBytes));
  }

  /** Prepares the requests once the server's first frame shows if it keeps a header table. */
  #greet(settings: Buffer): void {
    let tableBytes = defaultHeaderTableBytes;
    for (let at = 0; at < settings.length; at += 6) {
      if (settings.readUInt16BE(at) === headerTableSizeId)
        tableBytes = settings.readUInt32BE(at + 2);
    }
    const { address, method, body } = this.#call;
    const { first, next } = requestHeaders({
      path: method,
      authority: address,
      isRemembered: tableBytes >= defaultHeaderTableBytes,
    });
    const message = Buffer.concat([Buffer.alloc(messagePrefixBytes), body]);
    message.writeUInt32BE(body.length, 1);
    const data = frame(frameType.data, endStreamFlag, message);
    const prepare = (block: Buffer): Buffer<ArrayBuffer> =>
      Buffer.concat([frame(frameType.headers, endHeadersFlag, block), data]);
    this.#first = prepare(first);
    this.#next = prepare(next);
    this.#socket.write(frame(frameType.settings, ackFlag, Buffer.alloc(0)));
    this.#becameReady();
  }

  /** Lets the server send more on this connection. */
  #widen(bytes: number): void {
    const update = Buffer.alloc(4);
    update.writeUInt32BE(bytes);
    this.#socket.write(frame(frameType.windowUpdate, 0, update));
  }
}

/** Pauses until the parent process has let the other build run. */
async function giveTurn(): Promise<void> {
  process.send?.("pause");
  await once(process, "message");
}

async function run(args: readonly string[]): Promise<RawLoad> {
  const [address = "", method = "", request = "", ...numbers] = args;
  const [callersCount = 0, connectionsCount = 0, seconds = 0] = numbers.slice(0, 3).map(Number);
  const target = { address, certificate: numbers[3] };
  assert(callersCount > 0 && connectionsCount > 0 && seconds > 0, "the load is given as numbers");
  const body = Buffer.from(request, "hex");
  const connections = Array.from(
    { length: connectionsCount },
    () => new Connection(target, method, body),
  );
  let bad = 0;
  const callers = Array.from({ length: callersCount }, (_, caller) => {
    const connection = assertDefined(connections[caller % connectionsCount], "it is connected");
    return async () => {
      const answerBytes = await connection.send();
      if (answerBytes === 0) bad += 1;
      return answerBytes;
    };
  });
  await warmUp(callers, warmUpCallsCount);
  const tookMs: number[] = [];
  let bytes = 0;
  const loop = async (send: () => Promise<number>, untilMs: number): Promise<void> => {
    for (let sentMs = performance.now(); sentMs < untilMs; sentMs = performance.now()) {
      bytes = await send();
      tookMs.push(performance.now() - sentMs);
    }
  };
  const loadMs = await runInSlices(
    seconds * 1000,
    process.connected ? giveTurn : undefined,
    (untilMs) => Promise.all(callers.map((send) => loop(send, untilMs))),
  );
  const [p50, p99] = [percentile(tookMs, 50), percentile(tookMs, 99)];
  const calls = warmUpCallsCount + tookMs.length;
  return { rps: (tookMs.length * 1000) / loadMs, p50, p99, bad, bytes, calls };
}

console.log(JSON.stringify(await run(process.argv.slice(2))));
process.exit(0);
