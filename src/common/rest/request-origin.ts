/**
 * Identity of a request for logs and records: its ID and its sender. Both are kept when a master
 * forwards the request.
 */
import type { Caller } from "../security/access/callers.js";

/** Metadata key that marks a call as forwarded by a master. Its value names the original client. */
export const forwardedMarker = "quidditch-forwarded";
/** Header with the address of the client for which a data node forwards an HTTP request. */
export const clientAddressField = "quidditch-client";
/** Header with the certificates of that client (client-chain.ts). */
export const clientChainField = "quidditch-client-certificates";
/** Header with the cluster of a forwarding data node. Other clusters reject its changes. */
export const nodeClusterField = "quidditch-cluster";
/** Header with the version of the cluster state that the forwarding data node has. */
export const nodeVersionField = "quidditch-state-version";
/** Header of a request with which a data node creates the missing index of a write. */
export const forWriteField = "quidditch-for-write";
/** Header of a response to that node, with a version of the cluster state that has the change. */
export const changeVersionField = "quidditch-change-version";

/**
 * Describes the client for logs and histories by its name and address, or only by its address if it
 * has not logged in. `peer` is the host:port of the connection, and `marker` is the value of
 * `forwardedMarker` in the call.
 */
export function originOf(caller: Caller, peer: string, marker: string | undefined): string {
  const { via, name } = caller;
  const originalClient = trustedOriginalClient(caller, marker);
  if (originalClient !== undefined) return `${originalClient} by ${peer}`;
  return via === "plain" || via === "nobody" ? peer : `${name} at ${peer}`;
}

/**
 * Returns the original client of a forwarded call, if the caller is trusted to name it. Masters of
 * this cluster are trusted, and so are callers without TLS if they have the role `admin`.
 */
export function trustedOriginalClient(
  { via, roles, isMember }: Caller,
  marker: string | undefined,
): string | undefined {
  const isPlainAdmin = via === "plain" && roles.includes("admin");
  return isMember === true || isPlainAdmin ? marker : undefined;
}
/**
 * Header with the ID of a request, in requests and responses. Log lines and audit lines contain the
 * same ID. If a client sends none, the master creates one (for gRPC, only when it is needed).
 */
export const requestIdField = "x-request-id";
/** Header that OpenSearch clients use for the same purpose. */
export const opaqueIdField = "x-opaque-id";

/**
 * Returns a generator of request IDs, which are unique within the process and start with `nodeId`.
 */
export function requestIdMaker(nodeId: string, startedMs: number): () => string {
  const prefix = `${nodeId}-${startedMs.toString(36)}`;
  let count = 0;
  return () => {
    count += 1;
    return `${prefix}-${count.toString(36)}`;
  };
}

export function givenRequestId(field: (name: string) => string | undefined): string | undefined {
  const given = field(requestIdField) ?? field(opaqueIdField);
  return given !== undefined && /^[!-~]{1,128}$/.test(given) ? given : undefined;
}

/** Message for clients about an internal error. The log has the details. */
export function internalErrorText(requestId: string): string {
  const place = requestId === "" ? "" : ` under requestId ${requestId}`;
  return `internal error: see the log of this master${place}`;
}
