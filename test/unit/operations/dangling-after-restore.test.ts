/** Indices that a restore leaves dangling accept no writes, and `status` suggests commands that work. */
import { expect, it } from "vitest";

import { primaryOf } from "../../../src/state/model/model.js";
import { OperatedCluster } from "../../support/devnode/operated-cluster.js";

/** Restores the state from before `change`. */
async function undo(operated: OperatedCluster, change: () => Promise<void>): Promise<void> {
  const backup = operated.state;
  await change();
  await operated.restore(backup);
}

async function recreateLogs(operated: OperatedCluster): Promise<void> {
  await operated.propose({ kind: "index.delete", name: "logs" });
  await operated.createIndex("logs", 1, 0);
}

function isWrittenByName(operated: OperatedCluster): Promise<boolean> {
  const request = { index_name: "logs", shard_id: 0, document_id: "a", body: Buffer.from("x") };
  return operated.runUntilDone(operated.cluster.node("n1").handle("PutDocument", request)).then(
    () => true,
    () => false,
  );
}

async function suggestedCommands(operated: OperatedCluster): Promise<readonly string[]> {
  const { findings } = await operated.findings();
  return findings.find(({ kind }) => kind === "dangling_indices")?.commands ?? [];
}

it("a dangling index rejects writes until 'index adopt' imports it", async () => {
  const operated = await OperatedCluster.start(1);
  await undo(operated, () => operated.createIndex("logs", 1, 0));
  expect(await isWrittenByName(operated)).toBe(false);
  const [adopt = ""] = await suggestedCommands(operated);
  const line = `${adopt.replace("--shards N", "--shards 1")} --replicas 0`;
  expect(await operated.admin(line)).toMatchObject({
    exit: 0,
  });
  await operated.cluster.untilComplete("logs");
  expect(await isWrittenByName(operated)).toBe(true);
});

it("an index with a write block rejects writes even if the node also stores a dangling index of the same name", async () => {
  const operated = await OperatedCluster.start(1);
  await operated.createIndex("logs", 1, 0);
  await operated.cluster.setCustomSettings("logs", { "index.blocks.write": "true" });
  await undo(operated, () => recreateLogs(operated));
  expect(await isWrittenByName(operated)).toBe(false);
});

it.each([
  { name: "a live index has the same name", isInBackup: true, discardsCount: 1 },
  { name: "another dangling index has the same name", isInBackup: false, discardsCount: 2 },
])(
  "the 'status' command suggests discarding a dangling index if $name",
  async ({ isInBackup, discardsCount }) => {
    const operated = await OperatedCluster.start(1);
    if (isInBackup) await operated.createIndex("logs", 1, 0);
    await undo(operated, async () => {
      if (!isInBackup) await operated.createIndex("logs", 1, 0);
      await recreateLogs(operated);
    });
    const commands = (await suggestedCommands(operated)).filter((line) => line.startsWith("index"));
    expect(commands.map((line) => line.split(" ")[1])).toEqual(
      Array(discardsCount).fill("discard"),
    );
    for (const line of commands) {
      const result = await operated.admin(line);
      expect(result).toMatchObject({ exit: 0 });
    }
    await operated.cluster.clock.advance(10_000);
    expect(await suggestedCommands(operated)).toEqual([]);
  },
);

it("the 'status' command suggests importing a legacy data node's dangling index", async () => {
  const operated = await OperatedCluster.start(1, { isGo: true });
  await undo(operated, async () => {
    await operated.requestIndex("logs", 1, 0);
    await operated.cluster.clock.advance(5000);
  });
  expect(await suggestedCommands(operated)).toEqual(["index adopt logs --shards N"]);
});

it("the 'status' command suggests discarding a deleted index found on a rejoined node", async () => {
  const operated = await OperatedCluster.start(2);
  await operated.createIndex("logs", 1, 1);
  await operated.stopNode("n2");
  await operated.admin("node remove n2");
  await operated.propose({ kind: "index.delete", name: "logs" });
  await operated.startNode("n2");
  const commands = await suggestedCommands(operated);
  expect(commands).toEqual(["index discard logs --accept-data-loss"]);
  expect(await operated.admin(commands.join())).toMatchObject({ exit: 0 });
});

it("an index loses no acknowledged documents if two cluster state backups are restored, the older one first", async () => {
  const operated = await OperatedCluster.start(2);
  const older = operated.state;
  await operated.createIndex("logs", 1, 1);
  const newer = operated.state;
  const nodeId = primaryOf(operated.cluster.shard("logs"))?.nodeId ?? "";
  await operated.stopNode(nodeId);
  await operated.startNode(nodeId);
  await operated.write("logs", "a");
  await operated.restore(older);
  await operated.restore(newer);
  expect(await operated.cluster.untilComplete("logs")).toBe(true);
  expect(operated.cluster.writesLostOnCopies("logs")).toEqual([]);
});

it.each(["stops", "crashes"])(
  "a dangling index cannot be imported after one of its nodes %s",
  async (how) => {
    const operated = await OperatedCluster.start(2);
    await undo(operated, () => operated.createIndex("logs", 1, 1));
    if (how === "stops") await operated.stopNode("n1");
    else operated.cluster.node("n1").crash();
    await operated.cluster.clock.advance(5000);
    const { exit, output } = await operated.admin("index adopt logs --shards 1");
    expect(exit).toBe(1);
    expect(output).toContain("also on node [n1]");
  },
);

it.each([
  { index: "an index created after the backup", isInBackup: false },
  { index: "a shard moved after the backup", isInBackup: true },
])(
  "once a cluster state backup is restored, $index blocks a node drain",
  async ({ isInBackup }) => {
    const operated = await OperatedCluster.start(isInBackup ? 1 : 0);
    if (isInBackup) await operated.createIndex("logs", 1, 0);
    await operated.addNode("late");
    await undo(operated, async () => {
      if (!isInBackup) return operated.createIndex("logs", 1, 0);
      await operated.admin("node drain n1");
      await operated.cluster.clock.advance(20_000);
      operated.cluster.node("late").crash();
    });
    if (isInBackup) await operated.startNode("late");
    await operated.admin("node drain late");
    await operated.stopNode("late");
    expect((await operated.admin("node intents")).output).toContain("dangling shard of logs");
    expect((await operated.admin("node remove late")).output).toContain("keep its disk");
  },
);

it("a failed import of a dangling index suggests starting the stopped node", async () => {
  const operated = await OperatedCluster.start(1);
  await undo(operated, () => operated.createIndex("logs", 1, 0));
  await operated.stopNode("n1");
  const { output } = await operated.admin("index adopt logs --shards 1");
  expect(output).toContain("start the node that has it");
});

it.each([1, 2, 3])(
  "a stale primary on a rejoined node acknowledges no write (seed %i)",
  async (seed) => {
    const operated = await OperatedCluster.start(3, {}, seed);
    const { cluster } = operated;
    await operated.createIndex("logs", 1, 1);
    for (const other of ["master", "n2", "n3"]) cluster.cut("n1", other);
    await cluster.clock.advance(30_000);
    expect(await operated.admin("node remove n1")).toMatchObject({ exit: 0 });
    await cluster.untilComplete("logs");
    cluster.cuts.delete("n1 master");
    cluster.cuts.delete("master n1");
    await cluster.clock.advanceUntil(() => operated.state.nodes.has("n1"), 60_000);
    expect(cluster.node("n1").heldShards()).toMatchObject([{ actingTerm: 1 }]);
    expect(await isWrittenByName(operated)).toBe(false);
  },
);

it("a draining node does not count as empty while it has a dangling index's last copy", async () => {
  const operated = await OperatedCluster.start(2);
  await undo(operated, () => operated.createIndex("logs", 1, 1));
  await operated.admin("node drain n1");
  operated.cluster.cut("n2", "master");
  await operated.call("DiscardIndex", {
    index_name: "logs",
    node_ids: ["n2"],
    accept_data_loss: true,
  });
  await operated.cluster.clock.advance(30_000);
  expect((await operated.admin("node intents")).output).toContain("dangling shard of logs");
});

it("a draining node does not count as empty until it has reported its shards", async () => {
  const operated = await OperatedCluster.start(1);
  const node = operated.cluster.addNode("n2");
  node.handle = () => new Promise(() => undefined);
  await operated.startNode("n2");
  await operated.admin("node drain n2");
  await operated.cluster.clock.advance(30_000);
  expect((await operated.admin("node intents")).output).toContain("waiting for the node to report");
});
