/**
 * The Kubernetes objects of the masters. A Job applies some objects of its revision before Helm
 * does, and in Helm's name, so that Helm later finds no conflict and treats them as its own.
 */
import { exitCode } from "../../common/base/errors.js";
import { hostPortText } from "../../common/base/host-port.js";
import type { KubeMetadata } from "../../master/kubernetes/client/types.js";
import type { ListedPod } from "./master-calls.js";
import { claimOf, numberOf } from "./master-facts.js";
import type { MastersPlan, Mode, Seen, Volume, Workload } from "./master-facts.js";
import type { Objects } from "./objects.js";

type Kind = keyof typeof collections;

export interface Manifest {
  readonly kind: Kind;
  readonly metadata: KubeMetadata;
  readonly spec?: { readonly replicas?: number };
  readonly data?: Readonly<Record<string, string>>;
}

export interface Revision extends MastersPlan {
  readonly release: string;
  /** The workload of the mode, with the Role, or with the ConfigMap and the headless Service. */
  readonly manifests: readonly Manifest[];
}

interface ContainerState {
  readonly running?: object;
  readonly terminated?: { readonly exitCode: number };
}

interface PodObject {
  readonly metadata: KubeMetadata;
  readonly status?: {
    readonly phase?: string;
    readonly podIP?: string;
    readonly containerStatuses?: readonly Partial<Record<"state" | "lastState", ContainerState>>[];
  };
}

const collections = {
  StatefulSet: ["/apis/apps/v1", "statefulsets"],
  Deployment: ["/apis/apps/v1", "deployments"],
  Role: ["/apis/rbac.authorization.k8s.io/v1", "roles"],
  ConfigMap: ["/api/v1", "configmaps"],
  Service: ["/api/v1", "services"],
  Pod: ["/api/v1", "pods"],
  PersistentVolumeClaim: ["/api/v1", "persistentvolumeclaims"],
} as const;

const changeKey = "quidditch.io/first-new-volume";
const releaseKey = "quidditch.io/released-by";
const grpcPort = 9301;

export class MasterObjects {
  readonly #objects: Pick<Objects, keyof Objects>;
  readonly #namespace: string;
  readonly #revision: Revision;

  constructor(objects: Pick<Objects, keyof Objects>, namespace: string, revision: Revision) {
    this.#objects = objects;
    this.#namespace = namespace;
    this.#revision = revision;
  }

  async read(): Promise<Omit<Seen, "pods" | "leader"> & { readonly pods: readonly ListedPod[] }> {
    const { name } = this.#revision;
    const find = (kind: Kind, one: string): Promise<Manifest | undefined> =>
      this.#objects.find(this.#path(kind, one));
    const [raft, k8s, config, pods, claims] = await Promise.all([
      find("StatefulSet", name),
      find("Deployment", name),
      find("ConfigMap", `${name}-raft`),
      this.#list("Pod", "app.kubernetes.io/name=quidditch-master"),
      this.#list("PersistentVolumeClaim", "quidditch.io/control-plane=raft"),
    ]);
    return {
      workloads: { ...(raft && { raft: workloadOf(raft) }), ...(k8s && { k8s: workloadOf(k8s) }) },
      takesOver: config?.data?.["QUIDDITCH_FROM_KUBERNETES"] === "true",
      pods: pods.filter((pod) => !hasEnded(pod)).map(podOf),
      volumes: claims.map(volumeOf).filter(({ pod }) => numberOf(pod, this.#revision) >= 0),
    };
  }

  /** Helm deletes the Job of an interrupted upgrade, but does not wait for the end of its pod. */
  async runningJobsCount(): Promise<number> {
    const pods = await this.#list("Pod", "app.kubernetes.io/component=change-masters");
    return pods.filter((pod) => !hasEnded(pod)).length;
  }

  /** Lets the Raft masters write the log on the Kubernetes API, if the revision allows that. */
  async grantRights(): Promise<void> {
    await this.#apply("Role");
  }

  /** Applies the masters as the revision has them. */
  async start({ firstNewNumber }: Pick<Workload, "firstNewNumber">): Promise<void> {
    await this.#reserveSet(firstNewNumber);
    for (const kind of ["Service", "ConfigMap", "Deployment"] as const) await this.#apply(kind);
    await this.#applySet({ count: this.#revision.raftCount, firstNewNumber });
  }

  /** A master that starts from now on takes the cluster over, or else waits to be added. */
  async startRaft(set: Workload, takesOver: boolean): Promise<void> {
    const settings = {
      QUIDDITCH_FROM_KUBERNETES: String(takesOver),
      QUIDDITCH_JOIN: String(!takesOver),
      ...(takesOver && { QUIDDITCH_PEERS: this.#firstPeer() }),
    };
    await this.#reserveSet(set.firstNewNumber);
    await this.#apply("Service");
    await this.#apply("ConfigMap", (one) => ({ ...one, data: { ...one.data, ...settings } }));
    await this.#applySet(set);
  }

  async markChange(firstNewNumber: number | null): Promise<void> {
    const value = firstNewNumber === null ? null : String(firstNewNumber);
    await this.#annotate(this.#path("StatefulSet", this.#revision.name), changeKey, value);
  }

  /** The mark stays until the pods of removed members are gone from the StatefulSet. */
  async endChange(): Promise<void> {
    await this.start({ firstNewNumber: this.#revision.raftCount });
    await this.markChange(null);
  }

  /** The workload comes last, because the next Job continues only while it exists. */
  async deleteWorkload(mode: Mode): Promise<void> {
    const { name } = this.#revision;
    for (const kind of mode === "raft" ? (["ConfigMap", "Service"] as const) : []) {
      await this.#objects.delete(this.#path(kind, `${name}-raft`));
    }
    await this.#objects.delete(this.#path(mode === "raft" ? "StatefulSet" : "Deployment", name));
  }

  async releaseVolume(pod: string, clusterUuid: string): Promise<void> {
    const path = this.#path("PersistentVolumeClaim", claimOf(pod));
    await this.#annotate(path, releaseKey, clusterUuid);
  }

  async deleteVolume(pod: string): Promise<void> {
    await this.#objects.delete(this.#path("PersistentVolumeClaim", claimOf(pod)));
    await this.#objects.delete(this.#path("Pod", pod));
  }

  #firstPeer(): string {
    const config = this.#revision.manifests.find(({ kind }) => kind === "ConfigMap");
    return config?.data?.["QUIDDITCH_PEERS"]?.split(",")[0] ?? "";
  }

  /** A later Job removes the Service and the ConfigMap only if it finds their StatefulSet. */
  async #reserveSet(firstNewNumber: number | undefined): Promise<void> {
    const found = await this.#objects.find(this.#path("StatefulSet", this.#revision.name));
    if (found === undefined) await this.#applySet({ count: 0, firstNewNumber });
  }

  #applySet({ count, firstNewNumber = count }: Workload): Promise<void> {
    const annotations = { [changeKey]: String(firstNewNumber) };
    return this.#apply("StatefulSet", (one) => ({
      ...one,
      metadata: { ...one.metadata, annotations },
      spec: { ...one.spec, replicas: count },
    }));
  }

  /** Does nothing if the revision has no object of this kind. */
  async #apply(kind: Kind, edit = (one: Manifest): Manifest => one): Promise<void> {
    const { manifests, release } = this.#revision;
    const found = manifests.find((one) => one.kind === kind);
    if (found === undefined) return;
    const { metadata, ...rest } = edit(found);
    const labels = { ...metadata.labels, "app.kubernetes.io/managed-by": "Helm" };
    const annotations = {
      ...metadata.annotations,
      "meta.helm.sh/release-name": release,
      "meta.helm.sh/release-namespace": this.#namespace,
    };
    const body = { ...rest, metadata: { ...metadata, labels, annotations } };
    await this.#objects.apply(this.#path(kind, metadata.name), body, "helm");
  }

  #annotate(path: string, key: string, value: string | null): Promise<void> {
    return this.#objects.patch(path, { metadata: { annotations: { [key]: value } } });
  }

  async #list(kind: Kind, label: string): Promise<readonly PodObject[]> {
    const selector = `app.kubernetes.io/instance=${this.#revision.release},${label}`;
    const path = `${this.#path(kind)}?labelSelector=${encodeURIComponent(selector)}`;
    return (await this.#objects.find<{ readonly items: PodObject[] }>(path))?.items ?? [];
  }

  #path(kind: Kind, name?: string): string {
    const [group, plural] = collections[kind];
    return `${group}/namespaces/${this.#namespace}/${plural}${name === undefined ? "" : `/${name}`}`;
  }
}

function workloadOf({ metadata, spec }: Manifest): Workload {
  const mark = metadata.annotations?.[changeKey];
  return { count: spec?.replicas ?? 1, firstNewNumber: mark === undefined ? mark : Number(mark) };
}

function hasEnded({ status }: PodObject): boolean {
  return status?.phase === "Succeeded" || status?.phase === "Failed";
}

function podOf({ metadata, status }: PodObject): ListedPod {
  const host = status?.podIP;
  const { state, lastState } = status?.containerStatuses?.[0] ?? {};
  const exit =
    state?.running === undefined ? (state?.terminated ?? lastState?.terminated) : undefined;
  return {
    name: metadata.name ?? "",
    mode: metadata.labels?.["quidditch.io/control-plane"] === "raft" ? "raft" : "k8s",
    address: host === undefined ? "" : hostPortText({ host, port: grpcPort }),
    hasRefusedToStart: exit?.exitCode === exitCode.config,
  };
}

function volumeOf({ metadata }: PodObject): Volume {
  return {
    pod: metadata.name?.slice(claimOf("").length) ?? "",
    releasedBy: metadata.annotations?.[releaseKey],
    isDeleted: metadata.deletionTimestamp !== undefined,
  };
}
