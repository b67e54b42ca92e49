/** When a backup is overdue, for regular, irregular and single backups. */
import { describe, expect, it } from "vitest";

import { backupFindings } from "../../../../../src/master/api/findings/cluster-findings.js";

const startMs = Date.parse("2026-03-01T00:00:00Z");
const hourMs = 3_600_000;
const minute = 1 / 60;

/** Findings some hours after the last of the backups, whose times are hours too. */
function findingsAfter(hours: number, backupHours: readonly number[]): readonly unknown[] {
  const backups = backupHours.map((hour, version) => ({ version, atMs: startMs + hour * hourMs }));
  const lastMs = backups.at(-1)?.atMs ?? startMs;
  return backupFindings({ state: { backups }, nowMs: lastMs + hours * hourMs });
}

/** Regular backups by several masters, each some minutes after the previous one. */
function rounds(count: number, everyHours: number, mastersCount = 1): number[] {
  return Array.from({ length: count * mastersCount }, (_, at) => {
    const round = Math.floor(at / mastersCount);
    return round * everyHours + (at % mastersCount) * 5 * minute;
  });
}

describe("the backup health check", () => {
  it.each<readonly [string, readonly number[], number]>([
    ["warns three days after the only backup", [0], 72],
    ["does not mistake a short burst of backups for a schedule", [0, minute, 2 * minute], 72],
    ["warns if hourly backups stop for three hours", rounds(20, 1), 3],
    [
      "waits three hours before it warns, even for very frequent backups",
      rounds(20, 5 * minute),
      3,
    ],
    ["warns if daily backups stop for three days", rounds(20, 24), 72],
    ["warns if weekly backups stop for three weeks", rounds(2, 168), 504],
    ["recognizes an hourly schedule if several masters take backups", rounds(10, 1, 3), 3],
    ["recognizes a daily schedule if several masters take backups", rounds(10, 24, 3), 71.5],
    ["warns if daily backups by several masters stop after the second day", rounds(2, 24, 3), 72],
    [
      "recognizes an hourly schedule despite occasional long gaps",
      [0, 50, ...rounds(25, 1).map((hour) => hour + 99)],
      3,
    ],
  ])("%s", (_case, backups, overdueHours) => {
    expect(findingsAfter(overdueHours, backups)).toEqual([]);
    expect(findingsAfter(overdueHours + minute, backups)).toHaveLength(1);
  });

  it("reports nothing for a cluster that was never backed up", () => {
    expect(findingsAfter(10_000, [])).toEqual([]);
  });

  it("reports nothing if the time of the last backup is in the future", () => {
    expect(findingsAfter(-1, rounds(20, 1))).toEqual([]);
  });

  it("reports an overdue backup with the last backup's time, the usual interval and the fix", () => {
    expect(findingsAfter(4, rounds(25, 1))).toEqual([
      {
        kind: "backup_overdue",
        subjects: [],
        severity: "warning",
        text: "The last backup was created at 2026-03-02T00:00:00Z, and the usual interval is 60 min",
        consequences: [
          "If all masters lose their data, later changes of the cluster state are lost",
        ],
        advice: "Check why the regular backups have stopped, and create one now",
        commands: ["backup create DIR"],
        startedMs: Date.parse("2026-03-02T03:00:00Z"),
      },
    ]);
    const [weekly] = findingsAfter(1_000, rounds(3, 168));
    expect(weekly).toMatchObject({ text: expect.stringContaining("interval is 7 days") as string });
  });
});
