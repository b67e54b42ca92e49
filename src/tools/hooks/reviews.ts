/** Translates the admission reviews of the API server to calls of {@link Disruptions}. */
import type { KubeMetadata } from "../../master/kubernetes/client/types.js";
import type { DataPod, Disruptions } from "./disruptions.js";

export interface Pod {
  readonly metadata: KubeMetadata;
  readonly status?: {
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
}

export interface ReviewRequest {
  readonly uid: string;
  readonly name: string;
  /** `eviction`, or absent for the deletion of a pod. */
  readonly subResource?: string;
  readonly dryRun?: boolean;
  readonly userInfo?: { readonly username?: string };
  /** An Eviction can ask for a dry run in its body. */
  readonly object?: { readonly deleteOptions?: { readonly dryRun?: readonly string[] } } | null;
}

export interface ReviewDeps {
  readonly disruptions: Pick<Disruptions, "reviewEviction" | "reviewDeletion">;
  /** Returns undefined for a pod that is no data pod of this cluster. */
  readonly findPod: (name: string) => Promise<DataPod | undefined>;
  readonly say: (line: string) => void;
}

/** User names of the StatefulSet controller: with service account credentials, and without. */
const controllerNames = [
  "system:serviceaccount:kube-system:statefulset-controller",
  "system:kube-controller-manager",
];

export function dataPodOf({ metadata, status }: Pod, release: string): DataPod | undefined {
  const { name = "", labels, annotations, deletionTimestamp } = metadata;
  if (labels?.["quidditch.io/data-node-of"] !== release) return undefined;
  const ready = status?.conditions?.find(({ type }) => type === "Ready");
  return {
    name,
    nodeId: annotations?.["quidditch.io/node-id"] ?? name,
    isReady: ready?.status === "True",
    isTerminating: deletionTimestamp !== undefined,
  };
}

/** Never throws. After an error, an eviction is rejected, and a deletion is allowed. */
export async function respondTo(request: ReviewRequest, deps: ReviewDeps): Promise<object> {
  const { uid, name, subResource } = request;
  const message = await review(request, deps).catch((thrown: unknown) => {
    if (subResource === "eviction") return String(thrown);
    deps.say(`cannot announce the deletion of ${name}: ${String(thrown)}`);
    return undefined;
  });
  if (message !== undefined) deps.say(`${name} must keep running: ${message}`);
  // After 429, `kubectl drain` tries again.
  const status = message && { code: 429, reason: "TooManyRequests", message };
  const response = { uid, allowed: message === undefined, status };
  return { apiVersion: "admission.k8s.io/v1", kind: "AdmissionReview", response };
}

async function review(request: ReviewRequest, deps: ReviewDeps): Promise<string | undefined> {
  const pod = await deps.findPod(request.name);
  if (pod === undefined) return undefined;
  const isDryRun = request.dryRun === true || request.object?.deleteOptions?.dryRun?.[0] === "All";
  if (request.subResource === "eviction") return deps.disruptions.reviewEviction(pod, isDryRun);
  const isUpdate = controllerNames.includes(request.userInfo?.username ?? "");
  return isDryRun ? undefined : deps.disruptions.reviewDeletion(pod, isUpdate);
}
