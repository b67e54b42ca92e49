/**
 * A finding is a condition of the cluster that an operator should know about. `quidditch-admin
 * status`, the dashboard, the metrics and the REST API all show the same findings.
 */
import { factsOf, type FindingKind } from "./finding-kinds.js";
import type { Severity } from "./finding-kinds/section.js";

export interface Finding {
  /** Kind of condition, for scripts. A master of another release can send a kind not listed. */
  readonly kind: FindingKind;
  /**
   * Names of the members, nodes, indices or files with the condition, sorted. A finding with the
   * same kind and subjects is the same finding, and keeps its start time.
   */
  readonly subjects: readonly string[];
  readonly severity: Severity;
  /** Cause, as a sentence without a full stop. */
  readonly text: string;
  /** Effects on the cluster as sentences without a full stop, most important first. */
  readonly consequences: readonly string[];
  /** Remedy in words. Empty if the commands are enough. */
  readonly advice: string;
  /** Commands that help or show details, without the program name `quidditch-admin`. */
  readonly commands: readonly string[];
  /** Wall clock time in ms at which the condition began, if its source knows it. */
  readonly startedMs?: number;
}

/** Omitted fields are empty, and the severity is the highest one of the kind. */
export function newFinding(
  kind: FindingKind,
  fields: Pick<Finding, "text"> & Partial<Omit<Finding, "kind">>,
): Finding {
  const [severity] = factsOf(kind).severities;
  return { kind, subjects: [], severity, consequences: [], advice: "", commands: [], ...fields };
}

/** Converts the severity of a gRPC message. An unknown one, from a newer release, is a warning. */
export function severityOf(wireName: string): Severity {
  if (wireName === "SEVERITY_CRITICAL") return "critical";
  return wireName === "SEVERITY_INFO" ? "info" : "warning";
}

/** Summary of all findings, which `status` and the dashboard show first. */
export type Heading = "ok" | "attention" | "act now";

export function headingOf(findings: readonly Pick<Finding, "severity">[]): Heading {
  if (findings.some(({ severity }) => severity === "critical")) return "act now";
  return findings.some(({ severity }) => severity === "warning") ? "attention" : "ok";
}
