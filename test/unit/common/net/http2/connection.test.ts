/** Frames in any order and state: whatever a client sends, it ends its own connection at most. */
import { Duplex } from "node:stream";

import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import {
  ConnectionError,
  errorCode,
  frameFlag,
  frameType,
  settingId,
  settingsFrame,
  windowUpdateFrame,
} from "../../../../../src/common/net/http2/frames.js";
import { encodeHeaders } from "../../../../../src/common/net/http2/hpack.js";
import { streamIdMax, sweepMs } from "../../../../../src/common/net/http2/limits.js";
import { EchoServer, testLimits } from "../../../../support/net/http2/echo-server.js";
import {
  RawClient,
  frame,
  preface,
  requestFrame,
  requestHeaders,
} from "../../../../support/net/http2/raw-client.js";

let server: EchoServer;
let client: RawClient;

beforeEach(async () => {
  server = new EchoServer();
  client = RawClient.withPreface(await server.listen());
});

afterEach(async () => {
  client.close();
  await server.close();
});

const turn = (): Promise<void> =>
  new Promise((resolve) => {
    setImmediate(resolve);
  });

describe("an HTTP/2 connection", () => {
  it("never fails with an internal error, whatever it receives", async () => {
    const block = encodeHeaders(requestHeaders);
    const payload = fc.oneof(
      fc.constant(block),
      fc.uint8Array({ maxLength: 12 }).map((bytes) => Buffer.from(bytes)),
      fc.constantFrom(0, 4, 5, 6, 8).map((length) => Buffer.alloc(length, 1)),
    );
    const flags = fc.oneof(fc.constantFrom(0, 1, 4, 5, 8, 0x2d), fc.nat(255));
    const streamId = fc.constantFrom(0, 1, 3, 3, 5, 7, 9, 2);
    const any = fc.tuple(fc.nat(10), flags, streamId, payload).map((all) => frame(...all));
    // Without some that mean something, most connections would end at their second frame.
    const good = fc.oneof(
      fc.nat(20).map((n) => requestFrame(2 * n + 1, n % 2 === 0)),
      fc.nat(20).map((n) => frame(frameType.data, n % 2, 2 * n + 1, Buffer.from("data"))),
      fc.nat(100).map((bytes) => settingsFrame([[settingId.initialWindowBytes, bytes]])),
    );
    const frames = fc.array(fc.oneof({ weight: 6, arbitrary: good }, any), { maxLength: 40 });
    const ends = new Set<string>();
    await fc.assert(
      fc.property(frames, fc.integer({ min: 1, max: 200 }), async (sent, pieceBytes) => {
        server.failures.length = 0;
        const socket = new Duplex({
          read: () => undefined,
          write: (_chunk, _encoding, done) => {
            done();
          },
        });
        server.http2.accept(socket);
        const bytes = Buffer.concat([preface, settingsFrame([]), ...sent]);
        for (let at = 0; at < bytes.length; at += pieceBytes) {
          socket.push(bytes.subarray(at, at + pieceBytes));
        }
        await turn();
        await turn();
        const [failure] = server.failures;
        ends.add(failure instanceof Error ? failure.message : "none");
        expect(failure === undefined || failure instanceof ConnectionError).toBe(true);
        socket.destroy();
        await turn();
        expect(server.openStreamsCount).toBe(0);
      }),
      { seed: 9113, numRuns: 400 },
    );
    // The run had good coverage: many kinds of endings, and connections that stayed open.
    expect(ends.size).toBeGreaterThan(8);
    expect(ends.has("none")).toBe(true);
    client.send(requestFrame(1, true));
    expect(await client.body(1)).toBe("/echo");
  });

  it("sends response data only as fast as the flow-control windows allow", async () => {
    const body = Buffer.from(Array.from({ length: 100 }, (_, n) => n));
    client.send(settingsFrame([[settingId.initialWindowBytes, 10]]));
    client.send(requestFrame(1, false), frame(frameType.data, frameFlag.endStream, 1, body));
    const sizes = (): readonly number[] =>
      client.frames.filter(({ type }) => type === frameType.data).map((one) => one.payload.length);
    await client.waitForFrame(({ type }) => type === frameType.data);
    expect(sizes()).toEqual([10]);
    // A smaller window revokes credit: 3 are owed before more may be sent.
    client.send(settingsFrame([[settingId.initialWindowBytes, 7]]), windowUpdateFrame(1, 5));
    await client.waitForFrame(({ payload }) => payload.length === 2);
    client.send(windowUpdateFrame(1, 1000));
    expect(await client.body(1)).toBe(body.toString("latin1"));
    expect(sizes()).toEqual([10, 2, 88]);
  });

  it("interleaves the DATA frames of two large responses", async () => {
    const body = Buffer.alloc(60_000, 1);
    client.send(windowUpdateFrame(0, 1_000_000));
    for (const id of [1, 3]) {
      client.send(settingsFrame([[settingId.initialWindowBytes, 0]]), requestFrame(id, false));
      for (let at = 0; at < body.length; at += 15_000) {
        const isLast = at + 15_000 >= body.length;
        client.send(frame(frameType.data, isLast ? 1 : 0, id, body.subarray(at, at + 15_000)));
      }
    }
    client.send(settingsFrame([[settingId.initialWindowBytes, 100_000]]));
    for (const id of [1, 3]) expect(await client.body(id)).toHaveLength(body.length);
    const order = client.frames
      .filter(({ type }) => type === frameType.data)
      .map((f) => f.streamId);
    expect(order.slice(0, 4)).toEqual([1, 3, 1, 3]);
  });

  it("sends GOAWAY after the maximum idle time", async () => {
    const brief = new EchoServer({ idleMsMax: 3000 });
    const idle = RawClient.withPreface(await brief.listen());
    await brief.untilRead(idle.socket);
    brief.clock.advanceSync(2000);
    idle.send(requestFrame(1, true));
    expect(await idle.body(1)).toBe("/echo");
    brief.clock.advanceSync(3000);
    expect(await idle.goAwayCode()).toBe(errorCode.none);
    await brief.close();
  });

  describe.each([
    ["server shutdown", {}, 0],
    ["reaching its maximum age", { ageMsMax: 3000 }, 4000],
    ["reaching its idle timeout", { idleMsMax: 3000 }, 3000],
  ])("on %s", (_name, limits, waitMs) => {
    beforeEach(async () => {
      client.close();
      await server.close();
      server = new EchoServer(limits);
      client = RawClient.withPreface(await server.listen());
      await server.untilRead(client.socket);
      if (waitMs === 0) server.http2.drain(10_000);
      else server.clock.advanceSync(waitMs);
      await client.waitForFrame(({ type }) => type === frameType.goAway);
    });

    it("closes after it has served the requests in progress", async () => {
      expect(client.goAwayStreamIds).toEqual([streamIdMax]);
      client.send(requestFrame(1, true), requestFrame(3, false), client.pong());
      expect(await client.body(1)).toBe("/echo");
      await client.waitForFrame(() => client.goAwayStreamIds.length === 2);
      expect(client.goAwayStreamIds).toEqual([streamIdMax, 3]);
      // The client knows that this request is not served, and can repeat it elsewhere.
      client.send(requestFrame(5, true), frame(frameType.data, 1, 3, Buffer.from("finished")));
      expect(await client.body(3)).toBe("finished");
      await client.waitForFrame(() => false);
      expect(client.isClosed).toBe(true);
      expect(client.frames.some(({ streamId }) => streamId === 5)).toBe(false);
      expect(server.failures).toEqual([]);
    });

    it("closes once an idle client acknowledges the ping after GOAWAY", async () => {
      client.send(client.pong());
      await client.waitForFrame(() => false);
      expect(client.goAwayStreamIds).toEqual([streamIdMax, 0]);
    });

    it("eventually closes if the client ignores the ping after GOAWAY", async () => {
      server.clock.advanceSync(testLimits.keepaliveTimeoutMs + sweepMs);
      await client.waitForFrame(() => false);
      expect(client.goAwayStreamIds).toEqual([streamIdMax, 0]);
    });
  });

  it("serves the first request of a client that connects while the server stops", async () => {
    server.http2.drain(10_000);
    const late = RawClient.withPreface(server.port);
    late.send(requestFrame(1, true));
    expect(await late.body(1)).toBe("/echo");
    late.send(late.pong());
    await late.waitForFrame(() => false);
    expect(late.goAwayStreamIds).toEqual([streamIdMax, 1]);
  });

  it("sends GOAWAY with the last accepted stream ID when shutdown times out", async () => {
    client.send(requestFrame(1, true, [], [":path", "/silent"]));
    await server.untilRead(client.socket);
    server.http2.drain(500);
    server.clock.advanceSync(500);
    await client.waitForFrame(() => false);
    expect(client.goAwayStreamIds).toEqual([streamIdMax, 1]);
  });
});
