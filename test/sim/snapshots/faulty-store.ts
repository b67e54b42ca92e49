/** An object store that delays, loses and repeats requests. Each page of a list is one request. */
import type { Clock } from "../../../src/common/base/clock.js";
import type { Random } from "../../../src/common/base/random.js";
import { pause } from "../../../src/common/host/pause.js";
import { BadObjectError, type SealedStore } from "../../../src/common/repository/object-store.js";
import { MemoryStore } from "../../support/repository/memory-store.js";
import { between, chance, pick } from "../seeded.js";
import type { Coverage } from "../violation.js";

export interface StoreRequest {
  readonly action: "write" | "read" | "list" | "delete";
  readonly key: string;
  readonly clusterUuid: string;
  readonly nodeId: string;
}

/** The fate of one request. */
type Mishap =
  | { readonly kind: "lost request" | "lost response" }
  /** `late` fails, and takes effect after `until`. `repeated` also succeeds at once. */
  | { readonly kind: "slow" | "late" | "repeated"; readonly until: Promise<unknown> };

export type Rule = (request: StoreRequest) => Mishap | undefined;

interface StoreDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly coverage: Coverage;
  readonly delayMsMax: number;
  readonly keysPerPage: number;
  /** Called after each change. A deletion has no content. */
  readonly onChange: (request: StoreRequest, content: Uint8Array | undefined) => void;
}

const neverAborted = new AbortController().signal;

/** It stores plain contents, because compression and checksums would take most of the time. */
export class FaultyStore {
  readonly objects: Map<string, Uint8Array>;
  readonly damagedKeys: Set<string> = new Set<string>();
  /** The first rule that returns a mishap counts. */
  readonly rules: Set<Rule> = new Set<Rule>();
  /** These nodes see an empty folder in place of the repository. */
  readonly unmountedNodeIds: Set<string> = new Set<string>();
  /** Number of requests that can still take effect, although their calls have ended. */
  lateCount = 0;
  readonly #deps: StoreDeps;
  readonly #memory: MemoryStore;

  constructor(deps: StoreDeps) {
    this.#deps = deps;
    this.#memory = new MemoryStore(deps.keysPerPage);
    this.objects = this.#memory.objects;
  }

  randomMishap(): Mishap {
    const { random, clock } = this.#deps;
    if (chance(random, 0.3)) return { kind: pick(random, ["lost request", "lost response"]) };
    const kind = pick(random, ["slow", "late", "late", "repeated"] as const);
    return { kind, until: pause(clock, between(random, 0, kind === "slow" ? 2000 : 15_000)) };
  }

  accessOf(sender: Pick<StoreRequest, "clusterUuid" | "nodeId">): SealedStore {
    const isMounted = (): boolean => !this.unmountedNodeIds.has(sender.nodeId);
    const change = (key: string, signal: AbortSignal, content?: Uint8Array): Promise<void> => {
      const request = { ...sender, key, action: content ? "write" : "delete" } as const;
      if (!isMounted()) return Promise.reject(new Error("the folder is not writable"));
      return this.#send(request, signal, () => {
        this.#change(request, content);
      });
    };
    return {
      write: (key, content, signal) =>
        change(key, signal, Buffer.from(content)).then(() => content.length),
      delete: (key, signal) => change(key, signal),
      read: (key, signal) =>
        this.#send({ ...sender, key, action: "read" }, signal, () => {
          const content = isMounted() ? this.objects.get(key) : undefined;
          if (content === undefined) throw new BadObjectError(key, "missing");
          if (this.damagedKeys.has(key)) throw new BadObjectError(key, "damaged");
          return { content, storedBytes: content.length };
        }),
      list: async (request, signal) =>
        this.#send({ ...sender, key: request.prefix, action: "list" }, signal, () =>
          isMounted() ? this.#memory.list(request, neverAborted) : { keys: [] },
        ),
    };
  }

  #change(request: StoreRequest, content: Uint8Array | undefined): void {
    const { key } = request;
    if (content === undefined) this.objects.delete(key);
    else this.objects.set(key, content);
    this.damagedKeys.delete(key);
    this.#deps.onChange(request, content);
  }

  /** Aborting ends the call, but does not stop its request. */
  #send<Result>(request: StoreRequest, signal: AbortSignal, effect: () => Result): Promise<Result> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const abort = (): void => {
        reject(new Error("the request was aborted"));
      };
      signal.addEventListener("abort", abort);
      this.#deliver(request, effect)
        .finally(() => {
          signal.removeEventListener("abort", abort);
        })
        .then(resolve, reject);
    });
  }

  async #deliver<Result>(request: StoreRequest, effect: () => Result): Promise<Result> {
    const { clock, random, delayMsMax, coverage } = this.#deps;
    await pause(clock, between(random, 0, delayMsMax));
    let mishap: Mishap | undefined;
    for (const rule of this.rules) mishap ??= rule(request);
    if (mishap === undefined) return effect();
    coverage.count(`store: ${mishap.kind}`);
    const isChange = request.action === "write" || request.action === "delete";
    if (mishap.kind === "slow") {
      // A slow read returns an outdated result, and a slow change takes effect at its end.
      if (isChange) return mishap.until.then(effect);
      const result = effect();
      return mishap.until.then(() => result);
    }
    if ("until" in mishap && isChange) this.#applyLater(mishap.until, effect);
    if (mishap.kind === "repeated") return effect();
    if (mishap.kind === "lost response") effect();
    throw new Error("the store has failed");
  }

  #applyLater(until: Promise<unknown>, effect: () => unknown): void {
    this.lateCount += 1;
    const apply = (): void => {
      this.lateCount -= 1;
      effect();
    };
    until.then(apply, apply);
  }
}
