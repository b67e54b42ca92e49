/** Imitates the hello (first message of a connection) that a master of release 0.5 sends. */
import { rejectHello } from "../../../src/master/peers/greeting.js";
import type { PeerAddress, RefusalCode } from "../../../src/master/peers/types.js";
import type { SimCluster } from "./sim-cluster.js";

/** Sends the hello of the given peer to the member with index `at`. Returns any refusal code. */
export function greetAsOlderRelease(
  cluster: SimCluster,
  at: number,
  { memberId, nodeId, address }: PeerAddress,
): RefusalCode | undefined {
  const { handlers } = cluster.transport(at);
  const { memberId: selfId, members, removed } = handlers.describe();
  const { clusterUuid } = cluster.member(at);
  // Lacks the newer field `lineage`, which identifies the last restore or `cluster revive`.
  const hello = {
    clusterUuid,
    memberId,
    nodeId,
    to: selfId,
    peerAddress: address,
    grpcAddress: "",
    seenAddress: "",
    boot: { count: 2, nonces: [2, 1] }, // Second start; one random ID per start.
    featureVersion: 10, // The highest version that release 0.5 supports.
  };
  const membership = { clusterUuid, members, removed };
  return rejectHello(hello, { selfId, cluster: membership, guests: new Set(), handlers })?.code;
}
