/**
 * The thread of one repository, with its queue. A call can end before the thread replies, but it
 * occupies its place in the thread until then. So a hanging mount holds only a few objects.
 */
import { Worker } from "node:worker_threads";

import type { Clock } from "../../../common/base/clock.js";
import { errorText } from "../../../common/base/errors.js";
import { threadProgram } from "../../../common/host/thread-program.js";
import { BadObjectError, NoResponseError } from "../../../common/repository/object-store.js";
import * as limits from "./limits.js";
import type { StoreCall, StoreReply, StoreRequest } from "./serve-store.js";
import { type Target, targetText } from "./targets.js";

interface Job {
  readonly call: StoreCall;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: unknown) => void;
}

const kinds = {
  fs: { program: "folder-worker", callsMax: limits.folderCallsMax, msMax: limits.folderCallMsMax },
  s3: { program: "s3-worker", callsMax: limits.s3CallsMax, msMax: limits.s3CallMsMax },
};

/** Hides the variables and the profiles of the user from the AWS SDK. */
const emptyEnvironment = { AWS_CONFIG_FILE: "/dev/null", AWS_SHARED_CREDENTIALS_FILE: "/dev/null" };

export class StoreThread {
  readonly #target: Target;
  readonly #clock: Pick<Clock, "after">;
  readonly #worker: Worker;
  readonly #waiting = new Map<number, Job>();
  readonly #sent = new Map<number, Job>();
  #nextId = 0;
  #idleTimer: ReturnType<Clock["after"]> | undefined;
  #hasEnded = false;

  constructor(target: Target, clock: Pick<Clock, "after">) {
    this.#target = target;
    this.#clock = clock;
    this.#worker = startWorker(target);
    this.#worker.on("message", (reply: StoreReply) => {
      this.#onReply(reply);
    });
    this.#worker.on("error", (error) => {
      this.end(`has failed: ${errorText(error)}`);
    });
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** True while the thread has a call, even one that was cancelled. */
  get isBusy(): boolean {
    return this.#sent.size > 0;
  }

  /** The signal must not be aborted yet. */
  async call(call: StoreCall, signal: AbortSignal): Promise<unknown> {
    const place = targetText(this.#target);
    if (this.#waiting.size >= limits.waitingCallsMax) {
      throw new Error(`too many calls wait for ${place}; check if its server hangs`);
    }
    const id = this.#nextId++;
    const { promise, resolve, reject } = Promise.withResolvers();
    const cancel = (reason: unknown): void => {
      this.#waiting.delete(id);
      if (this.#sent.has(id)) this.#post({ id, call: "abort" });
      reject(reason);
    };
    const onAbort = (): void => {
      const reason: unknown = signal.reason;
      cancel(
        reason instanceof NoResponseError ? new NoResponseError(reason.waitedMs, place) : reason,
      );
    };
    const { msMax } = kinds[this.#target.type];
    const deadline = this.#clock.after(msMax, () => {
      cancel(new NoResponseError(msMax, place));
    });
    signal.addEventListener("abort", onAbort);
    this.#waiting.set(id, { call, resolve, reject });
    try {
      this.#sendWaiting();
      return await promise;
    } finally {
      deadline.cancel();
      signal.removeEventListener("abort", onAbort);
    }
  }

  /** Rejects all calls. Does not wait for the thread, because it can hang. */
  end(reason = "was stopped"): void {
    this.#hasEnded = true;
    this.#idleTimer?.cancel();
    const error = new Error(`the thread for ${targetText(this.#target)} ${reason}`);
    for (const job of [...this.#sent.values(), ...this.#waiting.values()]) job.reject(error);
    this.#waiting.clear();
    const onExit = (): void => {
      this.#sent.clear();
    };
    this.#worker.terminate().then(onExit, onExit);
    this.#worker.unref();
  }

  #onReply(reply: StoreReply): void {
    const job = this.#sent.get(reply.id);
    this.#sent.delete(reply.id);
    if ("result" in reply) job?.resolve(reply.result);
    else if ("fault" in reply) job?.reject(new BadObjectError(reply.key, reply.fault));
    else job?.reject(new Error(reply.error));
    if (!this.#hasEnded) this.#sendWaiting();
  }

  #sendWaiting(): void {
    for (const [id, job] of this.#waiting) {
      if (this.#sent.size >= kinds[this.#target.type].callsMax) break;
      this.#waiting.delete(id);
      this.#post({ id, call: job.call });
      this.#sent.set(id, job);
    }
    this.#idleTimer?.cancel();
    if (this.isBusy) return;
    this.#idleTimer = this.#clock.after(limits.threadIdleMs, () => {
      this.end();
    });
  }

  #post({ id, call }: StoreRequest): void {
    if (call !== "abort" && call.method === "write") {
      // The caller keeps its content, which can also be a part of a larger buffer.
      const content = new Uint8Array(call.content);
      this.#worker.postMessage({ id, call: { ...call, content } }, [content.buffer]);
    } else {
      this.#worker.postMessage({ id, call });
    }
  }
}

function startWorker(target: Target): Worker {
  const { url, options } = threadProgram(kinds[target.type].program, import.meta.url);
  const isIsolated = target.type === "s3" && target.options.credentials !== "search";
  return new Worker(url, {
    ...options,
    ...(isIsolated && { env: emptyEnvironment }),
    workerData: target,
    resourceLimits: { maxYoungGenerationSizeMb: 3 },
  });
}
