/** Tests the merging of identical calls that arrive in one TCP chunk. */
import type { ServerUnaryCall, sendUnaryData } from "@grpc/grpc-js";
import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, expect, it } from "vitest";

import type { ServedCall } from "../../../../../src/common/net/grpc/equal-calls.js";
import {
  sharedDeadlineMs,
  sharedRequestBytesMax,
} from "../../../../../src/common/net/grpc/limits.js";
import { frameFlag, frameType, resetFrame } from "../../../../../src/common/net/http2/frames.js";
import { windowUpdateFrame } from "../../../../../src/common/net/http2/frames.js";
import type { Header } from "../../../../../src/common/net/http2/hpack.js";
import { settingId } from "../../../../../src/common/net/http2/frames.js";
import { TestService } from "../../../../support/net/grpc/test-service.js";
import { RawClient, frame, requestFrame } from "../../../../support/net/http2/raw-client.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

interface Served {
  readonly call: ServerUnaryCall<Buffer, Buffer>;
  readonly respond: sendUnaryData<Buffer>;
}

let service: TestService;
let clock: VirtualClock;
let client: RawClient;
/** The calls of the handler, whose answers the test triggers. */
let served: Served[];
/** The last stream that only asks for an answer. */
let settlingId: number;

beforeEach(async () => {
  clock = new VirtualClock();
  service = new TestService("native", clock);
  served = [];
  settlingId = 99;
  service.handlers.sharedUnary = (call, respond) => {
    served.push({ call, respond });
  };
  await service.start();
  client = RawClient.withPreface(service.port);
});

afterEach(async () => {
  client.close();
  await service.stop();
});

function body(text: string): Buffer {
  const bytes = Buffer.from(text);
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(bytes.length, 1);
  return Buffer.concat([prefix, bytes]);
}

function call(
  streamId: number,
  text: string,
  headers: readonly Header[] = [],
  name = "Alike",
): Buffer {
  const path: Header = [":path", `/test.Bytes/${name}`];
  const all: readonly Header[] = [["content-type", "application/grpc"], ...headers];
  const data = frame(frameType.data, frameFlag.endStream, streamId, body(text));
  return Buffer.concat([requestFrame(streamId, false, all, path), data]);
}

/** Waits until the server has handled everything that was sent. */
async function settled(): Promise<void> {
  const streamId = (settlingId += 2);
  client.send(call(streamId, "", [], "One"));
  await client.body(streamId);
}

async function codeOf(streamId: number): Promise<string | undefined> {
  const end = await client.waitForFrame(
    (seen) =>
      seen.type === frameType.headers &&
      seen.streamId === streamId &&
      (seen.flags & frameFlag.endStream) !== 0,
  );
  return client.decodeHeaders(end?.payload ?? Buffer.alloc(0))["grpc-status"];
}

it("the gRPC server handles identical concurrent calls only once", async () => {
  client.send(call(1, "a"), call(3, "a"), call(5, "a"));
  await settled();
  expect(served).toHaveLength(1);
  expect((served[0]?.call as unknown as ServedCall).callsCount).toBe(3);
  served[0]?.respond(null, Buffer.from("answer"));
  for (const id of [1, 3, 5]) expect(await client.body(id)).toBe(body("answer").toString());
});

it("the gRPC server does not deduplicate calls that arrive at different times", async () => {
  client.send(call(1, "a"));
  await settled();
  settlingId += 2;
  client.send(call(settlingId, "a"));
  await settled();
  expect(served).toHaveLength(2);
});

it.each<readonly [string, Buffer]>([
  ["a different request", call(3, "b")],
  ["different metadata", call(3, "a", [["x-name", "value"]])],
  ["a different method", call(3, "a", [], "One")],
  ["a deadline and the first has none", call(3, "a", [["grpc-timeout", "5S"]])],
])("the gRPC server does not deduplicate two calls if the second has %s", async (_what, other) => {
  client.send(call(1, "a"), other);
  await settled();
  expect((served[0]?.call as unknown as ServedCall).callsCount).toBe(1);
  for (const { call: one, respond } of served)
    respond(null, Buffer.concat([one.request, one.request]));
  expect(await client.body(1)).toBe(body("aa").toString());
  expect(await client.body(3)).toMatch(/[ab]$/);
});

it("the gRPC server does not deduplicate large requests", async () => {
  const text = "a".repeat(sharedRequestBytesMax);
  client.send(call(1, text), call(3, text));
  await settled();
  expect(served).toHaveLength(2);
});

it("the gRPC server deduplicates concurrent calls with nearly equal deadlines", async () => {
  const timeout = (ms: number): readonly Header[] => [["grpc-timeout", `${String(ms)}m`]];
  client.send(
    call(1, "a", timeout(1000)),
    call(3, "a", timeout(1000 + sharedDeadlineMs)),
    call(5, "a", timeout(1001 + sharedDeadlineMs)),
  );
  await settled();
  expect(served).toHaveLength(2);
  clock.advanceSync(1000);
  expect(await codeOf(1)).toBe(String(status.DEADLINE_EXCEEDED));
  served[0]?.respond(null, Buffer.from("in time"));
  expect(await client.body(3)).toBe(body("in time").toString());
});

it("cancelling one of two deduplicated gRPC calls does not cancel the other", async () => {
  client.send(call(1, "a"), call(3, "a"), resetFrame(1, 8));
  await settled();
  let isOver = false;
  served[0]?.call.on("cancelled", () => {
    isOver = true;
  });
  await settled();
  expect(isOver).toBe(false);
  expect((served[0]?.call as unknown as ServedCall).apart()).toHaveLength(1);
  served[0]?.respond(null, Buffer.from("answer"));
  expect(await client.body(3)).toBe(body("answer").toString());
  await settled();
  expect(isOver).toBe(true);
  expect(client.frames.some(({ streamId }) => streamId === 1)).toBe(false);
});

it("the gRPC server does not treat a new call as a duplicate of a cancelled call", async () => {
  client.send(call(1, "a"), resetFrame(1, 8), call(3, "a"));
  await settled();
  expect(served).toHaveLength(2);
});

it("deduplicated gRPC calls all fail if the handler throws", async () => {
  service.handlers.sharedUnary = () => {
    throw new Error("secret");
  };
  client.send(call(1, "a"), call(3, "a"));
  expect(await codeOf(1)).toBe(String(status.UNKNOWN));
  expect(await codeOf(3)).toBe(String(status.UNKNOWN));
});

it("deduplicated gRPC calls each keep their own flow-control window", async () => {
  const small = RawClient.withPreface(service.port, [[settingId.initialWindowBytes, 10]]);
  small.send(call(1, "a"), call(3, "a"));
  await small.waitForFrame(({ type }) => type === frameType.settings);
  while (served.length === 0) await settled();
  expect(served).toHaveLength(1);
  served[0]?.respond(null, Buffer.from("a longer answer"));
  await small.waitForFrame(({ type, streamId }) => type === frameType.data && streamId === 3);
  small.send(windowUpdateFrame(3, 1000));
  expect(await small.body(3)).toBe(body("a longer answer").toString());
  const sent = small.frames.filter(({ type, streamId }) => type === 0 && streamId === 1);
  expect(Buffer.concat(sent.map(({ payload }) => payload))).toHaveLength(10);
  small.send(windowUpdateFrame(1, 1000));
  expect(await small.body(1)).toBe(body("a longer answer").toString());
  small.close();
});
