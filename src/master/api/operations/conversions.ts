/** Lists the copies that data nodes must convert to disk format 2, for ListRecoveries. */
import type { LeaderQueries } from "../../leader/controller.js";
import type { ResponseOf } from "../../../common/net/protocol/methods.js";
import type { ClusterView } from "../../placement/view/cluster-view.js";
import { mayUseFormat2 } from "../../state/nodes/disk-formats.js";

type Listed = Pick<ResponseOf<"ListRecoveries">, "conversions" | "conversions_count">;

export function listConversions(
  { state, dataNodes }: ClusterView,
  leader: Pick<LeaderQueries, "nodeStats">,
  countMax: number,
): Listed {
  const running: Listed["conversions"] = [];
  const failed: Listed["conversions"] = [];
  const waiting: Listed["conversions"] = [];
  let count = 0;
  for (const node of dataNodes) {
    const isAllowed = mayUseFormat2(state, node);
    for (const copy of leader.nodeStats(node.nodeId)?.unconverted ?? []) {
      const { convertedDocsCount: done, conversionProblem: problem = "" } = copy;
      const idle = problem === "" ? waiting : failed;
      const group = done === undefined ? idle : running;
      if (group === waiting && !isAllowed) continue;
      count += 1;
      if (group.length >= countMax) continue;
      group.push({
        index_name: copy.indexName,
        shard_id: copy.shard,
        node_id: node.nodeId,
        ...(done !== undefined && { docs_done: done }),
        docs_total: copy.docsCount,
        problem,
      });
    }
  }
  return {
    conversions: [...running, ...failed, ...waiting].slice(0, countMax),
    conversions_count: count,
  };
}
