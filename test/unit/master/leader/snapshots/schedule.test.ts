/** The times at which the tasks of a policy run. */
import { expect, it } from "vitest";

import {
  dueTask,
  policyTimes,
  scheduleProblem,
} from "../../../../../src/master/leader/snapshots/schedule.js";
import type { SnapshotPolicy } from "../../../../../src/common/model/snapshot-policy.js";
import { yearly } from "../../../../support/repository/snapshot-cluster.js";

function policyAfter(lastRunAtMs: number, cron: string, timeZone = "UTC"): SnapshotPolicy {
  const status = { runsCount: 1, lastRunAtMs, failuresCount: 0 };
  const tasks = { creation: status, extra: status, deletion: status, test: status };
  return {
    ...yearly,
    creation: { cron, timeZone },
    version: 1,
    updatedAtMs: 0,
    enabledAtMs: 0,
    tasks,
  };
}

it.each([
  ["0 8 * * *", "UTC", "2026-05-01T08:00Z", "2026-05-02T08:00Z"],
  ["0 8 * * *", "Asia/Tokyo", "2026-05-01T08:00Z", "2026-05-01T23:00Z"],
  ["0 8 * * *", "+02:00", "2026-05-01T08:00Z", "2026-05-02T06:00Z"],
  ["0 8 * * *", "Z", "2026-05-01T08:00Z", "2026-05-02T08:00Z"],
  ["0 8 * * *", "GMT+2", "2026-05-01T08:00Z", "2026-05-02T06:00Z"],
  ["0 8 * * *", "UTC+01:00", "2026-05-01T08:00Z", "2026-05-02T07:00Z"],
  ["0 8 * * *", "UTC-03:30", "2026-05-01T08:00Z", "2026-05-01T11:30Z"],
  ["0 0/6 * * *", "UTC", "2026-05-01T08:00Z", "2026-05-01T12:00Z"],
  ["0 2 * * ? *", "UTC", "2026-05-01T08:00Z", "2026-05-01T08:02Z"],
  ["30 2 * * *", "Europe/Berlin", "2026-03-28T01:30Z", "2026-03-29T01:00Z"],
  ["30 2 * * *", "Europe/Berlin", "2026-10-25T00:30Z", "2026-10-26T01:30Z"],
])("runs %s in %s after %s at %s", (cron, zone, last, next) => {
  const { creation } = policyTimes(policyAfter(Date.parse(last), cron, zone), Date.parse(last));
  expect(creation.nextRunAtMs).toBe(Date.parse(next));
});

it("never repeats a run in the hour that occurs twice", () => {
  for (let minutes = 0; minutes <= 130; minutes += 10) {
    const nowMs = Date.parse("2026-10-25T00:00Z") + minutes * 60_000;
    const policy = policyAfter(nowMs, "*/15 * * * *", "Europe/Berlin");
    expect(dueTask(policy, nowMs)).toBeUndefined();
    expect(dueTask(policy, nowMs + 75 * 60_000)).toBe("creation");
  }
});

it("ignores the time of a run while the clock was ahead", () => {
  const nowMs = Date.parse("2026-05-01T08:10Z");
  expect(dueTask(policyAfter(nowMs + 86_400_000, "0 * * * *"), nowMs)).toBe("creation");
  expect(dueTask(policyAfter(nowMs + 5000, "0 * * * *"), nowMs)).toBeUndefined();
});

it("makes up for missed runs once, unless the policy is stopped", () => {
  const nowMs = Date.parse("2026-05-01T08:10Z");
  expect(dueTask(policyAfter(0, "0 * * * *"), nowMs)).toBe("creation");
  expect(dueTask(policyAfter(nowMs, "0 * * * *"), nowMs)).toBeUndefined();
  expect(dueTask({ ...policyAfter(0, "0 * * * *"), isEnabled: false }, nowMs)).toBeUndefined();
});

it.each([
  ["61 * * * *", "UTC"],
  ["0 0 30 2 *", "UTC"],
  ["2030-01-01T00:00:00", "UTC"],
  ["* * * * *", "Mars/Olympus"],
])("rejects %s in %s", (cron, timeZone) => {
  expect(scheduleProblem({ cron, timeZone }, 0)).toBeDefined();
  expect(dueTask(policyAfter(0, cron, timeZone), 1e13)).toBeUndefined();
});
