/** Converts the body of a snapshot policy to its gRPC message, whose handler validates it. */
import type { CronSchedule__Output as CronSchedule } from "../../../../common/generated/quidditch/master/CronSchedule.js";
import type { SnapshotPolicySpec__Output as PolicySpec } from "../../../../common/generated/quidditch/master/SnapshotPolicySpec.js";
import { illegalArgument } from "../../../../common/rest/errors.js";
import { all, count, flag, object, open, text, type Schema } from "../../rest/schema.js";
import { BodySection, definedFields } from "./body-section.js";
import { contentFields, contentOf } from "./snapshot-bodies.js";

const schedule = object({ cron: object({ expression: text, "timezone?": text }) });

export const policySchema: Schema = object({
  "description?": text,
  "enabled?": flag,
  creation: object({ schedule, "time_limit?": text }),
  "deletion?": object({
    "schedule?": schedule,
    condition: object({ "max_age?": text, ...all(count, "max_count? min_count?") }),
    ...all(text, "time_limit? snapshot_pattern?"),
  }),
  snapshot_config: object({
    ...all(text, "repository date_format? date_format_timezone? timezone?"),
    ...contentFields,
  }),
  "restore_test?": object({ "enabled?": flag, "schedule?": schedule }),
  // The server sets these fields. Clients send them back when they edit a policy.
  "name?": text,
  "schedule?": open,
  ...all(count, "schema_version? last_updated_time? enabled_time?"),
});

/** @throws RestError */
export function policySpecOf(given: unknown): PolicySpec {
  const body = new BodySection(given, policySchema);
  const config = body.section("snapshot_config");
  const creation = body.section("creation");
  const test = body.section("restore_test");
  return {
    description: body.text("description") ?? "",
    enabled: body.flag("enabled") ?? true,
    repository: config.text("repository") ?? "",
    content: contentOf(config),
    date_format: config.text("date_format") ?? "",
    timezone: timezoneOf(config),
    creation: scheduleOf(creation),
    creation_time_limit: creation.text("time_limit") ?? "",
    deletion: body.has("deletion") ? retentionOf(body.section("deletion")) : null,
    restore_test: scheduleOf(test),
    skip_restore_test: test.flag("enabled") === false,
  };
}

/** OpenSearch's manual uses both names. */
function timezoneOf(config: BodySection): string {
  const timezone = config.text("date_format_timezone") ?? config.text("timezone") ?? "";
  if (timezone === (config.text("timezone") ?? timezone)) return timezone;
  throw illegalArgument("[timezone] and [date_format_timezone] differ; remove one of them");
}

function scheduleOf(parent: BodySection): CronSchedule | null {
  if (!parent.has("schedule")) return null;
  const cron = parent.section("schedule").section("cron");
  return { expression: cron.text("expression") ?? "", timezone: cron.text("timezone") ?? "" };
}

function retentionOf(deletion: BodySection): PolicySpec["deletion"] {
  const condition = deletion.section("condition");
  return {
    schedule: scheduleOf(deletion),
    time_limit: deletion.text("time_limit") ?? "",
    snapshot_pattern: deletion.text("snapshot_pattern") ?? "",
    max_age: condition.text("max_age") ?? "",
    ...definedFields({
      max_count: condition.integer("max_count"),
      min_count: condition.integer("min_count"),
    }),
  };
}
