/**
 * The identity that masters have taken over from the data nodes of a cluster whose masters were
 * lost. Data nodes and clients then see that cluster. The logs, snapshots and backups of the
 * masters keep `clusterUuid` of the state, so that a takeover is one entry of the log.
 */
import { type Codec, natural, object, optional, string, trueCodec } from "./codec.js";

export interface AdoptedCluster {
  readonly clusterUuid: string;
  /** First version of the state after the takeover. It is above all numbers of the lost masters. */
  readonly firstVersion: number;
  /** Added to the epoch of each leader in its calls to data nodes. */
  readonly epochOffset: number;
  /** Set until the indices are adopted. Data nodes keep their last cluster state until then. */
  readonly isPending?: true | undefined;
}

export const adoptedClusterCodec: Codec<AdoptedCluster> = object<AdoptedCluster>({
  clusterUuid: string,
  firstVersion: natural,
  epochOffset: natural,
  isPending: optional(trueCodec),
});

interface Identity {
  readonly clusterUuid: string;
  readonly adopted?: AdoptedCluster | undefined;
}

/** The UUID that clients see. While a takeover is pending, it is never that of the data nodes. */
export function publicUuidOf({ clusterUuid, adopted }: Identity): string {
  if (adopted === undefined) return clusterUuid;
  if (adopted.isPending !== true) return adopted.clusterUuid;
  return clusterUuid === adopted.clusterUuid ? `${clusterUuid}-adopting` : clusterUuid;
}

/** The cluster and the epoch that data nodes receive from the leader of `epoch`. */
export function leadershipOf(
  { clusterUuid, adopted }: Identity,
  epoch: number,
): { readonly clusterUuid: string; readonly epoch: number } {
  if (adopted === undefined) return { clusterUuid, epoch };
  return { clusterUuid: adopted.clusterUuid, epoch: epoch + adopted.epochOffset };
}
