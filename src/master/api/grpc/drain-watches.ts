/** The handler of WatchDrain, which streams the progress of a drain. */
import { Metadata, type ServerWritableStream } from "@grpc/grpc-js";

import { type ErrorCode, MasterError } from "../../../common/base/errors.js";
import type { DrainProgress__Output as DrainProgress } from "../../../common/generated/quidditch/master/DrainProgress.js";
import type {
  HandlerRequest,
  HandlerResponse,
  ResponseOf,
} from "../../../common/net/protocol/methods.js";
import {
  drainWatchCallMs,
  drainWatchesMax,
  drainWatchIntervalMs,
  drainWatchSilenceMs,
} from "../limits.js";
import type { AllocationDeps } from "../operations/allocation-deps.js";
import type { Gate } from "./call.js";
import { type CallContext, withLimits } from "../call-context.js";
import { requireText } from "../operations/convert.js";
import type { CancelSignal } from "../../../common/base/cancel-signal.js";
import { pause } from "../../../common/host/pause.js";
import { listNodeIntents } from "../operations/node-intents.js";
import { stoppingError } from "../call-errors.js";

export type DrainCall = ServerWritableStream<
  HandlerRequest<"WatchDrain">,
  HandlerResponse<"WatchDrain">
>;

/** Errors during a change of the leader, after which the next poll can succeed. */
const transientCodes: readonly ErrorCode[] = ["no_leader", "not_leader", "deadline", "leader_lost"];

/**
 * Polls the leader for the progress of drains, and sends changes to the client. The end of a watch
 * does not affect the drain.
 */
export class DrainWatches {
  readonly #deps: AllocationDeps;
  readonly #gate: Gate;
  readonly #cancellers = new Set<() => void>();

  constructor(deps: AllocationDeps, gate: Gate) {
    this.#deps = deps;
    this.#gate = gate;
  }

  /** Ends all watches when this member stops, so that clients resume them on another member. */
  endAll(): void {
    for (const end of [...this.#cancellers]) end();
  }

  async serve(call: DrainCall, context: CallContext): Promise<void> {
    const nodeId = requireText(call.request.node_id, "node_id");
    if (this.#cancellers.size >= drainWatchesMax) {
      const text = `this master watches ${String(drainWatchesMax)} drains, the maximum: use another master`;
      throw new MasterError("overloaded", text);
    }
    const aborter = new AbortController();
    const end = (): void => {
      aborter.abort("the watch has ended");
    };
    context.signal.addEventListener("abort", end, { once: true });
    this.#cancellers.add(end);
    try {
      call.sendMetadata(new Metadata());
      await this.#pollAndSend(nodeId, call, withLimits(context, { signal: aborter.signal }));
    } finally {
      this.#cancellers.delete(end);
      context.signal.removeEventListener("abort", end);
    }
    if (this.#gate.stopping) throw stoppingError("leader_lost");
  }

  async #pollAndSend(nodeId: string, call: DrainCall, context: CallContext): Promise<void> {
    const { clock } = this.#deps;
    let sentMs = -Infinity;
    let sentText = "";
    let isFirst = true;
    while (!context.signal.aborted) {
      const event = await this.#pollEvent(nodeId, context, isFirst);
      if (event === undefined) return;
      if (event.event !== "EVENT_NO_ANSWER") isFirst = false;
      const text = JSON.stringify(event);
      const isDue = clock.monotonicMs() - sentMs >= drainWatchSilenceMs;
      if (text !== sentText || isDue) {
        await write(call, event, context.signal);
        sentMs = clock.monotonicMs();
        sentText = text;
      }
      if (event.event === "EVENT_EMPTY" || event.event === "EVENT_ENDED") return;
      await pause(clock, drainWatchIntervalMs, context.signal);
    }
  }

  /**
   * If the node is not being drained, throws `wrong_state` for the leader's first response
   * (`isFirst`), and returns EVENT_ENDED for a later response.
   */
  async #pollEvent(
    nodeId: string,
    context: CallContext,
    isFirst: boolean,
  ): Promise<HandlerResponse<"WatchDrain"> | undefined> {
    try {
      const progress = await this.#fetchProgress(nodeId, context);
      if (progress === undefined && isFirst) {
        const text = `node ${nodeId} is not being drained: call SetNodeIntent first`;
        throw new MasterError("wrong_state", text, { nodeId });
      }
      return eventOf(nodeId, progress);
    } catch (thrown) {
      if (context.signal.aborted) return undefined;
      if (!(thrown instanceof MasterError) || !transientCodes.includes(thrown.code)) throw thrown;
      return { event: "EVENT_NO_ANSWER", text: thrown.message };
    }
  }

  async #fetchProgress(nodeId: string, context: CallContext): Promise<DrainProgress | undefined> {
    const { clock, leaderCalls } = this.#deps;
    const request = { node_id: nodeId };
    const deadlineMs = clock.monotonicMs() + drainWatchCallMs;
    const response: ResponseOf<"ListNodeIntents"> = await leaderCalls.run({
      method: "ListNodeIntents",
      request,
      context: withLimits(context, { deadlineMs }),
      serve: (leader) => listNodeIntents(request, { leader }, this.#deps),
    });
    return response.intents.find((one) => Boolean(one.progress))?.progress ?? undefined;
  }
}

function eventOf(
  nodeId: string,
  progress: DrainProgress | undefined,
): HandlerResponse<"WatchDrain"> {
  if (progress === undefined) {
    return { event: "EVENT_ENDED", text: `node ${nodeId} is no longer being drained` };
  }
  if (!progress.is_empty) return { event: "EVENT_PROGRESS", progress };
  return { event: "EVENT_EMPTY", progress, text: `node ${nodeId} holds no copies` };
}

async function write(
  call: DrainCall,
  event: HandlerResponse<"WatchDrain">,
  signal: CancelSignal,
): Promise<void> {
  if (call.write(event)) return;
  await new Promise<void>((resolve) => {
    const wake = (): void => {
      call.off("drain", wake);
      signal.removeEventListener("abort", wake);
      resolve();
    };
    call.on("drain", wake);
    signal.addEventListener("abort", wake, { once: true });
    if (signal.aborted) wake();
  });
}
