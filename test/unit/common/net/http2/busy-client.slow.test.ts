/**
 * Tests busy, well-behaved clients on in-memory connections: cancelled calls, many or large
 * answers, and one stalled reader. No other call on the connection may suffer from it.
 */
import { Duplex } from "node:stream";

import { beforeEach, describe, expect, it } from "vitest";

import {
  errorCode,
  frameFlag,
  FrameReader,
  frameType,
  pingFrame,
  resetFrame,
  settingId,
  settingsFrame,
  windowUpdateFrame,
} from "../../../../../src/common/net/http2/frames.js";
import * as limits from "../../../../../src/common/net/http2/limits.js";
import { EchoServer } from "../../../../support/net/http2/echo-server.js";
import {
  frame,
  preface,
  requestFrame,
  type ReceivedFrame,
} from "../../../../support/net/http2/raw-client.js";

const MiB = 1024 * 1024;
const streamsCountMax = 1000;
const silent = [":path", "/silent"] as const;
const ping = pingFrame(Buffer.alloc(8), false);

let server: EchoServer;

beforeEach(() => {
  const bytes = { streamWindowBytes: 4 * MiB, heldBytesMax: 16 * MiB, unsentBytesMax: 16 * MiB };
  server = new EchoServer({ streamsCountMax, ...bytes });
});

/** A client whose frames arrive within one iteration. It reads incoming data or lets it pile up. */
class MemoryClient {
  readonly frames: ReceivedFrame[] = [];
  readonly socket: Duplex;

  constructor(settings: readonly (readonly [number, number])[] = [], reads = true) {
    const reader = new FrameReader(({ type, flags, streamId, bytes, start, end }) => {
      this.frames.push({ type, flags, streamId, payload: Buffer.from(bytes.subarray(start, end)) });
    });
    this.socket = new Duplex({
      read: () => undefined,
      write: (chunk: Buffer, _encoding, done) => {
        reader.read(chunk, 0);
        if (reads) done();
      },
    });
    server.http2.accept(this.socket);
    this.socket.push(Buffer.concat([preface, settingsFrame(settings)]));
  }

  async send(...sent: readonly Buffer[]): Promise<void> {
    this.socket.push(Buffer.concat(sent));
    for (let turns = 0; turns < 3; turns += 1) {
      await new Promise((resolve) => {
        setImmediate(resolve);
      });
    }
  }

  /** Streams of which the whole answer came. */
  get answeredCount(): number {
    return this.frames.filter(
      ({ type, flags }) => type === frameType.headers && (flags & frameFlag.endStream) !== 0,
    ).length;
  }

  resetCodeOf(streamId: number): number | undefined {
    const reset = this.frames.find(
      (one) => one.type === frameType.reset && one.streamId === streamId,
    );
    return reset?.payload.readUInt32BE(0);
  }
}

/** Calls from stream `first` on that are given up at once. */
function givenUp(first: number, count: number): Buffer {
  const calls = Array.from({ length: count }, (_, n) => {
    const id = first + 2 * n;
    return Buffer.concat([requestFrame(id, true, [], silent), resetFrame(id, errorCode.cancel)]);
  });
  return Buffer.concat(calls);
}

describe("a client that cancels many calls", () => {
  it.each([
    ["10,000 calls in 30 s", 30, 334],
    ["9000 calls at once", 1, 9000],
    ["2000 calls per second for 10 s", 10, 2000],
  ])("is not disconnected for cancelling %s", async (_name, seconds, perSecond) => {
    const client = new MemoryClient();
    await client.send(requestFrame(1, true, [], silent));
    let id = 3;
    for (let second = 0; second < seconds; second += 1) {
      await client.send(givenUp(id, perSecond), requestFrame(id + 2 * perSecond, true));
      id += 2 * perSecond + 2;
      server.clock.advanceSync(limits.sweepMs);
    }
    expect(server.failures).toEqual([]);
    expect(client.answeredCount).toBe(seconds);
    // Only the watch is left, and nothing of the calls that were given up.
    expect(server.openStreamsCount).toBe(1);
  });

  it("is disconnected if it exceeds the rate limit for RST_STREAM frames", async () => {
    const client = new MemoryClient();
    const { burst } = limits.frameAllowances.reset;
    await client.send(givenUp(1, burst + 1));
    expect(String(server.failures[0])).toContain(`too many RST_STREAM frames: ${String(burst)} at`);
    expect(server.openStreamsCount).toBe(0);
  });
});

describe("a client that gets large answers", () => {
  const body = Buffer.alloc(limits.frameBytesMax);

  function echoOf(id: number, framesCount: number): Buffer {
    const parts = Array.from({ length: framesCount }, (_, n) =>
      frame(frameType.data, n === framesCount - 1 ? frameFlag.endStream : 0, id, body),
    );
    return Buffer.concat([requestFrame(id, false), ...parts]);
  }

  it("may send window updates for every DATA frame without being disconnected", async () => {
    const windowBytes = 32 * MiB;
    const client = new MemoryClient([[settingId.initialWindowBytes, windowBytes]]);
    await client.send(windowUpdateFrame(0, windowBytes));
    const framesCount = 4;
    const update = windowUpdateFrame(0, body.length / 2);
    const updates = Buffer.concat(
      Array.from({ length: framesCount * limits.windowUpdatesPerDataFrame }, () => update),
    );
    const { burst } = limits.frameAllowances.windowUpdate;
    const callsCount = 10 * Math.ceil(burst / 100);
    for (let n = 0; n < callsCount; n += 10) {
      const ids = Array.from({ length: 10 }, (_, at) => 2 * (n + at) + 1);
      await client.send(...ids.flatMap((id) => [echoOf(id, framesCount), updates]));
    }
    expect(server.failures).toEqual([]);
    expect(client.answeredCount).toBe(callsCount);
  });

  it("may send a ping while a large response is still unsent", async () => {
    const settings = [
      [settingId.initialWindowBytes, 16 * MiB],
      [settingId.frameBytesMax, 8 * MiB],
    ] as const;
    const slow = new MemoryClient(settings, false);
    await slow.send(windowUpdateFrame(0, 16 * MiB));
    await slow.send(echoOf(1, (2 * limits.controlUnsentBytesMax) / body.length));
    await slow.send(ping);
    expect(server.failures).toEqual([]);
  });
});

describe("a client that stops reading one response", () => {
  it("loses only the stream of that response", async () => {
    const client = new MemoryClient([[settingId.initialWindowBytes, 0]]);
    await client.send(requestFrame(1, true, [], silent), requestFrame(3, true));
    for (let ms = 0; ms <= limits.responseUnreadMsMax; ms += limits.sweepMs) {
      await client.send(pingFrame(Buffer.alloc(8), true));
      server.clock.advanceSync(limits.sweepMs);
    }
    await client.send(requestFrame(5, true, [], silent));
    expect(client.resetCodeOf(3)).toBe(errorCode.enhanceYourCalm);
    expect(client.resetCodeOf(1)).toBeUndefined();
    expect(server.failures).toEqual([]);
    expect(server.openStreamsCount).toBe(2);
  });
});

describe("a client that exceeds the limit of concurrent streams", () => {
  it("gets only REFUSED_STREAM for the extra calls, even if it sends their bodies", async () => {
    const client = new MemoryClient();
    const count = 2 * streamsCountMax;
    const ids = Array.from({ length: count }, (_, n) => 2 * n + 1);
    const data = Buffer.from("body");
    await client.send(...ids.map((id) => requestFrame(id, false)));
    await client.send(...ids.map((id) => frame(frameType.data, frameFlag.endStream, id, data)));
    const resets = client.frames.filter(({ type }) => type === frameType.reset);
    expect(new Set(resets.map(({ payload }) => payload.readUInt32BE(0)))).toEqual(
      new Set([errorCode.refusedStream]),
    );
    expect(resets).toHaveLength(streamsCountMax);
    expect(client.answeredCount).toBe(streamsCountMax);
  });
});
