/** Tests the unary client against the native server and the grpc-js server. */
import { connect } from "node:net";

import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { UnaryClient, type UnaryResult } from "../../../../../src/common/net/grpc/client.js";
import { systemClock } from "../../../../../src/common/host/system-clock.js";
import {
  TestService,
  responseBytesMax,
  requestBytesMax,
} from "../../../../support/net/grpc/test-service.js";

const same = (bytes: Buffer): Buffer => bytes;
const method = { path: "/test.Bytes/One", requestSerialize: same, responseDeserialize: same };

describe.each(["native", "grpc-js"] as const)("the gRPC client of a %s server", (kind) => {
  let service: TestService;
  let client: UnaryClient<number>;

  beforeEach(async () => {
    service = new TestService(kind);
    await service.start();
    client = new UnaryClient({
      authority: "test",
      scheme: "http",
      dial: ({ onOpen, onread }) =>
        connect({ port: service.port, host: "127.0.0.1", onread }, onOpen),
      clock: systemClock,
      responseBytesMax,
      failureOf: ({ code }) => code,
    });
  });

  afterEach(async () => {
    client.close();
    await service.stop();
  });

  function ask(message: Buffer, deadlineMs = 10_000): Promise<UnaryResult<Buffer, number>> {
    const { signal } = new AbortController();
    return client.call(method, message, { deadlineMs, signal });
  }

  it("matches 300 concurrent requests to their responses", async () => {
    const messages = Array.from({ length: 300 }, (_, n) =>
      Buffer.alloc((n * 7919) % (n % 20 === 0 ? requestBytesMax : 500), n),
    );
    const answers = await Promise.all(messages.map((message) => ask(message)));
    const values = answers.map((answer) => (answer.ok ? answer.value : answer.failure));
    expect(values.findIndex((value, n) => !messages[n]?.equals(value as Buffer))).toBe(-1);
  });

  it("gets the response to a running call during a graceful server shutdown", async () => {
    let finish: () => void = () => undefined;
    const begun = new Promise<void>((resolve) => {
      service.handlers.unary = (call, respond) => {
        finish = () => {
          respond(null, call.request);
        };
        resolve();
      };
    });
    const first = ask(Buffer.from("first"));
    await begun;
    service.drain(10_000);
    finish();
    expect(await first).toEqual({ ok: true, value: Buffer.from("first") });
  });

  it("cancels the server's handler when a call reaches its deadline", async () => {
    const cancelled = new Promise<void>((resolve) => {
      service.handlers.unary = (call) => {
        call.on("cancelled", resolve);
      };
    });
    expect(await ask(Buffer.from("?"), 100)).toEqual({
      ok: false,
      failure: status.DEADLINE_EXCEEDED,
    });
    await cancelled;
  });
});
