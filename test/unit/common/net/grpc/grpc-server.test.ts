/** Tests the native server with raw frames that a gRPC library would not send. */
import { deflateSync, gzipSync } from "node:zlib";

import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { frameFlag, frameType, resetFrame } from "../../../../../src/common/net/http2/frames.js";
import type { Header } from "../../../../../src/common/net/http2/hpack.js";
import { TestService, requestBytesMax } from "../../../../support/net/grpc/test-service.js";
import { RawClient, frame, requestFrame } from "../../../../support/net/http2/raw-client.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

let service: TestService;
let clock: VirtualClock;
let client: RawClient;

beforeEach(async () => {
  clock = new VirtualClock();
  service = new TestService("native", clock);
  await service.start();
  client = RawClient.withPreface(service.port);
});

afterEach(async () => {
  client.close();
  await service.stop();
});

/** A message with its prefix. */
function framed(message: Buffer, isCompressed = false): Buffer {
  const prefix = Buffer.alloc(5);
  prefix[0] = isCompressed ? 1 : 0;
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

function grpcRequest(streamId: number, name: string, headers: readonly Header[] = []): Buffer {
  const path: Header = [":path", `/test.Bytes/${name}`];
  return requestFrame(streamId, false, [["content-type", "application/grpc"], ...headers], path);
}

/** The fields of the last header block of a call. */
async function endOf(streamId: number): Promise<Record<string, string>> {
  const last = await client.waitForFrame(
    (seen) =>
      seen.type === frameType.headers &&
      seen.streamId === streamId &&
      (seen.flags & frameFlag.endStream) !== 0,
  );
  return last === undefined ? {} : client.decodeHeaders(last.payload);
}

function data(streamId: number, bytes: Buffer, isLast: boolean): Buffer {
  return frame(frameType.data, isLast ? frameFlag.endStream : frameFlag.none, streamId, bytes);
}

describe("a request", () => {
  it("is read correctly wherever it is split into two DATA frames", async () => {
    const body = framed(Buffer.from("a message"));
    for (let at = 0; at <= body.length; at += 1) {
      const id = 2 * at + 1;
      const parts = [data(id, body.subarray(0, at), false), data(id, body.subarray(at), true)];
      client.send(grpcRequest(id, "One"), ...parts);
      expect(await client.body(id), `cut at ${at}`).toBe(body.toString("latin1"));
    }
  });

  it.each<readonly [string, Buffer, number]>([
    ["has no message", Buffer.alloc(0), status.UNIMPLEMENTED],
    ["has two messages", Buffer.concat([framed(Buffer.alloc(1)), framed(Buffer.alloc(1))]), 12],
    ["has a truncated message", framed(Buffer.alloc(9)).subarray(0, 9), status.INTERNAL],
    ["announces an oversized message", Buffer.from([0, 0xff, 0, 0, 0]), 8],
  ])("is rejected if it %s", async (_how, body, code) => {
    client.send(grpcRequest(1, "One"), data(1, body, true));
    expect(await endOf(1)).toMatchObject({ ":status": "200", "grpc-status": String(code) });
  });

  it("is stripped of headers whose names are invalid in gRPC metadata", async () => {
    let names: string[] = [];
    service.handlers.unary = (call, respond) => {
      names = Object.keys(call.metadata.getMap());
      respond(null, call.request);
    };
    const odd = "!#$%&'*+^`|~".split("").flatMap((sign) => [`x${sign}y`, `x${sign}y-bin`]);
    const headers = [...odd, "x-0_a.z", "x-bin"].map((name): Header => [name, "AAAA"]);
    client.send(grpcRequest(1, "One", headers), data(1, framed(Buffer.alloc(1)), true));
    expect(await endOf(1)).toMatchObject({ "grpc-status": "0" });
    expect(names).toEqual(["x-0_a.z", "x-bin"]);
  });

  it("is accepted with the encodings gzip, deflate and identity", async () => {
    const text = Buffer.from("text ".repeat(100));
    const encodings = { gzip: gzipSync(text), deflate: deflateSync(text), identity: text };
    for (const [n, [encoding, bytes]] of Object.entries(encodings).entries()) {
      const id = 2 * n + 1;
      const body = data(id, framed(bytes, encoding !== "identity"), true);
      client.send(grpcRequest(id, "One", [["grpc-encoding", encoding]]), body);
      expect(await client.body(id)).toBe(framed(text).toString("latin1"));
    }
  });

  it.each<readonly [string, string, Buffer, number]>([
    ["has an unknown encoding", "br", Buffer.alloc(9), status.UNIMPLEMENTED],
    ["is corrupt", "gzip", Buffer.alloc(9), status.INTERNAL],
    ["expands beyond the size limit", "gzip", gzipSync(Buffer.alloc(requestBytesMax + 1)), 8],
    ["comes with `grpc-encoding: identity`", "identity", Buffer.alloc(9), status.INTERNAL],
  ])("is rejected if its compressed message %s", async (_how, encoding, bytes, code) => {
    const body = data(1, framed(bytes, true), true);
    client.send(grpcRequest(1, "One", [["grpc-encoding", encoding]]), body);
    const end = await endOf(1);
    expect(end["grpc-status"]).toBe(String(code));
    const accepted = encoding === "br" ? "identity,deflate,gzip" : undefined;
    expect(end["grpc-accept-encoding"]).toBe(accepted);
  });
});

describe("the grpc-timeout header", () => {
  it.each([
    ["2S", 2000],
    ["1500m", 1500],
    ["3000000u", 3000],
  ])("with the value '%s' ends an unanswered call after %i ms", async (timeout, ms) => {
    let over = false;
    const begun = new Promise<void>((resolve) => {
      service.handlers.unary = (call) => {
        call.on("cancelled", () => {
          over = true;
        });
        expect(call.getDeadline()).toBe(clock.wallMs() + ms);
        resolve();
      };
    });
    client.send(grpcRequest(1, "One", [["grpc-timeout", timeout]]), data(1, framed(nothing), true));
    await begun;
    clock.advanceSync(ms - 1);
    client.send(grpcRequest(3, "Missing"), data(3, framed(nothing), true));
    await endOf(3);
    expect(over).toBe(false);
    clock.advanceSync(1);
    const end = await client.waitForFrame(({ streamId }) => streamId === 1);
    expect(client.decodeHeaders(end?.payload ?? nothing)["grpc-status"]).toBe("4");
    expect(over).toBe(true);
  });

  it.each([
    ["2M", 120_000],
    ["3H", 10_800_000],
    ["500000n", 0.5],
  ])("with the value '%s' is read as %d ms", async (timeout, ms) => {
    let deadlineMs: unknown;
    service.handlers.unary = (call, respond) => {
      deadlineMs = call.getDeadline();
      respond(null, call.request);
    };
    client.send(grpcRequest(1, "One", [["grpc-timeout", timeout]]), data(1, framed(nothing), true));
    await endOf(1);
    expect(deadlineMs).toBe(clock.wallMs() + ms);
  });

  it("may have any well-formed value up to 99999999 hours", async () => {
    const body = (id: number): Buffer => data(id, framed(nothing), true);
    client.send(grpcRequest(1, "One", [["grpc-timeout", "99999999H"]]), body(1));
    expect((await endOf(1))["grpc-status"]).toBe("0");
    client.send(grpcRequest(3, "One", [["grpc-timeout", "soon"]]), body(3));
    expect((await endOf(3))["grpc-status"]).toBe(String(status.INTERNAL));
  });
});

describe("a client of the gRPC server", () => {
  it("gets HTTP status 415 and an explanation for a non-gRPC content type", async () => {
    client.send(requestFrame(1, true, [["content-type", "application/json"]]));
    expect(await client.body(1)).toContain("gRPC");
    const head = client.frames.find(({ type }) => type === frameType.headers);
    expect(client.decodeHeaders(head?.payload ?? nothing)).toMatchObject({ ":status": "415" });
  });

  it("is disconnected if it does not use HTTP/2", async () => {
    const other = new RawClient(service.port);
    other.send(Buffer.from("GET / HTTP/1.1\r\n\r\n"));
    expect(await other.goAwayCode()).toBe(1);
    expect(service.misbehaviours).toEqual(["this is not HTTP/2"]);
  });

  it("gets no response to a call that it has cancelled with RST_STREAM", async () => {
    const gone = new Promise<void>((resolve) => {
      service.handlers.unary = (call, respond) => {
        call.on("cancelled", () => {
          respond(null, call.request);
          resolve();
        });
      };
    });
    client.send(grpcRequest(1, "One"), data(1, framed(nothing), true), resetFrame(1, 8));
    await gone;
    client.send(grpcRequest(3, "Missing"), data(3, framed(nothing), true));
    await endOf(3);
    expect(client.frames.some(({ streamId }) => streamId === 1)).toBe(false);
  });

  it("receives a small unary response in a single socket read", async () => {
    let chunksCount = 0;
    client.send(grpcRequest(1, "Missing"), data(1, framed(nothing), true));
    await endOf(1);
    client.socket.on("data", () => {
      chunksCount += 1;
    });
    client.send(grpcRequest(3, "One"), data(3, framed(Buffer.from("small")), true));
    expect((await endOf(3))["grpc-status"]).toBe("0");
    expect(chunksCount).toBe(1);
  });
});

const nothing = Buffer.alloc(0);
