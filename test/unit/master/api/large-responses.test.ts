/** Large answers to clients that ask much at once, and to some that do not read. */
import { connect, constants } from "node:http2";

import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";

import { LargeResponses } from "../../../../src/master/api/grpc/large-responses.js";
import { responseUnreadMaxMs, largeResponseBytes } from "../../../../src/master/api/limits.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";
import { largeState } from "../../../support/api/large-state.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const megabyte = 1024 * 1024;
const large = Buffer.alloc(3 * megabyte);

let clock: VirtualClock;
let answers: LargeResponses;
let cut: string[];
/** The callers whose answers were sent, in order. */
let gone: string[];

beforeEach(() => {
  [clock, cut, gone] = [new VirtualClock(), [], []];
  answers = new LargeResponses(clock, (peer) => cut.push(peer));
});

function fail(): never {
  throw new Error("an answer's turn is never refused");
}

/** An answer to a call of `origin`; gives how the call ends. */
function answer(origin: string, bytes = large): () => void {
  const call = new AbortController();
  const went = answers.waitToSend(bytes, { origin, signal: call.signal });
  went?.then(() => {
    if (!call.signal.aborted) gone.push(origin);
  }, fail);
  return () => {
    call.abort();
  };
}

async function turn(): Promise<void> {
  await new Promise((resolve) => setImmediate(resolve));
}

describe("the throttle for large gRPC responses", () => {
  it("does not delay small, unserialized or cancelled responses", () => {
    const call = { origin: "a", signal: new AbortController().signal };
    expect(answers.waitToSend(Buffer.alloc(largeResponseBytes - 1), call)).toBeUndefined();
    expect(answers.waitToSend({ acknowledged: true }, call)).toBeUndefined();
    expect(answers.waitToSend(large, { ...call, signal: AbortSignal.abort() })).toBeUndefined();
  });

  it("sends one response per event loop iteration, skipping clients that do not read", async () => {
    for (const origin of ["a", "a", "a", "b", "c"]) answer(origin);
    await Promise.resolve();
    expect(gone).toEqual(["a"]);
    await turn();
    expect(gone).toEqual(["a", "a"]);
    for (let n = 0; n < 5; n += 1) await turn();
    // The third answer of the first connection must wait until one of the others is read.
    expect(gone).toEqual(["a", "a", "b", "c"]);
  });

  it("sends several moderately large responses in one event loop iteration", async () => {
    for (let n = 0; n < 10; n += 1) answer("a", Buffer.alloc(largeResponseBytes));
    await Promise.resolve();
    expect(gone).toHaveLength(10);
  });

  it("delays a client's third large response until the client has read the first", async () => {
    const [read, , giveUp] = [answer("a"), answer("a"), answer("a"), answer("a")];
    for (let n = 0; n < 5; n += 1) await turn();
    expect(gone).toHaveLength(2);
    giveUp();
    await turn();
    expect(gone).toHaveLength(2);
    read();
    await turn();
    expect(gone).toHaveLength(3);
  });

  it("disconnects a client that does not read its response in time", async () => {
    const [slow] = [answer("slow"), answer("dead")];
    for (let n = 0; n < 5; n += 1) await turn();
    clock.advanceSync(responseUnreadMaxMs - 1);
    slow();
    expect(cut).toEqual([]);
    clock.advanceSync(1);
    expect(cut).toEqual(["dead"]);
  });
});

describe("a gRPC client that does not read its responses", () => {
  let harness: GrpcHarness;

  beforeEach(async () => {
    harness = new GrpcHarness();
    await harness.start();
    harness.controlPlane.install(largeState({ indices: 500, shardsPerIndex: 100, nodes: 9 }));
  });

  afterEach(async () => {
    await harness.stop();
  });

  it("is disconnected before it exhausts server memory or blocks other clients", async () => {
    const session = connect(`http://127.0.0.1:${String(harness.port)}`);
    onTestFinished(() => {
      session.destroy();
    });
    session.on("error", () => undefined);
    const closed = new Promise<void>((resolve) => session.once("close", resolve));
    const before = process.memoryUsage().arrayBuffers;
    const answered = Array.from({ length: 100 }, () => {
      const stream = session.request({
        [constants.HTTP2_HEADER_METHOD]: "POST",
        [constants.HTTP2_HEADER_PATH]: "/quidditch.master.MasterService/GetClusterState",
        [constants.HTTP2_HEADER_CONTENT_TYPE]: "application/grpc",
        [constants.HTTP2_HEADER_TE]: "trailers",
      });
      stream.on("error", () => undefined);
      // Routing only.
      stream.end(Buffer.from([0, 0, 0, 0, 2, 0x08, 1]));
      return new Promise<void>((resolve) => {
        stream.once("response", () => {
          resolve();
        });
      });
    });
    await Promise.race(answered);
    for (let n = 0; n < 3; n += 1) {
      const { routing_table: routing } = await harness.ok("GetClusterState", {
        include_routing: true,
      });
      expect(Object.keys(routing?.indices ?? {})).toHaveLength(500);
    }
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(60 * megabyte);
    harness.clock.advanceSync(responseUnreadMaxMs);
    await closed;
  });
});
