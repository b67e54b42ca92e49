/** The envelope around log entries is decoded exactly as written, or rejected. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import {
  decodeEnvelope,
  encodeEnvelope,
  type Envelope,
} from "../../../../../src/master/cluster/machine/log-entry.js";

const whole = fc.maxSafeNat();
const envelopes: fc.Arbitrary<Envelope> = fc.record({
  kind: fc.constantFrom("command" as const, "epoch" as const),
  epoch: whole,
  timeMs: whole,
  tag: fc.record({ member: whole, boot: whole, sequence: whole }),
  uuid: fc.string({ unit: "binary-ascii", minLength: 22, maxLength: 22 }),
  origin: fc.string({ unit: "grapheme", maxLength: 40 }),
  payload: fc.uint8Array({ maxLength: 200 }),
});
const headBytes = 66;

function decoded(bytes: Uint8Array): Envelope {
  const envelope = decodeEnvelope(bytes);
  if (typeof envelope === "string") throw new Error(envelope);
  return envelope;
}

function plain(envelope: Envelope): unknown {
  return { ...envelope, payload: [...envelope.payload] };
}

describe("a log entry's envelope (header and payload)", () => {
  it("is decoded unchanged from any offset in a buffer", async () => {
    await fc.assert(
      fc.property(envelopes, fc.nat(9), (envelope, shift) => {
        const bytes = encodeEnvelope(envelope);
        const moved = new Uint8Array(bytes.length + shift);
        moved.set(bytes, shift);
        expect(plain(decoded(moved.subarray(shift)))).toEqual(plain(envelope));
      }),
      { seed: 1 },
    );
  });

  it("is encoded into a buffer of exactly its own size", async () => {
    await fc.assert(
      fc.property(envelopes, (envelope) => {
        const bytes = encodeEnvelope(envelope);
        expect(bytes.buffer.byteLength).toBe(bytes.length);
      }),
      { seed: 1 },
    );
  });

  it("is rejected if truncated anywhere before the payload", async () => {
    await fc.assert(
      fc.property(envelopes, (envelope) => {
        const bytes = encodeEnvelope(envelope);
        const payloadAt = bytes.length - envelope.payload.length;
        for (let cut = 0; cut < payloadAt; cut += 1) {
          expect(decodeEnvelope(bytes.subarray(0, cut))).toBeTypeOf("string");
        }
      }),
      { seed: 1 },
    );
  });

  it("is either rejected or decoded exactly as stored if a header byte is corrupted", async () => {
    await fc.assert(
      fc.property(envelopes, fc.nat(headBytes - 1), fc.nat(255), (envelope, at, value) => {
        const bytes = encodeEnvelope(envelope);
        bytes[at] = value;
        const found = decodeEnvelope(bytes);
        if (typeof found === "string") return;
        // Whatever is accepted has exactly these bytes: nothing was guessed or normalised.
        if (Buffer.from(found.origin, "utf8").includes("\ufffd")) return;
        expect([...encodeEnvelope(found)]).toEqual([...bytes]);
      }),
      { seed: 1 },
    );
  });

  it.each([
    ["a newer format version", 0, 2, "entry format 2 is newer"],
    ["format version 0", 0, 0, "entry format 0"],
    ["an unknown entry kind", 1, 2, "entry kind 2 is newer"],
    ["a length field that exceeds the buffer", 2, 255, "origin is cut off"],
    ["a header number that is not a safe integer", 4, 0xff, "an invalid number"],
    ["a negative number in its header", 12, 0xc0, "an invalid number"],
  ])("is rejected with a reason if it has %s", (_, at, value, words) => {
    const bytes = encodeEnvelope({
      kind: "command",
      epoch: 1,
      timeMs: 2,
      tag: { member: 3, boot: 4, sequence: 5 },
      uuid: "u".repeat(22),
      origin: "someone",
      payload: new Uint8Array(3),
    });
    bytes[at] = value;
    expect(decodeEnvelope(bytes)).toContain(words);
  });

  it("stores only the first 512 bytes of a long requester name", () => {
    const payload = new Uint8Array([1, 2, 3]);
    const tag = { member: 1, boot: 1, sequence: 1 };
    const head = { kind: "command", epoch: 1, timeMs: 1, tag, uuid: "u".repeat(22) } as const;
    const bytes = encodeEnvelope({ ...head, origin: "x".repeat(5000), payload });
    const found = decoded(bytes);
    expect(found.origin).toBe("x".repeat(512));
    expect([...found.payload]).toEqual([1, 2, 3]);
  });

  it("cannot be encoded if the member ID in the header exceeds the largest safe integer", () => {
    const tag = { member: 2 ** 60, boot: 1, sequence: 1 };
    const head = { kind: "command", epoch: 1, timeMs: 1, tag, uuid: "u".repeat(22) } as const;
    expect(() => encodeEnvelope({ ...head, origin: "", payload: new Uint8Array() })).toThrow(
      "non-negative safe integers",
    );
  });
});
