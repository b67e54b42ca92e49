/** Requests that the server rejects with `Retry-After`. */
import { describe, expect, it } from "vitest";
import {
  parseRetryAfter,
  RetryAfterApi,
} from "../../../../../src/master/kubernetes/client/retry-after.js";
import type {
  KubeResponse,
  KubeApi,
  KubeWatchSink,
} from "../../../../../src/master/kubernetes/client/types.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

describe("parseRetryAfter", () => {
  const nowMs = Date.UTC(2026, 11, 20, 7);

  it.each([
    ["converts seconds to milliseconds", "5", 5000],
    ["ignores spaces around the number", " 5 ", 5000],
    ["returns the time until a future date", "Sun, 20 Dec 2026 07:00:07 GMT", 7000],
    ["returns 0 for a past date", "Sun, 20 Dec 2026 06:59:00 GMT", 0],
    ["limits the delay to 60 s for a distant date", "Sun, 20 Dec 2126 07:00:00 GMT", 60_000],
    ["limits the delay to 60 s for a huge number", "99999999999999", 60_000],
    ["returns 0 for 0 seconds", "0", 0],
    ["returns 0 for a negative number", "-5", 0],
    ["returns 0 for text that is neither a number nor a date", "soon", 0],
    ["returns 0 for an invalid date", "Someday GMT", 0],
    ["returns 0 for an empty header", "", 0],
    ["returns 0 if the header is missing", undefined, 0],
  ])("%s", (_, header, delayMs) => {
    expect(parseRetryAfter(header, nowMs)).toBe(delayMs);
  });
});

/** Responds as the test says, and records the requests that it receives. */
class ScriptedApi implements KubeApi {
  readonly requests: string[] = [];
  answer: Partial<KubeResponse> = {};
  watchEnd: readonly [number | string, number] = ["closed", 0];

  call(method: string, path: string): Promise<KubeResponse> {
    this.requests.push(`${method} ${path}`);
    const answer = { status: 200, body: {}, retryAfterMs: 0, dateMs: undefined, ...this.answer };
    return Promise.resolve(answer);
  }

  watch(path: string, _: string, sink: KubeWatchSink): () => void {
    this.requests.push(`WATCH ${path}`);
    sink.onEnd(...this.watchEnd);
    return () => undefined;
  }

  close(): void {
    return undefined;
  }
}

function setUp(): { clock: VirtualClock; server: ScriptedApi; api: RetryAfterApi } {
  const clock = new VirtualClock();
  const server = new ScriptedApi();
  return { clock, server, api: new RetryAfterApi(server, clock) };
}

const options = { timeoutMs: 2000 };
const named = (name: string): object => ({ ...options, body: { metadata: { name } } });

describe("the Kubernetes client's Retry-After handling", () => {
  it.each([
    ["delays a retry by the Retry-After time after HTTP 429", 429, 5000, 5000],
    ["delays a retry by 1 s after HTTP 429 without Retry-After", 429, 0, 1000],
    ["delays a retry by the Retry-After time after HTTP 500", 500, 5000, 5000],
    ["delays a retry by the Retry-After time after HTTP 503", 503, 5000, 5000],
    ["does not delay a retry after HTTP 503 without Retry-After", 503, 0, 0],
    ["ignores Retry-After in an HTTP 201 response", 201, 5000, 0],
    ["ignores Retry-After in an HTTP 404 response", 404, 5000, 0],
  ])("%s", async (_, status, given, expected) => {
    const { clock, server, api } = setUp();
    server.answer = { status, retryAfterMs: given };
    expect((await api.call("PUT", "/a", options)).retryAfterMs).toBe(expected);
    if (expected > 0) {
      clock.advanceSync(expected - 1);
      expect(await api.call("PUT", "/a", options)).toMatchObject({ status, retryAfterMs: 1 });
      expect(server.requests).toHaveLength(1);
      clock.advanceSync(1);
    }
    await api.call("PUT", "/a", options);
    expect(server.requests).toHaveLength(2);
  });

  it("delays only the rejected request, and no other request", async () => {
    const { server, api } = setUp();
    server.answer = { status: 429, retryAfterMs: 5000 };
    await api.call("POST", "/logs", named("log-1") as typeof options);
    await api.call("GET", "/logs?limit=50", options);
    server.answer = {};
    server.requests.length = 0;
    await api.call("POST", "/logs", named("log-1") as typeof options);
    await api.call("GET", "/logs?limit=50&continue=2", options);
    expect(server.requests).toEqual([]);
    await api.call("POST", "/logs", named("log-2") as typeof options);
    await api.call("GET", "/logs/log-1", options);
    await api.call("PUT", "/logs/log-1", options);
    api.watch("/logs", "7", { onObject: () => undefined, onEnd: () => undefined });
    expect(server.requests).toEqual([
      "POST /logs",
      "GET /logs/log-1",
      "PUT /logs/log-1",
      "WATCH /logs",
    ]);
  });
});

describe("a watch that the API server has rejected", () => {
  it("is not reopened before the Retry-After time has passed", async () => {
    const { clock, server, api } = setUp();
    const ends: unknown[] = [];
    const sink = {
      onObject: () => undefined,
      onEnd: (...end: unknown[]) => {
        ends.push(end);
      },
    };
    server.watchEnd = [429, 3000];
    api.watch("/logs", "7", sink);
    clock.advanceSync(1000);
    api.watch("/logs", "8", sink);
    expect(ends).toEqual([[429, 3000]]);
    await Promise.resolve();
    expect(ends).toEqual([
      [429, 3000],
      [429, 2000],
    ]);
    api.watch("/logs", "8", sink)();
    await Promise.resolve();
    expect(ends.at(-1)).toEqual(["stopped", 0]);
    expect(server.requests).toEqual(["WATCH /logs"]);
    clock.advanceSync(2000);
    api.watch("/logs", "8", sink);
    expect(server.requests).toHaveLength(2);
  });
});
