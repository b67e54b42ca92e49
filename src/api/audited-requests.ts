/** Determines which requests the audit log records, and records those that arrive over gRPC. */
import type { Metadata } from "@grpc/grpc-js";

import { isMethodName, methodFacts } from "../net/protocol/methods.js";
import {
  audited,
  type ChangeFacts,
  type RequestedChange,
} from "../security/audit/audited-change.js";
import type { Caller } from "../security/access/callers.js";
import type { ServerDeps } from "./deps.js";
import { trustedOriginalClient, forwardedMarker } from "./request-origin.js";

/**
 * Returns the audit rule for a gRPC method, or undefined if calls that pass authorization are not
 * recorded. If `lines` is `denied`, only denied calls are recorded. If `isRefusable` is true, the
 * setting `audit.required` rejects the call while the audit log cannot be written.
 */
export function auditRule(
  method: string,
): Pick<RequestedChange, "lines" | "isRefusable"> | undefined {
  const audit = isMethodName(method) ? methodFacts[method].audit : "none";
  if (audit === "none") return undefined;
  return { lines: audit === "denied" ? "denied" : "all", isRefusable: audit === "required" };
}

interface AuditedCall {
  readonly caller: Caller;
  readonly peerHost: string;
  readonly peer?: string;
  readonly metadata: Metadata;
  readonly requestId: string;
  readonly changeFacts?: ChangeFacts | undefined;
}

/**
 * Clients poll this method while the cluster state moves between Raft and the Kubernetes API. A
 * call that repeats the previous, successful one within `pollIntervalMsMax` is such a poll, and is
 * not recorded.
 */
const polledMethod = "MoveCluster";
const pollIntervalMsMax = 10_000;

/** Only the repeats of a request have the ID of its move. */
function withoutMoveId(key: string, value: unknown): unknown {
  return key.endsWith("move_id") ? undefined : value;
}

/** Returns a handler that also records its calls, or `handler` if the method is not recorded. */
export function auditedHandler<Request, C extends AuditedCall, Response>(
  method: string,
  handler: (request: Request, context: C) => Promise<Response>,
  { audit, clock }: Pick<ServerDeps, "audit" | "clock">,
): (request: Request, context: C) => Promise<Response> {
  const rule = auditRule(method);
  if (audit === undefined || rule === undefined) return handler;
  const recorded = (request: Request, context: C): Promise<Response> => {
    const { caller, peerHost, peer: from = peerHost, metadata, requestId } = context;
    const { changeFacts: facts = {} } = context;
    const marker = metadata.get(forwardedMarker)[0]?.toString();
    const onBehalfOf = trustedOriginalClient(caller, marker);
    const change = { ...rule, caller, from, onBehalfOf, requestId, call: method, request, facts };
    return audited(change, () => handler(request, context), audit);
  };
  if (method !== polledMethod) return recorded;
  let last = { key: "", atMs: -Infinity, isAllowed: false };
  return async (request, context) => {
    const atMs = clock.monotonicMs();
    const key = JSON.stringify([context.caller.name, context.peerHost, request], withoutMoveId);
    const isPoll = last.isAllowed && key === last.key && atMs - last.atMs < pollIntervalMsMax;
    const call = { key, atMs, isAllowed: isPoll };
    last = call;
    const response = await (isPoll ? handler : recorded)(request, context);
    call.isAllowed = true;
    return response;
  };
}
