/**
 * Runs long calculations for operators in threads. For a large cluster, `quidditch-admin plan`
 * takes seconds, and a leader that was blocked for so long would lose its leadership.
 */
import type { CancelSignal } from "../../../common/base/cancel-signal.js";
import { Worker } from "node:worker_threads";
import { noLeaderStats, type LeaderStats } from "../view/leader-stats.js";
import type { PlannedRelocation } from "../explain/what-if.js";
import type { UsageSample } from "../explain/growth.js";
import type { LossReport } from "../explain/loss-check.js";
import { encodePlacement } from "./messages.js";
import type { Hypothetical, WhatIfResponse } from "../explain/what-if-types.js";
import { MasterError } from "../../../common/base/errors.js";
import type { ClusterState } from "../../../common/model/model.js";
import { threadProgram } from "../../../common/host/thread-program.js";
import type { LongQuestion, WhatIfMessage } from "./what-if-worker.js";

/**
 * Maximum number of threads for requests of operators. Each has a copy of the state and uses a
 * processor.
 */
const threadsCountMax = 2;

interface ThreadRequest {
  readonly question: LongQuestion;
  readonly state: ClusterState;
  readonly leaderStats: LeaderStats;
}

/**
 * Starts a thread for each request, and sends it the cluster in parts, so that other work can run
 * in between. If the caller cancels, the thread ends.
 */
export class WhatIfThreads {
  /** Runs the callback in the next iteration of the event loop. */
  readonly #defer: (callback: () => void) => void;
  #operatorThreadsCount = 0;
  #lossCheck: AbortController | undefined;

  constructor(defer: (callback: () => void) => void) {
    this.#defer = defer;
  }

  plan(
    request: Pick<ThreadRequest, "state" | "leaderStats"> & { readonly hypothetical: Hypothetical },
    signal: CancelSignal,
  ): Promise<WhatIfResponse> {
    const { state, leaderStats, hypothetical } = request;
    return this.#runForOperator(
      { state, leaderStats, question: { kind: "plan", hypothetical } },
      signal,
    );
  }

  /** Calculates the moves that would balance these indices, or all indices if the list is empty. */
  rebalance(
    request: Pick<ThreadRequest, "state"> & { readonly indexNames: readonly string[] },
    signal: CancelSignal,
  ): Promise<readonly PlannedRelocation[]> {
    const { state, indexNames } = request;
    const question = { kind: "rebalance", indexNames } as const;
    return this.#runForOperator({ state, leaderStats: noLeaderStats, question }, signal);
  }

  /**
   * Simulates the loss of each node and zone, to warn of missing capacity. Requests of operators
   * (`plan` and `rebalance`) have priority: this call fails if one is running, and is cancelled if
   * one starts.
   */
  async losses(
    request: Pick<ThreadRequest, "state" | "leaderStats"> & {
      readonly history: readonly UsageSample[];
    },
    signal: CancelSignal,
  ): Promise<LossReport> {
    if (this.#operatorThreadsCount > 0 || this.#lossCheck !== undefined) {
      throw new MasterError(
        "overloaded",
        "another placement calculation is running; try again later",
      );
    }
    const { state, leaderStats, history } = request;
    const ending = new AbortController();
    const end = (): void => {
      ending.abort();
    };
    this.#lossCheck = ending;
    signal.addEventListener("abort", end, { once: true });
    if (signal.aborted) end();
    try {
      const question = { kind: "losses", history } as const;
      return await this.#inThread({ state, leaderStats, question }, ending.signal);
    } finally {
      signal.removeEventListener("abort", end);
      this.#lossCheck = undefined;
    }
  }

  async #runForOperator<Result>(request: ThreadRequest, signal: CancelSignal): Promise<Result> {
    if (this.#operatorThreadsCount >= threadsCountMax) {
      const text = `${String(threadsCountMax)} plans are already running, the maximum; try again later`;
      throw new MasterError("overloaded", text);
    }
    this.#lossCheck?.abort();
    this.#operatorThreadsCount += 1;
    try {
      return await this.#inThread(request, signal);
    } finally {
      this.#operatorThreadsCount -= 1;
    }
  }

  async #inThread<Result>(request: ThreadRequest, signal: CancelSignal): Promise<Result> {
    const { url, options } = threadProgram("what-if-worker", import.meta.url);
    const worker = new Worker(url, options);
    try {
      return await this.#awaitResult<Result>(worker, request, signal);
    } finally {
      await worker.terminate();
    }
  }

  #awaitResult<Result>(
    worker: Worker,
    request: ThreadRequest,
    signal: CancelSignal,
  ): Promise<Result> {
    return new Promise((resolve, reject) => {
      const onAbort = (): void => {
        reject(new MasterError("cancelled", "the calculation was cancelled"));
      };
      signal.addEventListener("abort", onAbort, { once: true });
      worker.on("message", resolve);
      worker.on("error", reject);
      worker.on("exit", () => {
        signal.removeEventListener("abort", onAbort);
        reject(new MasterError("internal", "the planning thread ended without a result"));
      });
      if (signal.aborted) onAbort();
      else this.#send(worker, request, signal);
    });
  }

  #send(
    worker: Worker,
    { question, state, leaderStats }: ThreadRequest,
    signal: CancelSignal,
  ): void {
    const portions = encodePlacement(state, leaderStats);
    const post = (message: WhatIfMessage): void => {
      worker.postMessage(message);
    };
    const sendNext = (): void => {
      if (signal.aborted) return;
      const next = portions.next();
      if (next.done === true) {
        post(question);
        return;
      }
      post({ kind: "portion", portion: next.value });
      this.#defer(sendNext);
    };
    sendNext();
  }
}
