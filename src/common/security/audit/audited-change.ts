/** Runs a change that a client has requested, and writes its line to the audit log. */
import { type ErrorCode, MasterError } from "../../base/errors.js";
import type { Audit, AuditEntry } from "./audit-log.js";

/** Results for the audit line, which the function that makes the change sets while it runs. */
export interface ChangeFacts {
  /** Version of the cluster state that contains the change. */
  version?: number;
  /** True if another master has executed and audited the change. */
  isElsewhere?: boolean;
}

export interface RequestedChange extends Omit<AuditEntry, "outcome" | "code" | "version"> {
  /** With `denied`, which is meant for very frequent requests, only denials are logged. */
  readonly lines: "all" | "denied";
  /**
   * True if the change must be rejected when `audit.required` is set and the log is not writable.
   */
  readonly isRefusable: boolean;
  readonly facts: ChangeFacts;
}

const denials: readonly ErrorCode[] = ["permission_denied", "unauthenticated"];
/**
 * A forwarded request (`onBehalfOf`) gets no audit line for these errors: nothing has changed, and
 * the forwarding master retries elsewhere.
 */
const transientCodes: readonly ErrorCode[] = ["not_leader", "no_leader", "stopping"];

export async function audited<T>(
  { lines, isRefusable, facts, ...request }: RequestedChange,
  change: () => Promise<T>,
  audit: Audit,
): Promise<T> {
  try {
    if (isRefusable) await audit.beforeChange();
    const result = await change();
    const hasLine = lines === "all" && facts.isElsewhere !== true;
    if (hasLine) audit.write({ ...request, outcome: "allowed", version: facts.version });
    return result;
  } catch (thrown) {
    const { code } = MasterError.from(thrown);
    const isDenied = denials.includes(code);
    const isTransient = request.onBehalfOf !== undefined && transientCodes.includes(code);
    const hasLine = isDenied || (lines === "all" && !isTransient);
    const outcome = isDenied ? "denied" : "failed";
    if (hasLine && facts.isElsewhere !== true) audit.write({ ...request, outcome, code });
    throw thrown;
  }
}
