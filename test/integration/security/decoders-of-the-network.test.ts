/** Any bytes on a connection are either parsed or rejected; see test/support/fuzz.ts. */
import { Duplex } from "node:stream";
import { crc32, deflateSync, gzipSync } from "node:zlib";

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { MasterError } from "../../../src/common/base/errors.js";
import { UnaryClient } from "../../../src/common/net/grpc/client.js";
import { inflate, MessageError, MessageReader } from "../../../src/common/net/grpc/messages.js";
import {
  ConnectionError,
  frameType,
  goAwayFrame,
  resetFrame,
  settingId,
  settingsFrame,
  windowUpdateFrame,
} from "../../../src/common/net/http2/frames.js";
import { encodeHeaders } from "../../../src/common/net/http2/hpack.js";
import { RequestHeads } from "../../../src/common/net/http2/headers.js";
import {
  decodeForward,
  decodeMessages,
  encodeMessage,
} from "../../../src/master/peers/message-codec.js";
import {
  decodeAdminister,
  decodeAdministered,
  decodeNotice,
  decodeProbe,
  decodeReport,
  encodeAdminister,
} from "../../../src/master/peers/member-codec.js";
import { DirectFrameSplitter } from "../../../src/master/peers/direct/connection.js";
import {
  bytesOf,
  decodeBody,
  encodeFrame,
  frameHeadBytes,
  isDirectMessage,
  type DirectRecord,
} from "../../../src/master/peers/direct/records.js";
import type { MemberRequest } from "../../../src/master/peers/types.js";
import { wire } from "../../../src/common/net/protocol/load.js";
import { corrupted, fuzzDecoder } from "../../support/fuzz.js";
import { EchoServer } from "../../support/net/http2/echo-server.js";
import {
  frame,
  preface,
  requestFrame,
  requestHeaders,
} from "../../support/net/http2/raw-client.js";
import {
  ScriptedServer,
  grpcResponse,
  okHeaders,
} from "../../support/net/http2/scripted-server.js";
import { headersFrame, waitForDelivery } from "../../support/net/http2/scripted-server.js";
import { VirtualClock } from "../../support/virtual-clock.js";
import { anyMessage } from "../../support/net/peers/messages.js";
import { anyProtobufMessage } from "../../support/wire-bytes.js";

const probeRequest = {
  nonce: 1,
  founders: ["10.0.0.1:9300"],
  cluster_uuid: "theirs",
  members: ["10.0.0.1:9300", "10.0.0.2:9300"],
};
const isInvalid = (thrown: unknown): boolean =>
  thrown instanceof MasterError && thrown.code === "invalid_argument";

const turn = (): Promise<void> =>
  new Promise((resolve) => {
    setImmediate(resolve);
  });

describe("the HTTP/2 server", () => {
  it("parses fuzzed frames, or raises a connection error", async () => {
    const server = new EchoServer();
    const calls = fc.array(
      fc.oneof(
        fc.nat(20).map((n) => requestFrame(2 * n + 1, n % 2 === 0)),
        fc.nat(20).map((n) => frame(frameType.data, n % 2, 2 * n + 1, Buffer.from("data"))),
        fc.nat(10).map((type) => frame(type, 0, type === 4 ? 0 : 1, Buffer.alloc(8))),
      ),
      { maxLength: 20 },
    );
    await fuzzDecoder({
      inputs: corrupted(calls.map((frames) => Buffer.concat(frames))),
      read: async (bytes) => {
        server.failures.length = 0;
        const socket = new Duplex({
          read: () => undefined,
          write: (_chunk, _encoding, done) => {
            done();
          },
        });
        server.http2.accept(socket);
        socket.push(Buffer.concat([preface, settingsFrame([]), bytes]));
        await turn();
        socket.destroy();
        await turn();
        expect(server.openStreamsCount).toBe(0);
        const [failure] = server.failures;
        if (failure instanceof Error) throw failure;
        expect(failure).toBeUndefined();
      },
      isExpectedError: (thrown) => thrown instanceof ConnectionError,
    });
  });

  it("parses fuzzed header blocks, or raises a connection error", async () => {
    // Requests of RFC 7541, C.4 and C.6: with Huffman codes, and fields that later ones name.
    const published = ["828684418cf1e3c2e5f23a6ba0ab90f4ff", "828684be5886a8eb10649cbf"];
    const blocks = fc.oneof(
      fc.constantFrom(...published.map((hex) => Buffer.from(hex, "hex"))),
      fc
        .array(fc.tuple(fc.constantFrom("a", "te", "x-bin"), fc.string({ maxLength: 20 })))
        .map((more) => encodeHeaders([...requestHeaders, ...more])),
    );
    await fuzzDecoder({
      inputs: fc.array(corrupted(blocks), { minLength: 1, maxLength: 3 }),
      read: (all) => {
        const heads = new RequestHeads();
        for (const bytes of all) heads.read(bytes, 0, bytes.length);
      },
      isExpectedError: (thrown) => thrown instanceof ConnectionError,
      runsCount: 400,
    });
  });
});

describe("fuzzed gRPC input", () => {
  const bytesMax = 32 * 1024;

  it("is parsed within the size limit or rejected, with or without compression", async () => {
    const encodings = ["identity", "gzip", "deflate"] as const;
    const pack = { identity: (bytes: Buffer) => bytes, gzip: gzipSync, deflate: deflateSync };
    const message = fc
      .tuple(fc.constantFrom(...encodings), fc.nat(2 * bytesMax))
      .map(([encoding, length]) => {
        const packed = pack[encoding](Buffer.alloc(length, 7));
        const prefix = Buffer.from([encoding === "identity" ? 0 : 1, 0, 0, 0, 0]);
        prefix.writeUInt32BE(packed.length, 1);
        return Buffer.concat([prefix, packed]);
      });
    await fuzzDecoder({
      inputs: fc.tuple(fc.constantFrom(...encodings, "other"), corrupted(message), fc.nat(9000)),
      read: ([encoding, bytes, cut]) => {
        const reader = new MessageReader({
          name: "request",
          bytesMax,
          inflate: (packed) => inflate(packed, encoding, bytesMax),
        });
        const pieces = [bytes.subarray(0, cut), bytes.subarray(cut)];
        const messages = pieces.flatMap((piece) => reader.read(piece));
        for (const one of messages) expect(one.length).toBeLessThanOrEqual(bytesMax);
      },
      isExpectedError: (thrown) => thrown instanceof MessageError,
    });
  });
});

describe("the leader's gRPC client", () => {
  const deadlineMs = 1_000;
  const same = (bytes: Buffer): Buffer => bytes;
  const method = { path: "/test.Bytes/One", requestSerialize: same, responseDeserialize: same };

  it("neither hangs nor leaks a connection if the HTTP/2 response frames are fuzzed", async () => {
    const ids = fc.constantFrom(1, 1, 1, 3, 5);
    const frames = fc.oneof(
      { weight: 3, arbitrary: ids.map((id) => grpcResponse(id, "an answer")) },
      ids.map((id) => headersFrame(id, okHeaders)),
      ids.map((id) => headersFrame(id, [["grpc-status", "5"]], true)),
      ids.map((id) => resetFrame(id, 7)),
      ids.map((id) => windowUpdateFrame(id, 100)),
      fc.nat(9).map((id) => goAwayFrame(id, 0, "bye")),
      fc.nat(3).map((count) => settingsFrame([[settingId.streamsCountMax, count]])),
      fc.nat(10).map((type) => frame(type, 0, type === 6 ? 0 : 1, Buffer.alloc(8))),
    );
    const greeted = fc.array(frames, { minLength: 1, maxLength: 6 });
    const bytes = greeted.map((all) => Buffer.concat([settingsFrame([]), ...all]));
    await fuzzDecoder({
      inputs: corrupted(bytes),
      read: async (sent) => {
        const server = new ScriptedServer();
        server.greeting = sent;
        const clock = new VirtualClock();
        const options = { authority: "n1:1", scheme: "http", dial: server.dial, clock } as const;
        const failureOf = (): void => undefined;
        const client = new UnaryClient({ ...options, responseBytesMax: 32 * 1024, failureOf });
        const limits = { deadlineMs, signal: new AbortController().signal };
        const calls = [1, 2, 3].map(() => client.call(method, Buffer.from("?"), limits));
        await waitForDelivery();
        clock.advanceSync(deadlineMs);
        const results = await Promise.all(calls);
        expect(server.connections.length).toBeLessThanOrEqual(1 + results.length);
        client.close();
        await waitForDelivery();
        expect(server.connections.every(({ socket }) => socket.destroyed)).toBe(true);
        if (!results.some(({ ok }) => ok)) throw new MessageError(0, "no answer");
      },
      isExpectedError: (thrown) => thrown instanceof MessageError,
    });
  });
});

describe("decoders of messages between masters", () => {
  const { service } = wire.PeerService;
  const frames = fc
    .array(anyMessage, { maxLength: 5 })
    .map((all) => service.Stream.requestSerialize({ messages: all.map(encodeMessage) }));

  /** The server itself rejects bytes that are not valid protobuf. */
  const decoded = <T>(decode: (bytes: Buffer) => T, bytes: Buffer): T => {
    try {
      return decode(bytes);
    } catch (thrown) {
      throw new MasterError("invalid_argument", String(thrown));
    }
  };

  const readers: readonly (readonly [string, fc.Arbitrary<Buffer>, (bytes: Buffer) => unknown])[] =
    [
      [
        "batch of Raft messages",
        frames,
        (bytes) => {
          const { messages, report } = decoded(service.Stream.requestDeserialize, bytes);
          if (report !== null) decodeReport(report);
          return decodeMessages(messages);
        },
      ],
      [
        "forwarded proposal",
        fc.constant(
          service.ForwardProposal.requestSerialize({
            cluster_uuid: "c",
            from: 1,
            epoch: 2,
            command: Buffer.from("x"),
            origin: "o",
            tag_member: 3,
            tag_boot: 4,
            tag_sequence: 5,
          }),
        ),
        (bytes) => decodeForward(decoded(service.ForwardProposal.requestDeserialize, bytes)),
      ],
      [
        "peer identification request",
        fc.constant(service.Probe.requestSerialize(probeRequest)),
        (bytes) => decodeNotice(decoded(service.Probe.requestDeserialize, bytes)),
      ],
      [
        "peer identification response",
        anyProtobufMessage,
        (bytes) => decodeProbe(decoded(service.Probe.responseDeserialize, bytes)),
      ],
      [
        "membership request",
        fc
          .constantFrom<MemberRequest>(
            { kind: "list" },
            { kind: "replace", memberId: 1, peerAddress: "10.0.0.1:9300" },
          )
          .map((request) => ({ clusterUuid: "c", request, budgetMs: 1 }))
          .map((call) => service.Administer.requestSerialize(encodeAdminister(call))),
        (bytes) => decodeAdminister(decoded(service.Administer.requestDeserialize, bytes)),
      ],
      [
        "membership response",
        anyProtobufMessage,
        (bytes) => decodeAdministered(decoded(service.Administer.responseDeserialize, bytes)),
      ],
    ];

  it.each(readers)("decode or cleanly reject a fuzzed %s", async (_, samples, read) => {
    const inputs = corrupted(fc.oneof(samples, anyProtobufMessage));
    await fuzzDecoder({ inputs, read, isExpectedError: isInvalid, runsCount: 600 });
  });

  it("decode or cleanly reject fuzzed binary frames of Raft messages", async () => {
    const ends = { from: 1, to: 2 };
    const records = fc
      .array(
        anyMessage
          .map((one) => ({ ...one, ...ends }))
          .filter((one) => isDirectMessage(one, ends.from)),
        { minLength: 1, maxLength: 5 },
      )
      .map((all) => {
        const sent = all as DirectRecord[];
        return encodeFrame(
          sent,
          sent.reduce((sum, one) => sum + bytesOf(one), 0),
        );
      });
    await fuzzDecoder({
      inputs: fc.tuple(corrupted(records), fc.boolean(), fc.nat(200)),
      read: ([bytes, isSealed, cut]) => {
        if (isSealed && bytes.length > frameHeadBytes) {
          bytes.writeUInt32LE(bytes.length - frameHeadBytes, 0);
          bytes.writeUInt32LE(crc32(bytes.subarray(frameHeadBytes)), 4);
        }
        const cutter = new DirectFrameSplitter();
        const pieces = [bytes.subarray(0, cut), bytes.subarray(cut)];
        return pieces.flatMap((piece) => cutter.push(piece)).map((body) => decodeBody(body, ends));
      },
      isExpectedError: isInvalid,
      runsCount: 1500,
    });
  });
});
