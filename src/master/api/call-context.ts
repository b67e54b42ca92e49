/** The caller and the limits of a call, whether it arrives over gRPC, over HTTP or locally. */
import type { CancelSignal } from "../../common/base/cancel-signal.js";
import type { Caller } from "../../common/security/access/callers.js";
import type { ChangeFacts } from "../../common/security/audit/audited-change.js";

export interface CallContext {
  readonly caller: Caller;
  /** Host of the client, without the prefix of IPv4-mapped addresses. */
  readonly peerHost: string;
  /** host:port of the client, if known. */
  readonly peer?: string;
  /** Name and address of the client, as logs and the history of changes show it. */
  readonly origin: string;
  /** Set if a master has forwarded the call. It is the unverified name of the original client. */
  readonly forwardedFor?: string | undefined;
  /** ID for logs, or empty if there is none. */
  readonly requestId: string;
  /** Aborted when the client cancels or disconnects, and when a gRPC call ends normally. */
  readonly signal: CancelSignal;
  /** Monotonic time at which the response must be ready. */
  readonly deadlineMs: number;
  /**
   * The client's deadline as monotonic time, or undefined if it has set none. Unlike `deadlineMs`,
   * it is not capped at `callBudgetMaxMs`.
   */
  readonly callerDeadlineMs: number | undefined;
  /** The handler stores facts about its change here, for the audit log. */
  readonly changeFacts?: ChangeFacts | undefined;
}

/** Context for the reads of a part of this master, such as the dashboard. */
export function readerContext(name: string, signal: CancelSignal, deadlineMs: number): CallContext {
  const caller: Caller = { name, via: "plain", roles: ["reader"] };
  const who = { peerHost: "", origin: name, caller, requestId: "" };
  return { ...who, signal, deadlineMs, callerDeadlineMs: undefined };
}

export function withLimits(
  context: CallContext,
  limits: Partial<Pick<CallContext, "deadlineMs" | "signal">>,
): CallContext {
  const { caller, peerHost, origin, forwardedFor, requestId } = context;
  const { signal, deadlineMs, callerDeadlineMs, changeFacts } = context;
  const who = { caller, peerHost, origin, forwardedFor, requestId };
  return { ...who, signal, deadlineMs, callerDeadlineMs, changeFacts, ...limits };
}
