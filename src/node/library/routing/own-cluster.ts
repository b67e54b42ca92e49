/**
 * Keeps a node from following the state of another cluster. Masters that were started without data
 * have a new cluster without indices. With that state, the node would find no index.
 */
import { messages } from "../../../common/net/protocol/load.js";
import type { Fence } from "../copies/fence.js";
import type { Watch } from "./state-watch.js";

/** The stream fails at the snapshot of another cluster, so the node keeps its last state. */
export function ofOwnCluster(watch: Watch, fence: Pick<Fence, "record">): Watch {
  return async function* (request, signal) {
    let isFirstPiece = true;
    for await (const event of watch(request, signal)) {
      const own = fence.record.clusterUuid;
      if (isFirstPiece && event.type === "EVENT_TYPE_SNAPSHOT" && own !== "") {
        const { cluster_uuid: uuid } = messages.ClusterStateChange.deserialize(event.payload);
        if (uuid !== own) throw new Error(`the master has cluster ${uuid}, and this node ${own}`);
      }
      isFirstPiece = event.last_of_version === true;
      yield event;
    }
  };
}
