/** Fields of the cluster state that are stored together under one key (items.ts). */
import { adoptedClusterCodec } from "./adopted-cluster.js";
import { backendMoveCodec } from "./backend-move-record.js";
import { natural, object, oneOf, optional, string, type Codec } from "./codec.js";
import type { ClusterState } from "./model.js";

export type ClusterMeta = Pick<
  ClusterState,
  | "version"
  | "clusterUuid"
  | "clusterName"
  | "featureVersion"
  | "lastMoveSeq"
  | "home"
  | "backendMove"
  | "coordinationCallAtMs"
  | "adopted"
>;
export const clusterMetaCodec: Codec<ClusterMeta> = object<ClusterMeta>({
  version: natural,
  clusterUuid: string,
  clusterName: string,
  featureVersion: natural,
  lastMoveSeq: natural,
  home: optional(oneOf("kubernetes")),
  backendMove: optional(backendMoveCodec),
  coordinationCallAtMs: optional(natural),
  adopted: optional(adoptedClusterCodec),
});
