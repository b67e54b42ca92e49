/**
 * The check for the times and schedules that end the life of data. People write `6M` for six months,
 * but it would be read as six minutes. Only the API rejects it: a stored value keeps its meaning.
 */
import {
  durationsCodec,
  type PolicySpec,
  type Schedule,
} from "../../../common/model/snapshot-policy.js";

export const ambiguousUnitProblem =
  "has the ambiguous unit [M]; use [d] for days or [m] for minutes";

export function hasAmbiguousUnit(time: string | null | undefined): boolean {
  return /\d\s*M\s*$/.test(time ?? "");
}

/** A client that repeats the stored value keeps working. */
export function isNewlyAmbiguous(
  time: string | null | undefined,
  stored: string | undefined,
): boolean {
  return time !== stored && hasAmbiguousUnit(time);
}

/** Returns the fields of a policy that probably mean something else than their author intended. */
export function ambiguousFields(
  policy: PolicySpec,
): { field: string; value: string; problem: string }[] {
  const age = durationsCodec.parse(policy.sourceJson)?.age ?? "";
  const schedules = {
    creation: policy.creation,
    deletion: policy.deletion,
    restore_test: policy.test,
  };
  const problem = "has more than five fields; use a cron expression such as [0 2 * * *]";
  return [
    ...Object.entries(schedules).flatMap(([task, schedule]) =>
      schedule && hasTooManyFields(schedule)
        ? { field: `${task}.schedule`, value: schedule.cron, problem }
        : [],
    ),
    ...(hasAmbiguousUnit(age)
      ? [{ field: "deletion.condition.max_age", value: age, problem: ambiguousUnitProblem }]
      : []),
  ];
}

/** The sixth field would be read as the seconds before the others, and not as the year after them. */
function hasTooManyFields({ cron }: Pick<Schedule, "cron">): boolean {
  return cron.trim().split(/\s+/).length > 5;
}
