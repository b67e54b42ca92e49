/**
 * Finds the QuidditchCluster of an earlier cluster with the same name. Masters that would found a
 * new one have usually been installed in the wrong mode, or without their volumes.
 */
import type { Clock } from "../../../common/base/clock.js";
import { shellWord } from "../../../common/base/text.js";
import { pause } from "../../../common/host/pause.js";
import { MasterError } from "../../../common/base/errors.js";
import { customPath, type CustomResource, type ObjectPlace } from "../client/paths.js";
import type { KubeApi, KubeBody } from "../client/types.js";
import { limits } from "./limits.js";

export interface Founder extends ObjectPlace {
  readonly mode: "raft" | "kubernetes";
  /** The setting `cluster_uuid`, with which an operator founds the same cluster again. */
  readonly clusterUuid: string | undefined;
}

const waysBack = {
  raft:
    "these masters have no data. If it ran in Kubernetes mode, run `helm upgrade` " +
    "with controlPlane.mode=k8s (control_plane_mode: kubernetes). Otherwise, give the masters their volumes",
  kubernetes:
    "its log is not in the Kubernetes API. If it ran in Raft mode, run `helm upgrade` " +
    "with controlPlane.mode=raft (control_plane_mode: raft). If masters still have its state, run " +
    "`quidditch-admin cluster rewrite` there",
} as const;

/** `denied` is final, and `silent` can be temporary. */
type Listed = readonly KubeBody[] | "denied" | "silent";

const checkIntervalMs = 5_000;
const retryMs = 1_000;

/** Raft masters must also start without the API. But an error never ends a reason that was seen. */
export class FoundingGuard {
  readonly #kube: Pick<KubeApi, "call">;
  readonly #clock: Clock;
  readonly #founder: Founder;
  #why: string | undefined;
  #checkedAtMs = -Infinity;

  constructor(kube: Pick<KubeApi, "call">, clock: Clock, founder: Founder) {
    this.#kube = kube;
    this.#clock = clock;
    this.#founder = founder;
  }

  /** @param patienceMs Time for which it waits for an API that does not respond. */
  async whyNotFound(patienceMs: number): Promise<string | undefined> {
    const startMs = this.#clock.monotonicMs();
    if (this.#why !== undefined && startMs - this.#checkedAtMs < checkIntervalMs) return this.#why;
    this.#checkedAtMs = startMs;
    let clusters = await this.#list("quidditchclusters");
    while (clusters === "silent" && this.#clock.monotonicMs() - startMs < patienceMs) {
      await pause(this.#clock, retryMs);
      clusters = await this.#list("quidditchclusters");
    }
    if (typeof clusters !== "string") this.#why = await this.#reasonIn(clusters);
    return this.#why;
  }

  async #reasonIn(clusters: readonly KubeBody[]): Promise<string | undefined> {
    const { mode, namespace, cluster, clusterUuid } = this.#founder;
    const { status = {} } = clusters.find((one) => one.metadata?.name === cluster) ?? {};
    const { clusterUuid: earlier = "" } = status as { readonly clusterUuid?: string };
    if (earlier === "" || earlier === clusterUuid) return undefined;
    // A master that finds a log continues it. The log is the older object, so it is read second.
    const log = mode === "raft" ? [] : await this.#list("quidditchlogs");
    const isOwn = ({ metadata }: KubeBody): boolean =>
      metadata?.name?.replace(/-\d{4}$/, "") === cluster;
    if (typeof log === "string" || log.some(isOwn)) return undefined;
    return (
      `the cluster ${cluster} (${earlier}) already exists, but ${waysBack[mode]}, or restore a backup. ` +
      `For a new, empty cluster: \`kubectl -n ${shellWord(namespace)} delete quidditchcluster ${shellWord(cluster)}\``
    );
  }

  async #list(resource: CustomResource): Promise<Listed> {
    const metadata = resource === "quidditchlogs" && { metadataOf: "list" as const };
    const options = { timeoutMs: limits.callTimeoutMs, ...metadata };
    try {
      const path = customPath(this.#founder.namespace, resource);
      const { status, body } = await this.#kube.call("GET", path, options);
      if (status === 200) return body.items ?? [];
      return status === 429 || status >= 500 ? "silent" : "denied";
    } catch (thrown) {
      if (!(thrown instanceof MasterError)) throw thrown;
      // The error of a pod without a token names the missing file.
      return "file" in thrown.details ? "denied" : "silent";
    }
  }
}
