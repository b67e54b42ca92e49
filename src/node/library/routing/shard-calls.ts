/** The attempts of one request to reach the primary of a shard, which can change meanwhile. */
import { status } from "@grpc/grpc-js";

import { doubledMs } from "../../../common/base/backoff.js";
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { pause } from "../../../common/host/pause.js";
import { CallError, statusOf } from "../call-error.js";
import type { Engine } from "../engine.js";
import {
  attemptPauseMsMax,
  attemptPauseMsMin,
  callGraceMs,
  requestMsMax,
} from "../replication/limits.js";
import type { Method, ReplicationLinks, Request, Response } from "../replication/messages.js";
import { targetOf } from "../replication/replication-deps.js";
import type { RequestScope } from "./request-scope.js";
import type { PrimaryPlace, Routing } from "./routing.js";

export interface RouterDeps {
  readonly routing: Routing;
  /** Returns false if the routing is known to be old. If omitted, it never is. */
  readonly untilCurrent?: () => Promise<boolean>;
  readonly links: Pick<ReplicationLinks, "call">;
  readonly engine: Pick<Engine, "kind">;
  readonly clock: Clock;
  /** Ends all requests. */
  readonly stopping: AbortSignal;
}

export interface RequestLimits {
  /** Time for which the request is repeated, at most `requestMsMax`. */
  readonly waitMs?: number | undefined;
  /** Further time for a call while its shard has a primary. The default grows with the writes. */
  readonly runMs?: number | undefined;
  readonly scope?: RequestScope | undefined;
}

export interface ShardName extends RequestLimits {
  readonly indexName: string;
  readonly indexUuid: string;
  readonly shard: number;
}

export class ShardCalls {
  /** Reason why the last attempt has failed. */
  why = "it has no started primary";
  readonly #deps: RouterDeps;
  readonly #name: ShardName;
  readonly #startMs: number;
  readonly #waitMs: number;
  #pauseMs = 0;

  constructor(deps: RouterDeps, name: ShardName) {
    this.#deps = deps;
    this.#name = name;
    this.#startMs = deps.clock.monotonicMs();
    this.#waitMs = Math.max(0, Math.min(name.waitMs ?? requestMsMax, requestMsMax));
  }

  get elapsedMs(): number {
    return this.#deps.clock.monotonicMs() - this.#startMs;
  }

  get failureText(): string {
    return `shard ${this.#name.shard} of ${this.#name.indexName} is not available: ${this.why}`;
  }

  /** Extends the pause before the next attempt. */
  pauseAtLeast(pauseMs: number): void {
    this.#pauseMs = Math.max(this.#pauseMs, pauseMs);
  }

  /** Waits for the next attempt. Returns undefined if there is none. */
  async nextPrimary(onNoPrimary?: () => void): Promise<PrimaryPlace | undefined> {
    const { clock, stopping } = this.#deps;
    for (;;) {
      const isFirst = this.#pauseMs === 0;
      if (!isFirst) await pause(clock, this.#pauseMs, stopping);
      this.#pauseMs = Math.max(attemptPauseMsMin, doubledMs(this.#pauseMs, 1, attemptPauseMsMax));
      if (stopping.aborted || (!isFirst && this.elapsedMs >= this.#waitMs)) return undefined;
      const removal = this.#removal();
      if (removal !== undefined) {
        this.why = `the index was ${removal}`;
        return undefined;
      }
      const primary = this.#primary();
      if (primary === undefined) {
        onNoPrimary?.();
        continue;
      }
      if (this.#name.scope?.silentNodeIds.has(primary.nodeId) !== true) return primary;
      if (isFirst) this.why = `node ${primary.nodeId} has not responded for another shard in time`;
      return undefined;
    }
  }

  /**
   * The primary may never respond. So the call is cancelled if another copy becomes primary, or if
   * the time limit has passed and the shard has no primary.
   */
  async call<Name extends Method>(
    primary: PrimaryPlace,
    method: Name,
    fields: Omit<Request<Name>, "target">,
  ): Promise<Response<Name>> {
    const { clock, links, stopping } = this.#deps;
    const cancelled = new AbortController();
    let timer: TimerHandle;
    const check = (): void => {
      const present = this.#primary() ?? (this.elapsedMs < this.#waitMs ? primary : undefined);
      const isSame = present?.nodeId === primary.nodeId && present.address === primary.address;
      if (isSame && !stopping.aborted) timer = clock.after(attemptPauseMsMax, check);
      else cancelled.abort();
    };
    timer = clock.after(attemptPauseMsMax, check);
    const { indexName, scope, runMs = callGraceMs + (scope?.workMs ?? 0) } = this.#name;
    const { version } = this.#deps.routing.find(indexName) ?? {};
    const target = {
      ...targetOf(this.#deps, this.#name, primary.nodeId),
      ...(version !== undefined && { index_version: version }),
    };
    const deadlineMs = Math.max(1, Math.min(this.#waitMs + runMs, requestMsMax) - this.elapsedMs);
    try {
      const request = { ...fields, target } as Request<Name>;
      const limits = { deadlineMs, signal: cancelled.signal };
      return await links.call(primary.address, method, request, limits);
    } catch (error) {
      // A call that began shortly before the end of the time says nothing about its node.
      const isSilent =
        statusOf(error) === status.DEADLINE_EXCEEDED && deadlineMs >= callGraceMs / 2;
      if (isSilent) scope?.silentNodeIds.add(primary.nodeId);
      if (!cancelled.signal.aborted || stopping.aborted) throw error;
      throw new CallError(status.CANCELLED, `${primary.nodeId} no longer has its started primary`);
    } finally {
      timer.cancel();
    }
  }

  #removal(): "deleted" | "closed" | undefined {
    const route = this.#deps.routing.find(this.#name.indexName);
    if (route?.uuid !== this.#name.indexUuid) return "deleted";
    return route.isClosed ? "closed" : undefined;
  }

  #primary(): PrimaryPlace | undefined {
    return this.#deps.routing.find(this.#name.indexName)?.primaryOf(this.#name.shard);
  }
}
