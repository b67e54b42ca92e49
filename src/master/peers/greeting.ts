/**
 * Decides which hellos and calls of peers a member accepts. The hello is the first message of a
 * connection. This file uses no sockets, so that every transport applies the same rules.
 */
import type { MemberId } from "../raft/types.js";
import { guestsCountMax } from "./limits.js";
import type {
  AdministerCall,
  AdministerResult,
  ClusterPeers,
  ForwardRequest,
  ForwardResult,
  PeerAddress,
  PeerHandlers,
  PeerHello,
  PeerProbeResponse,
  ProbeNotice,
  Refusal,
  SnapshotId,
} from "./types.js";

export interface Receiver {
  readonly selfId: MemberId;
  /** Undefined until the member is in a cluster. */
  readonly cluster: ClusterPeers | undefined;
  /** Connected members that the applied membership does not list. */
  readonly guests: Pick<ReadonlySet<MemberId>, "has" | "size">;
  readonly handlers: PeerHandlers;
}

/** Returns undefined if the receiver accepts the connection. */
export function rejectHello(hello: PeerHello, receiver: Receiver): Refusal | undefined {
  const { cluster, selfId } = receiver;
  if (cluster === undefined) {
    return { code: "noCluster", text: "this member is not in a cluster yet" };
  }
  if (hello.clusterUuid !== cluster.clusterUuid) {
    const text = `cluster uuid mismatch: caller ${hello.clusterUuid}, here ${cluster.clusterUuid}`;
    return { code: "otherCluster", text };
  }
  // Precedes the check of the IDs, because a revived master has a new ID at its old address.
  const superseded = rejectSuperseded(hello, receiver.handlers);
  if (superseded !== undefined) return superseded;
  const isRemoved = cluster.removed.includes(hello.memberId);
  if (isRemoved && hello.lineage === undefined) receiver.handlers.onRemovedWithoutLineage(hello);
  if (hello.to !== selfId) {
    const text = `member id mismatch: caller expects ${String(hello.to)}, here is ${String(selfId)}`;
    return { code: "wrongReceiver", text };
  }
  if (isRemoved) {
    return { code: "removed", text: `member ${String(hello.memberId)} was removed` };
  }
  const code = rejectGuest(hello, cluster, receiver) ?? receiver.handlers.admit(hello);
  if (code === undefined) return undefined;
  const who = `member ${hello.nodeId} (id ${String(hello.memberId)})`;
  const text = code === "outdated" ? `${who} ${outdatedText}` : `${who} cannot connect: ${code}`;
  return { code, text };
}

/**
 * Contains advice, because older releases do not know the code `outdated` and only log the text.
 */
const outdatedText =
  "runs a release that is too old for this cluster: start it with the release of the other members";

/** Accepts a member of an older release, which sends no lineage. */
function rejectSuperseded(hello: PeerHello, handlers: PeerHandlers): Refusal | undefined {
  const { lineage, clusterUuid, memberId, nodeId, peerAddress: address } = hello;
  if (lineage === undefined) return undefined;
  const newer = handlers.meet({ ...lineage, clusterUuid, memberId, nodeId, address });
  if (newer === undefined) return undefined;
  const text =
    `member ${nodeId} (id ${String(memberId)}) has data from before the cluster was revived or ` +
    `restored; the cluster continues with ${newer.nodeId} at ${newer.address}`;
  return { code: "superseded", text, newer };
}

/** Passes the rejection of a hello to the member that has sent the hello to `by`. */
export function reportRefusal(
  by: Pick<PeerAddress, "memberId" | "address">,
  { code, newer }: Pick<Refusal, "code" | "newer">,
  handlers: PeerHandlers,
): void {
  if (newer !== undefined) handlers.onNewerIncarnation(newer);
  handlers.onRefused(by.memberId, code, by.address);
}

function rejectGuest(
  { memberId, peerAddress }: PeerHello,
  { members }: ClusterPeers,
  { guests, selfId }: Receiver,
): "unknown" | "malformed" | undefined {
  if (guests.has(memberId) || members.some((peer) => peer.memberId === memberId)) return undefined;
  if (guests.size >= guestsCountMax) return "unknown";
  return peerAddress === "" || memberId === selfId ? "malformed" : undefined;
}

export function respondToProbe(notice: ProbeNotice, { handlers }: Receiver): PeerProbeResponse {
  const { founders = [], cluster, sender, newer } = notice;
  if (sender !== undefined) handlers.meet(sender);
  if (newer !== undefined) handlers.onNewerIncarnation(newer);
  if (founders.length > 0) handlers.onInvited(founders);
  if (cluster !== undefined) handlers.onProbedBy(cluster);
  return handlers.describe();
}

const otherCluster = {
  accepted: false,
  code: "not_leader",
  message: "cluster uuid mismatch",
} as const;

export async function respondToAdminister(
  call: AdministerCall,
  { cluster, handlers }: Receiver,
): Promise<AdministerResult> {
  return cluster?.clusterUuid === call.clusterUuid ? handlers.onAdminister(call) : otherCluster;
}

export async function respondToForward(
  clusterUuid: string,
  request: ForwardRequest,
  { cluster, handlers }: Receiver,
): Promise<ForwardResult> {
  if (cluster?.clusterUuid !== clusterUuid) return otherCluster;
  if (!cluster.removed.includes(request.from)) return handlers.onForward(request);
  // Nothing was proposed, so the caller can safely repeat the request.
  return { accepted: false, code: "stopping", message: "this member was removed: use another one" };
}

/** Returns undefined if the snapshot does not exist, or the caller is in another cluster. */
export function respondToFetchSnapshot(
  clusterUuid: string,
  snapshot: SnapshotId,
  { cluster, handlers }: Receiver,
): AsyncIterable<Uint8Array> | undefined {
  return cluster?.clusterUuid === clusterUuid ? handlers.openSnapshot(snapshot) : undefined;
}
