/**
 * The report of findings (problems of the cluster) that `status`, the dashboard and the metrics
 * show, and its conversion to and from gRPC messages.
 */
import type { FindingKind } from "../../common/base/finding-kinds.js";
import { type Finding, severityOf } from "../../common/base/finding.js";
import type {
  Finding as Message,
  Finding__Output,
} from "../../common/generated/quidditch/master/Finding.js";
import type { RestorePoint__Output } from "../../common/generated/quidditch/master/RestorePoint.js";
import type { PendingOperation } from "./pending-operations.js";

type Content = Omit<Finding, "startedMs">;

export interface TimedFinding extends Content {
  /** Wall clock time at which the problem began or was first seen. */
  readonly sinceMs: number;
  /** True if the problem may have begun before `sinceMs`. */
  readonly isOlder: boolean;
}

export interface FindingsReport {
  /** The most important first. */
  readonly findings: readonly TimedFinding[];
  readonly pending: readonly PendingOperation[];
  readonly restorePoints?: readonly RestorePoint__Output[];
  /** Node ID of the member that computed the findings. */
  readonly seenBy: string;
  /** Wall clock time of that member when it computed the findings. */
  readonly nowMs: number;
}

const messageSeverities = {
  info: "SEVERITY_INFO",
  warning: "SEVERITY_WARNING",
  critical: "SEVERITY_CRITICAL",
} as const;

export function toMessage(finding: Finding): Message {
  return { ...contentMessage(finding), since_ms: Math.round(finding.startedMs ?? 0) };
}

export function toTimedMessage(finding: TimedFinding): Message {
  const { sinceMs, isOlder } = finding;
  return { ...contentMessage(finding), since_ms: sinceMs, is_older: isOlder };
}

export function fromMessage(message: Finding__Output): Finding {
  const { since_ms: sinceMs } = message;
  return { ...contentOf(message), ...(sinceMs > 0 && { startedMs: sinceMs }) };
}

export function fromTimedMessage(message: Finding__Output): TimedFinding {
  return { ...contentOf(message), sinceMs: message.since_ms, isOlder: message.is_older };
}

function contentMessage(finding: Content): Message {
  const { kind, subjects, severity, text, consequences, advice, commands } = finding;
  return {
    kind,
    text,
    advice,
    severity: messageSeverities[severity],
    subjects: [...subjects],
    consequences: [...consequences],
    commands: [...commands],
  };
}

function contentOf(message: Finding__Output): Content {
  const { kind, subjects, severity, text, consequences, advice, commands } = message;
  return {
    // An unknown kind, sent by a newer release, is passed on unchanged.
    kind: kind as FindingKind,
    subjects,
    text,
    consequences,
    advice,
    commands,
    severity: severityOf(severity),
  };
}
