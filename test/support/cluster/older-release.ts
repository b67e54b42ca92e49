/** Imitates the hello (first message of a connection) that a master of release 0.5 sends. */
import { rejectHello } from "../../../src/net/peers/greeting.js";
import type { PeerAddress, RefusalCode } from "../../../src/net/peers/types.js";
import type { SimCluster } from "./sim-cluster.js";

/** Sends that hello to the member with index `at`. Returns the refusal code, if there is one. */
export function greetAsOlderRelease(
  cluster: SimCluster,
  at: number,
  { memberId, nodeId, address }: PeerAddress,
): RefusalCode | undefined {
  const { handlers } = cluster.transport(at);
  const { memberId: selfId, members, removed } = handlers.describe();
  const { clusterUuid } = cluster.member(at);
  // Lacks the newer field `incarnation`, the ID of the last restore or `cluster revive`.
  const hello = {
    clusterUuid,
    memberId,
    nodeId,
    to: selfId,
    peerAddress: address,
    grpcAddress: "",
    seenAddress: "",
    boot: { count: 2, nonces: [2, 1] }, // Second start; one random ID per start.
    featureVersion: 10,
  };
  const membership = { clusterUuid, members, removed };
  return rejectHello(hello, { selfId, cluster: membership, guests: new Set(), handlers })?.code;
}
