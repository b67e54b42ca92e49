/** Indices that a restore leaves dangling accept no writes, and `status` suggests commands that work. */
import { expect, it } from "vitest";

import { runSimulatedAdmin } from "../../support/cli/simulated-admin.js";
import { OperatedCluster } from "../../support/devnode/operated-cluster.js";

/** Restores the state from before `change`. */
async function undo(operated: OperatedCluster, change: () => Promise<void>): Promise<void> {
  const { cluster } = operated;
  const backup = cluster.plane.cluster.state;
  await change();
  await operated.finish(cluster.restore(backup));
  await cluster.clock.pass(15_000);
}

async function recreateLogs(operated: OperatedCluster): Promise<void> {
  await operated.propose({ kind: "index.delete", name: "logs" });
  await operated.createIndex("logs", 1, 0);
}

function isWrittenByName(operated: OperatedCluster): Promise<boolean> {
  const request = { index_name: "logs", shard_id: 0, document_id: "a", body: Buffer.from("x") };
  return operated.finish(operated.cluster.node("n1").handle("PutDocument", request)).then(
    () => true,
    () => false,
  );
}

async function suggestedCommands(operated: OperatedCluster): Promise<readonly string[]> {
  const { findings } = await operated.report();
  return findings.find(({ kind }) => kind === "dangling_indices")?.commands ?? [];
}

it("rejects writes to a dangling index until it is adopted", async () => {
  const operated = await OperatedCluster.start(1);
  await undo(operated, () => operated.createIndex("logs", 1, 0));
  expect(await isWrittenByName(operated)).toBe(false);
  const [adopt = ""] = await suggestedCommands(operated);
  const line = `${adopt.replace("--shards N", "--shards 1")} --replicas 0`;
  expect(await operated.finish(runSimulatedAdmin(operated.cluster, line))).toMatchObject({
    exit: 0,
  });
  await operated.cluster.untilComplete("logs");
  expect(await isWrittenByName(operated)).toBe(true);
});

it("does not write to a newer index with the name of a restored index that is blocked", async () => {
  const operated = await OperatedCluster.start(1);
  await operated.createIndex("logs", 1, 0);
  await operated.cluster.setCustom("logs", { "index.blocks.write": "true" });
  await undo(operated, () => recreateLogs(operated));
  expect(await isWrittenByName(operated)).toBe(false);
});

it.each([
  { name: "another index has the name", isInBackup: true, discardsCount: 1 },
  { name: "two dangling indices have the same name", isInBackup: false, discardsCount: 2 },
])("suggests no adoption if $name", async ({ isInBackup, discardsCount }) => {
  const operated = await OperatedCluster.start(1);
  if (isInBackup) await operated.createIndex("logs", 1, 0);
  await undo(operated, async () => {
    if (!isInBackup) await operated.createIndex("logs", 1, 0);
    await recreateLogs(operated);
  });
  const commands = (await suggestedCommands(operated)).filter((line) => line.startsWith("index"));
  expect(commands.map((line) => line.split(" ")[1])).toEqual(Array(discardsCount).fill("discard"));
  for (const line of commands) {
    const result = await operated.finish(runSimulatedAdmin(operated.cluster, line));
    expect(result).toMatchObject({ exit: 0 });
  }
  await operated.cluster.clock.pass(10_000);
  expect(await suggestedCommands(operated)).toEqual([]);
});

it("does not suggest discarding the files of a Go data node", async () => {
  const operated = await OperatedCluster.start(1, { isGo: true });
  await undo(operated, async () => {
    await operated.requestIndex("logs", 1, 0);
    await operated.cluster.clock.pass(5000);
  });
  expect(await suggestedCommands(operated)).toEqual(["index adopt logs --shards N"]);
});
