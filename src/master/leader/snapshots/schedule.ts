/** Computes when the tasks of a policy run. The result depends only on the record of the policy. */
import { Cron } from "croner";

import { errorText } from "../../../common/base/errors.js";
import type { Schedule, SnapshotPolicy } from "../../../common/model/snapshot-policy.js";

type ScheduledTask = "creation" | "deletion" | "test";

interface TaskTimes {
  /** In the past after missed runs. One run makes up for all of them. */
  readonly nextRunAtMs: number | undefined;
  /** Time of the first run after the last success. */
  readonly successDueAtMs: number | undefined;
}

type PolicyTimes = Readonly<Record<ScheduledTask, TaskTimes>>;

/** Time zones make a cron expression too slow for each step. */
const cache = new WeakMap<SnapshotPolicy, PolicyTimes>();

/** The times are undefined if the policy is stopped, or the task has no valid schedule. */
export function policyTimes(policy: SnapshotPolicy): PolicyTimes {
  const times = cache.get(policy) ?? {
    creation: taskTimes(policy, "creation"),
    deletion: taskTimes(policy, "deletion"),
    test: taskTimes(policy, "test"),
  };
  cache.set(policy, times);
  return times;
}

/** The task that has waited longer is first. At the same time, a deletion follows the creation. */
export function dueTask(
  policy: SnapshotPolicy,
  nowMs: number,
  mayDelete = true,
): "creation" | "deletion" | undefined {
  const times = policyTimes(policy);
  const creationMs = times.creation.nextRunAtMs ?? Infinity;
  const deletionMs = (mayDelete ? times.deletion.nextRunAtMs : undefined) ?? Infinity;
  if (Math.min(creationMs, deletionMs) > nowMs) return undefined;
  return creationMs <= deletionMs ? "creation" : "deletion";
}

/** Returns the reason why the schedule would never run after `nowMs`. */
export function scheduleProblem(schedule: Schedule, nowMs: number): string | undefined {
  const next = nextTime(schedule, nowMs);
  return typeof next === "string" ? next : undefined;
}

function taskTimes(policy: SnapshotPolicy, task: ScheduledTask): TaskTimes {
  const schedule = policy.isEnabled ? policy[task] : undefined;
  const after = (timeMs: number): number | undefined => {
    const next = schedule && nextTime(schedule, Math.max(timeMs, policy.updatedAtMs));
    return typeof next === "number" ? next : undefined;
  };
  const { lastRunAtMs, lastSuccess } = policy.tasks[task];
  return { nextRunAtMs: after(lastRunAtMs), successDueAtMs: after(lastSuccess?.endedAtMs ?? 0) };
}

const hourMs = 3_600_000;

function nextTime({ cron, timeZone }: Schedule, afterMs: number): number | string {
  // The library would read a text with a colon as a date.
  if (cron.includes(":")) return "a cron expression contains no colon";
  try {
    const times = new Cron(cron, { timezone: timeZone === "" ? "UTC" : timeZone });
    // In the hour that repeats when summer time ends, the library can return a past time.
    for (const fromMs of [afterMs, afterMs + hourMs, afterMs + 2 * hourMs]) {
      const nextMs = times.nextRun(new Date(fromMs))?.getTime();
      if (nextMs !== undefined && nextMs > afterMs) return nextMs;
    }
    return "no date matches it";
  } catch (thrown) {
    return errorText(thrown);
  }
}
