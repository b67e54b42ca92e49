/**
 * Keeps a primary from using an old mapping. A request names the version of the index that its
 * sender knows, so a node whose cluster state is old can still serve the indices without changes.
 */
import { status } from "@grpc/grpc-js";

import { CallError } from "../call-error.js";
import type { ReplicationCalls, Target } from "../replication/messages.js";
import type { StoredCopies } from "../replication/stored-copies.js";
import { refusalOf } from "../replication/write-queue.js";
import { indexOfCopy } from "./cluster-view.js";
import { oldStateText } from "./routing.js";
import type { StateWatch } from "./state-watch.js";

export function withCurrentIndex(
  calls: ReplicationCalls,
  watch: StateWatch,
  copies: Pick<StoredCopies, "find">,
): ReplicationCalls {
  const isCurrent = async (target: Target | null): Promise<boolean> => {
    const record = target && copies.find(target.index_uuid, target.shard_id)?.record;
    const index =
      record &&
      indexOfCopy(watch.view.indices, { name: record.indexName, uuid: target.index_uuid });
    // Without the index in its cluster state, the node has no old mapping of it.
    if (!target || !index) return true;
    const { index_version: version } = target;
    if (version === undefined) return watch.untilCurrent();
    return index.version >= version || (!watch.isOld && watch.awaitVersion(version));
  };
  return {
    ...calls,
    Write: async (request) =>
      (await isCurrent(request.target))
        ? calls.Write(request)
        : refusalOf("REFUSAL_NOT_PRIMARY", -1),
    Ask: async (request) => {
      if ((await Promise.all(request.targets.map(isCurrent))).every(Boolean))
        return calls.Ask(request);
      throw new CallError(status.UNAVAILABLE, oldStateText("the node of the primaries"));
    },
    Search: async (request) => {
      if (await isCurrent(request.target)) return calls.Search(request);
      throw new CallError(status.UNAVAILABLE, oldStateText("the node of its primary"));
    },
  };
}
