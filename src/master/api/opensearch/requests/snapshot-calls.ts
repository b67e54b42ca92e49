/** Calls of the snapshot routes that wait for a repository, or for the end of long work. */
import { type ErrorCode, hasErrorCode, MasterError } from "../../../../common/base/errors.js";
import { pause } from "../../../../common/host/pause.js";
import type { HandlerRequest, ResponseOf } from "../../../../common/net/protocol/methods.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import { withLimits, type CallContext } from "../../call-context.js";
import { cancelledError } from "../../call-errors.js";
import {
  callBudgetMaxMs,
  completionOutageMsMax,
  completionPauseMs,
  snapshotPagesCountMax,
} from "../../limits.js";
import type { ChangeRequest, HttpDeps, ReadRequest } from "../../rest/route.js";

const transientCodes: readonly ErrorCode[] = [
  "not_leader",
  "no_leader",
  "stopping",
  "leader_lost",
  "deadline",
  "overloaded",
  "falling_behind",
  "repository_failed",
];

function withLongDeadline(context: CallContext, { clock }: Pick<HttpDeps, "clock">): CallContext {
  return withLimits(context, { deadlineMs: clock.monotonicMs() + callBudgetMaxMs });
}

/** Waits for a leader within the client's timeout. The result leaves time for a slow repository. */
export async function repositoryContext(
  change: ChangeRequest,
  deps: HttpDeps,
): Promise<CallContext> {
  await change.read();
  return withLongDeadline(change.context, deps);
}

export function repositoryMissing(name: string): MasterError {
  return new MasterError("repository_not_found", `[${name}] missing`);
}

/** Needs no leader if the repository is not registered. @throws MasterError */
export async function findSnapshots(
  { part, view, query, context }: ReadRequest,
  selection: Partial<HandlerRequest<"ListSnapshots">>,
  deps: HttpDeps,
): Promise<ResponseOf<"ListSnapshots">> {
  const { repository = part("repository") } = selection;
  if (repository !== "" && !view.state.repositories.has(repository)) {
    throw repositoryMissing(repository);
  }
  // With `local`, the route has not checked that there is a leader.
  const limited = flagOf(query, "local") ? context : withLongDeadline(context, deps);
  const request = {
    repository,
    ignore_unavailable: flagOf(query, "ignore_unavailable"),
    ...selection,
  };
  const pages: ResponseOf<"ListSnapshots">[] = [];
  while (pages.length < snapshotPagesCountMax) {
    const page = await deps.api.call("ListSnapshots", request, limited);
    pages.push(page);
    request.page_token = page.next_page_token ?? "";
    if (request.page_token !== "") continue;
    const warnings = new Set(pages.flatMap((one) => one.warnings));
    return { snapshots: pages.flatMap((one) => one.snapshots), warnings: [...warnings] };
  }
  const text = `the list of snapshots is too large; select fewer with GET /_snapshot/${repository}/PATTERN`;
  throw new MasterError("limit_exceeded", text);
}

/**
 * Repeats `poll` until it returns a value, without a time limit and across changes of the leader.
 *
 * @param progressPath Path at which the client can follow the work if the wait fails.
 * @throws MasterError
 */
export async function untilComplete<Result>(
  change: Pick<ChangeRequest, "context" | "writeAuditLine">,
  progressPath: string,
  poll: (context: CallContext) => Promise<Result | undefined>,
  deps: Pick<HttpDeps, "clock" | "isStopping">,
): Promise<Result> {
  const { clock } = deps;
  const { signal } = change.context;
  const advice = `the work continues, and GET ${progressPath} shows its progress`;
  change.writeAuditLine();
  let respondedAtMs = clock.monotonicMs();
  while (!signal.aborted) {
    if (deps.isStopping()) throw new MasterError("leader_lost", `this master stops; ${advice}`);
    try {
      const result = await poll(withLongDeadline(change.context, deps));
      if (result !== undefined) return result;
      respondedAtMs = clock.monotonicMs();
    } catch (thrown) {
      if (!hasErrorCode(thrown, ...transientCodes)) throw thrown;
      if (clock.monotonicMs() - respondedAtMs > completionOutageMsMax) {
        throw new MasterError("leader_lost", `${thrown.message}; ${advice}`);
      }
    }
    await pause(clock, completionPauseMs, signal);
  }
  throw cancelledError();
}
