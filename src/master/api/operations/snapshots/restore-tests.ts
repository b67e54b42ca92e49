/** Handlers of TestSnapshot and GetSnapshotTest. */
import { MasterError } from "../../../../common/base/errors.js";
import type { ListedSnapshot, RestoreTestStatus } from "../../../leader/controller.js";
import { pause } from "../../../../common/host/pause.js";
import type { HandlerRequest, ResponseOf } from "../../../../common/net/protocol/methods.js";
import {
  type CatalogEntry,
  findRestorable,
  freshSnapshots,
  snapshotMissing,
  unreadableWarnings,
} from "./catalog.js";
import { testPollIntervalMs } from "./limits.js";
import { labelOf } from "./names.js";
import type { SnapshotCall } from "./snapshot-call.js";

export async function testSnapshot(
  { repository, snapshot: name }: HandlerRequest<"TestSnapshot">,
  call: SnapshotCall,
): Promise<ResponseOf<"TestSnapshot">> {
  const entries = await freshSnapshots(repository, call);
  const { clusterUuid } = call;
  const snapshot =
    name === "" ? newestSuccess(entries, clusterUuid) : findRestorable(name, entries, clusterUuid);
  if (snapshot !== undefined) return testInfo(call.leader.startTest(repository, snapshot));
  if (name !== "") throw snapshotMissing(repository, name);
  const text = `repository [${repository}] has no successful snapshot; create one first`;
  throw new MasterError("snapshot_not_found", text, { repository });
}

function newestSuccess(
  entries: readonly CatalogEntry[],
  clusterUuid: string,
): ListedSnapshot | undefined {
  // An unreadable snapshot can be the newest, and the test of an older one would hide that.
  const [warning] = unreadableWarnings(entries.filter((one) => one.clusterUuid === clusterUuid));
  if (warning !== undefined) {
    throw new MasterError("restore_rejected", `${warning}; delete it, or name another snapshot`);
  }
  const successes = entries
    .filter((entry) => entry.kind === "finished")
    .filter(({ result, isExtra }) => result === "SUCCESS" && !isExtra);
  const own = successes.filter((one) => one.clusterUuid === clusterUuid);
  const candidates = own.length > 0 ? own : successes;
  // The archive of a lifecycle policy has only one index.
  return candidates.findLast(({ isArchive }) => isArchive !== true) ?? candidates.at(-1);
}

export async function getSnapshotTest(
  { repository, snapshot_uuid: id, wait_ms: waitMs }: HandlerRequest<"GetSnapshotTest">,
  call: SnapshotCall,
): Promise<ResponseOf<"GetSnapshotTest">> {
  call.repository(repository);
  const { clock } = call.deps;
  const endMs = call.endOfWait(waitMs);
  for (;;) {
    const status = call.leader.testStatus(repository, id);
    if (status === undefined) {
      const text = `the leader has no restore test of ${labelOf(repository, id)}; start it again`;
      throw new MasterError("snapshot_not_found", text, { repository });
    }
    const mayWait = clock.monotonicMs() < endMs && !call.context.signal.aborted;
    if (status.state !== "IN_PROGRESS" || !mayWait) return testInfo(status);
    await pause(clock, testPollIntervalMs);
  }
}

function testInfo(status: RestoreTestStatus): ResponseOf<"TestSnapshot"> {
  return {
    snapshot: status.snapshotName,
    snapshot_uuid: status.snapshotId,
    state: status.state,
    reason: status.reason,
    started_at_ms: status.startedAtMs,
    ended_at_ms: status.endedAtMs,
    total_shards: status.shardsCount,
    tested_shards: status.testedShardsCount,
  };
}
