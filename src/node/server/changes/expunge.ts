/** Lets all copies of some indices rewrite their segments without the deleted documents. */
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import type { AssembledNode } from "../../library/assembly.js";
import { isUnknownMethod, textOf } from "../../library/call-error.js";
import type { IndexView } from "../../library/routing/cluster-view.js";
import { expungedCopiesCountMax, expungeMsMax } from "./limits.js";

export type ExpungeDeps = Pick<AssembledNode, "view" | "peers">;

export interface ActiveCopy {
  readonly index: IndexView;
  readonly shard: number;
  readonly nodeId: string;
}

/** Returns the failures in OpenSearch's format. After an abort, the running rewrites continue. */
export async function expunge(
  { view, peers }: ExpungeDeps,
  copies: readonly ActiveCopy[],
  signal: AbortSignal,
): Promise<object[]> {
  const failures: object[] = [];
  await forEachLimited(copies, expungedCopiesCountMax, async ({ index, shard, nodeId }) => {
    try {
      signal.throwIfAborted();
      const address = view.nodes.get(nodeId)?.address;
      if (address === undefined) throw new Error("it has left the cluster");
      const request = { node_id: nodeId, index_uuid: index.uuid, shard_id: shard };
      await peers.expungeCopy(address, request, { deadlineMs: expungeMsMax, signal });
    } catch (error) {
      const why = isUnknownMethod(error) ? "upgrade that node" : textOf(error);
      const reason = `node [${nodeId}] has not rewritten its copy: ${why}`;
      failures.push({
        shard,
        index: index.name,
        node: nodeId,
        reason: { type: "exception", reason },
      });
    }
  });
  return failures;
}
