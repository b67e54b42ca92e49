/** Checks a requested snapshot policy, and converts it between its message and its record. */
import { errorText, invalidField, type MasterError } from "../../../../common/base/errors.js";
import { shortened } from "../../../../common/base/text.js";
import { scheduleProblem } from "../../../leader/controller.js";
import { dateFormatProblem } from "../../../../common/dates/date-formats.js";
import { datePrinterOf } from "../../../../common/dates/date-printer.js";
import { timeZoneOf } from "../../../../common/dates/time-zones.js";
import type { CronSchedule__Output as Cron } from "../../../../common/generated/quidditch/master/CronSchedule.js";
import type { SnapshotPolicySpec__Output as Spec } from "../../../../common/generated/quidditch/master/SnapshotPolicySpec.js";
import type { SnapshotRetention__Output as Retention } from "../../../../common/generated/quidditch/master/SnapshotRetention.js";
import {
  type DeletionSchedule,
  type PolicySpec,
  type Schedule,
  durationsCodec,
} from "../../../../common/model/snapshot-policy.js";
import { plainAmount, timeForm } from "../../../../common/model/setting-values.js";
import { defaultContent, expressionParts, optionsOfContent } from "./content.js";
import { durationMsMax, nameBytesMax } from "./limits.js";
import { nameProblem, requireFewPatterns } from "./names.js";
import { ambiguousFields } from "../../../state/settings/ambiguous-times.js";

/** Sunday at 03:30. */
const weeklyTest = "30 3 * * 0";

/** @throws MasterError */
export function requestedPolicy(name: string, spec: Spec, nowMs: number): PolicySpec {
  const { creation, deletion } = spec;
  const content = spec.content ?? defaultContent;
  requireNoProblem("name", nameProblem(name));
  requireNoProblem("repository", nameProblem(spec.repository));
  requireNoProblem("timezone", zoneProblem(spec.timezone));
  requireNoProblem("date_format", formatProblem(spec.date_format, nowMs));
  if (creation === null && (deletion?.snapshot_pattern ?? "") === "") {
    throw invalid("creation", "is missing; add a schedule");
  }
  const timeLimitMs = durationOf("creation.time_limit", spec.creation_time_limit);
  return {
    name,
    description: spec.description,
    isEnabled: spec.enabled ?? true,
    repository: spec.repository,
    indices: expressionParts(content.indices),
    ignoresUnavailable: content.ignore_unavailable,
    ...optionsOfContent(content),
    dateFormat: spec.date_format,
    dateTimeZone: spec.timezone,
    ...(creation && { creation: { ...scheduleOf("creation", creation, nowMs), timeLimitMs } }),
    ...(deletion && { deletion: deletionOf(deletion, creation, nowMs) }),
    test: testOf(spec, nowMs),
    sourceJson: durationsCodec.text({
      creationLimit: spec.creation_time_limit,
      deletionLimit: deletion?.time_limit ?? "",
      age: deletion?.max_age ?? "",
    }),
  };
}

/** A client that repeats a stored value keeps working. @throws MasterError */
export function rejectAmbiguous(policy: PolicySpec, stored: PolicySpec | undefined): void {
  const known = stored === undefined ? [] : ambiguousFields(stored);
  for (const { field, value, problem } of ambiguousFields(policy)) {
    if (!known.some((one) => one.field === field && one.value === value))
      throw invalid(field, problem);
  }
}

function invalid(field: string, problem: string): MasterError {
  return invalidField(field, `[${field}] of the policy ${problem}`);
}

function requireNoProblem(field: string, problem: string | undefined): void {
  if (problem !== undefined) throw invalid(field, problem);
}

function zoneProblem(zone: string): string | undefined {
  try {
    timeZoneOf(shortened(zone, nameBytesMax) || "UTC");
    return undefined;
  } catch {
    return "is not a time zone; use a name such as [Europe/Berlin]";
  }
}

function formatProblem(format: string, nowMs: number): string | undefined {
  if (format === "") return undefined;
  if (format.length > nameBytesMax) return `must have at most ${String(nameBytesMax)} characters`;
  const problem = dateFormatProblem(format)?.[0];
  if (problem !== undefined) return `is invalid: ${problem}`;
  try {
    return nameProblem(`-${datePrinterOf(format)(nowMs)}`);
  } catch (thrown) {
    return `is not supported: ${errorText(thrown)}`;
  }
}

function scheduleOf(task: string, given: Cron | null, nowMs: number): Schedule {
  const field = `${task}.schedule`;
  const advice = "use a cron expression such as [0 2 * * *]";
  if (given === null || given.expression === "") throw invalid(field, `is missing; ${advice}`);
  requireNoProblem(`${field}.timezone`, zoneProblem(given.timezone));
  const schedule = { cron: given.expression, timeZone: given.timezone || "UTC" };
  const isLong = schedule.cron.length > nameBytesMax;
  const problem = isLong ? "it is too long" : scheduleProblem(schedule, nowMs);
  if (problem !== undefined) throw invalid(field, `is invalid: ${problem}; ${advice}`);
  return schedule;
}

function durationOf(field: string, text: string): number | undefined {
  if (text === "") return undefined;
  const ms = timeForm(durationMsMax).parse(plainAmount(shortened(text, nameBytesMax))) ?? 0;
  if (ms > 0) return ms;
  throw invalid(field, "is invalid; use a positive time such as [30m], [12h] or [14d]");
}

function deletionOf(given: Retention, creation: Cron | null, nowMs: number): DeletionSchedule {
  const { max_count: countMax, min_count: countMin = 1, snapshot_pattern: pattern } = given;
  const ageMsMax = durationOf("deletion.condition.max_age", given.max_age);
  if (ageMsMax === undefined && countMax === undefined) {
    throw invalid("deletion.condition", "has no limit; set [max_age] or [max_count]");
  }
  if (countMin < 1) throw invalid("deletion.condition.min_count", "must be at least 1");
  if (countMax !== undefined && countMax < countMin) {
    const problem = `must be at least [min_count], which is ${String(countMin)}`;
    throw invalid("deletion.condition.max_count", problem);
  }
  requireFewPatterns(pattern.split(","));
  return {
    ...scheduleOf("deletion", given.schedule ?? creation, nowMs),
    timeLimitMs: durationOf("deletion.time_limit", given.time_limit),
    ageMsMax,
    countMax,
    countMin,
    snapshotPattern: pattern || undefined,
  };
}

function testOf(
  { creation, restore_test, skip_restore_test }: Spec,
  nowMs: number,
): Schedule | undefined {
  if (skip_restore_test || creation === null) {
    if (restore_test === null) return undefined;
    throw invalid("restore_test", "has a schedule, but would never run; remove that schedule");
  }
  return scheduleOf("restore_test", restore_test ?? { ...creation, expression: weeklyTest }, nowMs);
}

export function specMessage(policy: PolicySpec): Spec {
  const { deletion } = policy;
  const {
    creationLimit = "",
    deletionLimit = "",
    age = "",
  } = durationsCodec.parse(policy.sourceJson) ?? {};
  const retention = deletion && {
    schedule: cronMessage(deletion),
    time_limit: deletionLimit,
    max_age: age,
    ...(deletion.countMax !== undefined && { max_count: deletion.countMax }),
    min_count: deletion.countMin,
    snapshot_pattern: deletion.snapshotPattern ?? "",
  };
  return {
    description: policy.description,
    enabled: policy.isEnabled,
    repository: policy.repository,
    content: {
      indices: [...policy.indices],
      ignore_unavailable: policy.ignoresUnavailable,
      include_global_state: policy.includesGlobalState,
      partial: policy.allowsPartial,
      metadata_json: policy.metadataJson,
    },
    date_format: policy.dateFormat,
    timezone: policy.dateTimeZone,
    creation: cronMessage(policy.creation),
    creation_time_limit: creationLimit,
    deletion: retention ?? null,
    restore_test: cronMessage(policy.test),
    skip_restore_test: policy.test === undefined,
  };
}

function cronMessage(schedule: Schedule | undefined): Cron | null {
  return schedule === undefined ? null : { expression: schedule.cron, timezone: schedule.timeZone };
}
