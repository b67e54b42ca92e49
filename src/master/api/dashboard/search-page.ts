/** Chooses the data node to whose search page the dashboard links. */
import { isLoopback } from "../../../common/base/host-port.js";
import type { ClusterState } from "../../../common/model/model.js";

/** Returns an empty text if no healthy node has registered an HTTP address. */
export function searchPageOf({ nodes }: ClusterState): string {
  let local = "";
  for (const { httpAddress, status, capabilities } of nodes.values()) {
    if (httpAddress === undefined || status !== "healthy") continue;
    const url = `${capabilities.includes("tls") ? "https" : "http"}://${httpAddress}/_ui/`;
    if (!isLoopback(httpAddress)) return url;
    local ||= url;
  }
  return local;
}
