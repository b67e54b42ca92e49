/** Delays retries of calls to the Kubernetes API, as `Retry-After` requires. */
import { MasterError } from "../../../common/base/errors.js";
import { retryAfterDefaultMs, restoreMinMs, retryAfterMaxMs } from "../limits.js";
import type { Clock } from "../../../common/base/clock.js";
import type { KubeApi, KubeCallOptions, KubeMethod, KubeResponse, KubeWatchSink } from "./types.js";

/**
 * Returns the time until the request may be sent again. The `Retry-After` header has seconds or a
 * date. Returns 0 if the header is absent or invalid. `nowMs` is the server's clock in milliseconds
 * since the Unix epoch.
 */
export function parseRetryAfter(header: string | undefined, nowMs: number): number {
  const text = header?.trim() ?? "";
  const isDate = text.endsWith(" GMT");
  const delayMs = isDate ? Date.parse(text) - nowMs : /^\d+$/.test(text) ? 1000 * Number(text) : 0;
  return delayMs > 0 ? Math.min(delayMs, retryAfterMaxMs) : 0;
}

export function retryAfterMsOf(thrown: unknown): number {
  const { retryAfterMs } = MasterError.from(thrown).details;
  return typeof retryAfterMs === "number" ? retryAfterMs : 0;
}

/**
 * Enforces `Retry-After` separately for each request (method and object). Until that time has
 * passed, a repeated request is not sent: it gets the previous response again, with the remaining
 * time in `retryAfterMs`. Callers decide when they try again.
 *
 * During an outage, urgent requests wait at most `restoreMinMs`. After that, the server may run on
 * a restored etcd, and other masters wait only briefly for the record in the Lease.
 */
export class RetryAfterApi implements KubeApi {
  readonly #kube: KubeApi;
  readonly #calls: Rejections<KubeResponse>;
  readonly #watches: Rejections<number>;
  readonly #isOutage: () => boolean;

  constructor(kube: KubeApi, clock: Pick<Clock, "monotonicMs">, isOutage = (): boolean => false) {
    this.#kube = kube;
    this.#isOutage = isOutage;
    this.#calls = new Rejections(clock);
    this.#watches = new Rejections(clock);
  }

  async call(method: KubeMethod, path: string, options: KubeCallOptions): Promise<KubeResponse> {
    const request = requestKey(method, path, options.body);
    const isHurried = options.isUrgent === true && this.#isOutage();
    const rejection = this.#calls.find(request, isHurried ? restoreMinMs : undefined);
    if (rejection !== undefined) {
      return { ...rejection.response, retryAfterMs: rejection.retryAfterMs };
    }
    const response = await this.#kube.call(method, path, options);
    const retryAfterMs = effectiveRetryAfterMs(response.status, response.retryAfterMs);
    if (retryAfterMs > 0) this.#calls.add(request, response, retryAfterMs);
    else if (options.isUrgent === true) this.#calls.forget(request);
    return { ...response, retryAfterMs };
  }

  watch(path: string, resourceVersion: string, sink: KubeWatchSink): () => void {
    const collection = pathname(path);
    const rejection = this.#watches.find(collection);
    if (rejection !== undefined) return rejectWatch(rejection, sink);
    return this.#kube.watch(path, resourceVersion, {
      onObject: (object, isDeleted) => {
        sink.onObject(object, isDeleted);
      },
      onEnd: (why, givenMs = 0) => {
        const retryAfterMs = typeof why === "number" ? effectiveRetryAfterMs(why, givenMs) : 0;
        if (typeof why === "number" && retryAfterMs > 0) {
          this.#watches.add(collection, why, retryAfterMs);
        }
        sink.onEnd(why, retryAfterMs);
      },
    });
  }

  close(): void {
    this.#kube.close();
  }
}

interface Rejection<Result> {
  readonly response: Result;
  readonly retryAfterMs: number;
}

class Rejections<Result> {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #byRequest = new Map<string, Rejection<Result> & { readonly atMs: number }>();

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  find(request: string, waitMaxMs = Number.POSITIVE_INFINITY): Rejection<Result> | undefined {
    const found = this.#byRequest.get(request);
    if (found === undefined) return undefined;
    const retryAfterMs =
      found.atMs + Math.min(found.retryAfterMs, waitMaxMs) - this.#clock.monotonicMs();
    return retryAfterMs > 0 ? { response: found.response, retryAfterMs } : undefined;
  }

  add(request: string, response: Result, retryAfterMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [other, found] of this.#byRequest) {
      if (found.atMs + found.retryAfterMs <= nowMs) this.#byRequest.delete(other);
    }
    this.#byRequest.set(request, { response, retryAfterMs, atMs: nowMs });
  }

  forget(request: string): void {
    this.#byRequest.delete(request);
  }
}

/** Ends the watch asynchronously, as a real connection does. */
function rejectWatch(
  { response, retryAfterMs }: Rejection<number>,
  sink: KubeWatchSink,
): () => void {
  let hasEnded = false;
  const end = (why: number | string): void => {
    if (hasEnded) return;
    hasEnded = true;
    sink.onEnd(why, typeof why === "number" ? retryAfterMs : 0);
  };
  queueMicrotask(() => {
    end(response);
  });
  return () => {
    end("stopped");
  };
}

/** Only the statuses 429 and 5xx cause a wait, and 429 does so even without `Retry-After`. */
function effectiveRetryAfterMs(status: number, givenMs: number): number {
  if (status === 429) return givenMs > 0 ? givenMs : retryAfterDefaultMs;
  return status >= 500 ? givenMs : 0;
}

/** The path of a POST does not contain the name of the object, so the key adds it. */
function requestKey(method: KubeMethod, path: string, body: unknown): string {
  const request = `${method} ${pathname(path)}`;
  if (method !== "POST") return request;
  const { metadata } = (body ?? {}) as { readonly metadata?: { readonly name?: string } };
  return `${request} ${metadata?.name ?? JSON.stringify(body)}`;
}

/**
 * Drops the query, so that all pages of a list count as one request: if the server rejects one
 * page, the caller starts again from the first page.
 */
function pathname(path: string): string {
  return path.split("?", 1)[0] ?? path;
}
