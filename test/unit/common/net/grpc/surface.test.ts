/** The behaviour that handlers and clients rely on is the same with either server. */
import { Metadata, status } from "@grpc/grpc-js";
import type { StatusObject } from "@grpc/grpc-js";
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import {
  TestService,
  responseBytesMax,
  requestBytesMax,
} from "../../../../support/net/grpc/test-service.js";

let service: TestService;

/** The status that the server sends before it closes the connection of a running call. */
const cutOff = {
  code: status.UNAVAILABLE,
  details: expect.stringContaining("result is unknown") as string,
};

interface ClientCall {
  on(event: "status", listener: (ended: StatusObject) => void): unknown;
}

function ended(call: ClientCall): Promise<StatusObject> {
  return new Promise<StatusObject>((resolve) => call.on("status", resolve));
}

describe("the gRPC server", () => {
  beforeEach(async () => {
    service = new TestService("native");
    await service.start();
  });

  afterEach(async () => {
    await service.stop();
  });

  it("passes metadata between the client and the handler in both directions", async () => {
    const bytes = Buffer.from([0, 255, 10, 13]);
    service.handlers.unary = (call, respond) => {
      const { metadata } = call;
      expect(metadata.get("x-name")).toEqual(["a value, and more"]);
      expect(metadata.get("x-many-bin")).toEqual([bytes, Buffer.from("two")]);
      expect(metadata.get("te")).toEqual([]);
      expect(String(metadata.get("user-agent"))).toContain("grpc-node");
      expect(call.getPeer()).toMatch(/^127\.0\.0\.1:\d+$/);
      const head = new Metadata();
      head.set("x-head", "first");
      call.sendMetadata(head);
      const trailer = new Metadata();
      trailer.set("x-tail-bin", bytes);
      respond(null, call.request, trailer);
    };
    const metadata = new Metadata();
    metadata.set("x-name", "a value, and more");
    metadata.add("x-many-bin", bytes);
    metadata.add("x-many-bin", Buffer.from("two"));
    const answer = await service.unary(Buffer.from("hello"), { metadata });
    expect(answer).toMatchObject({ code: status.OK, message: Buffer.from("hello") });
    expect(answer.headers?.get("x-head")).toEqual(["first"]);
    expect(answer.trailer.get("x-tail-bin")).toEqual([bytes]);
  });

  it.each(["plain", "100% sure", "Grüße 🦆", "two\nlines", "a space at the end ", "a:b/c?d=e&f"])(
    "delivers the error message %j unchanged",
    async (details) => {
      service.handlers.unary = (_call, respond) => {
        const metadata = new Metadata();
        metadata.set("x-why", "because");
        respond({ code: status.NOT_FOUND, details, metadata });
      };
      const answer = await service.unary(Buffer.alloc(0));
      expect(answer).toMatchObject({ code: status.NOT_FOUND, details });
      expect(answer.trailer.get("x-why")).toEqual(["because"]);
    },
  );

  it("notifies the handler of a call's deadline and of the call's end", async () => {
    const deadline = Date.now() + 20_000;
    const over = new Promise<void>((resolve) => {
      service.handlers.unary = (call, respond) => {
        expect(Math.abs(Number(call.getDeadline()) - deadline)).toBeLessThan(10_000);
        call.on("cancelled", resolve);
        respond(null, call.request);
      };
    });
    await service.unary(Buffer.alloc(0), { deadline });
    await over;
  });

  it("sends the handler a cancelled event when the client cancels a stream", async () => {
    const events: string[] = [];
    const gone = new Promise<void>((resolve) => {
      service.handlers.serverStream = (call) => {
        call.on("cancelled", () => {
          events.push("cancelled");
          resolve();
        });
        call.write(Buffer.from("one"));
      };
    });
    const call = service.serverStream(Buffer.alloc(0));
    call.on("error", () => undefined);
    call.on("data", () => {
      call.cancel();
    });
    await gone;
    expect(events).toEqual(["cancelled"]);
  });

  it("rejects oversized requests, oversized responses and unknown methods", async () => {
    expect(await service.unary(Buffer.alloc(requestBytesMax))).toMatchObject({ code: status.OK });
    const larger = await service.unary(Buffer.alloc(requestBytesMax + 1));
    expect(larger).toMatchObject({ code: status.RESOURCE_EXHAUSTED });
    expect(larger.details).toContain("larger than max");
    service.handlers.unary = (_call, respond) => {
      respond(null, Buffer.alloc(responseBytesMax + 1));
    };
    const tooLong = await service.unary(Buffer.alloc(1));
    expect(tooLong).toMatchObject({ code: status.RESOURCE_EXHAUSTED });
    expect(tooLong.details).toContain("larger than max");
    for (const name of ["Missing", "Unheard"]) {
      const unknown = await service.unary(Buffer.alloc(1), { name });
      expect(unknown).toMatchObject({ code: status.UNIMPLEMENTED });
      expect(unknown.details).toMatch(/does not implement the method .*(Missing|Unheard)$/);
    }
  });

  it("hides the text of a handler's exception from the client", async () => {
    const { unary } = service.handlers;
    const fail = (): never => {
      throw new Error("canary");
    };
    const failing = { unary: fail, sharedUnary: fail, serverStream: fail, bidiStream: fail };
    Object.assign(service.handlers, failing);
    const streams = [service.serverStream(Buffer.alloc(0)), service.bidiStream()];
    for (const stream of streams) stream.on("error", () => undefined);
    const ends = await Promise.all([
      ...["One", "Alike"].map((name) => service.unary(Buffer.alloc(0), { name })),
      ...streams.map(ended),
    ]);
    for (const end of ends) {
      expect(end).toMatchObject({ code: status.UNKNOWN, details: "Unknown error" });
    }
    service.handlers.unary = unary;
    expect(await service.unary(Buffer.from("again"))).toMatchObject({ code: status.OK });
  });

  it("applies backpressure to a handler whose client does not read", async () => {
    const message = Buffer.alloc(32 * 1024, 1);
    const messagesCount = 200;
    let writtenCount = 0;
    service.handlers.serverStream = (call) => {
      const next = (): void => {
        if (writtenCount === messagesCount) call.end();
        else {
          writtenCount += 1;
          call.write(message, next);
        }
      };
      next();
    };
    const call = service.serverStream(Buffer.alloc(0));
    const whole = ended(call);
    let bytes = 0;
    await new Promise<void>((resolve) => {
      call.once("data", (first: Buffer) => {
        bytes += first.length;
        call.pause();
        resolve();
      });
    });
    // An answer on the same connection comes although the stream is full.
    for (let n = 0; n < 20; n += 1) await service.unary(Buffer.from("beside"));
    expect(writtenCount).toBeLessThan(messagesCount / 2);
    call.on("data", (more: Buffer) => {
      bytes += more.length;
    });
    call.resume();
    expect(await whole).toMatchObject({ code: status.OK });
    expect(bytes).toBe(messagesCount * message.length);
  });

  it("ends a stream with its handler's error, after the written messages", async () => {
    service.handlers.serverStream = (call) => {
      call.write(Buffer.from("one"));
      call.write(Buffer.from("two"));
      call.emit("error", { code: status.ABORTED, details: "enough" });
    };
    const call = service.serverStream(Buffer.alloc(0));
    const seen: string[] = [];
    call.on("data", (message: Buffer) => seen.push(String(message)));
    call.on("error", () => undefined);
    expect(await ended(call)).toMatchObject({ code: status.ABORTED, details: "enough" });
    expect(seen).toEqual(["one", "two"]);
  });

  it("gives each of many concurrent calls its own answer, whatever their sizes", async () => {
    service.handlers.unary = (call, respond) => {
      const turns = (call.request[0] ?? 0) % 4;
      const later = (left: number): void => {
        if (left === 0) respond(null, call.request);
        else setImmediate(later, left - 1);
      };
      later(turns);
    };
    const sizes = fc.oneof(fc.nat(100), fc.nat(20_000), fc.nat(requestBytesMax));
    const messages = fc.array(fc.tuple(sizes, fc.nat(255)), { minLength: 1, maxLength: 25 });
    await fc.assert(
      fc.property(messages, async (all) => {
        const both = service.bidiStream();
        const echoed: Buffer[] = [];
        both.on("data", (message: Buffer) => echoed.push(message));
        const whole = ended(both);
        const sent = all.map(([size, byte]) => Buffer.alloc(size, byte));
        const answers = sent.map((message) => {
          both.write(message);
          return service.unary(message);
        });
        both.end();
        for (const [n, answer] of (await Promise.all(answers)).entries()) {
          expect(answer.message?.equals(sent[n] ?? Buffer.alloc(0))).toBe(true);
        }
        expect(await whole).toMatchObject({ code: status.OK });
        expect(Buffer.concat(echoed).equals(Buffer.concat(sent))).toBe(true);
        expect(echoed).toHaveLength(sent.length);
      }),
      { seed: 9113, numRuns: 15 },
    );
  });

  it("lets running calls finish during shutdown until the grace period ends", async () => {
    let finish: () => void = () => undefined;
    const running = new Promise<void>((resolve) => {
      service.handlers.unary = (call, respond) => {
        if (String(call.request) === "never") return;
        finish = () => {
          respond(null, call.request);
        };
        resolve();
      };
    });
    const never = service.unary(Buffer.from("never"));
    const soon = service.unary(Buffer.from("soon"));
    await running;
    service.drain(200);
    const closed = service.shutDownGracefully();
    finish();
    expect(await soon).toMatchObject({ code: status.OK, message: Buffer.from("soon") });
    expect(await never).toMatchObject(cutOff);
    await closed;
  });

  it.each([0, 50])("ends streams with UNAVAILABLE after a %i ms shutdown timeout", async (ms) => {
    service.handlers.serverStream = (call) => call.write(Buffer.from("first"));
    const call = service.serverStream(Buffer.alloc(0));
    call.on("error", () => undefined);
    await new Promise((resolve) => call.once("data", resolve));
    service.drain(ms);
    expect(await ended(call)).toMatchObject(cutOff);
  });
});
