/** Sends one search or command to the primary of a shard. */
import { setTimeout as sleep } from "node:timers/promises";

import type { AssembledNode } from "../../library/assembly.js";
import type { IndexView } from "../../library/routing/cluster-view.js";
import type { SearchFlags } from "../../library/routing/router.js";
import type { RequestLimits } from "../../library/routing/shard-calls.js";
import { illegalArgument, RestError } from "../../../common/rest/errors.js";
import { decodeResult, type ShardResult } from "../../search/queries/messages.js";
import { largeTextLength, pendingPauseMs, searchMsMax, searchWaitMs } from "../limits.js";
import {
  type Command,
  encodeCommand,
  missingPointType,
  type Reply,
  decodeReply,
} from "../points/commands.js";
import { errorOfFailure } from "./errors.js";
import type { Hold } from "./memory-budget.js";
import { largeTurn } from "./sliced.js";

export interface Shard {
  readonly index: IndexView;
  readonly number: number;
}

export type ShardHits = Extract<ShardResult, { kind: "hits" }>;
type RouterDeps = Pick<AssembledNode, "router">;

interface ShardLimits extends RequestLimits {
  readonly hold: Hold;
  /** True if the search has already waited in the queue of the shard, and was counted there. */
  readonly isFetch?: true;
  /** These two end the wait for a rebuild. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

const statusesOfErrors = new Map([
  ["timeout_exception", 504],
  ["no_shard_available_action_exception", 503],
  ["rejected_execution_exception", 429],
  [missingPointType, 404],
]);

/** Waits here for a rebuild that the search needs, so that it occupies nothing on the shard. */
export async function searchShard(
  deps: RouterDeps,
  shard: Shard,
  query: Uint8Array,
  limits: ShardLimits,
): Promise<ShardHits | RestError> {
  const { timeoutMs = searchMsMax, signal } = limits;
  const endMs = performance.now() + Math.min(timeoutMs, searchMsMax);
  for (;;) {
    const result = await searchOnce(deps, shard, query, limits);
    if (result instanceof RestError || result.kind === "hits") return result;
    if (result.isPending !== true || signal?.aborted === true || performance.now() >= endMs)
      return errorOf(result);
    await sleep(pendingPauseMs);
  }
}

async function searchOnce(
  { router }: RouterDeps,
  { index, number }: Shard,
  query: Uint8Array,
  { hold, timeoutMs: _timeoutMs, signal: _signal, isFetch, ...limits }: ShardLimits,
): Promise<ShardResult | RestError> {
  const name = { indexName: index.name, indexUuid: index.uuid, shard: number, ...limits };
  const response = await router.searchShard(name, query, isFetch && { skips_queue: true });
  if (response.result !== "found") return errorOfFailure(response, index);
  const { length } = response.bytes;
  if (length > largeTextLength) {
    hold(length);
    await largeTurn();
    hold(-length);
  }
  return decodeResult(response.bytes);
}

export async function sendCommand(
  { router }: RouterDeps,
  { index, number }: Shard,
  command: Command,
  payload?: Uint8Array,
): Promise<Extract<Reply, { kind: "done" }> | RestError> {
  if (index.format === 1) return needsFormat2("a scroll or point in time", index);
  // A point expires without its `close`, and a search ends without its `cancel`.
  const isOptional = command.is === "close" || command.is === "cancel";
  const limits = isOptional ? { waitMs: 0, runMs: searchWaitMs } : { waitMs: searchWaitMs };
  const name = { indexName: index.name, indexUuid: index.uuid, shard: number, ...limits };
  const flags: SearchFlags =
    command.is === "open" ? { is_linearizable: true } : { skips_queue: command.is !== "readNote" };
  const response = await router.searchShard(name, encodeCommand(command, payload), flags);
  if (response.result !== "found") return errorOfFailure(response, index);
  const reply = decodeReply(response.bytes);
  return reply.kind === "done" ? reply : errorOf(reply);
}

export function needsFormat2(feature: string, { name }: IndexView): RestError {
  return illegalArgument(
    `${feature} needs disk format 2, but index [${name}] has format 1; ` +
      "run `quidditch-admin upgrade finish` and wait for the conversion",
  );
}

function errorOf({ type, reason }: Extract<Reply, { kind: "rejected" }>): RestError {
  return new RestError(statusesOfErrors.get(type) ?? 400, type, reason);
}
