/**
 * Checks the permissions on the Kubernetes API when a member starts. Otherwise a missing permission
 * would be noticed only when it is needed. For the log, its snapshots, the list of masters and the
 * Lease, the Role in config/kubernetes grants exactly {@link neededRights}.
 */
import { exitCode, FatalError } from "../../../common/base/errors.js";
import { shellWord } from "../../../common/base/text.js";
import { customGroup, customPath, leaseGroup, type ObjectPlace } from "../client/paths.js";
import { failure } from "../client/requests.js";
import type { KubeApi } from "../client/types.js";

export interface Right {
  readonly group: string;
  readonly resource: string;
  readonly verb: string;
  /** True if the permission is needed only for one named object, the Lease of this cluster. */
  readonly isNamed: boolean;
}

const customRights = {
  // Objects of the log are never deleted.
  quidditchlogs: ["get", "list", "watch", "create", "update"],
  quidditchsnapshots: ["get", "list", "create", "update", "delete"],
  quidditchmasters: ["get", "list", "create", "update", "delete"],
} as const;

export const neededRights: readonly Right[] = [
  ...Object.entries(customRights).flatMap(([resource, verbs]) =>
    verbs.map((verb) => ({ ...groupOf(customGroup), resource, verb, isNamed: false })),
  ),
  // Kubernetes RBAC cannot restrict `create` to one object name.
  { ...groupOf(leaseGroup), resource: "leases", verb: "create", isNamed: false },
  { ...groupOf(leaseGroup), resource: "leases", verb: "get", isNamed: true },
  { ...groupOf(leaseGroup), resource: "leases", verb: "update", isNamed: true },
];

const timeoutMs = 5000;
const reviewsPath = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";

/**
 * @throws FatalError with exit status 78 that lists the missing permissions and a command that
 *   grants them; MasterError `no_leader` if the API does not respond.
 */
export async function checkAccess(kube: KubeApi, place: ObjectPlace): Promise<void> {
  const { namespace } = place;
  // Detects a rejected token and missing CRDs, and leaves a 403 to the permission check below.
  for (const resource of ["quidditchlogs", "quidditchsnapshots", "quidditchmasters"] as const) {
    const path = `${customPath(namespace, resource)}?limit=1`;
    const response = await kube.call("GET", path, { timeoutMs, metadataOf: "list" });
    const { status } = response;
    if (status === 401) throw notAuthenticated(namespace);
    if (status === 404) throw notInstalled(resource);
    if (status !== 200 && status !== 403) throw failure(response);
  }
  const responses = await Promise.all(neededRights.map((right) => isAllowed(kube, place, right)));
  const missing = neededRights.filter((_, at) => !responses[at]);
  if (missing.length > 0) throw notAllowed(missing, namespace);
}

/** A permission counts as granted unless the server explicitly denies it. */
async function isAllowed(
  kube: KubeApi,
  { namespace, cluster }: ObjectPlace,
  { group, resource, verb, isNamed }: Right,
): Promise<boolean> {
  const resourceAttributes = {
    namespace,
    group,
    resource,
    verb,
    ...(isNamed && { name: cluster }),
  };
  const [apiVersion, kind] = ["authorization.k8s.io/v1", "SelfSubjectAccessReview"];
  const body = { apiVersion, kind, spec: { resourceAttributes } };
  const response = await kube.call("POST", reviewsPath, { body, timeoutMs });
  const review = response.body.status as { readonly allowed?: boolean } | undefined;
  return response.status !== 201 || review?.allowed !== false;
}

function groupOf(groupVersion: string): { readonly group: string } {
  return { group: groupVersion.split("/")[0] ?? "" };
}

function notAuthenticated(namespace: string): FatalError {
  const text =
    "the Kubernetes API rejected the token of this account: write a new one to " +
    `kubernetes_token_file, from \`kubectl create token -n ${shellWord(namespace)} quidditch-master\``;
  return new FatalError(exitCode.config, text, { namespace });
}

function notInstalled(resource: string): FatalError {
  const text =
    `the Kubernetes API has no resource ${resource}: install the custom resources with ` +
    "`kubectl apply -f config/kubernetes/crds`";
  return new FatalError(exitCode.config, text, { resource });
}

function notAllowed(missing: readonly Right[], namespace: string): FatalError {
  const rights = [...Map.groupBy(missing, ({ resource }) => resource)].map(
    ([resource, group]) => `${group.map(({ verb }) => verb).join(", ")} ${resource}`,
  );
  const text =
    `this account lacks permissions in namespace ${namespace} (${rights.join("; ")}): grant them with ` +
    `\`kubectl apply -n ${shellWord(namespace)} -f config/kubernetes/rendered/kubernetes.yaml\``;
  return new FatalError(exitCode.config, text, { namespace });
}
