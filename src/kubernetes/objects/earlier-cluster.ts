/**
 * Finds the QuidditchCluster of an earlier cluster with the same name. Masters that would found a new
 * one have usually been installed in the wrong mode, or without their volumes.
 */
import { MasterError } from "../../base/errors.js";
import { customPath, type CustomResource } from "../client/paths.js";
import type { KubeApi, KubeBody } from "../client/types.js";
import { limits } from "./limits.js";

export interface Founder {
  readonly mode: "raft" | "kubernetes";
  readonly namespace: string;
  readonly cluster: string;
  /** The setting `cluster_uuid`, with which an operator founds the same cluster again. */
  readonly clusterUuid: string | undefined;
}

const waysBack = {
  raft:
    "these masters have no data. If it ran in Kubernetes mode, set controlPlane.mode=k8s " +
    "(control_plane_mode: kubernetes). Otherwise, give the masters their volumes",
  kubernetes:
    "its log is not in the Kubernetes API. If it ran in Raft mode, set controlPlane.mode=raft " +
    "(control_plane_mode: raft). If masters still have its state, run `quidditch-admin cluster rewrite` there",
} as const;

/**
 * Returns undefined if the API cannot be read, because Raft masters must also start without it. In
 * Kubernetes mode, a master that finds a log continues it, and so founds nothing.
 */
export async function whyNotFound(
  kube: Pick<KubeApi, "call">,
  { mode, namespace, cluster, clusterUuid }: Founder,
): Promise<string | undefined> {
  const list = async (resource: CustomResource): Promise<readonly KubeBody[] | undefined> => {
    const metadata = resource === "quidditchlogs" && { metadataOf: "list" as const };
    const options = { timeoutMs: limits.callTimeoutMs, ...metadata };
    try {
      const { status, body } = await kube.call("GET", customPath(namespace, resource), options);
      return status === 200 ? (body.items ?? []) : undefined;
    } catch (thrown) {
      if (thrown instanceof MasterError) return undefined;
      throw thrown;
    }
  };
  const object = (await list("quidditchclusters"))?.find((one) => one.metadata?.name === cluster);
  const { clusterUuid: earlier = "" } = (object?.status ?? {}) as { readonly clusterUuid?: string };
  if (earlier === "" || earlier === clusterUuid) return undefined;
  // The log is older than the QuidditchCluster, so it is read second.
  const log = mode === "raft" ? [] : await list("quidditchlogs");
  const isOwn = ({ metadata }: KubeBody): boolean =>
    metadata?.name?.startsWith(`${cluster}-`) === true;
  if (log === undefined || log.some(isOwn)) return undefined;
  return (
    `the cluster ${cluster} (${earlier}) already exists, but ${waysBack[mode]}, or restore a backup. ` +
    `For a new, empty cluster: \`kubectl -n ${namespace} delete quidditchcluster ${cluster}\``
  );
}
