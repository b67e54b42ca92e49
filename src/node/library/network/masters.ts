/**
 * Sends the calls of a data node to the masters. Every master accepts every call, so the node uses
 * one master until a call fails or that master is silent. All its calls are safe to repeat.
 */
import { setMaxListeners } from "node:events";

import { status } from "@grpc/grpc-js";

import { assert, assertDefined } from "../../../common/base/assert.js";
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { pause } from "../../../common/host/pause.js";
import type { NodeHeartbeatRequest } from "../../../common/generated/quidditch/master/NodeHeartbeatRequest.js";
import { probeDeadlineMs } from "../../../common/net/protocol/limits.js";
import { type Attempt, SilenceDetector } from "../../../common/net/protocol/silence-detector.js";
import { isRejection, statusOf } from "../call-error.js";
import { reportDeadlineMs, reportRetryMs } from "../limits.js";
import type { CallLimits, MasterCalls, MasterLink } from "./calls.js";

export interface Persistence {
  readonly budgetMs: number;
  readonly signal: AbortSignal;
}

export class Masters<Link extends MasterLink = MasterLink> {
  readonly #links: readonly Link[];
  readonly #clock: Clock;
  readonly #silence: SilenceDetector<Link>;
  readonly #closing = new AbortController();
  readonly #listeners = new Set<() => void>();
  #current = 0;
  #checksCount = 0;

  constructor(links: readonly Link[], clock: Clock) {
    assert(links.length > 0, "there is at least one master");
    this.#links = links;
    this.#clock = clock;
    const { signal } = this.#closing;
    setMaxListeners(0, signal);
    this.#silence = new SilenceDetector({
      clock,
      masters: () => (signal.aborted ? [] : links),
      probe: (link) => link.probe({ deadlineMs: probeDeadlineMs, signal }),
      onSilent: (silent, responding) => {
        if (silent === this.current) this.#select(links.indexOf(responding));
      },
    });
  }

  get current(): Link {
    return assertDefined(this.#links[this.#current], "the current master exists");
  }

  get count(): number {
    return this.#links.length;
  }

  /**
   * Tries each master once, beginning with the current one. Only silence changes the selection.
   *
   * @throws the first rejection, or the last error.
   */
  tryEach<Result>(call: (link: Link) => Promise<Result>): Promise<Result> {
    return this.#silence.firstResponse(this.#linksFrom(this.current), call, (error) =>
      // A master of an older release lacks some methods.
      isRejection(error) && statusOf(error) !== status.UNIMPLEMENTED ? "fail" : "next",
    );
  }

  /** Calls `first`, and another master only if `first` is silent. */
  repeatIfSilent<Result>(first: Link, call: Attempt<Link, Result>): Promise<Result> {
    return this.#silence.firstResponse(this.#linksFrom(first), call, () => "wait");
  }

  /** Until the result is cancelled, selects another master if the current one is silent. */
  monitor(): TimerHandle {
    return this.#silence.monitor(this.current);
  }

  /** Calls the listener after each change of the current master. Returns a function to end that. */
  onSelected(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  selectNext(): void {
    this.#select((this.#current + 1) % this.#links.length);
  }

  /**
   * Calls the current master and, if the call fails but could succeed on another master, selects
   * the next master for later calls. If the master is silent, another one gets the call, too.
   */
  async call<M extends keyof MasterCalls>(
    method: M,
    request: MasterCalls[M]["request"],
    limits: CallLimits,
  ): Promise<MasterCalls[M]["response"]> {
    limits.signal.throwIfAborted();
    const first = this.current;
    const endMs = this.#clock.monotonicMs() + limits.deadlineMs;
    // A superseded attempt runs until its deadline, at which the link notices a dead connection.
    const attempt: Attempt<Link, MasterCalls[M]["response"]> = async (link, superseded) => {
      const deadlineMs = Math.max(1, endMs - this.#clock.monotonicMs());
      try {
        return await link.call(
          method,
          request,
          link === first ? limits : { ...limits, deadlineMs },
        );
      } catch (error) {
        // After PERMISSION_DENIED, another master may still grant the permission.
        const isFinal = isRejection(error) && statusOf(error) !== status.PERMISSION_DENIED;
        if (!isFinal && !superseded.aborted && link === this.current) this.selectNext();
        throw error;
      }
    };
    return this.#silence.firstResponse(this.#linksFrom(first), attempt, () => "fail");
  }

  /**
   * Sends a heartbeat to one of the other masters, in rotation. This reveals an unreachable master
   * before the node depends on it. If the heartbeat fails, the link records a problem that the node
   * reports to the leader (connection-problems.ts).
   */
  async checkOther(request: NodeHeartbeatRequest, limits: CallLimits): Promise<void> {
    const others = this.#links.filter((link) => link !== this.current);
    const link = others[this.#checksCount % others.length];
    this.#checksCount += 1;
    await link?.call("NodeHeartbeat", request, limits);
  }

  /**
   * Repeats a call until a master accepts or rejects it.
   *
   * @throws the rejection, or the last error when the total time `budgetMs` has passed.
   */
  async callUntilDecided<M extends keyof MasterCalls>(
    method: M,
    request: MasterCalls[M]["request"],
    retryLimits: Persistence,
  ): Promise<MasterCalls[M]["response"]> {
    const { budgetMs, signal } = retryLimits;
    const endMs = this.#clock.monotonicMs() + budgetMs;
    for (;;) {
      const leftMs = endMs - this.#clock.monotonicMs();
      const deadlineMs = Math.max(1, Math.min(leftMs, reportDeadlineMs));
      try {
        return await this.call(method, request, { deadlineMs, signal });
      } catch (error) {
        if (isRejection(error) || signal.aborted) throw error;
        if (this.#clock.monotonicMs() + reportRetryMs >= endMs) throw error;
      }
      await pause(this.#clock, reportRetryMs, signal);
    }
  }

  close(): void {
    this.#closing.abort();
    for (const link of this.#links) link.close();
  }

  #select(position: number): void {
    if (position === this.#current) return;
    this.#current = position;
    for (const listener of this.#listeners) listener();
  }

  #linksFrom(first: Link): Link[] {
    const position = this.#links.indexOf(first);
    return [...this.#links.slice(position), ...this.#links.slice(0, position)];
  }
}
