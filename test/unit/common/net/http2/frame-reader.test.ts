import { describe, expect, it } from "vitest";

import {
  ConnectionError,
  FrameReader,
  frameType,
  FrameWriter,
} from "../../../../../src/common/net/http2/frames.js";
import { frameBytesMax } from "../../../../../src/common/net/http2/limits.js";
import { frame } from "../../../../support/net/http2/raw-client.js";

function framesIn(chunks: readonly Buffer[]): readonly unknown[] {
  const seen: unknown[] = [];
  const reader = new FrameReader(({ type, flags, streamId, bytes, start, end }) => {
    seen.push([type, flags, streamId, bytes.toString("hex", start, end)]);
  });
  for (const chunk of chunks) reader.read(chunk, 0);
  return seen;
}

describe("the frame reader", () => {
  const sent = Buffer.concat([
    frame(frameType.settings, 0, 0),
    frame(frameType.data, 1, 7, Buffer.from("some data")),
    frame(frameType.ping, 0, 0, Buffer.from("12345678")),
  ]);
  const whole = framesIn([sent]);

  it("returns the same frames wherever the input is split", () => {
    expect(whole).toHaveLength(3);
    expect(whole[1]).toEqual([0, 1, 7, Buffer.from("some data").toString("hex")]);
    for (let at = 1; at < sent.length; at += 1) {
      expect(framesIn([sent.subarray(0, at), sent.subarray(at)]), `cut at ${at}`).toEqual(whole);
    }
    expect(framesIn(Array.from(sent, (byte) => Buffer.from([byte])))).toEqual(whole);
  });

  it("rejects an oversized frame as soon as it has read the frame header", () => {
    const head = new FrameWriter(9).head(frameBytesMax + 1, frameType.data, 0, 1).done();
    expect(() => framesIn([head])).toThrow(ConnectionError);
    expect(() => framesIn([head.subarray(0, 4), head.subarray(4)])).toThrow(ConnectionError);
  });

  it("delivers no more frames after stop()", () => {
    const seen: number[] = [];
    const reader = new FrameReader(({ type }) => {
      seen.push(type);
      reader.stop();
    });
    reader.read(sent, 0);
    reader.read(sent, 0);
    expect(seen).toEqual([frameType.settings]);
  });
});
