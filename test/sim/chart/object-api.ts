/** Answers the requests that master-objects.ts sends to the Kubernetes API. */
import { assertDefined } from "../../../src/common/base/assert.js";
import type { KubeCallOptions, KubeMethod } from "../../../src/master/kubernetes/client/types.js";
import { claimOf } from "../../../src/tools/hooks/master-facts.js";
import type { Manifest } from "../../../src/tools/hooks/master-objects.js";
import { addressOf } from "../kubernetes/master.js";
import { podNameOf, type Workloads } from "./workloads.js";

type Annotations = Readonly<Record<string, string>>;

export interface ObjectRequest extends Pick<KubeCallOptions, "body" | "isApply"> {
  readonly method: KubeMethod;
  readonly path: string;
}

const kinds: Readonly<Record<string, Manifest["kind"]>> = {
  statefulsets: "StatefulSet",
  deployments: "Deployment",
  roles: "Role",
  configmaps: "ConfigMap",
  services: "Service",
};

/** Returns the body of the response, or undefined for status 404. */
export function answer(workloads: Workloads, request: ObjectRequest): object | undefined {
  const [, plural = "", name] = /namespaces\/\w+\/(\w+)(?:\/([\w-]+))?/.exec(request.path) ?? [];
  if (plural === "pods") return answerForPods(workloads, name);
  if (plural === "persistentvolumeclaims") return answerForClaims(workloads, name, request);
  const kind = assertDefined(kinds[plural], `the chart has ${plural}`);
  const old = workloads.objects.get(kind);
  if (request.method === "GET" || (old === undefined && request.isApply !== true)) return old;
  if (request.method === "DELETE") workloads.objects.delete(kind);
  else if (request.isApply === true) workloads.write(kind, () => request.body as Manifest);
  else if (old !== undefined) {
    const annotations = patched(old.metadata.annotations, request);
    workloads.write(kind, () => ({ ...old, metadata: { ...old.metadata, annotations } }));
  }
  return {};
}

/** Lists the pods, or deletes the one with this name. */
function answerForPods(workloads: Workloads, name: string | undefined): object {
  const items = [...workloads.pods].map(([master, { featureVersion }]) => {
    if (podNameOf(master) === name) workloads.terminate(master);
    const labels = { "quidditch.io/control-plane": master.side === "raft" ? "raft" : "k8s" };
    const [podIP] = featureVersion === undefined ? [] : addressOf(master.place).split(":");
    return { metadata: { name: podNameOf(master), labels }, status: { podIP } };
  });
  return { items: items.sort((a, b) => a.metadata.name.localeCompare(b.metadata.name)) };
}

function answerForClaims(
  { claims }: Workloads,
  name: string | undefined,
  request: ObjectRequest,
): object | undefined {
  const items = [...claims].map(([machine, claim]) => {
    const own = claimOf(podNameOf(machine));
    if (own === name && request.method === "DELETE") claim.isDeleted = true;
    else if (own === name) claim.annotations = patched(claim.annotations, request);
    const { annotations, isDeleted } = claim;
    return { metadata: { name: own, annotations, ...(isDeleted && { deletionTimestamp: "now" }) } };
  });
  return name === undefined ? { items } : items.find(({ metadata }) => metadata.name === name);
}

function patched(old: Annotations | undefined, { body }: ObjectRequest): Annotations {
  const patch = body as { readonly metadata: { readonly annotations: object } };
  const entries = Object.entries<string | null>({ ...old, ...patch.metadata.annotations });
  return Object.fromEntries(entries.filter((one): one is [string, string] => one[1] !== null));
}
