/** The running tasks of this node, and the results of those that have ended. */
import { randomInt } from "node:crypto";

import type { Clock } from "../../../common/base/clock.js";
import { globOf } from "../../../common/base/glob.js";
import type { Logger } from "../../../common/base/log.js";
import type { TaskSelection } from "../../library/network/task-service.js";
import { RestError, shortened } from "../../../common/rest/errors.js";
import { restErrorOf } from "../requests/errors.js";
import {
  descriptionLengthMax,
  keptResultsCountMax,
  keptResultsLengthMax,
  runningTasksCountMax,
} from "./limits.js";
import type { WatchOwner } from "../owner-watch.js";

/** Numbers are random, so that a restarted node does not reuse the ID of a lost task. */
export const taskNumberMin: number = 10 ** 14;

export interface Work<Response extends object> {
  readonly action: string;
  readonly description: string;
  /** Only for a limited token, which sees no other task. */
  readonly owner?: string | undefined;
  /** True if the client gets the result only through the task. */
  readonly isDetached: boolean;
  readonly status: () => object;
  /** The reason of the signal is a RestError if the node stops, or the owner loses its rights. */
  readonly run: (signal: AbortSignal) => Promise<Response>;
}

/** The response to `GET /_tasks/{id}`. */
export interface TaskReport {
  readonly completed: boolean;
  readonly task: {
    readonly node: string;
    readonly id: number;
    readonly headers?: { readonly owner?: string };
    readonly [name: string]: unknown;
  };
}

interface Running {
  readonly number: number;
  readonly work: Work<object>;
  readonly aborter: AbortController;
  readonly startWallMs: number;
  readonly startMs: number;
}

export class Tasks {
  readonly nodeId: string;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #watchOwner: WatchOwner | undefined;
  readonly #running = new Map<number, Running>();
  /** The oldest first. */
  readonly #results = new Map<number, { readonly report: string; readonly isDetached: boolean }>();
  #resultsLength = 0;
  #isStopped = false;

  constructor(nodeId: string, clock: Clock, log: Logger, watchOwner?: WatchOwner) {
    this.#watchOwner = watchOwner;
    this.nodeId = nodeId;
    this.#clock = clock;
    this.#log = log;
  }

  /** @throws RestError if the node cannot run another task. */
  start<Response extends object>(
    work: Work<Response>,
  ): { readonly id: string; readonly response: Promise<Response> } {
    if (this.#isStopped) throw this.#stopError();
    if (this.#running.size >= runningTasksCountMax) {
      const text =
        `this node is running ${runningTasksCountMax} changes by query, the maximum; ` +
        "wait, or cancel one that GET /_tasks lists";
      throw new RestError(429, "rejected_execution_exception", text);
    }
    const task = {
      number: randomInt(taskNumberMin, 3 * taskNumberMin),
      work,
      aborter: new AbortController(),
      startWallMs: this.#clock.wallMs(),
      startMs: this.#clock.monotonicMs(),
    };
    this.#running.set(task.number, task);
    const unwatch = this.#watchOwner?.(work.owner ?? "", () => {
      const text = "the token that has started this task was changed, revoked or has expired";
      task.aborter.abort(new RestError(403, "security_exception", text));
    });
    const response = work.run(task.aborter.signal).finally(unwatch);
    response.then(
      (value) => {
        this.#end(task, { response: value });
      },
      (thrown: unknown) => {
        this.#end(task, { error: this.#causeOf(thrown) });
      },
    );
    return { id: `${this.nodeId}:${task.number}`, response };
  }

  /** Returns a {@link TaskReport} as JSON for each selected task. */
  select({ number, actions, cancels }: TaskSelection): string[] {
    const result = this.#results.get(number);
    if (result !== undefined) return [result.report];
    const globs = actions.map(globOf);
    const selected = [...this.#running.values()]
      .filter((task) => number === 0 || task.number === number)
      .filter(({ work }) => globs.length === 0 || globs.some((matches) => matches(work.action)));
    if (cancels) for (const { aborter } of selected) aborter.abort();
    return selected.map((task) => JSON.stringify({ completed: false, task: this.#infoOf(task) }));
  }

  /** The running tasks end after their current batch, and count as lost. */
  stop(): void {
    this.#isStopped = true;
    for (const { aborter } of this.#running.values()) aborter.abort(this.#stopError());
    this.#running.clear();
  }

  #end(task: Running, outcome: object): void {
    if (!this.#running.delete(task.number)) return;
    const report = JSON.stringify({ completed: true, task: this.#infoOf(task), ...outcome });
    this.#results.set(task.number, { report, isDetached: task.work.isDetached });
    this.#resultsLength += report.length;
    this.#trimResults();
  }

  /** Removes first the results that were also sent as responses. */
  #trimResults(): void {
    for (const isDetached of [false, true]) {
      for (const [number, result] of this.#results) {
        const hasSpace = this.#resultsLength <= keptResultsLengthMax;
        if (hasSpace && this.#results.size <= keptResultsCountMax) return;
        if (result.isDetached !== isDetached) continue;
        this.#results.delete(number);
        this.#resultsLength -= result.report.length;
      }
    }
  }

  #infoOf({ number, work, aborter, startWallMs, startMs }: Running): TaskReport["task"] {
    return {
      node: this.nodeId,
      id: number,
      type: "transport",
      action: work.action,
      status: work.status(),
      description: work.description.slice(0, descriptionLengthMax),
      start_time_in_millis: startWallMs,
      running_time_in_nanos: Math.round(1e6 * (this.#clock.monotonicMs() - startMs)),
      cancellable: true,
      cancelled: aborter.signal.aborted,
      headers: work.owner === undefined ? {} : { owner: work.owner },
    };
  }

  #causeOf(thrown: unknown): object {
    const error = restErrorOf(thrown);
    if (error !== undefined) return shortened({ type: error.type, reason: error.message });
    this.#log.error({ event: "task-failed", error: thrown }, "A task has failed: internal error");
    return { type: "internal_exception", reason: `internal error: see the log of ${this.nodeId}` };
  }

  #stopError(): RestError {
    const text = `node [${this.nodeId}] is stopping; repeat the request on another node`;
    return new RestError(503, "node_closed_exception", text);
  }
}
