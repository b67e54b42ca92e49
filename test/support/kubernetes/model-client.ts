/**
 * The client of the fake API server `ModelServer`, on a virtual clock. A seed decides which
 * requests and responses are delayed, lost or repeated. After `cut`, all data waits until `heal`,
 * and then arrives even if the caller has timed out.
 */
import { MasterError } from "../../../src/base/errors.js";
import type { Clock, TimerHandle } from "../../../src/base/clock.js";
import type { Random } from "../../../src/base/random.js";
import type {
  KubeResponse,
  KubeApi,
  KubeCallOptions,
  KubeMethod,
  KubeWatchSink,
} from "../../../src/kubernetes/client/types.js";
import { chance, exponential } from "../../sim/seeded.js";
import type { ObjectEvent } from "./collection.js";
import type { ModelServer } from "./model-server.js";

/** Rates are probabilities from 0 to 1. Tests can change all values at any time. */
export interface ConnectionFaults {
  latencyMinMs: number;
  /** Mean of the random latency that is added to the minimum. */
  latencyMeanMs: number;
  /** Requests that never arrive. */
  requestLossRate: number;
  /** Responses that never arrive. */
  responseLossRate: number;
  /** Requests that are delayed by a random time of up to `lateMaxMs`. */
  lateRate: number;
  lateMaxMs: number;
  /** Requests that arrive twice, as if a proxy repeated them. The client gets either response. */
  repeatRate: number;
}

export interface RequestFault {
  /** Extra delay of the request. */
  readonly lateMs?: number;
  /** If true, the server handles the request, but the response is lost. */
  readonly losesResponse?: boolean;
}

export const noFaults: ConnectionFaults = {
  latencyMinMs: 1,
  latencyMeanMs: 0,
  requestLossRate: 0,
  responseLossRate: 0,
  lateRate: 0,
  lateMaxMs: 0,
  repeatRate: 0,
};

export interface ModelClientDeps {
  readonly server: ModelServer;
  /** Clock of the client's process, which runs its callbacks. */
  readonly clock: Clock;
  readonly random: Random;
  /** Runs a callback in the client's process, which may be paused or killed. Default: inline. */
  readonly run?: (callback: () => void) => void;
  /** Clock of the network. It keeps running while the client's process is paused or killed. */
  readonly networkClock?: Pick<Clock, "after" | "monotonicMs">;
  readonly onFault?: (faultName: string) => void;
}

/** A watch ends after this time without an event, as in the real client. */
const watchIdleMs = 90_000;

interface OpenWatch {
  readonly end: (statusOrError: number | string) => void;
  /** True after `silenceWatches`: the watch stays open, but receives nothing. */
  isSilent: boolean;
}

export class ModelClient implements KubeApi {
  /** Makes this client an `ApiConnection` (environments.ts). */
  readonly api: KubeApi = this;
  readonly faults: ConnectionFaults = { ...noFaults };
  readonly #server: ModelServer;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #networkClock: Pick<Clock, "after" | "monotonicMs">;
  readonly #runInProcess: (callback: () => void) => void;
  readonly #onFault: (faultName: string) => void;
  /** For each pending call, the function that fails it. */
  readonly #pendingCalls = new Set<(why: string) => void>();
  readonly #watches = new Set<OpenWatch>();
  readonly #unsubscribe: () => void;
  /** Deliveries that a cut has delayed. Undefined while the connection works. */
  #heldDeliveries: (() => void)[] | undefined;
  #lastEventArrivalMs = 0;
  #nextFault: RequestFault = {};

  constructor({ server, clock, random, run, networkClock = clock, onFault }: ModelClientDeps) {
    this.#server = server;
    this.#clock = clock;
    this.#random = random;
    this.#networkClock = networkClock;
    this.#runInProcess =
      run ??
      ((callback) => {
        callback();
      });
    this.#onFault = onFault ?? (() => undefined);
    this.#unsubscribe = server.onReset(() => {
      this.reset("the connection was reset");
    });
  }

  call(method: KubeMethod, path: string, options: KubeCallOptions): Promise<KubeResponse> {
    // Serializes the body, so that client and server share no objects.
    const text = options.body === undefined ? undefined : JSON.stringify(options.body);
    const { lateMs = 0, losesResponse = false } = this.#nextFault;
    this.#nextFault = {};
    const createsLogObject = method === "POST" && path.endsWith("/quidditchlogs");
    const sentMs = this.#networkClock.monotonicMs();
    return new Promise((resolve, reject) => {
      const fail = (why: string): void => {
        if (!this.#pendingCalls.delete(fail)) return;
        timer.cancel();
        reject(new MasterError("no_leader", `the Kubernetes API did not answer: ${why}`));
      };
      this.#pendingCalls.add(fail);
      const timer = this.#clock.after(options.timeoutMs, () => {
        fail(`no response to ${method} ${path} in ${String(options.timeoutMs)} ms`);
      });
      const sendResponse = (response: KubeResponse): void => {
        if (losesResponse || this.#drawFault("responseLossRate", "answer lost")) return;
        this.#transmit(() => {
          this.#runInProcess(() => {
            if (!this.#pendingCalls.delete(fail)) return;
            timer.cancel();
            resolve(options.metadataOf === undefined ? response : metadataOnly(response));
          });
        });
      };
      this.#send(lateMs, (sendsResponse) => {
        if (this.#server.isDown) {
          this.#runInProcess(() => {
            fail("connection refused");
          });
          return;
        }
        this.#server.whenEtcdResponds(() => {
          if (createsLogObject && sentMs <= this.#server.losesCreatesBeforeMs) return;
          this.#server.sentMs = sentMs;
          const response = this.#server.respond(method, path, text);
          if (sendsResponse) sendResponse(response);
        });
      });
    });
  }

  watch(path: string, resourceVersion: string, sink: KubeWatchSink): () => void {
    let stopServerWatch = (): void => undefined;
    const startIdleTimer = (): TimerHandle =>
      this.#clock.after(watchIdleMs, () => {
        end("no data received in time");
      });
    let idleTimer = startIdleTimer();
    const end = (why: number | string, retryAfterMs = 0): void => {
      if (!this.#watches.delete(watch)) return;
      idleTimer.cancel();
      stopServerWatch();
      sink.onEnd(why, retryAfterMs);
    };
    const watch: OpenWatch = { end, isSilent: false };
    this.#watches.add(watch);
    const deliver = (callback: () => void): void => {
      if (watch.isSilent) return;
      const nowMs = this.#networkClock.monotonicMs();
      // Keeps events in order: each arrives at least 1 µs after the previous one.
      const earliestArrivalMs = this.#lastEventArrivalMs + 0.001;
      this.#lastEventArrivalMs = Math.max(earliestArrivalMs, nowMs + this.#latencyMs());
      this.#networkClock.after(this.#lastEventArrivalMs - nowMs, () => {
        this.#deliverOrHold(() => {
          this.#runInProcess(() => {
            if (this.#watches.has(watch) && !watch.isSilent) callback();
          });
        });
      });
    };
    const onEvent = ({ type, object }: ObjectEvent): void => {
      deliver(() => {
        idleTimer.cancel();
        idleTimer = startIdleTimer();
        sink.onObject(object, type === "DELETED");
      });
    };
    const onEnd = (why: number | string, retryAfterMs?: number): void => {
      deliver(() => {
        end(why, retryAfterMs);
      });
    };
    this.#transmit(() => {
      if (!this.#watches.has(watch)) return;
      if (this.#server.isDown) onEnd("connection refused");
      else stopServerWatch = this.#server.watch(path, resourceVersion, { onEvent, onEnd });
    });
    return () => {
      end("stopped");
    };
  }

  close(): void {
    this.reset("stopped");
    this.#unsubscribe();
  }

  injectIntoNextCall(fault: RequestFault): void {
    this.#nextFault = fault;
  }

  /** Holds back all traffic until `heal`, without an error. */
  cut(): void {
    this.#heldDeliveries ??= [];
  }

  heal(): void {
    const held = this.#heldDeliveries ?? [];
    this.#heldDeliveries = undefined;
    for (const arrive of held) arrive();
  }

  /** Ends all calls and watches. Requests in flight may still arrive. */
  reset(why: string): void {
    for (const fail of [...this.#pendingCalls]) fail(why);
    for (const { end } of [...this.#watches]) end(why);
  }

  silenceWatches(): void {
    for (const watch of this.#watches) watch.isSilent = true;
  }

  /** Sends a request. It arrives once, twice or never. Only one arrival sends a response. */
  #send(delayMs: number, arrive: (sendsResponse: boolean) => void): void {
    const { lateMaxMs } = this.faults;
    if (this.#drawFault("requestLossRate", "request lost")) return;
    const isLate = this.#drawFault("lateRate", "request late");
    const lateMs = delayMs + (isLate ? (this.#random.below(1000) / 1000) * lateMaxMs : 0);
    if (!this.#drawFault("repeatRate", "request repeated")) {
      this.#transmit(() => {
        arrive(true);
      }, lateMs);
      return;
    }
    const respondingCopy = this.#random.below(2);
    for (const copy of [0, 1]) {
      this.#transmit(() => {
        arrive(copy === respondingCopy);
      }, lateMs + copy); // The second copy is sent 1 ms later.
    }
  }

  #transmit(arrive: () => void, lateMs = 0): void {
    this.#networkClock.after(this.#latencyMs() + lateMs, () => {
      this.#deliverOrHold(arrive);
    });
  }

  #deliverOrHold(arrive: () => void): void {
    if (this.#heldDeliveries === undefined) arrive();
    else this.#heldDeliveries.push(arrive);
  }

  #latencyMs(): number {
    const { latencyMinMs, latencyMeanMs } = this.faults;
    return latencyMinMs + exponential(this.#random, latencyMeanMs);
  }

  #drawFault(rate: keyof ConnectionFaults, faultName: string): boolean {
    if (this.faults[rate] === 0) return false;
    const occurs = chance(this.#random, this.faults[rate]);
    if (occurs) this.#onFault(faultName);
    return occurs;
  }
}

function metadataOnly({ body, ...response }: KubeResponse): KubeResponse {
  if (response.status !== 200) return { ...response, body };
  const { metadata = {}, items } = body;
  if (items === undefined) return { ...response, body: { metadata } };
  const reduced = items.map((item) => ({ metadata: item.metadata ?? {} }));
  return { ...response, body: { metadata, items: reduced } };
}
