/** Each way in which a call can fail has the status that it has with the client of grpc-js. */
import { once } from "node:events";
import { createServer, connect, type AddressInfo, type Server, type Socket } from "node:net";

import { Client, credentials, status, type ServiceError } from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { UnaryClient } from "../../../../../src/common/net/grpc/client.js";
import {
  errorCode,
  frameFlag,
  frameType,
  resetFrame,
} from "../../../../../src/common/net/http2/frames.js";
import type { Header } from "../../../../../src/common/net/http2/hpack.js";
import { systemClock } from "../../../../../src/common/host/system-clock.js";
import { frame } from "../../../../support/net/http2/raw-client.js";
import {
  ScriptedServer,
  okHeaders,
  headersFrame,
  grpcMessage,
} from "../../../../support/net/http2/scripted-server.js";

const responseBytesMax = 1000;
const deadlineMs = 5_000;
const path = "/test.Bytes/One";
const same = (bytes: Buffer): Buffer => bytes;
const echo = { path, requestSerialize: same, responseDeserialize: same };
const limits = { deadlineMs, signal: new AbortController().signal };

const scripted = new ScriptedServer();
const sockets = new Set<Socket>();
let listener: Server;
let port: number;

beforeAll(async () => {
  listener = createServer((socket) => {
    sockets.add(socket);
    scripted.accept(socket);
  });
  await new Promise<void>((resolve) => {
    listener.listen(0, "127.0.0.1", resolve);
  });
  ({ port } = listener.address() as AddressInfo);
});

afterAll(() => {
  listener.close();
  for (const socket of sockets) socket.destroy();
});

interface Failure {
  readonly code: number;
  readonly details: string;
}

function newClient(): UnaryClient<Failure> {
  return new UnaryClient({
    authority: "n1",
    scheme: "http",
    dial: ({ onOpen, onread }) => connect({ port, host: "127.0.0.1", onread }, onOpen),
    clock: systemClock,
    responseBytesMax,
    failureOf: (status) => status,
  });
}

async function ours(): Promise<Failure | undefined> {
  const client = newClient();
  const result = await client.call(echo, Buffer.from("?"), limits);
  client.close();
  return result.ok ? undefined : result.failure;
}

function theirs(): Promise<Failure | undefined> {
  const client = new Client(`127.0.0.1:${String(port)}`, credentials.createInsecure(), {
    "grpc.max_receive_message_length": responseBytesMax,
    "grpc.use_local_subchannel_pool": 1,
    "grpc.enable_retries": 0,
  });
  return new Promise((resolve) => {
    const deadline = Date.now() + deadlineMs;
    const done = (error: ServiceError | null): void => {
      client.close();
      resolve(error ?? undefined);
    };
    client.makeUnaryRequest(path, same, same, Buffer.from("?"), { deadline }, done);
  });
}

const data = (id: number, body: Buffer, isLast = false): Buffer =>
  frame(frameType.data, isLast ? frameFlag.endStream : frameFlag.none, id, body);
const good = (id: number): Buffer => headersFrame(id, okHeaders);
const end = (id: number, ...fields: readonly Header[]): Buffer => headersFrame(id, fields, true);
const ok: Header = ["grpc-status", "0"];

/** Name, complete response frames, expected status code and expected details. */
type Row = readonly [string, (id: number) => readonly Buffer[], status, string];

const shared: readonly Row[] = [
  [
    "NOT_FOUND if the server sends that status in a trailers-only response",
    (id) => [end(id, ...okHeaders, ["grpc-status", "5"], ["grpc-message", "not%20h%C3%A9re"])],
    status.NOT_FOUND,
    "not hére",
  ],
  [
    "INTERNAL if the server sends that status after a response message",
    (id) => [good(id), data(id, grpcMessage("m")), end(id, ["grpc-status", "13"])],
    status.INTERNAL,
    "",
  ],
  [
    "that the server sent, even if the grpc-message header is not percent-encoded",
    (id) => [end(id, ...okHeaders, ["grpc-status", "9"], ["grpc-message", "100% full"])],
    status.FAILED_PRECONDITION,
    "100% full",
  ],
  [
    "UNAVAILABLE if the server responds with HTTP 503",
    (id) => [headersFrame(id, [[":status", "503"]], true)],
    status.UNAVAILABLE,
    "Received HTTP status code 503",
  ],
  [
    "UNIMPLEMENTED if the server responds with HTTP 404 and an HTML body",
    (id) => [
      headersFrame(id, [
        [":status", "404"],
        ["content-type", "text/html"],
      ]),
      data(id, Buffer.from("<html></html>"), true),
    ],
    status.UNIMPLEMENTED,
    "Received HTTP status code 404",
  ],
  [
    "INTERNAL if the response lacks a grpc-status",
    (id) => [good(id), data(id, grpcMessage("m"), true)],
    status.INTERNAL,
    "the response has no grpc-status",
  ],
  [
    "UNIMPLEMENTED if a successful response has no body",
    (id) => [good(id), end(id, ok)],
    status.UNIMPLEMENTED,
    "No message received",
  ],
  [
    "RESOURCE_EXHAUSTED if the response message is too large",
    (id) => [good(id), data(id, grpcMessage(Buffer.alloc(responseBytesMax + 1))), end(id, ok)],
    status.RESOURCE_EXHAUSTED,
    "the answer message is larger than max (1001 vs 1000)",
  ],
  [
    "CANCELLED if the server resets the stream with the code CANCEL",
    (id) => [resetFrame(id, errorCode.cancel)],
    status.CANCELLED,
    "Call cancelled",
  ],
  [
    "RESOURCE_EXHAUSTED if the server resets the stream with the code ENHANCE_YOUR_CALM",
    (id) => [resetFrame(id, errorCode.enhanceYourCalm)],
    status.RESOURCE_EXHAUSTED,
    "Bandwidth exhausted or memory limit exceeded",
  ],
  [
    "INTERNAL if the server resets the stream with the code INTERNAL_ERROR",
    (id) => [good(id), resetFrame(id, errorCode.internal)],
    status.INTERNAL,
    "Received RST_STREAM with code 2",
  ],
  [
    "UNAVAILABLE if the server resets the stream with the code REFUSED_STREAM",
    (id) => [resetFrame(id, errorCode.refusedStream)],
    status.UNAVAILABLE,
    "Stream refused by server",
  ],
];

/** Cases in which the other client is wrong or waits forever. */
const own: readonly Row[] = [
  [
    "UNIMPLEMENTED if a unary response contains two messages",
    (id) => [good(id), data(id, grpcMessage("m")), data(id, grpcMessage("m")), end(id, ok)],
    status.UNIMPLEMENTED,
    "Too many responses received",
  ],
  [
    "UNKNOWN if the response is not gRPC",
    (id) => [
      headersFrame(id, [
        [":status", "200"],
        ["content-type", "text/html"],
      ]),
    ],
    status.UNKNOWN,
    "the response is not gRPC: its content-type is text/html",
  ],
  [
    "INTERNAL if the response message is unexpectedly compressed",
    (id) => [good(id), data(id, grpcMessage("m", true)), end(id, ok)],
    status.INTERNAL,
    "the response is compressed, but the call does not allow that",
  ],
  [
    "INTERNAL if the response message is truncated",
    (id) => [good(id), data(id, grpcMessage("m").subarray(0, 5)), end(id, ok)],
    status.INTERNAL,
    "the response is incomplete",
  ],
  [
    "UNKNOWN if the server sends an undefined grpc-status code",
    (id) => [end(id, ...okHeaders, ["grpc-status", "99"])],
    status.UNKNOWN,
    "unknown grpc-status 99: ",
  ],
  [
    "INTERNAL if the response lacks the HTTP/2 :status header",
    (id) => [headersFrame(id, [["content-type", "application/grpc"]])],
    status.INTERNAL,
    "the response violates HTTP/2",
  ],
];

describe("the gRPC client", () => {
  it.each(shared)(
    "matches grpc-js in reporting the status %s",
    async (_name, frames, code, details) => {
      scripted.reply = (id) => Buffer.concat(frames(id));
      expect(await ours()).toMatchObject({ code, details });
      expect(await theirs()).toMatchObject({ code });
    },
  );

  it.each(own)("reports the status %s", async (_name, frames, code, details) => {
    scripted.reply = (id) => Buffer.concat(frames(id));
    expect(await ours()).toMatchObject({ code, details });
  });
});

describe("an idle connection", () => {
  it.each([
    // The operating system knows at once, but the client's event loop has not noticed yet.
    ["was reset", (socket: Socket): unknown => socket.resetAndDestroy()],
    ["was closed", (socket: Socket): unknown => once(socket.end(), "close")],
  ])("does not fail the next call if it %s by the server", async (_name, endIt) => {
    scripted.reply = (id) => Buffer.concat([good(id), data(id, grpcMessage("m")), end(id, ok)]);
    const client = newClient();
    sockets.clear();
    expect(await client.call(echo, Buffer.from("a"), limits)).toMatchObject({ ok: true });
    for (const socket of [...sockets]) await endIt(socket);
    expect(await client.call(echo, Buffer.from("b"), limits)).toMatchObject({ ok: true });
    expect(sockets.size).toBe(2);
    client.close();
  });
});
