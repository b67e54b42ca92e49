/**
 * Implements {@link KubeApi} with the HTTP client of Node.js. A call returns the response of the
 * server, or throws if it is unknown whether the request took effect. A watch always ends with a
 * reason, so that the caller can open the next one. If a callback of a watch throws, that is a bug
 * and ends the process.
 */
import {
  Agent as PlainAgent,
  type ClientRequest,
  type IncomingMessage,
  request as plainRequest,
} from "node:http";
import { Agent, request, type RequestOptions } from "node:https";
import { urlToHttpOptions } from "node:url";

import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import { CredentialFiles, type KubeAccess } from "./credentials.js";
import {
  responseBytesMax,
  connectionsMax,
  eventCharsMax,
  urgentConnectionsMax,
  watchIdleMs,
  watchSeconds,
} from "../limits.js";
import { parseRetryAfter } from "./retry-after.js";
import type {
  KubeApi,
  KubeBody,
  KubeCallOptions,
  KubeMetadata,
  KubeMethod,
  KubeResponse,
  KubeWatchSink,
} from "./types.js";
import { isJsonObject } from "../../../common/base/canonical-json.js";
import { parseJson } from "../../../common/base/exact-number.js";

const metadataOnlyAccept = {
  object: "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1",
  list: "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1",
} as const;

export class KubeClient implements KubeApi {
  readonly #clock: Clock;
  readonly #credentials: CredentialFiles;
  readonly #address: RequestOptions;
  readonly #prefix: string;
  readonly #isSecure: boolean;
  readonly #agent: Agent | PlainAgent;
  readonly #urgentAgent: Agent | PlainAgent;
  readonly #watches = new Set<WatchStream>();

  constructor(access: KubeAccess, clock: Clock) {
    const url = new URL(access.server);
    const { hostname, port } = urlToHttpOptions(url);
    this.#clock = clock;
    this.#credentials = new CredentialFiles(access, clock);
    this.#isSecure = url.protocol === "https:";
    this.#address = { host: hostname, port: port ?? (this.#isSecure ? 443 : 80) };
    this.#prefix = url.pathname.replace(/\/+$/, "");
    const agentOf = (maxSockets: number): Agent | PlainAgent =>
      new (this.#isSecure ? Agent : PlainAgent)({ keepAlive: true, maxSockets });
    this.#agent = agentOf(connectionsMax);
    this.#urgentAgent = agentOf(urgentConnectionsMax);
  }

  async call(method: KubeMethod, path: string, options: KubeCallOptions): Promise<KubeResponse> {
    const { timeoutMs, metadataOf, isUrgent } = options;
    const agent = isUrgent === true ? this.#urgentAgent : this.#agent;
    const outgoing = this.#request(method, path, agent);
    if (metadataOf !== undefined) outgoing.setHeader("accept", metadataOnlyAccept[metadataOf]);
    const response = await new Promise<KubeResponse>((resolve, reject) => {
      const fail = (why: string): void => {
        timer.cancel();
        outgoing.destroy();
        reject(new MasterError("no_leader", `the Kubernetes API did not respond: ${why}`));
      };
      const timer = this.#clock.after(timeoutMs, () => {
        fail(`no response to ${method} ${path} in ${timeoutMs} ms`);
      });
      outgoing.on("error", (error) => {
        fail(error.message);
      });
      outgoing.on("response", (message) => {
        collect(message, fail, (text) => {
          const parsed = responseOf(message, text, this.#clock.wallMs());
          if (typeof parsed === "string") fail(parsed);
          else {
            timer.cancel();
            resolve(parsed);
          }
        });
      });
      sendBody(outgoing, method, options);
    });
    if (response.status === 401) this.#credentials.forget();
    return response;
  }

  watch(path: string, resourceVersion: string, sink: KubeWatchSink): () => void {
    const stream = new WatchStream(this.#clock, {
      onObject: (object, isDeleted) => {
        sink.onObject(object, isDeleted);
      },
      onEnd: (why, retryAfterMs) => {
        this.#watches.delete(stream);
        if (why === 401) this.#credentials.forget();
        sink.onEnd(why, retryAfterMs);
      },
    });
    this.#watches.add(stream);
    try {
      // Without an agent (`false`), the watch gets a separate connection outside the pools.
      stream.open(this.#request("GET", watchQuery(path, resourceVersion), false));
    } catch (thrown) {
      const { message } = MasterError.from(thrown);
      queueMicrotask(() => {
        stream.end(message);
      });
    }
    return () => {
      stream.end("stopped");
    };
  }

  close(): void {
    for (const watch of [...this.#watches]) watch.end("stopped");
    this.#agent.destroy();
    this.#urgentAgent.destroy();
  }

  #request(method: KubeMethod, path: string, agent: Agent | PlainAgent | false): ClientRequest {
    const { ca, token } = this.#credentials.current();
    const sendsToken = token !== undefined && this.#isSecure;
    const options: RequestOptions = {
      ...this.#address,
      method,
      path: this.#prefix + path,
      agent,
      headers: {
        accept: "application/json",
        "user-agent": "quidditch-master",
        ...(sendsToken && { authorization: `Bearer ${token}` }),
      },
    };
    if (!this.#isSecure) return plainRequest(options);
    // The cluster's CA file may contain an intermediate CA without its root CA.
    const trust = ca !== undefined && { ca, allowPartialTrustChain: true };
    return request({ ...options, ...trust });
  }
}

function sendBody(outgoing: ClientRequest, method: KubeMethod, options: KubeCallOptions): void {
  const { body, isApply = false } = options;
  if (body === undefined) {
    outgoing.end();
    return;
  }
  const bytes = Buffer.from(JSON.stringify(body), "utf8");
  const patchType = isApply ? "apply-patch+yaml" : "merge-patch+json";
  outgoing.setHeader("content-type", `application/${method === "PATCH" ? patchType : "json"}`);
  outgoing.setHeader("content-length", bytes.length);
  outgoing.end(bytes);
}

function collect(
  message: IncomingMessage,
  onFailure: (why: string) => void,
  onText: (text: string) => void,
): void {
  const parts: Buffer[] = [];
  let size = 0;
  message.on("data", (part: Buffer) => {
    size += part.length;
    if (size > responseBytesMax) onFailure(`the response has more than ${responseBytesMax} bytes`);
    else parts.push(part);
  });
  message.on("error", (error) => {
    onFailure(error.message);
  });
  message.on("end", () => {
    if (message.complete) onText(Buffer.concat(parts).toString("utf8"));
    else onFailure("the response was incomplete");
  });
}

/**
 * Returns the response, or the reason why it is invalid. The body must be JSON unless the status is
 * 300 or higher, because a proxy may send its errors as plain text.
 */
function responseOf(
  { statusCode = 0, headers }: IncomingMessage,
  text: string,
  wallMs: number,
): KubeResponse | string {
  const parsed = parseBody(text);
  if (parsed === undefined && statusCode < 300) return "the response is not a JSON object";
  const body = parsed ?? { message: text.slice(0, 200).trim() };
  const date = Date.parse(headers.date ?? "");
  const dateMs = Number.isNaN(date) ? undefined : date;
  return {
    status: statusCode,
    body,
    retryAfterMs: parseRetryAfter(headers["retry-after"], dateMs ?? wallMs),
    dateMs,
  };
}

function watchQuery(path: string, resourceVersion: string): string {
  const mark = path.includes("?") ? "&" : "?";
  const options = `watch=1&allowWatchBookmarks=true&timeoutSeconds=${watchSeconds}`;
  return `${path}${mark}${options}&resourceVersion=${encodeURIComponent(resourceVersion)}`;
}

/** One watch: a streaming response with one event per line. */
class WatchStream {
  readonly #clock: Clock;
  readonly #sink: KubeWatchSink;
  #outgoing: ClientRequest | undefined;
  #idleTimer: TimerHandle | undefined;
  #incompleteLine = "";
  #hasEnded = false;

  constructor(clock: Clock, sink: KubeWatchSink) {
    this.#clock = clock;
    this.#sink = sink;
  }

  open(outgoing: ClientRequest): void {
    this.#outgoing = outgoing;
    this.#restartIdleTimer();
    outgoing.on("error", (error) => {
      this.end(error.message);
    });
    outgoing.on("response", (response) => {
      this.#onResponse(response);
    });
    outgoing.end();
  }

  end(why: number | string, retryAfterMs = 0): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#idleTimer?.cancel();
    this.#outgoing?.destroy();
    this.#sink.onEnd(why, retryAfterMs);
  }

  #onResponse(response: IncomingMessage): void {
    if (response.statusCode !== 200) {
      const { date, "retry-after": retryAfter } = response.headers;
      const nowMs = Date.parse(date ?? "") || this.#clock.wallMs();
      this.end(response.statusCode ?? 0, parseRetryAfter(retryAfter, nowMs));
      return;
    }
    response.setEncoding("utf8");
    response.on("data", (part: string) => {
      this.#restartIdleTimer();
      this.#onText(part);
    });
    response.on("error", (error) => {
      this.end(error.message);
    });
    response.on("end", () => {
      this.end("closed by the server");
    });
  }

  #onText(part: string): void {
    const lines = (this.#incompleteLine + part).split("\n");
    this.#incompleteLine = lines.pop() ?? "";
    for (const line of lines) {
      if (this.#hasEnded) return;
      if (line !== "") this.#onLine(line);
    }
    if (this.#incompleteLine.length > eventCharsMax) this.end("an event is too large");
  }

  #onLine(line: string): void {
    const event = parseEvent(line);
    if (event === undefined) this.end("an event cannot be read");
    else if (event.type === "ERROR") this.#onError(event.object);
    else if (event.type !== "BOOKMARK") this.#sink.onObject(event.object, event.type === "DELETED");
  }

  #onError({ code = 500, details }: KubeBody): void {
    const seconds = String(details?.retryAfterSeconds ?? "");
    this.end(code, parseRetryAfter(seconds, this.#clock.wallMs()));
  }

  #restartIdleTimer(): void {
    this.#idleTimer?.cancel();
    this.#idleTimer = this.#clock.after(watchIdleMs, () => {
      this.end("no data received in time");
    });
  }
}

/**
 * Returns undefined if the text is not a Kubernetes object, list or `Status` in JSON. Only the
 * outer structure is checked; the schemas in the API server guarantee `spec` and `status`.
 */
export function parseBody(text: string): KubeBody | undefined {
  const value = tryParseJson(text);
  return isBody(value) ? value : undefined;
}

interface WatchEvent {
  readonly type: string;
  readonly object: KubeBody;
}

function parseEvent(line: string): WatchEvent | undefined {
  const value = tryParseJson(line);
  if (!isJsonObject(value)) return undefined;
  const { type, object } = value as Partial<WatchEvent>;
  return typeof type === "string" && isBody(object) ? { type, object } : undefined;
}

function tryParseJson(text: string): unknown {
  try {
    return parseJson(text);
  } catch {
    return undefined;
  }
}

function isBody(value: unknown): value is KubeBody {
  if (!isJsonObject(value)) return false;
  // Some servers write null for absent values.
  const { metadata, items } = value as { readonly metadata?: unknown; readonly items?: unknown };
  const hasItems =
    (items ?? undefined) === undefined || (Array.isArray(items) && items.every(isBody));
  return hasItems && ((metadata ?? undefined) === undefined || isMetadata(metadata));
}

function isMetadata(value: unknown): boolean {
  if (!isJsonObject(value)) return false;
  const { name = "", resourceVersion = "" } = value as KubeMetadata;
  return typeof name === "string" && typeof resourceVersion === "string";
}
