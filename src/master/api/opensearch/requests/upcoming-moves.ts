/**
 * Lets a request wait for the moves that the leader has not started yet. Directly after a
 * node was excluded, no copy is moving, but the node is not empty.
 */
import { errorTable, MasterError } from "../../../../common/base/errors.js";
import { awaitState } from "../../await-state.js";
import {
  callBudgetMinMs,
  firstMovesWaitMs,
  indexNamesPerRequestMax,
  upcomingMovesPollMs,
} from "../../limits.js";
import { flagOf, type Query } from "../../../../common/rest/parameters.js";
import {
  type ChangeRequest,
  type HttpDeps,
  readModeOf,
  type RouteRequest,
} from "../../rest/route.js";

interface Wait {
  /** Version of the state at the start of the request. Later changes are not awaited. */
  readonly version: number;
  /** Undefined for all indices. */
  readonly indexNames: readonly string[] | undefined;
  readonly deadlineMs: number;
}

export function coversUpcomingMoves(query: Query, deps: HttpDeps): boolean {
  const isRequested =
    flagOf(query, "wait_for_no_relocating_shards") || query["wait_for_events"] !== undefined;
  return isRequested && readModeOf(query, deps) !== "local";
}

/** Returns false after the deadline. The caller must then read the state, which has the moves. */
export async function awaitUpcomingMoves(
  wait: Wait,
  request: RouteRequest,
  deps: HttpDeps,
): Promise<boolean> {
  const { signal } = request.context;
  while (await hasUpcomingMoves(wait, request, deps)) {
    const nowMs = deps.clock.monotonicMs();
    if (nowMs >= wait.deadlineMs) return false;
    const deadlineMs = Math.min(wait.deadlineMs, nowMs + upcomingMovesPollMs);
    const { kind } = await awaitState(() => undefined, { deadlineMs, signal }, deps);
    if (kind !== "expired") return false;
  }
  return true;
}

/**
 * Waits briefly until the leader has started the first moves that a committed change causes.
 * Programs such as Curator then poll `relocating_shards`, and take 0 for the end of all moves.
 */
export async function awaitFirstMoves(change: ChangeRequest, deps: HttpDeps): Promise<void> {
  const limitMs = deps.clock.monotonicMs() + firstMovesWaitMs;
  const deadlineMs = Math.min(limitMs, change.context.deadlineMs);
  try {
    const { state } = await deps.reader.read("linearizable", { ...change.context, deadlineMs });
    const { version } = state;
    await awaitUpcomingMoves({ version, indexNames: undefined, deadlineMs }, change, deps);
  } catch (thrown) {
    // The change has taken effect, so its request must not fail.
    if (!(thrown instanceof MasterError)) throw thrown;
  }
}

async function hasUpcomingMoves(
  { version, indexNames }: Wait,
  { query, context }: RouteRequest,
  { api, clock }: HttpDeps,
): Promise<boolean> {
  const call = { ...context, deadlineMs: clock.monotonicMs() + callBudgetMinMs };
  try {
    const { upcoming } = await api.call("ListRecoveries", { only_upcoming: true }, call);
    // A leader of release 0.5 does not report its plans.
    if (upcoming === null) return false;
    if ((upcoming.unplanned_version ?? Infinity) <= version) return true;
    const moving = new Set(upcoming.index_names);
    if (!flagOf(query, "wait_for_no_relocating_shards") || moving.size === 0) return false;
    const isCut = moving.size === indexNamesPerRequestMax;
    return isCut || (indexNames?.some((name) => moving.has(name)) ?? true);
  } catch (thrown) {
    // The next leader plans again.
    if (thrown instanceof MasterError && errorTable[thrown.code].retryable) return true;
    throw thrown;
  }
}
