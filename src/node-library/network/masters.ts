/**
 * Sends the calls of a data node to the masters. Every master accepts every call, so the node uses
 * one master until a call fails, and then the next.
 */
import { status } from "@grpc/grpc-js";

import { assert, assertDefined } from "../../base/assert.js";
import type { Clock } from "../../base/clock.js";
import { pause } from "../../host/pause.js";
import type { NodeHeartbeatRequest } from "../../generated/quidditch/master/NodeHeartbeatRequest.js";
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
  #current = 0;
  #checksCount = 0;

  constructor(links: readonly Link[], clock: Clock) {
    assert(links.length > 0, "there is at least one master");
    this.#links = links;
    this.#clock = clock;
  }

  get current(): Link {
    return assertDefined(this.#links[this.#current], "the current master exists");
  }

  get count(): number {
    return this.#links.length;
  }

  /**
   * Tries each master once, beginning with the current one. It does not change the selection.
   *
   * @throws the first rejection, or the last error.
   */
  async tryEach<Result>(call: (link: Link) => Promise<Result>): Promise<Result> {
    const links = [...this.#links.slice(this.#current), ...this.#links.slice(0, this.#current)];
    let lastError: unknown;
    for (const link of links) {
      try {
        return await call(link);
      } catch (error) {
        // A master of an older release lacks some methods.
        if (isRejection(error) && statusOf(error) !== status.UNIMPLEMENTED) throw error;
        lastError = error;
      }
    }
    throw lastError;
  }

  selectNext(): void {
    this.#current = (this.#current + 1) % this.#links.length;
  }

  /**
   * Calls the current master and, if the call fails but could succeed on another master, selects
   * the next master for later calls.
   */
  async call<M extends keyof MasterCalls>(
    method: M,
    request: MasterCalls[M]["request"],
    limits: CallLimits,
  ): Promise<MasterCalls[M]["response"]> {
    limits.signal.throwIfAborted();
    const link = this.current;
    try {
      return await link.call(method, request, limits);
    } catch (error) {
      // After PERMISSION_DENIED, another master may still grant the permission.
      const isFinal = isRejection(error) && statusOf(error) !== status.PERMISSION_DENIED;
      if (!isFinal && link === this.current) this.selectNext();
      throw error;
    }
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
    for (const link of this.#links) link.close();
  }
}
