/**
 * Gives a node access to its repositories. Each one has a separate thread while it is in use, so a
 * hanging mount delays no other repository.
 */
import type { Clock } from "../../../common/base/clock.js";
import type { SealedStore, StoreLocation } from "../../../common/repository/object-store.js";
import { keptThreadsMax, threadsMax } from "./limits.js";
import type { StoreCall } from "./serve-store.js";
import type { StoreOptions } from "./store-options.js";
import { StoreThread } from "./store-thread.js";
import { isKey, isPrefix, type Target, targetOf } from "./targets.js";

export class Stores {
  readonly #options: StoreOptions;
  readonly #clock: Pick<Clock, "after">;
  readonly #threads = new Map<string, StoreThread>();
  #isStopped = false;

  constructor(options: StoreOptions, clock: Pick<Clock, "after">) {
    this.#options = options;
    this.#clock = clock;
  }

  /** Throws if the options do not allow the location. Starts no thread. */
  find(location: StoreLocation): SealedStore {
    const target = targetOf(location, this.#options);
    return {
      write: (key, content, signal) =>
        this.#call(target, { method: "write", key, content }, signal),
      read: (key, signal) => this.#call(target, { method: "read", key }, signal),
      list: (request, signal) => this.#call(target, { method: "list", request }, signal),
      delete: (key, signal) => this.#call(target, { method: "delete", key }, signal),
    };
  }

  /** Rejects all running and later calls. */
  stop(): void {
    this.#isStopped = true;
    for (const thread of this.#threads.values()) thread.end();
  }

  /** After a stop: true if `process.exit` could wait for a hanging mount. */
  hasCalls(): boolean {
    return [...this.#threads.values()].some((thread) => thread.isBusy);
  }

  async #call<Result>(target: Target, call: StoreCall, signal: AbortSignal): Promise<Result> {
    signal.throwIfAborted();
    if (this.#isStopped) throw new Error("the node is stopping");
    const [name, isValid] =
      call.method === "list" ? [call.request.prefix, isPrefix] : [call.key, isKey];
    if (!isValid(name)) throw new Error(`${JSON.stringify(name)} is not a name in a repository`);
    return (await this.#threadOf(target).call(call, signal)) as Result;
  }

  #threadOf(target: Target): StoreThread {
    const name = JSON.stringify(target);
    const running = this.#threads.get(name);
    if (running?.hasEnded === false) return running;
    for (const [otherName, other] of this.#threads) {
      if (this.#threads.size >= keptThreadsMax && !other.isBusy) other.end();
      if (other.hasEnded) this.#threads.delete(otherName);
    }
    if (this.#threads.size >= threadsMax) {
      throw new Error("this node uses too many repositories at once; check if their mounts hang");
    }
    const thread = new StoreThread(target, this.#clock);
    this.#threads.set(name, thread);
    return thread;
  }
}
