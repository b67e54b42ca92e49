/** The moments and indices that a policy keeps restorable after faults and manual snapshots. */
import { beforeEach, expect, it } from "vitest";

import type {
  Coverage,
  ListedSnapshot,
} from "../../../../../src/master/leader/snapshots/leader-snapshots.js";
import type { PolicySpec } from "../../../../../src/common/model/snapshot-policy.js";
import { SnapshotCluster, yearly } from "../../../../support/repository/snapshot-cluster.js";

let site: SnapshotCluster;
beforeEach(async () => {
  site = await SnapshotCluster.open();
});

async function runPolicy(changes: Partial<PolicySpec> = {}): Promise<ListedSnapshot> {
  await site.cluster.propose({ kind: "snapshotPolicy.set", policy: { ...yearly, ...changes } });
  await site.run(site.leader.runPolicy("all"));
  return site.newest();
}

async function coverageOf(snapshot: ListedSnapshot): Promise<Coverage | undefined> {
  const { uuid } = site.cluster.plane.fixture.index("books");
  return (await site.run(site.leader.flush("backups", snapshot, [uuid]))).get(uuid);
}

it("a new leader offers later moments of an index that has lost one of its shards", async () => {
  const snapshot = await runPolicy();
  site.nodes[0]?.crash("power");
  await site.wait(60_000);
  site.changeLeader();
  await site.wait(15_000);
  expect((await coverageOf(snapshot))?.possibleUntilMs).toBe(Infinity);
});

it("offers a moment if one shard has a new chain, and the other one is lost", async () => {
  const first = await site.protect();
  for (let count = 0; count < 5; count += 1) await site.write("same");
  const written = site.nodes.find((node) => node.copies[0]?.documentsCount === 1);
  const other = site.nodes.find((node) => node !== written);
  const untilMs = site.cluster.clock.wallMs() + 10_000;
  site.fails = ({ nodeId }) => nodeId === written?.nodeId && site.cluster.clock.wallMs() < untilMs;
  const second = await site.protect();
  expect(second.indices[0]?.shards).not.toEqual(first.indices[0]?.shards);
  other?.crash("power");
  await site.wait(60_000);
  site.changeLeader();
  await site.wait(15_000);
  const coverage = await coverageOf(first);
  expect(coverage?.untilMs).toBeLessThan(untilMs);
  expect(coverage?.possibleUntilMs).toBeGreaterThanOrEqual(untilMs);
  expect(coverage?.possibleUntilMs).toBeLessThanOrEqual(second.endedAtMs);
});

it("the deletion of a manual snapshot removes no moments of the policy", async () => {
  const first = await runPolicy();
  for (let count = 0; count < 3; count++) await site.write("same");
  const manual = await site.take("manual");
  await site.wait(5_000);
  const momentMs = site.cluster.clock.wallMs();
  const second = await runPolicy();
  await site.delete(manual);
  expect((await coverageOf(first))?.untilMs).toBeGreaterThanOrEqual(momentMs);
  expect(second.indices).not.toEqual(first.indices);
});

it("retention keeps the last snapshot of an index that later snapshots lack", async () => {
  const { uuid } = site.cluster.plane.fixture.index("books");
  await site.createIndex("films");
  site.fails = ({ key }) => key.includes(uuid);
  const last = await runPolicy({ allowsPartial: true });
  site.nodes[0]?.crash("power");
  const deletion = { cron: "* * * * *", timeZone: "UTC", countMin: 1, countMax: 1 };
  await runPolicy({ allowsPartial: true, deletion });
  await site.wait(70_000);
  expect(site.listed.map(({ id }) => id)).toContain(last.id);
});

it("the test of an extra snapshot does not count for the whole policy", async () => {
  site = await SnapshotCluster.open(23);
  const first = await runPolicy();
  await site.test(first);
  await site.createIndex("films");
  await site.until(() => site.listed.length === 2);
  await site.test(await site.newest());
  expect(site.state.snapshotPolicies.get("all")?.tasks.test.lastSuccess?.snapshotId).toBe(first.id);
});

it("a clock that was ahead does not hide later failures of uploads", async () => {
  const snapshot = await runPolicy();
  const { clock, plane } = site.cluster;
  const wallMs = clock.wallMs.bind(clock);
  plane.nowMs = wallMs;
  clock.wallMs = () => wallMs() + 3_600_000;
  await coverageOf(snapshot);
  clock.wallMs = wallMs;
  await coverageOf(snapshot);
  site.fails = ({ action }) => action === "write";
  await site.write("unsent");
  const writtenAtMs = wallMs();
  expect((await coverageOf(snapshot))?.untilMs).toBeLessThanOrEqual(writtenAtMs);
});

it.each([false, true])(
  "unsent writes stay while a new leader cannot list the repository (new primaries: %s)",
  async (areRestarted) => {
    const snapshot = await runPolicy();
    await site.wait(1_000);
    site.fails = () => true;
    await site.write("unsent");
    site.changeLeader();
    for (const node of areRestarted ? site.nodes : []) {
      node.crash("process");
      node.start().catch((error: unknown) => expect.unreachable(String(error)));
    }
    await site.wait(400_000);
    site.fails = () => false;
    await site.wait(15_000);
    const nowMs = site.cluster.clock.wallMs();
    expect((await coverageOf(snapshot))?.untilMs).toBeGreaterThanOrEqual(nowMs);
  },
);

it.each([
  ["the nodes' clocks", "an upload"],
  ["the nodes' clocks", "a restart"],
  ["the nodes' clocks", "a snapshot"],
  ["all clocks", "an upload"],
  ["all clocks", "a snapshot"],
])("rejects a moment in a gap after %s were ahead, and %s", async (which, next) => {
  const setClocks = (leadMs: number): void => {
    if (which === "all clocks") site.cluster.clock.wallOffsetMs = leadMs;
    else site.setNodeClocks(leadMs);
  };
  for (const node of site.nodes)
    node.snapshots &&= { ...node.snapshots, snapshotTuning: { unsentBytesMax: 100 } };
  await site.restartNodes();
  await site.protect();
  setClocks(3_600_000);
  await site.write("future");
  await site.wait(70_000);
  if (next === "a snapshot") await site.protect();
  site.fails = ({ key }) => key.includes("/chains/");
  setClocks(0);
  if (next === "a restart") await site.restartNodes();
  for (let at = 0; at < 20; at += 1) await site.write(`in-gap-${at}`);
  const moment = await site.moment();
  await site.wait(400_000);
  expect(site.leader.health().policies[0]?.restorableAtMs).toBeLessThan(moment);
  site.fails = () => false;
  await site.wait(120_000);
  await expect(site.restore(moment, ["books"])).rejects.toThrow("is complete only until");
});

it.each([-3000, 1500, 3000])("keeps a replaced chain with a constant skew of %i ms", async (ms) => {
  site.setNodeClocks(ms);
  const first = await site.protect();
  for (let count = 0; count < 5; count += 1) await site.write("same");
  await site.wait(20_000);
  const moment = await site.moment();
  const slow = site.nodes.find((node) => node.copies[0]?.documentsCount === 0);
  await site.createIndex("films");
  await site.wait(70_000);
  for (let count = 0; count < 8; count += 1) await site.write(`film-${count}`, "films");
  const { uuid } = site.cluster.plane.fixture.index("films");
  const untilMs = site.cluster.clock.wallMs() + 5000;
  site.fails = ({ nodeId, key }) =>
    nodeId === slow?.nodeId && key.includes(uuid) && site.cluster.clock.wallMs() < untilMs;
  const second = await site.protect();
  expect(second.endedAtMs).toBeGreaterThanOrEqual(untilMs);
  expect(second.indices[0]?.shards).not.toEqual(first.indices[0]?.shards);
  expect(await site.restore(moment, ["books"])).toEqual({ counts: { books: 1 }, warnings: [] });
});

it.each(["the nodes' clocks", "all clocks"])(
  "does not extend a chain that was replaced while %s were ahead",
  async (which) => {
    const first = await site.protect();
    for (let count = 0; count < 5; count += 1) await site.write("same");
    if (which === "all clocks") site.cluster.clock.wallOffsetMs = 3_600_000;
    else site.setNodeClocks(3_600_000);
    const second = await site.protect();
    expect(second.indices[0]?.shards).not.toEqual(first.indices[0]?.shards);
    site.cluster.clock.wallOffsetMs = 0;
    site.setNodeClocks(0);
    const moment = await site.moment();
    await site.wait(10_000);
    expect((await coverageOf(first))?.untilMs).toBeLessThan(moment);
  },
);
