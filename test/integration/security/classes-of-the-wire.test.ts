/**
 * Classes of vulnerabilities that servers of gRPC and HTTP/2 have had, replayed against each
 * listener that speaks it here: the API on either server, and the members' port. A misbehaving
 * client loses only its own call or connection. The next caller gets a response, and memory does
 * not grow.
 */
import { getHeapStatistics } from "node:v8";
import { gzipSync } from "node:zlib";

import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { frameFlag, frameType, settingsFrame } from "../../../src/common/net/http2/frames.js";
import { encodeHeaders, type Header } from "../../../src/common/net/http2/hpack.js";
import { peerMessageBytesMax } from "../../../src/master/peers/limits.js";
import { requestBytesMax } from "../../../src/master/api/limits.js";
import { freePorts } from "../../support/processes.js";
import { RawClient, frame, requestHeaders } from "../../support/net/http2/raw-client.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";
import { collectGarbage } from "../../support/garbage.js";
import * as members from "../../support/net/peers/members.js";

interface Running {
  readonly port: number;
  /** A method with one request. */
  readonly path: string;
  readonly messageBytesMax: number;
  readonly stop: () => Promise<void>;
}

async function api(): Promise<Running> {
  const harness = new GrpcHarness();
  await harness.start();
  const path = "/quidditch.master.MasterService/GetIndexMetadata";
  return { port: harness.port, path, messageBytesMax: requestBytesMax, stop: () => harness.stop() };
}

async function peers(): Promise<Running> {
  const [port = 0] = await freePorts(1);
  await members.startMember(1, `127.0.0.1:${String(port)}`);
  const path = "/quidditch.raft.PeerService/Probe";
  return { port, path, messageBytesMax: peerMessageBytesMax, stop: members.closeMembers };
}

const listeners: readonly (readonly [string, () => Promise<Running>])[] = [
  ["the gRPC API port", api],
  ["the Raft port", peers],
];

const kiB = 1024;
/** The largest payload that fits into a stream's window when compressed. */
const bomb: Buffer = gzipSync(Buffer.alloc(60 * kiB * kiB), { level: 9 });
const grpcFields: readonly Header[] = [
  ["content-type", "application/grpc"],
  ["te", "trailers"],
];

describe.each(listeners)("%s", (_, start) => {
  let server: Running;
  const clients: RawClient[] = [];
  /** The statuses in all header blocks that came. */
  const statuses = new WeakMap<RawClient, (readonly [number, string | undefined])[]>();

  beforeEach(async () => {
    server = await start();
  });
  afterEach(async () => {
    for (const client of clients.splice(0)) client.close();
    await server.stop();
  });

  function connect(): RawClient {
    const client = RawClient.withPreface(server.port);
    clients.push(client);
    return client;
  }

  function head(streamId: number, path = server.path, more: readonly Header[] = []): Buffer {
    const own = requestHeaders.filter(([name]) => name !== ":path");
    const block = encodeHeaders([...own, [":path", path], ...grpcFields, ...more]);
    return frame(frameType.headers, frameFlag.endHeaders, streamId, block);
  }

  function message(bytes: Buffer, { isCompressed = false, length = bytes.length } = {}): Buffer {
    const prefix = Buffer.from([isCompressed ? 1 : 0, 0, 0, 0, 0]);
    prefix.writeUInt32BE(length, 1);
    return Buffer.concat([prefix, bytes]);
  }

  /** The body of a request, in frames. */
  function data(streamId: number, body: Buffer, isLast = true): Buffer {
    const size = 16 * kiB;
    const count = Math.max(1, Math.ceil(body.length / size));
    const frames = Array.from({ length: count }, (_unused, n) => {
      const flags = isLast && n === count - 1 ? frameFlag.endStream : frameFlag.none;
      return frame(frameType.data, flags, streamId, body.subarray(n * size, (n + 1) * size));
    });
    return Buffer.concat(frames);
  }

  /** The status with which a call ends; undefined when it has none. */
  async function statusOf(client: RawClient, streamId: number): Promise<string | undefined> {
    await client.waitForFrame(
      (seen) =>
        seen.streamId === streamId &&
        (seen.type === frameType.reset || (seen.flags & frameFlag.endStream) !== 0),
    );
    const codes = statuses.get(client) ?? [];
    statuses.set(client, codes);
    // Blocks name fields of earlier ones: each is read once, and in order.
    const blocks = client.frames.filter(({ type }) => type === frameType.headers);
    for (const { streamId: id, payload } of blocks.slice(codes.length)) {
      codes.push([id, client.decodeHeaders(payload)["grpc-status"]]);
    }
    return codes.findLast(([id, code]) => id === streamId && code !== undefined)?.[1];
  }

  /** Checks that another client gets a response: OK, or that the index does not exist. */
  async function othersAreServed(): Promise<void> {
    const other = connect();
    other.send(head(1), data(1, message(Buffer.alloc(0))));
    expect(await statusOf(other, 1)).toMatch(/^[035]$/);
  }

  /** Sends until done or disconnected, then checks other clients and the memory. */
  async function survives(...parts: readonly Buffer[]): Promise<void> {
    await collectGarbage();
    const before = memoryBytes();
    const client = connect();
    for (const part of parts) {
      if (client.isClosed) break;
      client.send(part);
      await drained(client);
    }
    await othersAreServed();
    // V8 frees the buffers of one collection in the background, so one is not enough.
    const keptBytes = (): Promise<number> => collectGarbage().then(() => memoryBytes() - before);
    await expect.poll(keptBytes, { timeout: 5000 }).toBeLessThan(48 * kiB * kiB);
  }

  const times = (count: number, make: (n: number) => Buffer): Buffer =>
    Buffer.concat(Array.from({ length: count }, (_unused, n) => make(n)));

  describe("when a client abuses the protocol", () => {
    const block = (): Buffer => encodeHeaders([...requestHeaders, ...grpcFields]);
    const floods: readonly (readonly [string, () => readonly Buffer[]])[] = [
      [
        "a flood of cancelled calls (rapid reset)",
        () =>
          Array.from({ length: 20 }, (_unused, n) =>
            times(500, (m) => {
              const id = 2 * (500 * n + m) + 1;
              return Buffer.concat([head(id), frame(frameType.reset, 0, id, Buffer.alloc(4))]);
            }),
          ),
      ],
      [
        "a flood of CONTINUATION frames",
        () => [
          frame(frameType.headers, 0, 1, block()),
          ...Array.from({ length: 200 }, () =>
            frame(frameType.continuation, 0, 1, encodeHeaders([["a", "x".repeat(16_000)]])),
          ),
        ],
      ],
      [
        "an HPACK bomb",
        () => {
          const value = Buffer.from("x".repeat(3000));
          const field = Buffer.concat([Buffer.from([0x40, 1, 0x61, 0x7f, 0xb9, 0x16]), value]);
          const many = Buffer.concat([block(), field, Buffer.alloc(12_000, 0xbe)]);
          return Array.from({ length: 20 }, (_unused, n) =>
            frame(frameType.headers, 5, 2 * n + 1, many),
          );
        },
      ],
      ["a malformed header block", () => [frame(frameType.headers, 5, 1, Buffer.alloc(50, 0xff))]],
      [
        "a header field with a line break",
        () => [
          frame(frameType.headers, 5, 1, encodeHeaders([...requestHeaders, ["a", "\r\nb: c"]])),
        ],
      ],
      [
        "a flood of WINDOW_UPDATE frames",
        () => [
          times(5000, () =>
            frame(frameType.windowUpdate, 0, 0, Buffer.from([0x7f, 0xff, 0xff, 0xff])),
          ),
        ],
      ],
      [
        "a flood of SETTINGS frames",
        () => Array<Buffer>(20).fill(times(500, () => settingsFrame([]))),
      ],
      [
        "a flood of PING frames",
        () => Array<Buffer>(20).fill(times(500, () => frame(6, 0, 0, Buffer.alloc(8)))),
      ],
      [
        "a flood of empty DATA frames",
        () => [head(1), ...Array<Buffer>(20).fill(times(500, () => frame(frameType.data, 0, 1)))],
      ],
      [
        "a request in HTTP/1.1 instead of HTTP/2",
        () => [Buffer.from("GET / HTTP/1.1\r\nhost: a\r\n\r\n")],
      ],
    ];

    it.each(floods)("survives %s", async (_name, parts) => {
      await survives(...parts());
    });
  });

  describe("when a client sends a gzip bomb", () => {
    it("rejects the call because the decompressed data exceeds the size limit", async () => {
      const before = memoryBytes();
      const client = connect();
      client.send(head(1, server.path, [["grpc-encoding", "gzip"]]));
      const body = message(bomb, { isCompressed: true });
      const size = 16 * kiB;
      for (let at = 0; at < body.length && (await client.waitForWindow(1, at + size)); at += size) {
        client.send(data(1, body.subarray(at, at + size), at + size >= body.length));
      }
      expect(await statusOf(client, 1)).toBe("8");
      expect(memoryBytes() - before).toBeLessThan(40 * kiB * kiB);
      await othersAreServed();
    });
  });

  describe("when a client sends an oversized request", () => {
    it("rejects a message whose length prefix exceeds the size limit", async () => {
      const client = connect();
      const length = server.messageBytesMax + 1;
      client.send(head(1), data(1, message(Buffer.alloc(100), { length })));
      expect(await statusOf(client, 1)).toBe("8");
      await othersAreServed();
    });

    it("survives an endless request body", async () => {
      const part = data(1, Buffer.alloc(256 * kiB), false);
      await survives(head(1), ...Array<Buffer>(256).fill(part));
    });
  });

  describe("when a client sends malformed data", () => {
    const bodies: readonly (readonly [string, Buffer, readonly Header[]])[] = [
      [
        "invalid gzip data",
        message(Buffer.alloc(9), { isCompressed: true }),
        [["grpc-encoding", "gzip"]],
      ],
      [
        "an unknown grpc-encoding",
        message(Buffer.alloc(9), { isCompressed: true }),
        [["grpc-encoding", "x"]],
      ],
      [
        "a compressed message that lacks the grpc-encoding header",
        message(Buffer.alloc(9), { isCompressed: true }),
        [],
      ],
      ["a truncated message", message(Buffer.alloc(2), { length: 9 }), []],
      ["an empty body", Buffer.alloc(0), []],
      [
        "two messages instead of one",
        Buffer.concat([message(Buffer.alloc(0)), message(Buffer.alloc(0))]),
        [],
      ],
      ["invalid protobuf", message(Buffer.alloc(40, 0xff)), []],
      ["an invalid grpc-timeout", message(Buffer.alloc(0)), [["grpc-timeout", "soon"]]],
    ];
    it.each(bodies)("rejects a call that has %s", async (_name, body, fields) => {
      const client = connect();
      client.send(head(1, server.path, fields), data(1, body));
      expect(await statusOf(client, 1)).not.toBe("0");
      await othersAreServed();
    });
  });

  describe("when a client sends a non-canonical request path", () => {
    const variants = (path: string): readonly string[] => [
      path.slice(1),
      `/${path}`,
      `${path}/`,
      `${path}?a=b`,
      `${path}%00`,
      path.toLowerCase(),
      path.replace("/", "/./"),
      path.replaceAll("i", "%69"),
      `http://127.0.0.1${path}`,
      "*",
    ];
    it("does not call the gRPC method that the path resembles", async () => {
      const client = connect();
      for (const [n, path] of variants(server.path).entries()) {
        const id = 2 * n + 1;
        client.send(head(id, path), data(id, message(Buffer.alloc(0))));
        // Undefined means that the path is invalid in HTTP/2, and the call was reset.
        expect(["12", undefined], path).toContain(await statusOf(client, id));
      }
    });
  });
});

function memoryBytes(): number {
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
  return heap + external;
}

/** Resolves when the kernel has accepted the data, or the server has disconnected. */
async function drained(client: RawClient): Promise<void> {
  while (client.socket.writableLength > 0 && !client.isClosed) {
    const { length } = client.frames;
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
    // A server that accepts no more data signals that through its flow control windows.
    if (client.socket.writableLength > 4 * kiB * kiB && client.frames.length === length) return;
  }
}
