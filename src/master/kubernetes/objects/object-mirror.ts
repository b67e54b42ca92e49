/**
 * Local cache of the objects of one kind, filled by a list and then a watch, like an informer in
 * client-go. If the server rejects the watch, except with 429, the cache is filled again. Writes of
 * this process also reach the cache only through the watch. Until the watch reports such a write,
 * the cached object is not current, and reconcilers skip it.
 */
import type { Clock } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import type { Logger } from "../../../common/base/log.js";
import { retryAfterMsOf } from "../client/retry-after.js";
import type { KubeApi } from "../client/types.js";
import { type KubeObject, responseError, retryDelayMs, toKubeObject } from "./kube-object.js";
import { limits } from "./limits.js";

export interface MirrorDeps {
  readonly kube: KubeApi;
  readonly clock: Clock;
  readonly log: Logger;
  readonly signal: AbortSignal;
  /**
   * Called for a created (`before` is undefined), changed or deleted (`after` is undefined) object.
   */
  readonly onChange: (before: KubeObject | undefined, after: KubeObject | undefined) => void;
  /** Called once, after the first list. */
  readonly onReady: () => void;
}

export const deleted = "deleted";

export class ObjectMirror {
  readonly #path: string;
  readonly #deps: MirrorDeps;
  #objects = new Map<string, KubeObject>();
  /**
   * Resource versions that this process has written and the watch has not reported yet, by object
   * name.
   */
  readonly #awaited = new Map<string, string>();
  /**
   * Watch events since the last write began, as `name@version`. They are kept because the event for
   * a write may arrive before its response.
   */
  readonly #reported = new Set<string>();
  /** True after a list since the last write began, because the new watch may skip that write. */
  #isRelisted = false;
  #isReady = false;
  #failures = 0;
  #stopWatch: (() => void) | undefined;

  constructor(path: string, deps: MirrorDeps) {
    this.#path = path;
    this.#deps = deps;
  }

  get isReady(): boolean {
    return this.#isReady;
  }

  get(name: string): KubeObject | undefined {
    return this.#objects.get(name);
  }

  start(): void {
    this.#list().catch((thrown: unknown) => {
      this.#onFailure(thrown);
    });
  }

  close(): void {
    this.#stopWatch?.();
  }

  /** Call this before each write. This process writes one object at a time. */
  beginWrite(): void {
    this.#reported.clear();
    this.#isRelisted = false;
  }

  /**
   * Records that this process has written `version`, which is {@link deleted} for a deletion. The
   * local copy is not current until the watch reports it.
   */
  expect(name: string, version: string): void {
    if (this.#isRelisted || this.#reported.has(`${name}@${version}`)) return;
    this.#awaited.set(name, version);
  }

  /** True if the watch has reported everything that this process has written for the object. */
  isCurrent(name: string): boolean {
    return !this.#awaited.has(name);
  }

  async #list(): Promise<void> {
    const found = new Map<string, KubeObject>();
    const first = `${this.#path}?limit=${limits.pageObjectsCount}`;
    let version: string | undefined;
    for (let path: string | undefined = first; path !== undefined;) {
      const options = { timeoutMs: limits.callTimeoutMs };
      const response = await this.#deps.kube.call("GET", path, options);
      if (this.#deps.signal.aborted) return;
      if (response.status !== 200) throw responseError(response);
      const { items, metadata } = response.body;
      for (const item of items ?? []) {
        const object = toKubeObject(item);
        found.set(object.name, object);
      }
      version ??= metadata?.resourceVersion;
      const next = metadata?.continue ?? "";
      path = next === "" ? undefined : `${first}&continue=${encodeURIComponent(next)}`;
    }
    this.#replace(found);
    this.#watch(version ?? "0");
  }

  #replace(found: Map<string, KubeObject>): void {
    const before = this.#objects;
    this.#objects = found;
    this.#awaited.clear();
    this.#isRelisted = true;
    for (const [name, object] of before) {
      if (!found.has(name)) this.#deps.onChange(object, undefined);
    }
    for (const [name, object] of found) {
      const old = before.get(name);
      if (old?.version !== object.version) this.#deps.onChange(old, object);
    }
    if (this.#isReady) return;
    this.#isReady = true;
    this.#deps.onReady();
  }

  #watch(from: string): void {
    let version = from;
    const sinceMs = this.#deps.clock.monotonicMs();
    this.#stopWatch = this.#deps.kube.watch(this.#path, version, {
      onObject: (body, isDeleted) => {
        if (this.#deps.signal.aborted) return;
        const object = toKubeObject(body);
        ({ version } = object);
        this.#failures = 0;
        this.#onEvent(object, isDeleted);
      },
      onEnd: (why, retryAfterMs) => {
        if (this.#deps.signal.aborted) return;
        const lastedMs = this.#deps.clock.monotonicMs() - sinceMs;
        if (lastedMs > retryDelayMs(this.#failures)) this.#failures = 0;
        // Any HTTP error except 429 can mean that the server no longer has this version.
        const hasVersion = typeof why === "string" || why === 429;
        this.#retryLater(() => {
          if (hasVersion) this.#watch(version);
          else this.start();
        }, retryAfterMs);
      },
    });
  }

  #onEvent(object: KubeObject, isDeleted: boolean): void {
    const { name, version } = object;
    const before = this.#objects.get(name);
    if (isDeleted) this.#objects.delete(name);
    else this.#objects.set(name, object);
    this.#reported.add(`${name}@${isDeleted ? deleted : version}`);
    if (isDeleted || this.#awaited.get(name) === version) this.#awaited.delete(name);
    this.#deps.onChange(before, isDeleted ? undefined : object);
  }

  #onFailure(thrown: unknown): void {
    if (!(thrown instanceof MasterError)) throw thrown;
    if (this.#deps.signal.aborted) return;
    const { code, message } = thrown;
    const fields = { event: "custom-resources-unreadable", path: this.#path, code, message };
    if (this.#failures === 0)
      this.#deps.log.warn(fields, "cannot read custom resources, so kubectl shows an old state");
    this.#retryLater(this.start.bind(this), retryAfterMsOf(thrown));
  }

  #retryLater(work: () => void, retryAfterMs = 0): void {
    const delayMs = Math.max(retryDelayMs(this.#failures), retryAfterMs);
    this.#failures += 1;
    this.#deps.clock.after(delayMs, () => {
      if (!this.#deps.signal.aborted) work();
    });
  }
}
