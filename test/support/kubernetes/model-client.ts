/**
 * The client of the fake API server `ModelServer`, on a virtual clock. A seed decides which
 * requests and responses are delayed, lost or repeated. After `cut`, all data waits until `heal`,
 * and then arrives even if the caller has timed out.
 */
import { MasterError } from "../../../src/common/base/errors.js";
import type { Clock, TimerHandle } from "../../../src/common/base/clock.js";
import type { Random } from "../../../src/common/base/random.js";
import type {
  KubeResponse,
  KubeApi,
  KubeCallOptions,
  KubeMethod,
  KubeWatchSink,
} from "../../../src/master/kubernetes/client/types.js";
import { chance, exponential } from "../../sim/seeded.js";
import type { ObjectEvent } from "./collection.js";
import type { ModelServer } from "./model-server.js";

/** Rates are probabilities from 0 to 1. Tests can change all values at any time. */
export interface ConnectionFaults {
  latencyMinMs: number;
  /** Mean of the random latency that is added to the minimum. */
  latencyMeanMs: number;
  /** Share of requests that never arrive. */
  requestLossRate: number;
  /** Share of responses that never arrive. */
  responseLossRate: number;
  /** Share of requests that are delayed by a random time of up to `lateMaxMs`. */
  lateRate: number;
  lateMaxMs: number;
  /** Share of requests that arrive twice, as if repeated by a proxy. One response is sent. */
  repeatRate: number;
}

/** A fault of one request, for `injectIntoNextCall`. */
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
  /** Called for each random fault, with a name such as "request lost". */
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
  /** Lets this client serve as an `ApiConnection` (environments.ts), with `cut` and `heal`. */
  readonly api: KubeApi = this;
  readonly faults: ConnectionFaults = { ...noFaults };
  readonly #server: ModelServer;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #networkClock: Pick<Clock, "after" | "monotonicMs">;
  readonly #runInProcess: (callback: () => void) => void;
  readonly #onFault: (faultName: string) => void;
  /** For each pending call, the function that fails it. A call is settled once it is removed. */
  readonly #pendingCalls = new Set<(why: string) => void>();
  readonly #watches = new Set<OpenWatch>();
  readonly #unsubscribeFromResets: () => void;
  /** Deliveries that a cut has delayed. Undefined while the connection works. */
  #heldDeliveries: (() => void)[] | undefined;
  #lastWatchArrivalMs = 0;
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
    this.#unsubscribeFromResets = server.onReset(() => {
      this.reset("the connection was reset");
    });
  }

  call(method: KubeMethod, path: string, options: KubeCallOptions): Promise<KubeResponse> {
    // Serializes the body, so that client and server share no objects.
    const bodyJson = options.body === undefined ? undefined : JSON.stringify(options.body);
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
      this.#sendRequest(lateMs, (sendsResponse) => {
        if (this.#server.isDown) {
          this.#runInProcess(() => {
            fail("connection refused");
          });
          return;
        }
        this.#server.whenEtcdResponds(() => {
          const isDropped = createsLogObject && sentMs <= this.#server.dropsLogCreatesSentUntilMs;
          if (isDropped) return;
          this.#server.currentRequestSentMs = sentMs;
          const response = this.#server.respond(method, path, bodyJson);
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
    const sendToClient = (callback: () => void): void => {
      if (watch.isSilent) return;
      const nowMs = this.#networkClock.monotonicMs();
      // Keeps events in order: each arrives at least 1 µs after the previous one.
      const earliestArrivalMs = this.#lastWatchArrivalMs + 0.001;
      this.#lastWatchArrivalMs = Math.max(earliestArrivalMs, nowMs + this.#drawLatencyMs());
      this.#networkClock.after(this.#lastWatchArrivalMs - nowMs, () => {
        this.#deliverOrHold(() => {
          this.#runInProcess(() => {
            if (this.#watches.has(watch) && !watch.isSilent) callback();
          });
        });
      });
    };
    const onEvent = ({ type, object }: ObjectEvent): void => {
      sendToClient(() => {
        idleTimer.cancel();
        idleTimer = startIdleTimer();
        sink.onObject(object, type === "DELETED");
      });
    };
    const onEnd = (why: number | string, retryAfterMs?: number): void => {
      sendToClient(() => {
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
    this.#unsubscribeFromResets();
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
  #sendRequest(injectedLateMs: number, arrive: (sendsResponse: boolean) => void): void {
    const { lateMaxMs } = this.faults;
    if (this.#drawFault("requestLossRate", "request lost")) return;
    const isLate = this.#drawFault("lateRate", "request late");
    const randomLateMs = isLate ? (this.#random.below(1000) / 1000) * lateMaxMs : 0;
    const lateMs = injectedLateMs + randomLateMs;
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

  /** Carries data over the network in either direction. Calls `arrive` after the latency. */
  #transmit(arrive: () => void, lateMs = 0): void {
    this.#networkClock.after(this.#drawLatencyMs() + lateMs, () => {
      this.#deliverOrHold(arrive);
    });
  }

  #deliverOrHold(arrive: () => void): void {
    if (this.#heldDeliveries === undefined) arrive();
    else this.#heldDeliveries.push(arrive);
  }

  #drawLatencyMs(): number {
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

/** Reduces a successful response to the metadata of its object, or of its list and items. */
function metadataOnly({ body, ...response }: KubeResponse): KubeResponse {
  if (response.status !== 200) return { ...response, body };
  const { metadata = {}, items } = body;
  if (items === undefined) return { ...response, body: { metadata } };
  const reduced = items.map((item) => ({ metadata: item.metadata ?? {} }));
  return { ...response, body: { metadata, items: reduced } };
}
