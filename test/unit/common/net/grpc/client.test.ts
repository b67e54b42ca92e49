/** Tests the client for unary calls against a scripted server. */
import { getEventListeners } from "node:events";

import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { UnaryClient, type UnaryResult } from "../../../../../src/common/net/grpc/client.js";
import { connectMsMax, firstResponseMsMax } from "../../../../../src/common/net/grpc/limits.js";
import type { CallStatus } from "../../../../../src/common/net/grpc/status.js";
import {
  errorCode,
  frameFlag,
  frameType,
  goAwayFrame,
  pingFrame,
  resetFrame,
  settingId,
  settingsFrame,
  windowUpdateFrame,
} from "../../../../../src/common/net/http2/frames.js";
import { encodeHeaders } from "../../../../../src/common/net/http2/hpack.js";
import {
  responseWindowBytes,
  connectionWindowBytes,
} from "../../../../../src/common/net/http2/limits.js";
import { frame } from "../../../../support/net/http2/raw-client.js";
import {
  ScriptedServer,
  grpcResponse,
  okHeaders,
  headersFrame,
} from "../../../../support/net/http2/scripted-server.js";
import { grpcMessage, waitForDelivery } from "../../../../support/net/http2/scripted-server.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

const deadlineMs = 2_000;
const same = (bytes: Buffer): Buffer => bytes;
const echo = { path: "/test.Bytes/One", requestSerialize: same, responseDeserialize: same };

let server: ScriptedServer;
let clock: VirtualClock;
let client: UnaryClient<CallStatus>;
let session: AbortController;

beforeEach(() => {
  server = new ScriptedServer();
  clock = new VirtualClock();
  session = new AbortController();
  const responseBytesMax = 8 * 1024 * 1024;
  const { dial } = server;
  const where = { authority: "n1:9400", scheme: "http", dial } as const;
  client = new UnaryClient({ ...where, clock, responseBytesMax, failureOf: (status) => status });
});

afterEach(() => {
  client.close();
  session.abort();
});

/** The text of the answer, or the status and its text. */
async function ask(text = "?", withinMs = deadlineMs): Promise<string> {
  const limits = { deadlineMs: withinMs, signal: session.signal };
  return outcomeOf(await client.call(echo, Buffer.from(text), limits));
}

function outcomeOf(result: UnaryResult<Buffer, CallStatus>): string {
  if (result.ok) return result.value.toString();
  const { code, details } = result.failure;
  return `${status[code] ?? String(code)}: ${details}`;
}

const echoed = (id: number): Buffer =>
  grpcResponse(id, server.lastConnection.bodyOf(id).subarray(5));

describe("a gRPC call", () => {
  it("is sent with the standard gRPC headers", async () => {
    server.reply = echoed;
    expect(await ask("hello")).toBe("hello");
    expect(server.lastConnection.firstRequestHeaders).toMatchObject({
      ":method": "POST",
      ":scheme": "http",
      ":path": "/test.Bytes/One",
      ":authority": "n1:9400",
      te: "trailers",
      "content-type": "application/grpc",
      "grpc-accept-encoding": "identity",
    });
    // The server may take a little longer than the call has.
    expect(server.lastConnection.firstRequestHeaders["grpc-timeout"]).toBe("2048m");
    expect(await ask("again")).toBe("again");
    expect(server.connections).toHaveLength(1);
  });

  it("accepts a response with split DATA, padding and CONTINUATION frames", async () => {
    server.reply = (id) => {
      const block = Buffer.concat([
        // The table gets other sizes, and a field that the trailers name by its number.
        Buffer.from([0x20, 0x3f, 0xe1, 0x1f]),
        encodeHeaders(okHeaders),
        Buffer.from([0x40, 11]),
        Buffer.from("grpc-status"),
        Buffer.from([1, 0x30]),
      ]);
      const body = grpcMessage("in pieces");
      const padded = Buffer.concat([Buffer.from([3]), body.subarray(7), Buffer.alloc(3)]);
      return Buffer.concat([
        headersFrame(id, [[":status", "103"]]),
        frame(frameType.headers, frameFlag.none, id, block.subarray(0, 3)),
        frame(frameType.continuation, frameFlag.none, id, block.subarray(3, 9)),
        frame(frameType.continuation, frameFlag.endHeaders, id, block.subarray(9)),
        frame(frameType.data, frameFlag.none, id, body.subarray(0, 7)),
        frame(11, 0, id, Buffer.from("an extension")),
        frame(frameType.data, frameFlag.padded, id, padded),
        frame(
          frameType.headers,
          frameFlag.endHeaders | frameFlag.endStream,
          id,
          Buffer.from([190]),
        ),
      ]);
    };
    expect(await ask()).toBe("in pieces");
  });

  it("is cancelled with RST_STREAM at its deadline", async () => {
    const asked = ask();
    await waitForDelivery();
    clock.advanceSync(deadlineMs);
    expect(await asked).toBe("DEADLINE_EXCEEDED: no answer within 2000 ms");
    await waitForDelivery();
    expect(server.lastConnection.resetCodeOf(1)).toBe(errorCode.cancel);
    // Data that is still in flight does no harm.
    server.lastConnection.send(grpcResponse(1, "late"));
    server.reply = echoed;
    expect(await ask("next")).toBe("next");
    expect(server.connections).toHaveLength(1);
  });

  it("shares one abort listener with the other calls that use the same signal", async () => {
    const asked = Array.from({ length: 50 }, () => ask());
    await waitForDelivery();
    expect(getEventListeners(session.signal, "abort")).toHaveLength(1);
    session.abort();
    expect(new Set(await Promise.all(asked))).toEqual(new Set(["CANCELLED: Cancelled on client"]));
    await waitForDelivery();
    expect(server.lastConnection.resetCodeOf(99)).toBe(errorCode.cancel);
    expect(await ask()).toBe("CANCELLED: Cancelled on client");
  });

  it("fails with INTERNAL if encoding the request or decoding the response throws", async () => {
    server.reply = echoed;
    const limits = { deadlineMs, signal: session.signal };
    const fail = (): never => {
      throw new Error("no such field");
    };
    const unsent = await client.call({ ...echo, requestSerialize: fail }, Buffer.alloc(0), limits);
    expect(outcomeOf(unsent)).toMatch(/^INTERNAL: the request cannot be encoded.*no such field/);
    const unread = await client.call(
      { ...echo, responseDeserialize: fail },
      Buffer.alloc(0),
      limits,
    );
    expect(outcomeOf(unread)).toMatch(/^INTERNAL: the response cannot be decoded.*no such field/);
  });
});

describe("large messages", () => {
  it("are sent only as far as the flow-control windows of the server allow", async () => {
    server.greeting = settingsFrame([[settingId.initialWindowBytes, 100]]);
    server.reply = echoed;
    expect(await ask("small")).toBe("small");
    server.reply = (id) => grpcResponse(id, "taken");
    const asked = ask("x".repeat(100_000));
    await waitForDelivery();
    expect(server.lastConnection.bodyOf(3)).toHaveLength(100);
    server.lastConnection.send(windowUpdateFrame(3, 200_000));
    await waitForDelivery();
    // Now the connection is full.
    expect(server.lastConnection.bodyOf(3).length).toBe(65_535 - "small".length - 5);
    server.lastConnection.send(windowUpdateFrame(0, 200_000));
    await waitForDelivery();
    expect(server.lastConnection.bodyOf(3)).toHaveLength(100_005);
    expect(await asked).toBe("taken");
  });

  it("are received in many frames while the client sends window updates", async () => {
    const bytes = grpcMessage(Buffer.alloc(2 * connectionWindowBytes - 1000, "y"));
    const pieceBytes = 16 * 1024;
    const asked = ask();
    await waitForDelivery();
    server.lastConnection.send(headersFrame(1, okHeaders));
    for (let at = 0; at < bytes.length; at += responseWindowBytes / 2) {
      for (let piece = at; piece < at + responseWindowBytes / 2; piece += pieceBytes) {
        server.lastConnection.send(
          frame(frameType.data, 0, 1, bytes.subarray(piece, piece + pieceBytes)),
        );
      }
      await waitForDelivery();
    }
    server.lastConnection.send(headersFrame(1, [["grpc-status", "0"]], true));
    expect(await asked).toHaveLength(bytes.length - 5);
    const taken = (streamId: number): number =>
      server.lastConnection.frames
        .filter((one) => one.type === frameType.windowUpdate && one.streamId === streamId)
        .reduce((sum, { payload }) => sum + payload.readUInt32BE(0), 0);
    expect(taken(1) + responseWindowBytes).toBeGreaterThanOrEqual(bytes.length);
    expect(taken(0) + 65_535).toBeGreaterThanOrEqual(bytes.length);
  });
});

describe("the gRPC client", () => {
  it("queues calls that exceed the server's limit on concurrent streams", async () => {
    server.greeting = settingsFrame([[settingId.streamsCountMax, 1]]);
    server.reply = echoed;
    expect(await ask("first")).toBe("first");
    server.reply = () => undefined;
    const asked = [ask("a"), ask("b"), ask("c")];
    await waitForDelivery();
    expect(server.lastConnection.requestStreamIds).toEqual([1, 3]);
    server.reply = echoed;
    server.lastConnection.send(echoed(3));
    expect(await Promise.all(asked)).toEqual(["a", "b", "c"]);
  });

  it.each([
    {
      name: "assumes no limit on concurrent streams if the server sets none",
      settings: [[], []],
      expected: 300,
    },
    {
      name: "obeys a limit on concurrent streams that the server sets after the handshake",
      settings: [[], [250]],
      expected: 250,
    },
    {
      name: "still obeys the server's limit on concurrent streams after an empty SETTINGS frame",
      settings: [[150], []],
      expected: 150,
    },
  ])("$name", async ({ settings: [first, later], expected }) => {
    const settingsOf = (limits: readonly number[] = []): Buffer =>
      settingsFrame(limits.map((limit) => [settingId.streamsCountMax, limit]));
    server.reply = echoed;
    server.greeting = settingsOf(first);
    expect(await ask()).toBe("?");
    server.lastConnection.send(settingsOf(later));
    server.reply = () => undefined;
    const asked = Array.from({ length: 300 }, () => ask());
    await waitForDelivery();
    expect(server.lastConnection.requestStreamIds).toHaveLength(1 + expected);
    client.close();
    session.abort();
    await Promise.all(asked);
  });

  it("retries a call only once after REFUSED_STREAM", async () => {
    const refused = (id: number): Buffer => resetFrame(id, errorCode.refusedStream);
    server.reply = (id) => (id === 1 ? refused(id) : echoed(id));
    expect(await ask("taken")).toBe("taken");
    server.reply = refused;
    expect(await ask()).toBe("UNAVAILABLE: Stream refused by server");
    expect(server.lastConnection.requestStreamIds).toEqual([1, 3, 5, 7]);
  });
});

describe("when the server shuts down", () => {
  it("the client resends only the calls that GOAWAY reports as unprocessed", async () => {
    const asked = [ask("a"), ask("b")];
    await waitForDelivery();
    const [first] = server.connections;
    server.reply = echoed;
    first?.send(goAwayFrame(1, errorCode.none, ""));
    expect(await asked[1]).toBe("b");
    expect(await ask("c")).toBe("c");
    expect(server.connections).toHaveLength(2);
    first?.send(grpcResponse(1, "a"));
    expect(await asked[0]).toBe("a");
    await waitForDelivery();
    expect(first?.socket.destroyed).toBe(true);
  });

  it("an idle client reconnects for its next call", async () => {
    server.reply = echoed;
    expect(await ask("a")).toBe("a");
    server.lastConnection.socket.push(null);
    await waitForDelivery();
    expect(await ask("b")).toBe("b");
    server.lastConnection.socket.destroy();
    expect(await ask("c")).toBe("c");
    expect(server.connections).toHaveLength(3);
  });

  it("a running call fails at once with UNAVAILABLE if the connection is reset", async () => {
    const asked = ask();
    await waitForDelivery();
    server.lastConnection.socket.destroy(new Error("read ECONNRESET"));
    expect(await asked).toBe("UNAVAILABLE: read ECONNRESET");
  });

  it("queued calls fail after repeated GOAWAY frames", async () => {
    const away = goAwayFrame(0, errorCode.none, "");
    server.greeting = Buffer.concat([settingsFrame([[settingId.streamsCountMax, 0]]), away]);
    const asked = [ask(), ask()];
    expect(await Promise.all(asked)).toEqual(Array(2).fill(expect.stringMatching(/^UNAVAILABLE/)));
    expect(server.connections.length).toBeLessThanOrEqual(3);
  });
});

describe("after a call times out", () => {
  it("the client replaces a connection that worked before but is now silent", async () => {
    server.reply = echoed;
    expect(await ask("a")).toBe("a");
    server.reply = () => undefined;
    const asked = ask("b", 100);
    await waitForDelivery();
    clock.advanceSync(100);
    expect(await asked).toMatch(/^DEADLINE_EXCEEDED/);
    server.reply = echoed;
    expect(await ask("c")).toBe("c");
    expect(server.connections.map(({ socket }) => socket.destroyed)).toEqual([true, false]);
  });

  it("the client keeps a connection that received any data during the call", async () => {
    server.reply = echoed;
    expect(await ask("a")).toBe("a");
    server.reply = () => pingFrame(Buffer.alloc(8), false);
    const asked = ask("b", 100);
    await waitForDelivery();
    clock.advanceSync(100);
    expect(await asked).toMatch(/^DEADLINE_EXCEEDED/);
    server.reply = echoed;
    expect(await ask("c")).toBe("c");
    expect(server.connections).toHaveLength(1);
  });

  it.each([
    ["a pending connection attempt", connectMsMax, false],
    ["a new connection to a silent server", firstResponseMsMax, true],
  ])("the client does not abandon %s too early", async (_name, patienceMs, isTaken) => {
    server.isReachable = isTaken;
    server.greeting = Buffer.alloc(0);
    const linksCounts: number[] = [];
    for (const withinMs of [patienceMs - 100, 99, 1, 100]) {
      const asked = ask("?", withinMs);
      await waitForDelivery();
      clock.advanceSync(withinMs);
      expect(await asked).toMatch(/^DEADLINE_EXCEEDED/);
      linksCounts.push(server.connections.length);
    }
    expect(linksCounts).toEqual([1, 1, 1, 2]);
  });

  it("the client moves waiting calls off the stalled connection", async () => {
    server.isReachable = false;
    const patient = ask("patient", 30_000);
    const brief = ask("brief", connectMsMax);
    server.isReachable = true;
    server.reply = echoed;
    clock.advanceSync(connectMsMax);
    expect(await brief).toMatch(/^DEADLINE_EXCEEDED/);
    expect(await patient).toBe("patient");
  });
});

describe("closing the gRPC client", () => {
  it("fails all calls except those that were already sent", async () => {
    server.greeting = settingsFrame([[settingId.streamsCountMax, 1]]);
    server.reply = echoed;
    expect(await ask("a")).toBe("a");
    server.reply = () => undefined;
    const asked = [ask("b"), ask("c")];
    await waitForDelivery();
    client.close();
    expect(await asked[1]).toBe("UNAVAILABLE: Channel closed before call started");
    expect(await ask("d")).toBe("UNAVAILABLE: Channel closed before call started");
    server.lastConnection.send(echoed(3));
    expect(await asked[0]).toBe("b");
    await waitForDelivery();
    expect(server.connections.map(({ socket }) => socket.destroyed)).toEqual([true]);
  });
});
