/** The attempts of one request to reach the primary of a shard, which can change meanwhile. */
import type { Clock, TimerHandle } from "../../base/clock.js";
import { pause } from "../../host/pause.js";
import type { Engine } from "../engine.js";
import { attemptPauseMsMax, attemptPauseMsMin, requestMsMax } from "../replication/limits.js";
import type { Method, ReplicationLinks, Request, Response } from "../replication/messages.js";
import { targetOf } from "../replication/replication-deps.js";
import type { PrimaryPlace, Routing } from "./routing.js";

export interface RouterDeps {
  readonly routing: Routing;
  readonly links: Pick<ReplicationLinks, "call">;
  readonly engine: Pick<Engine, "kind">;
  readonly clock: Clock;
  /** Ends all requests. */
  readonly stopping: AbortSignal;
}

export interface ShardName {
  readonly indexName: string;
  readonly indexUuid: string;
  readonly shard: number;
  /** Time for which the request is repeated, at most `requestMsMax`. */
  readonly waitMs?: number | undefined;
}

export class ShardCalls {
  /** Reason why the last attempt has failed. */
  why = "it has no started primary";
  readonly #deps: RouterDeps;
  readonly #name: ShardName;
  readonly #startMs: number;
  #pauseMs = 0;

  constructor(deps: RouterDeps, name: ShardName) {
    this.#deps = deps;
    this.#name = name;
    this.#startMs = deps.clock.monotonicMs();
  }

  get elapsedMs(): number {
    return this.#deps.clock.monotonicMs() - this.#startMs;
  }

  get failureText(): string {
    return `shard ${this.#name.shard} of ${this.#name.indexName} is not available: ${this.why}`;
  }

  /** Waits for the next attempt. Returns undefined if there is none. */
  async nextPrimary(): Promise<PrimaryPlace | undefined> {
    const { clock, stopping, routing } = this.#deps;
    const waitMs = Math.min(this.#name.waitMs ?? requestMsMax, requestMsMax);
    for (;;) {
      const isFirst = this.#pauseMs === 0;
      if (!isFirst) await pause(clock, this.#pauseMs, stopping);
      this.#pauseMs = Math.min(Math.max(attemptPauseMsMin, 2 * this.#pauseMs), attemptPauseMsMax);
      if (stopping.aborted || (!isFirst && this.elapsedMs >= waitMs)) return undefined;
      if (routing.find(this.#name.indexName)?.uuid !== this.#name.indexUuid) {
        this.why = "the index was deleted";
        return undefined;
      }
      const primary = this.#primary();
      if (primary !== undefined) return primary;
    }
  }

  /** Cancels the call if another copy becomes primary, because the old one may never respond. */
  async call<Name extends Method>(
    primary: PrimaryPlace,
    method: Name,
    fields: Omit<Request<Name>, "target">,
  ): Promise<Response<Name>> {
    const { clock, links, stopping } = this.#deps;
    const cancelled = new AbortController();
    let timer: TimerHandle;
    const check = (): void => {
      const present = this.#primary() ?? primary;
      const isSame = present.nodeId === primary.nodeId && present.address === primary.address;
      if (isSame && !stopping.aborted) timer = clock.after(attemptPauseMsMax, check);
      else cancelled.abort();
    };
    timer = clock.after(attemptPauseMsMax, check);
    const target = targetOf(this.#deps, this.#name, primary.nodeId);
    const deadlineMs = Math.max(1, requestMsMax - this.elapsedMs);
    try {
      const request = { ...fields, target } as Request<Name>;
      const limits = { deadlineMs, signal: cancelled.signal };
      return await links.call(primary.address, method, request, limits);
    } finally {
      timer.cancel();
    }
  }

  #primary(): PrimaryPlace | undefined {
    return this.#deps.routing.find(this.#name.indexName)?.primaryOf(this.#name.shard);
  }
}
