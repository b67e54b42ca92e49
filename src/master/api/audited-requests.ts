/** Determines which requests the audit log records, and records those that arrive over gRPC. */
import { methodFacts, type MethodName } from "../../common/net/protocol/methods.js";
import { audited, type RequestedChange } from "../../common/security/audit/audited-change.js";
import type { ServerDeps } from "./deps.js";
import { trustedOriginalClient } from "../../common/rest/request-origin.js";
import type { CallContext } from "./call-context.js";

/**
 * Returns the audit rule for a gRPC method, or undefined if calls that pass authorization are not
 * recorded. If `lines` is `denied`, only denied calls are recorded. If `isRefusable` is true, the
 * setting `audit.required` rejects the call while the audit log cannot be written.
 */
export function auditRule(
  method: MethodName,
): Pick<RequestedChange, "lines" | "isRefusable"> | undefined {
  const { audit } = methodFacts[method];
  if (audit === "none") return undefined;
  return { lines: audit === "denied" ? "denied" : "all", isRefusable: audit === "required" };
}

/**
 * A call of a method with `isPolled` is a poll if it repeats the previous, successful call within
 * this time.
 */
const pollIntervalMsMax = 10_000;

/** Only the repeats of a request have the ID of its move. */
function withoutMoveId(key: string, value: unknown): unknown {
  return key.endsWith("move_id") ? undefined : value;
}

/** Returns a handler that also records its calls, or `handler` if the method is not recorded. */
export function auditedHandler<Request, Response>(
  method: MethodName,
  handler: (request: Request, context: CallContext) => Promise<Response>,
  { audit, clock }: Pick<ServerDeps, "audit" | "clock">,
): (request: Request, context: CallContext) => Promise<Response> {
  const rule = auditRule(method);
  if (audit === undefined || rule === undefined) return handler;
  const recorded = (request: Request, context: CallContext): Promise<Response> => {
    const { caller, peerHost, peer: from = peerHost, forwardedFor, requestId } = context;
    const { changeFacts: facts = {} } = context;
    const onBehalfOf = trustedOriginalClient(caller, forwardedFor);
    const change = { ...rule, caller, from, onBehalfOf, requestId, call: method, request, facts };
    return audited(change, () => handler(request, context), audit);
  };
  if (methodFacts[method].isPolled !== true) return recorded;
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
