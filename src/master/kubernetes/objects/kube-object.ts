/**
 * Helpers that all custom resources in this folder share: metadata, conditions, names and patches.
 */
import { isDeepStrictEqual } from "node:util";

import { assertDefined } from "../../../common/base/assert.js";
import { doubledMs } from "../../../common/base/backoff.js";
import type { KubeBody, KubeMetadata, KubeResponse } from "../client/types.js";
import { isJsonObject } from "../../../common/base/canonical-json.js";
import { objectName } from "../client/paths.js";
import { MasterError } from "../../../common/base/errors.js";
import { limits } from "./limits.js";

interface FieldManager {
  readonly manager?: string;
  readonly fieldsV1?: Readonly<Record<string, unknown>>;
}

export interface KubeObject<Spec = unknown, Status = unknown> {
  readonly name: string;
  readonly version: string;
  readonly metadata: KubeMetadata & { readonly managedFields?: readonly FieldManager[] };
  readonly spec: Spec;
  readonly status: Status | undefined;
}

/** Name under which the API server records the writes of masters. */
export const fieldManager = "quidditch-master";

/** Names the cluster that owns an object, because two clusters may share a namespace. */
export const clusterLabel = "quidditch.io/cluster";
/** Marks a view: an object that the leader has created only to show a part of the cluster. */
export const viewLabel = "quidditch.io/view";

/** The schema in the API server guarantees the types of `spec` and `status`. */
export function toKubeObject(body: KubeBody): KubeObject {
  const metadata = assertDefined(body.metadata, "a stored object has metadata");
  const name = assertDefined(metadata.name, "a stored object has a name");
  const version = assertDefined(metadata.resourceVersion, "a stored object has a version");
  return { name, version, metadata, spec: body.spec, status: body.status };
}

/** `kubectl apply` sets this annotation even if the command changes no field of the spec. */
const appliedAnnotation = "kubectl.kubernetes.io/last-applied-configuration";

/** True if anyone other than the masters has written the `spec`. */
export function hasForeignSpec({ metadata }: KubeObject): boolean {
  if (metadata.annotations?.[appliedAnnotation] !== undefined) return true;
  return (metadata.managedFields ?? []).some(
    ({ manager, fieldsV1 = {} }) => manager !== fieldManager && Object.hasOwn(fieldsV1, "f:spec"),
  );
}

export interface Condition {
  readonly type: string;
  readonly status: "True" | "False" | "Unknown";
  readonly reason: string;
  readonly message: string;
  readonly lastTransitionTime: string;
  readonly observedGeneration: number;
}

export type Finding = Omit<Condition, "lastTransitionTime">;

/** Sets `lastTransitionTime` to `wallMs`, except for conditions whose status is unchanged. */
export function conditionsOf(
  before: readonly Condition[] | undefined,
  findings: readonly Finding[],
  wallMs: number,
): Condition[] {
  return findings.map((finding) => {
    const last = before?.find(({ type }) => type === finding.type);
    const lastTransitionTime =
      last?.status === finding.status ? last.lastTransitionTime : timeText(wallMs);
    return { ...finding, lastTransitionTime };
  });
}

export function timeText(wallMs: number): string {
  return new Date(wallMs).toISOString().replace(/\.\d+Z$/, "Z");
}

export type Fields = Readonly<Record<string, unknown>>;

/**
 * Returns a JSON merge patch (RFC 7396) that changes `from` to `to`, or undefined if they are
 * equal.
 */
export function mergePatchOf(from: Fields, to: Fields): Fields | undefined {
  const patch: Record<string, unknown> = {};
  for (const name of new Set([...Object.keys(from), ...Object.keys(to)])) {
    const [before, after] = [from[name], to[name]];
    if (isJsonObject(before) && isJsonObject(after)) {
      const inner = mergePatchOf(before, after);
      if (inner !== undefined) patch[name] = inner;
    } else if (!isDeepStrictEqual(before, after)) {
      patch[name] = after ?? null;
    }
  }
  return Object.keys(patch).length === 0 ? undefined : patch;
}

const subdomain = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/;
const lengthMax = 253;

/**
 * Name of an object that the leader creates: the name of its index or node, with a hash added if
 * Kubernetes does not allow that name or another object has it.
 */
export function viewNameOf(preferred: string, isTaken: (name: string) => boolean): string {
  const isAllowed = subdomain.test(preferred) && preferred.length <= lengthMax;
  if (isAllowed && !isTaken(preferred)) return preferred;
  // Appending the invalid character `#` forces `objectName` to add a hash, which makes the name
  // unique.
  return objectName(`${preferred}#`, lengthMax);
}

export function responseError({ status, body, retryAfterMs }: KubeResponse): MasterError {
  const text = `the Kubernetes API responded with ${status}: ${body.message ?? ""}`;
  return new MasterError("wrong_state", `${text}${remedyOf(status)}`, { status, retryAfterMs });
}

/** True if the server has rejected a creation because the namespace is being deleted. */
export function isNamespaceTerminating({ status, body }: KubeResponse): boolean {
  return status === 403 && / namespace \S+ because it is being terminated/.test(body.message ?? "");
}

function remedyOf(status: number): string {
  if (status === 403) return "; grant this account the permissions in config/kubernetes";
  if (status === 404)
    return "; install the definitions with kubectl apply -f config/kubernetes/crds";
  return "";
}

export function retryDelayMs(failures: number): number {
  if (failures === 0) return 0;
  return doubledMs(limits.retryBaseMs, failures - 1, limits.retryMaxMs);
}
