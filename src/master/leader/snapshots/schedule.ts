/**
 * Computes when the tasks of a policy run. The result depends on the record of the policy.
 * A time in it that is far in the future is from a wrong clock, and does not count.
 */
import { Cron } from "croner";

import { errorText } from "../../../common/base/errors.js";
import type { Schedule, SnapshotPolicy } from "../../../common/model/snapshot-policy.js";
import { limits } from "./limits.js";
import { timeZoneOf } from "../../../common/dates/time-zones.js";

type ScheduledTask = "creation" | "deletion" | "test";

interface TaskTimes {
  /** In the past after missed runs. One run makes up for all of them. */
  readonly nextRunAtMs: number | undefined;
  /** Time of the first run after the last success. */
  readonly successDueAtMs: number | undefined;
}

type PolicyTimes = Readonly<Record<ScheduledTask, TaskTimes>>;

/** Time zones make a cron expression too slow for each step. */
const cache = new WeakMap<Schedule, Map<number, number | string>>();

/** The times are undefined if the policy is stopped, or the task has no valid schedule. */
export function policyTimes(policy: SnapshotPolicy, nowMs: number): PolicyTimes {
  return {
    creation: taskTimes(policy, "creation", nowMs),
    deletion: taskTimes(policy, "deletion", nowMs),
    test: taskTimes(policy, "test", nowMs),
  };
}

/** The task that has waited longer is first. At the same time, a deletion follows the creation. */
export function dueTask(
  policy: SnapshotPolicy,
  nowMs: number,
  mayDelete = true,
): "creation" | "deletion" | undefined {
  const times = policyTimes(policy, nowMs);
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

function taskTimes(policy: SnapshotPolicy, task: ScheduledTask, nowMs: number): TaskTimes {
  const schedule = policy.isEnabled ? policy[task] : undefined;
  const after = (timeMs: number): number | undefined => {
    const times = [timeMs, policy.updatedAtMs].filter((ms) => ms <= nowMs + limits.clockLeadMsMax);
    const next = schedule && cachedNextTime(schedule, Math.max(0, ...times));
    return typeof next === "number" ? next : undefined;
  };
  const { lastRunAtMs, lastSuccess } = policy.tasks[task];
  return { nextRunAtMs: after(lastRunAtMs), successDueAtMs: after(lastSuccess?.endedAtMs ?? 0) };
}

function cachedNextTime(schedule: Schedule, afterMs: number): number | string {
  const times = cache.get(schedule) ?? new Map<number, number | string>();
  const next = times.get(afterMs) ?? nextTime(schedule, afterMs);
  // A task needs two times, and they change with each run.
  if (!times.has(afterMs) && times.size >= 4) times.clear();
  cache.set(schedule, times.set(afterMs, next));
  return next;
}

/** The library lacks most of Java's names for a fixed offset, such as `Z` and `GMT+2`. */
function zoneOptions(timeZone: string): { timezone: string } | { utcOffset: number } {
  if (!/^(z|utc?|gmt|(utc?|gmt)?[-+].*)?$/i.test(timeZone)) return { timezone: timeZone };
  const minutes = Math.round(timeZoneOf(timeZone || "UTC")(0) / 60_000);
  return minutes === 0 ? { timezone: "UTC" } : { utcOffset: minutes };
}

const hourMs = 3_600_000;

function nextTime({ cron, timeZone }: Schedule, afterMs: number): number | string {
  // The library would read a text with a colon as a date.
  if (cron.includes(":")) return "a cron expression contains no colon";
  try {
    const times = new Cron(cron, { ...zoneOptions(timeZone), sloppyRanges: true });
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
