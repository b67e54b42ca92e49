/** After a clock was wrong, a restore to a moment has all writes, warns, or is rejected. */
import { beforeEach, expect, it } from "vitest";

import { SnapshotCluster } from "../../../../support/repository/snapshot-cluster.js";

const hourMs = 3_600_000;

let site: SnapshotCluster;
beforeEach(async () => {
  site = await SnapshotCluster.open();
});

function setClocks(which: "all" | "nodes" | "leader", leadMs: number): void {
  if (which !== "nodes") site.cluster.clock.wallOffsetMs = leadMs;
  if (which !== "all") site.setNodeClocks(which === "nodes" ? leadMs : -leadMs);
}

async function write(count: number, prefix: string): Promise<void> {
  for (let at = 0; at < count; at += 1) await site.write(`${prefix}-${at}`);
}

/** A few unsent writes then make a gap. */
async function protectWithSmallLog(): Promise<void> {
  for (const node of site.nodes)
    node.snapshots &&= { ...node.snapshots, snapshotTuning: { unsentBytesMax: 100 } };
  await site.restartNodes();
  await site.protect();
}

async function endOutage(): Promise<void> {
  await site.wait(400_000);
  site.fails = () => false;
  await site.wait(120_000);
}

it("a later snapshot on a leader that is behind keeps a replaced chain restorable", async () => {
  const first = await site.protect();
  for (let count = 0; count < 5; count += 1) await site.write("same");
  await site.wait(20_000);
  const moment = await site.moment();
  await site.wait(20_000);
  expect((await site.protect()).indices[0]?.shards).not.toEqual(first.indices[0]?.shards);
  await site.wait(20_000);
  setClocks("leader", -hourMs);
  await site.take("manual");
  setClocks("leader", 0);
  await site.wait(120_000);
  await site.protect();
  expect(await site.restore(moment, ["books"])).toEqual({
    counts: { books: 1 },
    warnings: ["[books] can lack writes if a clock was wrong; check its newest documents"],
  });
});

it.each([45_000, hourMs])("warns of a chain that was replaced %i ms ahead", async (leadMs) => {
  const first = await site.protect();
  await site.wait(20_000);
  setClocks("nodes", leadMs);
  await site.wait(10_000);
  for (let round = 0; round < 5; round += 1) await write(10, "book");
  await site.wait(10_000);
  const moment = await site.moment();
  await site.wait(30_000);
  expect((await site.protect()).indices[0]?.shards).not.toEqual(first.indices[0]?.shards);
  setClocks("nodes", 0);
  await site.wait(120_000);
  const { warnings } = await site.restore(moment, ["books"]);
  expect(warnings).toEqual([expect.stringContaining("if a clock was wrong")]);
});

it.each([
  ["all", "gets all writes until"],
  ["nodes", "is complete only until"],
] as const)(
  "a mark from a clock that was ahead does not hide a gap after its time has come (%s)",
  async (which, text) => {
    await protectWithSmallLog();
    setClocks(which, 300_000);
    await site.write("future");
    await site.wait(70_000);
    await site.protect();
    site.fails = ({ key }) => key.includes("/chains/");
    setClocks(which, 0);
    await site.wait(20_000);
    await write(20, "in-gap");
    const moment = await site.moment();
    await endOutage();
    const said = await site.restore(moment, ["books"]).then(({ warnings }) => warnings, String);
    expect(String(said)).toContain(text);
  },
);

it.each([0, 6000])("rejects a gap between two jumps of a clock (pause: %i ms)", async (pauseMs) => {
  await protectWithSmallLog();
  setClocks("nodes", 1_200_000);
  await site.wait(70_000);
  site.fails = ({ key }) => key.includes("/chains/");
  setClocks("nodes", 0);
  await site.wait(pauseMs);
  await write(20, "in-gap");
  await site.wait(10);
  const moment = site.cluster.clock.wallMs();
  await site.wait(10);
  setClocks("all", 180_000);
  await endOutage();
  await expect(site.restore(moment, ["books"])).rejects.toThrow("is complete only until");
});
