import fastify from "fastify";
import type { FastifyInstance } from "fastify";
import { afterEach, beforeEach, expect, it } from "vitest";

import {
  longResponseMs,
  longResponsesMax,
  longResponsesWaitingCountMax,
} from "../../../../src/master/api/limits.js";
import { respondToErrors } from "../../../../src/master/api/rest/error-responses.js";
import { LongResponses } from "../../../../src/master/api/rest/long-responses.js";
import { FakeLog } from "../../../support/api/grpc-harness.js";
import { eventually } from "../../../support/processes.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

let app: FastifyInstance;
let clock: VirtualClock;
let url: string;
let arrivedCount: number;

function arrived(count: number): Promise<true> {
  return eventually("the requests arrive", () => (arrivedCount >= count ? true : undefined));
}

function* endless(): Generator<string, never> {
  for (;;) yield "x".repeat(1_000);
}

beforeEach(async () => {
  clock = new VirtualClock();
  const answers = new LongResponses(clock);
  app = fastify({ forceCloseConnections: true });
  respondToErrors(app, new FakeLog());
  const type = "text/plain";
  arrivedCount = 0;
  app.get("/endless", (_request, reply) => {
    arrivedCount += 1;
    return answers.send(reply, { type, pieces: endless() });
  });
  url = `${await app.listen({ host: "127.0.0.1", port: 0 })}/endless`;
});

afterEach(async () => {
  await app.close();
});

it("a master aborts unread large HTTP responses after a timeout", async () => {
  const slow = await Promise.all(Array.from({ length: longResponsesMax }, () => fetch(url)));
  expect(slow.map(({ status }) => status)).toEqual(slow.map(() => 200));
  const next = fetch(url);
  await arrived(longResponsesMax + 1);
  clock.advanceSync(longResponseMs);
  for (const answer of slow) await expect(answer.text()).rejects.toThrow();
  expect((await next).status).toBe(200);
  await (await next).body?.cancel();
});

it("a large HTTP response stops counting towards the concurrency limit when its client disconnects", async () => {
  const aborter = new AbortController();
  const { signal } = aborter;
  const ask = (): Promise<Response> => fetch(url, { signal });
  const slow = await Promise.all(Array.from({ length: longResponsesMax }, ask));
  const waiting = ask();
  await arrived(longResponsesMax + 1);
  aborter.abort();
  for (const answer of slow) await expect(answer.text()).rejects.toThrow();
  await expect(waiting).rejects.toThrow();
  const next = await fetch(url);
  expect(next.status).toBe(200);
  await next.body?.cancel();
});

it("a request for a large HTTP response gets status 429 if the queue of such requests is full", async () => {
  const aborter = new AbortController();
  const { signal } = aborter;
  const count = longResponsesMax + longResponsesWaitingCountMax;
  const asked = Array.from({ length: count }, () => fetch(url, { signal }).catch(() => undefined));
  await arrived(count);
  const refused = await fetch(url);
  expect(refused.status).toBe(429);
  expect(await refused.text()).toContain("too many large responses");
  aborter.abort();
  await Promise.all(asked);
});
