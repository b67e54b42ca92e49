/** Follows the cluster state with WatchClusterState, and knows if that state is old. */
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import type { Logger } from "../../../common/base/log.js";
import { pause } from "../../../common/host/pause.js";
import type { ClusterStateChange__Output as Change } from "../../../common/generated/quidditch/master/ClusterStateChange.js";
import type { ClusterStateEvent__Output as StateEvent } from "../../../common/generated/quidditch/master/ClusterStateEvent.js";
import { messages } from "../../../common/net/protocol/load.js";
import { textOf } from "../call-error.js";
import { snapshotPauseMsMax } from "../limits.js";
import type { Masters } from "../network/masters.js";
import { catchUpMsMax, leaderLagMsMax, watchRetryMs } from "../replication/limits.js";
import { ClusterView } from "./cluster-view.js";

/** Each call uses the master that the node has selected. */
export type Watch = (
  request: { readonly from_version: number; readonly cluster_uuid: string },
  signal: AbortSignal,
) => AsyncIterable<StateEvent>;

const reloadsCountMax = 10;

type Selection = Pick<Masters, "monitor" | "onSelected">;

export class StateWatch {
  readonly view: ClusterView = new ClusterView();
  readonly #clock: Clock;
  readonly #listeners = new Set<() => void>();
  #masters: Selection | undefined;
  #version = 0;
  /** The newest version that is known to exist. */
  #newestVersion = 0;
  #oldSinceMs = 0;
  #stream: StreamEnd | undefined;
  #reloadsLeftCount = 0;
  #lacked: { readonly version: number; readonly atMs: number } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get version(): number {
    return this.#version;
  }

  get newestVersion(): number {
    return Math.max(this.#version, this.#newestVersion);
  }

  /** True if the view has lacked a version for longer than a request waits for it. */
  get isOld(): boolean {
    const lastsMs = this.#clock.monotonicMs() - this.#oldSinceMs;
    return this.#version < this.#newestVersion && lastsMs >= catchUpMsMax;
  }

  /**
   * Runs until the signal is aborted. Without a master, the last state stays in use.
   *
   * @param masters The watch resumes when they select another master.
   */
  async follow(
    watch: Watch,
    logger: Logger,
    signal: AbortSignal,
    masters?: Selection,
  ): Promise<void> {
    this.#masters = masters;
    while (!signal.aborted) {
      const startMs = this.#clock.monotonicMs();
      const stream = (this.#stream = new StreamEnd(this.#clock, signal, masters));
      const isReload = this.#reloadsLeftCount > 0;
      if (isReload) this.#reloadsLeftCount -= 1;
      try {
        const request = {
          from_version: isReload ? 0 : this.#version,
          cluster_uuid: this.view.clusterUuid,
        };
        await this.#read(watch(request, stream.signal), stream, isReload);
      } catch (error) {
        logger.debug({ event: "watch-ended", why: textOf(error) }, "The watch will be resumed");
      }
      stream.close();
      const passedMs = stream.signal.aborted ? this.#clock.monotonicMs() - startMs : 0;
      await pause(this.#clock, Math.max(0, watchRetryMs - passedMs), signal);
    }
  }

  /** Reads the whole state again, because masters of an older release have sent fewer fields. */
  reload(): void {
    this.#reloadsLeftCount = reloadsCountMax;
    this.#stream?.abort();
  }

  /**
   * Notes the version of a leader that has called this node. It counts only if a later call finds
   * the node still without it: masters that stop at that moment must not leave the node unusable.
   */
  noteLeaderVersion(version: number): void {
    const nowMs = this.#clock.monotonicMs();
    const lacked = this.#lacked;
    if (lacked === undefined || this.#version >= lacked.version || version < lacked.version) {
      this.#lacked = { version, atMs: nowMs };
    } else if (nowMs - lacked.atMs >= leaderLagMsMax) this.#noteVersion(lacked.version);
    if (this.#version < version && this.#listeners.size === 0) this.#expect(version);
  }

  /** Forgets a version that a leader has shown not to exist. */
  forget(version: number): void {
    if (this.#newestVersion === version) this.#newestVersion = 0;
  }

  /** Waits for each version that is known to exist now. Returns false if the view lacks one. */
  untilCurrent(): Promise<boolean> {
    return this.isOld ? Promise.resolve(false) : this.awaitVersion(this.#newestVersion);
  }

  /** Notes that this version exists. Returns false if the view lacks it after `catchUpMsMax`. */
  awaitVersion(version: number): Promise<boolean> {
    if (this.#version >= version) return Promise.resolve(true);
    this.#noteVersion(version);
    return new Promise((resolve) => {
      this.#expect(version, resolve);
    });
  }

  /** A quiet stream is normal, so its master is probed only while a version is missing. */
  #expect(version: number, onEnd?: (hasVersion: boolean) => void): void {
    const end = (): void => {
      timer.cancel();
      monitor?.cancel();
      this.#listeners.delete(check);
      onEnd?.(this.#version >= version);
    };
    const check = (): void => {
      if (this.#version >= version) end();
    };
    const timer = this.#clock.after(catchUpMsMax, end);
    const monitor = this.#masters?.monitor();
    this.#listeners.add(check);
  }

  #noteVersion(version: number): void {
    if (this.#version >= this.#newestVersion) this.#oldSinceMs = this.#clock.monotonicMs();
    this.#newestVersion = Math.max(this.#newestVersion, version);
  }

  async #read(
    events: AsyncIterable<StateEvent>,
    stream: StreamEnd,
    isReload: boolean,
  ): Promise<void> {
    let changes: Change[] = [];
    for await (const event of events) {
      stream.noteEvent(event);
      changes.push(withoutMappings(messages.ClusterStateChange.deserialize(event.payload)));
      if (event.last_of_version !== true) continue;
      // A master that lags must not move the view back.
      if (isReload && event.version < this.#version) return;
      if (isReload && !stream.signal.aborted) this.#reloadsLeftCount = 0;
      this.view.apply(changes, event.type === "EVENT_TYPE_SNAPSHOT");
      // The versions of a cluster that was restored or replaced can be lower.
      if (event.version < this.#version) this.#newestVersion = 0;
      this.#version = event.version;
      this.#oldSinceMs = this.#clock.monotonicMs();
      changes = [];
      for (const listener of this.#listeners) listener();
    }
  }
}

/**
 * Ends a stream when the node stops or selects another master. A snapshot that is arriving is
 * completed first, because the next master would send it from its start.
 */
class StreamEnd {
  readonly #aborter = new AbortController();
  readonly signal: AbortSignal = this.#aborter.signal;
  readonly #clock: Clock;
  readonly #stopping: AbortSignal;
  readonly #unsubscribe: (() => void) | undefined;
  #isInSnapshot = false;
  /** Set once the node has selected another master. */
  #timer: TimerHandle | undefined;

  constructor(clock: Clock, stopping: AbortSignal, masters: Selection | undefined) {
    this.#clock = clock;
    this.#stopping = stopping;
    stopping.addEventListener("abort", this.abort);
    this.#unsubscribe = masters?.onSelected(() => {
      if (this.#timer === undefined) this.#schedule();
    });
  }

  noteEvent(event: StateEvent): void {
    this.#isInSnapshot = event.type === "EVENT_TYPE_SNAPSHOT" && event.last_of_version !== true;
    if (this.#timer !== undefined) this.#schedule();
  }

  close(): void {
    this.#timer?.cancel();
    this.#unsubscribe?.();
    this.#stopping.removeEventListener("abort", this.abort);
  }

  #schedule(): void {
    this.#timer?.cancel();
    this.#timer = this.#clock.after(this.#isInSnapshot ? snapshotPauseMsMax : 0, this.abort);
  }

  readonly abort = (): void => {
    this.#aborter.abort();
  };
}

/** The mappings of a snapshot can be far larger than the rest of it. */
function withoutMappings(change: Change): Change {
  return { ...change, indices: change.indices.map((index) => ({ ...index, mappings: {} })) };
}
