/**
 * Stores the entries that a primary sends to a copy. The copy can be in-sync, so each batch leaves
 * it with all acknowledged writes, and ready to become primary.
 */
import { status } from "@grpc/grpc-js";

import { CallError } from "../call-error.js";
import { commonPosition, endsLater, type History } from "./history.js";
import {
  appendedBytes,
  decodeEntry,
  type EncodedEntry,
  historyOf,
  type Request,
  type Response,
} from "./messages.js";
import type { ReplicationDeps } from "./replication-deps.js";
import type { Divergence, LogChange, ShardLog } from "./shard-log.js";
import type { StoredCopy } from "./stored-copy.js";
import { within } from "../../../common/host/pause.js";

type Deps = Pick<ReplicationDeps, "stats" | "tuning" | "clock" | "budgets" | "isDiskFull">;

export async function append(
  deps: Deps,
  copy: StoredCopy | undefined,
  request: Request<"Append">,
): Promise<Response<"Append">> {
  requireFollower(copy, request);
  if (request.term > copy.record.primaryTerm) {
    copy.standDown();
    copy.changeWithNextDocument({ primaryTerm: request.term, role: "replica" });
  }
  const { respond_within_ms: busyAfterMs } = request;
  const bytes = appendedBytes(request);
  const { replicas: budget } = deps.budgets;
  if (busyAfterMs === undefined) return budget.holding(bytes, () => store(deps, copy, request));
  const isAdmitted = bytes === 0 || budget.hasSpaceFor(bytes);
  if (!isAdmitted) return responseOf("STATE_BUSY", 0);
  const stored = budget.holding(bytes, () => store(deps, copy, request));
  const response = await within(deps.clock, busyAfterMs, stored);
  if (response !== undefined) return response;
  // This response confirms the term, too.
  requireFollower(copy, request);
  return responseOf("STATE_BUSY", 0);
}

async function store(
  deps: Deps,
  copy: StoredCopy,
  request: Request<"Append">,
): Promise<Response<"Append">> {
  // After a restart, the copy must still reject the primaries before this one.
  await copy.storeRecord();
  const { log } = copy;
  return log.exclusively(async () => {
    // During the waits, the copy may have been replaced or promoted.
    requireFollower(copy, request);
    if (!copy.isFilled && !copy.isJoining) return responseOf("STATE_RECOVERING", 0);
    const { response, change } = await compare(deps, log, request);
    if (change === undefined) return noted(copy, request, response);
    const { state, everStarted } = copy.record;
    if (state === "STARTED" && !everStarted) copy.changeWithNextDocument({ everStarted: true });
    await deps.stats.timeWrite(copy, () => log.change(change));
    // A promotion during the change must not let the old primary acknowledge a read.
    requireFollower(copy, request);
    return noted(copy, request, responseOf("STATE_FOLLOWS", log.progress.end.position));
  });
}

function noted(
  copy: StoredCopy,
  { history }: Request<"Append">,
  response: Response<"Append">,
): Response<"Append"> {
  const isComplete = response.position >= (history?.end?.position ?? 0);
  if (response.state === "STATE_FOLLOWS" && isComplete) copy.mayBeReset = false;
  return response;
}

interface Comparison {
  /** Only valid without a change. */
  readonly response: Response<"Append">;
  readonly change?: LogChange;
}

async function compare(deps: Deps, log: ShardLog, request: Request<"Append">): Promise<Comparison> {
  const own = log.progress;
  const history = historyOf(request.history);
  const position = commonPosition(own, history);
  const { floor } = history;
  if (position === own.end.position) {
    const entries = consecutiveAfter(position, request.entries);
    const response = responseOf("STATE_FOLLOWS", position);
    const isTrimmed = floor.position > own.floor.position && floor.position <= position;
    // Trimming needs space, and a failed write would close a copy that has all documents.
    return entries.length > 0 || (isTrimmed && !(await deps.isDiskFull()))
      ? { response, change: { entries, floor } }
      : { response };
  }
  // Entries of the primary's own term can be acknowledged, and the request can be a late one.
  const hasOwnTerm = (own.runs.at(-1)?.term ?? 0) >= request.term;
  if (hasOwnTerm && own.end.position >= floor.position) {
    return { response: responseOf("STATE_AHEAD", 0) };
  }
  if (request.may_be_reset === true && endsLater(own, history)) {
    return { response: responseOf("STATE_NEWER", 0) };
  }
  const { repairBytesMax } = deps.tuning;
  const divergence =
    position === undefined ? undefined : await log.divergenceAfter(position, repairBytesMax);
  if (divergence !== undefined) return repairFor(divergence, request, history);
  throw new CallError(status.ABORTED, "its log differs too much from that of the primary");
}

/** Asks for a repair, unless the request makes the copy equal to the primary. */
function repairFor(
  { start, ids }: Divergence,
  { repair, entries: sent }: Request<"Append">,
  { end }: History,
): Comparison {
  const response = { ...responseOf("STATE_DIVERGED", start.position), diverged_ids: [...ids] };
  const repaired = new Set(repair?.ids);
  const entries = consecutiveAfter(start.position, sent);
  const isComplete =
    ids.every((id) => repaired.has(id)) && start.position + entries.length === end.position;
  if (repair === null || !isComplete) return { response };
  return { response, change: { truncate: start, entries, repair } };
}

/** Returns the entries that continue a log at this position, or none if there is a gap. */
export function consecutiveAfter(position: number, sent: readonly Buffer[]): EncodedEntry[] {
  const entries = sent.map(decodeEntry).filter(({ entry }) => entry.start.position >= position);
  return entries[0]?.entry.start.position === position ? entries : [];
}

function requireFollower(
  copy: StoredCopy | undefined,
  { allocation_id: allocationId, term }: Request<"Append">,
): asserts copy is StoredCopy {
  if (copy?.record.allocationId !== allocationId || copy.removed) {
    throw new CallError(status.NOT_FOUND, `copy ${allocationId} is not on this node`);
  }
  const known = copy.record.primaryTerm;
  // A copy that acts as primary also rejects entries of the same term.
  if (term >= known && copy.authority?.term !== term) return;
  const text = `${copy.key} follows primary term ${known}, but the write has term ${term}`;
  throw new CallError(status.FAILED_PRECONDITION, text);
}

function responseOf(state: Response<"Append">["state"], position: number): Response<"Append"> {
  return { state, position, diverged_ids: [] };
}
