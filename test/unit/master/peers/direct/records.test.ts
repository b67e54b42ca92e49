/** Records on a plain connection either arrive intact, however they are split, or are rejected. */
import { crc32 } from "node:zlib";

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { MasterError } from "../../../../../src/common/base/errors.js";
import type { Message } from "../../../../../src/master/raft/types.js";
import {
  appendEntriesMax,
  frameMessagesMax,
  directFrameBytesMax,
} from "../../../../../src/master/peers/limits.js";
import { DirectFrameSplitter } from "../../../../../src/master/peers/direct/connection.js";
import {
  bytesOf,
  decodeBody,
  encodeFrame,
  frameHeadBytes,
  isDirectMessage,
  type DirectRecord,
} from "../../../../../src/master/peers/direct/records.js";
import { messagesThroughWire } from "../../../../support/cluster/through-wire.js";
import { anyMessage } from "../../../../support/net/peers/messages.js";

const ends = { from: 1, to: 2 };
const number = fc.oneof(fc.nat(9), fc.maxSafeNat());
const id = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });
const text = fc.string({ unit: "grapheme", maxLength: 20 });
const message = anyMessage
  .map((one): Message => ({ ...one, ...ends }))
  .filter((one) => isDirectMessage(one, ends.from));

const record: fc.Arbitrary<DirectRecord> = fc.oneof(
  message as fc.Arbitrary<DirectRecord>,
  fc.record({
    kind: fc.constant("forward" as const),
    id: number,
    request: fc.record({
      from: fc.constant(ends.from),
      epoch: number,
      origin: text,
      tag: fc.record({ member: id, boot: id, sequence: number }),
      command: fc.uint8Array({ maxLength: 50 }),
    }),
  }),
  fc.record({
    kind: fc.constant("forwardResult" as const),
    id: number,
    result: fc.oneof(
      fc.constant({ accepted: true as const }),
      fc.record({ accepted: fc.constant(false as const), code: text, message: text }),
    ),
  }),
  fc.constant({ kind: "alive" as const }),
);
const records = fc.array(record, { minLength: 1, maxLength: 10 });

function frameOf(sent: readonly DirectRecord[]): Buffer {
  return encodeFrame(
    sent,
    sent.reduce((sum, one) => sum + bytesOf(one), 0),
  );
}

function receive(pieces: readonly Buffer[]): DirectRecord[] {
  const cutter = new DirectFrameSplitter();
  return pieces.flatMap((piece) => cutter.push(piece)).flatMap((body) => decodeBody(body, ends));
}

/** With byte arrays as text, whichever kind they are. */
function comparable(value: unknown): unknown {
  return JSON.parse(
    JSON.stringify(value, (_, held: unknown) => {
      if (held instanceof Uint8Array) return Buffer.from(held).toString("hex");
      const isBuffer = typeof held === "object" && held !== null && "type" in held;
      return isBuffer && "data" in held ? Buffer.from(held.data as number[]).toString("hex") : held;
    }),
  );
}

/** The field that is refused; undefined when all is well. */
function refusedField(run: () => unknown): unknown {
  try {
    run();
  } catch (thrown) {
    if (!(thrown instanceof MasterError)) throw thrown;
    expect(thrown.code).toBe("invalid_argument");
    return thrown.details["field"];
  }
  return undefined;
}

/** A frame whose checksum is right, whatever its body holds. */
function sealed(body: Buffer): Buffer {
  const head = Buffer.alloc(frameHeadBytes);
  head.writeUInt32LE(body.length, 0);
  head.writeUInt32LE(crc32(body), 4);
  return Buffer.concat([head, body]);
}

describe("the codec for Raft messages over raw TCP", () => {
  it("round-trips every kind of message, however the bytes are split", async () => {
    await fc.assert(
      fc.property(records, records, fc.array(fc.nat(2000)), (first, second, cuts) => {
        const bytes = Buffer.concat([frameOf(first), frameOf(second)]);
        const places = [...cuts.filter((cut) => cut < bytes.length), 0, bytes.length];
        places.sort((a, b) => a - b);
        const pieces = places.slice(1).map((to, at) => bytes.subarray(places[at], to));
        expect(comparable(receive(pieces))).toEqual(comparable([...first, ...second]));
      }),
      { seed: 1, numRuns: 300 },
    );
  });

  it("round-trips messages that arrive one byte at a time", async () => {
    const [sent = []] = await fc.sample(fc.array(record, { minLength: 30, maxLength: 30 }), {
      seed: 2,
      numRuns: 1,
    });
    const frame = frameOf(sent);
    for (let cut = 0; cut <= frame.length; cut += 1) {
      const got = receive([frame.subarray(0, cut), frame.subarray(cut)]);
      expect(got).toHaveLength(sent.length);
    }
    const single = [...frame].map((byte) => Buffer.from([byte]));
    expect(comparable(receive(single))).toEqual(comparable(sent));
  });

  it("decodes the same Raft messages as the gRPC codec", async () => {
    await fc.assert(
      fc.property(message, (one) => {
        const plain = receive([frameOf([one])]);
        expect(comparable(plain)).toEqual(comparable(messagesThroughWire([one])));
      }),
      { seed: 3, numRuns: 200 },
    );
  });

  it("delivers no messages from an incomplete frame or a frame with a flipped bit", async () => {
    const [sent = []] = await fc.sample(records, { seed: 4, numRuns: 1 });
    const frame = frameOf(sent);
    for (let at = 0; at < frame.length; at += 1) {
      expect(receive([frame.subarray(0, at)])).toEqual([]);
      const changed = Buffer.from(frame);
      changed[at] = (changed[at] ?? 0) ^ (1 << (at % 8));
      const got = { records: [] as DirectRecord[] };
      const field = refusedField(() => {
        got.records = receive([changed]);
      });
      // A greater length waits for more.
      expect(field !== undefined || at < 4, `byte ${String(at)}`).toBe(true);
      expect(got.records).toEqual([]);
    }
  });
});

describe("a raw TCP connection between Raft members", () => {
  const heartbeat: DirectRecord = {
    kind: "heartbeat",
    ...ends,
    term: 1,
    commit: 1,
    readRound: 0,
  };
  const empty = { term: 1, kind: "normal", data: new Uint8Array(0) } as const;
  const append = (count: number): DirectRecord => ({
    kind: "append",
    ...ends,
    term: 1,
    prevLogIndex: 0,
    prevLogTerm: 0,
    commit: 0,
    entries: Array.from({ length: count }, (_, at) => ({ ...empty, logIndex: at + 1 })),
  });

  it("rejects a frame that is empty or too long", () => {
    const head = Buffer.alloc(frameHeadBytes);
    head.writeUInt32LE(directFrameBytesMax + 1);
    expect(refusedField(() => receive([head, Buffer.from([1])]))).toBe("frame length");
    head.writeUInt32LE(0);
    expect(refusedField(() => receive([head, Buffer.from([1])]))).toBe("frame length");
  });

  it("rejects a frame with too many messages or log entries", () => {
    const full = Array.from({ length: frameMessagesMax }, () => heartbeat);
    expect(receive([frameOf(full)])).toHaveLength(frameMessagesMax);
    expect(refusedField(() => receive([frameOf([...full, heartbeat])]))).toBe("records");
    expect(receive([frameOf([append(appendEntriesMax)])])).toHaveLength(1);
    const tooMany = append(appendEntriesMax + 1);
    expect(refusedField(() => receive([frameOf([tooMany])]))).toBe("entries");
    expect(isDirectMessage(tooMany as Message, ends.from)).toBe(false);
  });

  it("rejects a log position that is not a safe integer", () => {
    const frame = frameOf([heartbeat]);
    const body = Buffer.from(frame.subarray(frameHeadBytes));
    body.fill(0xff, 2, 10);
    expect(refusedField(() => receive([sealed(body)]))).toBe("first");
    const last = { ...append(1), prevLogIndex: Number.MAX_SAFE_INTEGER } as DirectRecord;
    expect(refusedField(() => receive([frameOf([last])]))).toBe("log_index");
  });

  it("does not carry snapshots or messages relayed for a third member", () => {
    const transfer: Message = { kind: "transferLeader", from: 3, to: 2, term: 0 };
    expect(isDirectMessage(transfer, 1)).toBe(false);
    expect(isDirectMessage({ ...transfer, from: 1 }, 1)).toBe(true);
    const membership = { voters: [1], votersOutgoing: [], learners: [], learnersNext: [] };
    const snapshot = { logIndex: 1, term: 1, membership: { ...membership, autoLeave: false } };
    expect(isDirectMessage({ kind: "snapshot", from: 1, to: 2, term: 1, snapshot }, 1)).toBe(false);
  });
});
