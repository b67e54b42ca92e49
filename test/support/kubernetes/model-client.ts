/**
 * Implements {@link KubeApi} for the model of the API server, on a virtual clock. A seed decides
 * which requests and responses are delayed, lost or repeated. Data on a cut connection arrives when
 * it is healed, even after the caller's timeout.
 */
import { MasterError } from "../../../src/base/errors.js";
import type { Clock } from "../../../src/base/clock.js";
import type { Random } from "../../../src/base/random.js";
import type {
  KubeResponse,
  KubeApi,
  KubeCallOptions,
  KubeMethod,
  KubeWatchSink,
} from "../../../src/kubernetes/client/types.js";
import type { ObjectEvent } from "./collection.js";
import type { ModelServer } from "./model-server.js";

/** Tests can change these values while the connection is in use. */
export interface ConnectionFaults {
  latencyMinMs: number;
  latencyMeanMs: number;
  /** Requests that never arrive. */
  requestLossRate: number;
  /** Responses that never arrive. */
  answerLossRate: number;
  /** Requests that arrive up to `lateMaxMs` later. */
  lateRate: number;
  lateMaxMs: number;
  /** Requests that arrive twice, as if a proxy repeated them. The client gets either response. */
  repeatRate: number;
}

/** A fault of one request. */
export interface RequestFault {
  readonly lateMs?: number;
  readonly losesAnswer?: boolean;
}

/** A connection on which nothing goes wrong. */
export const calm: ConnectionFaults = {
  latencyMinMs: 1,
  latencyMeanMs: 0,
  requestLossRate: 0,
  answerLossRate: 0,
  lateRate: 0,
  lateMaxMs: 0,
  repeatRate: 0,
};

export interface ModelClientDeps {
  readonly server: ModelServer;
  /** Clock of the client's process, which runs its callbacks. */
  readonly clock: Clock;
  readonly random: Random;
  /** Runs a callback of the client that does not come from its clock. */
  readonly run?: (callback: () => void) => void;
  /** Clock of the network. Faults of the client do not affect it. */
  readonly wire?: Pick<Clock, "after" | "monotonicMs">;
  /** Called for each injected fault. */
  readonly onFault?: (what: string) => void;
}

/** A watch ends after this time without an event, as in the real client. */
const watchIdleMs = 90_000;

interface OpenWatch {
  readonly end: (why: number | string) => void;
  isSilent: boolean;
}

export class ModelClient implements KubeApi {
  /** The client is also its connection to the server. */
  readonly api: KubeApi = this;
  readonly faults: ConnectionFaults = { ...calm };
  readonly #server: ModelServer;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #wire: Pick<Clock, "after" | "monotonicMs">;
  readonly #run: (callback: () => void) => void;
  readonly #onFault: (what: string) => void;
  readonly #calls = new Set<(why: string) => void>();
  readonly #watches = new Set<OpenWatch>();
  readonly #forget: () => void;
  /** Deliveries that a cut has delayed. Undefined while the connection works. */
  #held: (() => void)[] | undefined;
  #lastEventMs = 0;
  #nextFault: RequestFault = {};

  constructor({ server, clock, random, run, wire = clock, onFault }: ModelClientDeps) {
    this.#server = server;
    this.#clock = clock;
    this.#random = random;
    this.#wire = wire;
    this.#run =
      run ??
      ((callback) => {
        callback();
      });
    this.#onFault = onFault ?? (() => undefined);
    this.#forget = server.onReset(() => {
      this.reset("the connection was reset");
    });
  }

  call(method: KubeMethod, path: string, options: KubeCallOptions): Promise<KubeResponse> {
    // Serializes the body, so that client and server share no objects.
    const text = options.body === undefined ? undefined : JSON.stringify(options.body);
    const { lateMs = 0, losesAnswer = false } = this.#nextFault;
    this.#nextFault = {};
    const createsLogObject = method === "POST" && path.endsWith("/quidditchlogs");
    const sentMs = this.#wire.monotonicMs();
    return new Promise((resolve, reject) => {
      const fail = (why: string): void => {
        if (!this.#calls.delete(fail)) return;
        timer.cancel();
        reject(new MasterError("no_leader", `the Kubernetes API did not answer: ${why}`));
      };
      this.#calls.add(fail);
      const timer = this.#clock.after(options.timeoutMs, () => {
        fail(`no response to ${method} ${path} in ${String(options.timeoutMs)} ms`);
      });
      const give = (answer: KubeResponse): void => {
        if (losesAnswer || this.#happens("answerLossRate", "answer lost")) return;
        this.#carry(() => {
          this.#run(() => {
            if (!this.#calls.delete(fail)) return;
            timer.cancel();
            resolve(options.metadataOf === undefined ? answer : briefly(answer));
          });
        });
      };
      this.#send(lateMs, (isHeard) => {
        if (this.#server.isDown) {
          this.#run(() => {
            fail("connection refused");
          });
          return;
        }
        this.#server.serve(() => {
          if (createsLogObject && sentMs <= this.#server.losesCreatesBeforeMs) return;
          this.#server.sentMs = sentMs;
          const answer = this.#server.answer(method, path, text);
          if (isHeard) give(answer);
        });
      });
    });
  }

  watch(path: string, resourceVersion: string, sink: KubeWatchSink): () => void {
    let stopFollowing = (): void => undefined;
    let idle = this.#clock.after(watchIdleMs, () => {
      end("no data received in time");
    });
    const end = (why: number | string, retryAfterMs = 0): void => {
      if (!this.#watches.delete(watch)) return;
      idle.cancel();
      stopFollowing();
      sink.onEnd(why, retryAfterMs);
    };
    const watch: OpenWatch = { end, isSilent: false };
    this.#watches.add(watch);
    const tell = (what: () => void): void => {
      if (watch.isSilent) return;
      // Events of one watch never overtake each other.
      const nowMs = this.#wire.monotonicMs();
      this.#lastEventMs = Math.max(this.#lastEventMs + 0.001, nowMs + this.#latencyMs());
      this.#wire.after(this.#lastEventMs - nowMs, () => {
        this.#orHold(() => {
          this.#run(() => {
            if (this.#watches.has(watch) && !watch.isSilent) what();
          });
        });
      });
    };
    const onEvent = ({ type, object }: ObjectEvent): void => {
      tell(() => {
        idle.cancel();
        idle = this.#clock.after(watchIdleMs, () => {
          end("no data received in time");
        });
        sink.onObject(object, type === "DELETED");
      });
    };
    const onEnd = (why: number | string, retryAfterMs?: number): void => {
      tell(() => {
        end(why, retryAfterMs);
      });
    };
    this.#carry(() => {
      if (!this.#watches.has(watch)) return;
      if (this.#server.isDown) onEnd("connection refused");
      else stopFollowing = this.#server.watch(path, resourceVersion, { onEvent, onEnd });
    });
    return () => {
      end("stopped");
    };
  }

  close(): void {
    this.reset("stopped");
    this.#forget();
  }

  /** Applies the fault to the next call only. */
  spoilNext(fault: RequestFault): void {
    this.#nextFault = fault;
  }

  /** Silently stops all traffic. The delayed data arrives when the connection is healed. */
  cut(): void {
    this.#held ??= [];
  }

  heal(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const arrive of held) arrive();
  }

  /** Ends all calls and watches. Requests in flight may still arrive. */
  reset(why: string): void {
    for (const fail of [...this.#calls]) fail(why);
    for (const { end } of [...this.#watches]) end(why);
  }

  /** Silently stops the events of all open watches. */
  silenceWatches(): void {
    for (const watch of this.#watches) watch.isSilent = true;
  }

  /** A request arrives once, late, twice or never. */
  #send(delayMs: number, arrive: (isHeard: boolean) => void): void {
    const { lateMaxMs } = this.faults;
    if (this.#happens("requestLossRate", "request lost")) return;
    const isLate = this.#happens("lateRate", "request late");
    const lateMs = delayMs + (isLate ? (this.#random.below(1000) / 1000) * lateMaxMs : 0);
    if (!this.#happens("repeatRate", "request repeated")) {
      this.#carry(() => {
        arrive(true);
      }, lateMs);
      return;
    }
    const heard = this.#random.below(2);
    for (const time of [0, 1]) {
      this.#carry(() => {
        arrive(time === heard);
      }, lateMs + time);
    }
  }

  #carry(arrive: () => void, lateMs = 0): void {
    this.#wire.after(this.#latencyMs() + lateMs, () => {
      this.#orHold(arrive);
    });
  }

  #orHold(arrive: () => void): void {
    if (this.#held === undefined) arrive();
    else this.#held.push(arrive);
  }

  #latencyMs(): number {
    const { latencyMinMs, latencyMeanMs } = this.faults;
    return latencyMinMs - Math.log(1 - this.#random.uint32() / 2 ** 32) * latencyMeanMs;
  }

  #happens(rate: keyof ConnectionFaults, what: string): boolean {
    if (this.faults[rate] === 0) return false;
    const does = this.#random.uint32() < this.faults[rate] * 2 ** 32;
    if (does) this.#onFault(what);
    return does;
  }
}

/** Reduces a response to its metadata. */
function briefly({ body, ...answer }: KubeResponse): KubeResponse {
  if (answer.status !== 200) return { ...answer, body };
  const { metadata = {}, items } = body;
  if (items === undefined) return { ...answer, body: { metadata } };
  const brief = items.map((one) => ({ metadata: one.metadata ?? {} }));
  return { ...answer, body: { metadata, items: brief } };
}
