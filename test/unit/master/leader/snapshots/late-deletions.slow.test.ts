/** The announcement of a late deletion of snapshots, with real nodes in virtual time. */
import { beforeEach, expect, it } from "vitest";

import { SnapshotCluster, yearly } from "../../../../support/repository/snapshot-cluster.js";

const minuteMs = 60_000;
const dayMs = 1440 * minuteMs;
const deletion = { cron: "* * * * *", timeZone: "UTC", countMin: 1, ageMsMax: 14 * dayMs };

let site: SnapshotCluster;
beforeEach(async () => {
  site = await SnapshotCluster.open();
  const changes = { "cluster.lifecycle.late_delete_delay": "3m" };
  await site.cluster.propose({ kind: "cluster.settings", changes });
  for (let count = 0; count < 3; count += 1) await site.protect({ deletion });
});

function announcedCount(): number | undefined {
  return site.leader.health().policies[0]?.announced?.names.length;
}

it.each([
  ["this leader", false],
  ["a new leader", true],
])("keeps the snapshots if %s has a clock that is ahead for a while", async (_, isNew) => {
  site.cluster.clock.wallOffsetMs = 30 * dayMs;
  if (isNew) site.changeLeader();
  await site.wait(2 * minuteMs);
  expect(announcedCount()).toBe(2);
  site.cluster.clock.wallOffsetMs = 0;
  await site.wait(5 * minuteMs);
  expect([site.listed.length, announcedCount()]).toEqual([3, undefined]);
});

it("does not let a second jump end the delay", async () => {
  site.cluster.clock.wallOffsetMs = 30 * dayMs;
  await site.wait(5000);
  site.cluster.clock.wallOffsetMs = 31 * dayMs;
  await site.wait(2 * minuteMs);
  expect(site.listed).toHaveLength(3);
  await site.until(() => site.listed.length === 1, 2 * minuteMs);
});

it.each([{ ageMsMax: 1000 }, { countMax: 1 }])(
  "delays the effect of a shorter retention: %j",
  async (limit) => {
    const policy = { ...yearly, deletion: { ...deletion, ...limit } };
    await site.cluster.propose({ kind: "snapshotPolicy.set", policy });
    await site.wait(2 * minuteMs);
    expect([site.listed.length, announcedCount()]).toEqual([3, 2]);
    await site.until(() => site.listed.length === 1, 3 * minuteMs);
  },
);

it("deletes a snapshot at its time without an announcement", async () => {
  const policy = { ...yearly, deletion: { ...deletion, ageMsMax: minuteMs } };
  await site.cluster.propose({ kind: "snapshotPolicy.set", policy });
  await site.until(() => site.listed.length === 1, 2.1 * minuteMs);
});
