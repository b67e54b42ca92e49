/** Common requests to the Kubernetes API, and the error for an unexpected response. */
import { MasterError } from "../../../common/base/errors.js";
import type { KubeApi, KubeBody, KubeCallOptions, KubeMetadata, KubeResponse } from "./types.js";

export type NamedMetadata = KubeMetadata & { readonly name: string };

/** Returns undefined if the object does not exist. @throws MasterError `no_leader`. */
export async function findObject(
  kube: KubeApi,
  path: string,
  options: KubeCallOptions,
): Promise<KubeBody | undefined> {
  const response = await kube.call("GET", path, options);
  if (response.status === 404) return undefined;
  if (response.status !== 200) throw failure(response);
  return response.body;
}

/** An object with a `resourceVersion` replaces only that version. Any other one must be new. */
export function saveObject(
  kube: KubeApi,
  collection: string,
  body: { readonly metadata: NamedMetadata },
  options: KubeCallOptions,
): Promise<KubeResponse> {
  const { name, resourceVersion } = body.metadata;
  return resourceVersion === undefined
    ? kube.call("POST", collection, { ...options, body })
    : kube.call("PUT", `${collection}/${name}`, { ...options, body });
}

/** Error for an unexpected response, with the code `no_leader`, which callers can retry. */
export function failure({ status, body, retryAfterMs }: KubeResponse): MasterError {
  const text = `the Kubernetes API responded with ${String(status)}: ${body.message ?? ""}`;
  return new MasterError("no_leader", text, { status, retryAfterMs });
}

/** Wraps a connection, so that its single requests go to `call`. */
export function withCall(kube: KubeApi, call: KubeApi["call"]): KubeApi {
  return { call, watch: kube.watch.bind(kube), close: kube.close.bind(kube) };
}
