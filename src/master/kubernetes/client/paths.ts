/** Paths of resources in the Kubernetes API, and names for their objects. */
import { createHash } from "node:crypto";

export const customGroup = "quidditch.io/v1";
export const leaseGroup = "coordination.k8s.io/v1";

export type CustomResource =
  | "quidditchlogs"
  | "quidditchsnapshots"
  | "quidditchmasters"
  | "quidditchindices"
  | "quidditchnodes"
  | "quidditchclusters";

/** Path of a collection. For the path of one object, append a slash and the object's name. */
export function customPath(namespace: string, resource: CustomResource): string {
  return `/apis/${customGroup}/namespaces/${namespace}/${resource}`;
}

export function leasePath(namespace: string): string {
  return `/apis/${leaseGroup}/namespaces/${namespace}/leases`;
}

/** For this cluster name, the prefix of object names is shortened to `quidditch`. */
const defaultClusterName = "quidditch-cluster";
/** Maximum length of the prefix of object names, to leave space for the rest of a name. */
const clusterNameMax = 40;
const allowedName = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/;

/** Prefix for the names of a cluster's objects: `cluster_name` in a form that Kubernetes allows. */
export function clusterObjectName(clusterName: string): string {
  const isDefault = clusterName === "" || clusterName === defaultClusterName;
  return isDefault ? "quidditch" : objectName(clusterName, clusterNameMax);
}

/**
 * Returns `name` if it has the form of a DNS label (no dots) and at most `lengthMax` characters.
 * Otherwise returns a valid form that ends with eight hexadecimal digits of a hash, so that
 * different names stay different.
 */
export function objectName(name: string, lengthMax = 63): string {
  if (allowedName.test(name) && name.length <= lengthMax) return name;
  const digits = createHash("sha256").update(name).digest("hex").slice(0, 8);
  const cleaned = name
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, "-")
    .slice(0, lengthMax - digits.length - 1)
    .replaceAll(/^-+|-+$/g, "");
  return cleaned === "" ? `x-${digits}` : `${cleaned}-${digits}`;
}

export interface ObjectPlace {
  readonly namespace: string;
  /** Prefix for the names of the cluster's objects, from {@link clusterObjectName}. */
  readonly cluster: string;
}

export interface ClusterPlace extends ObjectPlace {
  readonly requestTimeoutMs: number;
}
