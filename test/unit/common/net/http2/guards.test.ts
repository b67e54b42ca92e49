/**
 * Tests clients that misuse the protocol, each against a separate server on loopback. The
 * connection or stream ends with the right error, and another client is served meanwhile.
 */
import { Duplex } from "node:stream";

import { afterEach, beforeEach, describe, expect, it } from "vitest";

import {
  errorCode,
  frameFlag,
  frameType,
  FrameWriter,
  pingFrame,
  resetFrame,
  settingId,
  settingsFrame,
  windowUpdateFrame,
} from "../../../../../src/common/net/http2/frames.js";
import { encodeHeaders } from "../../../../../src/common/net/http2/hpack.js";
import * as limits from "../../../../../src/common/net/http2/limits.js";
import { EchoServer, testLimits } from "../../../../support/net/http2/echo-server.js";
import {
  RawClient,
  frame,
  preface,
  requestFrame,
  requestHeaders,
} from "../../../../support/net/http2/raw-client.js";

let server: EchoServer;
let clients: RawClient[];

beforeEach(async () => {
  server = new EchoServer();
  clients = [];
  await server.listen();
});

afterEach(async () => {
  for (const client of clients) client.close();
  await server.close();
});

function greeted(settings: readonly (readonly [number, number])[] = []): RawClient {
  const client = RawClient.withPreface(server.port, settings);
  clients.push(client);
  return client;
}

/** Another client gets its answer. */
async function othersAreServed(): Promise<void> {
  const other = greeted();
  other.send(requestFrame(1, true));
  expect(await other.body(1)).toBe("/echo");
}

function times(count: number, make: (n: number) => Buffer): Buffer {
  return Buffer.concat(Array.from({ length: count }, (_, n) => make(n)));
}

const nothing = Buffer.alloc(0);
const ping = pingFrame(Buffer.alloc(8), false);
const { burst: pings } = limits.frameAllowances.ping;
const { burst: settings } = limits.frameAllowances.settings;
const { burst: resets } = limits.frameAllowances.reset;
const { burst: windowUpdates } = limits.frameAllowances.windowUpdate;
const { burst: emptyFrames } = limits.frameAllowances.emptyData;
const { burst: others } = limits.frameAllowances.other;
const block = encodeHeaders(requestHeaders);

/** [limited resource, frames up to the limit, a frame beyond it, error code] */
const floods: readonly (readonly [string, () => Buffer, Buffer, number])[] = [
  ["PING frames", () => times(pings, () => ping), ping, errorCode.enhanceYourCalm],
  [
    "SETTINGS frames",
    // The first ones were its greeting.
    () => times(settings - 1, () => settingsFrame([])),
    settingsFrame([]),
    errorCode.enhanceYourCalm,
  ],
  [
    "RST_STREAM frames",
    () =>
      times(resets, (n) =>
        Buffer.concat([requestFrame(2 * n + 1, false), resetFrame(2 * n + 1, errorCode.cancel)]),
      ),
    Buffer.concat([
      requestFrame(2 * resets + 1, false),
      resetFrame(2 * resets + 1, errorCode.cancel),
    ]),
    errorCode.enhanceYourCalm,
  ],
  [
    "WINDOW_UPDATE frames",
    () => times(windowUpdates, () => windowUpdateFrame(0, 1)),
    windowUpdateFrame(0, 1),
    errorCode.enhanceYourCalm,
  ],
  [
    "empty DATA frames",
    () => Buffer.concat([requestFrame(1, false), times(emptyFrames, () => frame(0, 0, 1))]),
    frame(frameType.data, 0, 1),
    errorCode.enhanceYourCalm,
  ],
  [
    "PRIORITY frames",
    () => times(others, () => frame(frameType.priority, 0, 1, Buffer.alloc(5))),
    frame(frameType.priority, 0, 1, Buffer.alloc(5)),
    errorCode.enhanceYourCalm,
  ],
  [
    "frames of unknown types",
    () => times(others, () => frame(0xfa, 0, 0)),
    frame(0xfa, 0, 0),
    errorCode.enhanceYourCalm,
  ],
  [
    "CONTINUATION frames",
    () =>
      Buffer.concat([
        frame(frameType.headers, 0, 1, block),
        times(limits.continuationsCountMax - 1, () => frame(frameType.continuation, 0, 1)),
      ]),
    frame(frameType.continuation, 0, 1),
    errorCode.enhanceYourCalm,
  ],
  [
    "the size of a header block",
    () =>
      Buffer.concat([
        frame(frameType.headers, 0, 1, Buffer.alloc(limits.frameBytesMax)),
        times(3, () => frame(frameType.continuation, 0, 1, Buffer.alloc(limits.frameBytesMax))),
      ]),
    frame(frameType.continuation, 0, 1, Buffer.alloc(1)),
    errorCode.enhanceYourCalm,
  ],
  [
    "the total of WINDOW_UPDATE increments",
    () => windowUpdateFrame(0, limits.windowBytesMax - limits.windowBytesDefault),
    windowUpdateFrame(0, 1),
    errorCode.flowControl,
  ],
  [
    "the size of the HPACK table",
    // A new size of 4096 bytes is allowed, one more is not.
    () => frame(frameType.headers, 5, 1, Buffer.concat([Buffer.from([0x3f, 0xe1, 0x1f]), block])),
    frame(frameType.headers, 5, 3, Buffer.concat([Buffer.from([0x3f, 0xe2, 0x1f]), block])),
    errorCode.compression,
  ],
  [
    "the size of a frame",
    () => nothing,
    new FrameWriter(9).head(limits.frameBytesMax + 1, frameType.data, 0, 1).done(),
    errorCode.frameSize,
  ],
];

describe.each(floods)("the server's limit on %s", (_name, allowed, tooMuch, code) => {
  it("disconnects a client only when it exceeds the limit", async () => {
    const client = greeted();
    client.send(allowed());
    await server.untilRead(client.socket);
    expect(server.failures).toEqual([]);
    client.send(tooMuch);
    expect(await client.goAwayCode()).toBe(code);
    await othersAreServed();
    expect(server.failures).toHaveLength(1);
  });
});

describe("a slow client", () => {
  it("is disconnected if it does not send its initial SETTINGS in time", async () => {
    const client = new RawClient(server.port);
    clients.push(client);
    client.send(preface);
    await server.untilRead(client.socket);
    server.clock.advanceSync(limits.greetingMsMax);
    await othersAreServed();
    expect(client.isClosed).toBe(false);
    server.clock.advanceSync(limits.sweepMs);
    expect(await client.goAwayCode()).toBe(errorCode.enhanceYourCalm);
  });

  it("is disconnected if it does not finish the headers of a request in time", async () => {
    const client = greeted();
    client.send(frame(frameType.headers, frameFlag.none, 1, block));
    await server.untilRead(client.socket);
    server.clock.advanceSync(limits.headerBlockMsMax);
    await othersAreServed();
    expect(server.failures).toEqual([]);
    server.clock.advanceSync(limits.sweepMs);
    expect(await client.goAwayCode()).toBe(errorCode.enhanceYourCalm);
  });

  it("loses only the affected stream if it does not send a request body in time", async () => {
    const client = greeted();
    client.send(requestFrame(1, false));
    await server.untilRead(client.socket);
    for (let ms = 0; ms <= limits.requestMsMax; ms += limits.sweepMs) {
      // Its answers to the pings that it receives.
      client.send(pingFrame(Buffer.alloc(8), true));
      await server.untilRead(client.socket);
      server.clock.advanceSync(limits.sweepMs);
    }
    expect(await client.resetCode(1)).toBe(errorCode.cancel);
    client.send(requestFrame(3, true));
    expect(await client.body(3)).toBe("/echo");
  });

  it("loses only the affected stream if it does not read a response in time", async () => {
    const client = greeted([[settingId.initialWindowBytes, 0]]);
    client.send(requestFrame(1, true));
    await client.waitForFrame(({ type }) => type === frameType.headers);
    for (let ms = 0; ms <= limits.responseUnreadMsMax; ms += limits.sweepMs) {
      client.send(pingFrame(Buffer.alloc(8), true));
      await server.untilRead(client.socket);
      expect(server.openStreamsCount).toBe(1);
      server.clock.advanceSync(limits.sweepMs);
    }
    expect(await client.resetCode(1)).toBe(errorCode.enhanceYourCalm);
    expect(server.openStreamsCount).toBe(0);
    client.send(windowUpdateFrame(0, 100), requestFrame(3, true), windowUpdateFrame(3, 100));
    expect(await client.body(3)).toBe("/echo");
  });

  it("is disconnected if it does not answer a keepalive ping in time", async () => {
    const client = greeted();
    await server.untilRead(client.socket);
    server.clock.advanceSync(testLimits.keepaliveIntervalMs);
    await client.waitForFrame(({ type }) => type === frameType.ping);
    await othersAreServed();
    server.clock.advanceSync(testLimits.keepaliveTimeoutMs);
    await client.waitForFrame(() => false);
    expect(client.isClosed).toBe(true);
  });
});

describe("a client that overloads the server", () => {
  it("gets REFUSED_STREAM for streams above the limit", async () => {
    const client = greeted();
    const { streamsCountMax } = testLimits;
    client.send(times(streamsCountMax + 1, (n) => requestFrame(2 * n + 1, false)));
    expect(await client.resetCode(2 * streamsCountMax + 1)).toBe(errorCode.refusedStream);
    client.send(frame(frameType.data, frameFlag.endStream, 1, Buffer.from("first")));
    expect(await client.body(1)).toBe("first");
    client.send(requestFrame(2 * streamsCountMax + 3, true));
    expect(await client.body(2 * streamsCountMax + 3)).toBe("/echo");
  });

  it("gets RST_STREAM if a small header block decodes to a huge header list", async () => {
    const client = greeted();
    const value = Buffer.from("x".repeat(3000));
    // A field that is remembered, and then named by one byte a time.
    const field = Buffer.concat([Buffer.from([0x40, 1, 0x61, 0x7f, 0xb9, 0x16]), value]);
    const many = Buffer.concat([block, field, Buffer.alloc(1000, 0xbe)]);
    client.send(frame(frameType.headers, 5, 1, many));
    expect(await client.resetCode(1)).toBe(errorCode.enhanceYourCalm);
    client.send(requestFrame(3, true));
    expect(await client.body(3)).toBe("/echo");
  });

  it("gets RST_STREAM only for the stream whose body exceeds the memory limit", async () => {
    const client = greeted([[settingId.initialWindowBytes, testLimits.heldBytesMax]]);
    client.send(windowUpdateFrame(0, testLimits.heldBytesMax));
    const data = Buffer.alloc(limits.frameBytesMax);
    const framesCount = testLimits.heldBytesMax / data.length / 4;
    for (let n = 0; n < 4; n += 1) {
      client.send(requestFrame(2 * n + 1, false));
      client.send(times(framesCount, () => frame(frameType.data, 0, 2 * n + 1, data)));
    }
    client.send(requestFrame(9, false), frame(frameType.data, 0, 9, Buffer.from("more")));
    expect(await client.resetCode(9)).toBe(errorCode.enhanceYourCalm);
    client.send(frame(frameType.data, frameFlag.endStream, 1));
    expect(await client.body(1)).toHaveLength(testLimits.heldBytesMax / 4);
    client.send(requestFrame(11, false), frame(frameType.data, 1, 11, Buffer.from("again")));
    expect(await client.body(11)).toBe("again");
  });

  it("gets RST_STREAM if it exceeds the flow-control window of a stream", async () => {
    const client = greeted();
    const data = Buffer.alloc(limits.frameBytesMax);
    client.send(requestFrame(1, false));
    client.send(
      times(testLimits.streamWindowBytes / data.length, () => frame(frameType.data, 0, 1, data)),
    );
    client.send(frame(frameType.data, 0, 1, Buffer.alloc(1)));
    expect(await client.resetCode(1)).toBe(errorCode.flowControl);
    await othersAreServed();
  });

  it("is disconnected if it keeps sending requests without reading answers", async () => {
    const client = greeted([[settingId.initialWindowBytes, 0]]);
    const data = Buffer.alloc(limits.frameBytesMax);
    const answersCount = testLimits.unsentBytesMax / data.length;
    for (let n = 0; n <= answersCount; n += 1) {
      client.send(requestFrame(2 * n + 1, false), frame(frameType.data, 1, 2 * n + 1, data));
    }
    expect(await client.goAwayCode()).toBe(errorCode.enhanceYourCalm);
    expect(server.openStreamsCount).toBe(0);
    await othersAreServed();
  });

  it("is disconnected if it sends pings and never reads the replies", async () => {
    // A connection that takes nothing, as one does whose buffers are full.
    const patient = new EchoServer({ idleMsMax: Infinity, ageMsMax: Infinity });
    const deaf = new Duplex({ read: () => undefined, write: () => undefined });
    patient.http2.accept(deaf);
    deaf.push(Buffer.concat([preface, settingsFrame([])]));
    const { perSecond } = limits.frameAllowances.ping;
    const roundsMax = (2 * limits.controlUnsentBytesMax) / (perSecond * ping.length);
    let rounds = 0;
    for (; patient.failures.length === 0 && rounds < roundsMax; rounds += 1) {
      deaf.push(times(perSecond, () => ping));
      await new Promise((resolve) => {
        setImmediate(resolve);
      });
      patient.clock.advanceSync(limits.sweepMs);
    }
    expect(String(patient.failures[0])).toContain("does not read");
    expect(deaf.writableLength).toBeLessThan(2 * limits.controlUnsentBytesMax);
    deaf.destroy();
  });
});

describe("a client that measures the round-trip time", () => {
  it("may send a ping with every request without reaching the ping limit", async () => {
    const client = greeted();
    const roundsCount = 30;
    for (let round = 0; round < roundsCount; round += 1) {
      const ids = Array.from({ length: 100 }, (_, n) => 200 * round + 2 * n + 1);
      // One each for its stream, for the connection, and for the delay, as old clients do.
      client.send(
        ...ids.map((id) =>
          Buffer.concat([
            requestFrame(id, true),
            windowUpdateFrame(0, 5),
            windowUpdateFrame(id, 5),
            ping,
          ]),
        ),
      );
      expect(await client.body(200 * round + 199)).toBe("/echo");
    }
    expect(100 * roundsCount).toBeGreaterThan(2 * pings);
    expect(server.failures).toEqual([]);
  });
});
