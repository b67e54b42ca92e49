/** Indices that a restore leaves dangling accept no writes, and `status` suggests commands that work. */
import { expect, it } from "vitest";

import { primaryOf } from "../../../src/common/model/model.js";
import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import {
  callMaster,
  findingsOf,
  joinNode,
  requestIndex,
  restoreBackup,
  runCommand,
  startIndex,
  startNode,
  stopNode,
  writeDocument,
} from "../../support/devnode/operator-actions.js";

/** Restores the state from before `change`. */
async function undo(cluster: DevNodeCluster, change: () => Promise<void>): Promise<void> {
  const backup = cluster.state;
  await change();
  await restoreBackup(cluster, backup);
}

async function recreateLogs(cluster: DevNodeCluster): Promise<void> {
  await cluster.propose({ kind: "index.delete", name: "logs" });
  await startIndex(cluster, "logs", 1, 0);
}

function isWrittenByName(cluster: DevNodeCluster): Promise<boolean> {
  const request = { index_name: "logs", shard_id: 0, document_id: "a", body: Buffer.from("x") };
  return cluster.runUntilDone(cluster.node("n1").handle("PutDocument", request)).then(
    () => true,
    () => false,
  );
}

async function suggestedCommands(cluster: DevNodeCluster): Promise<readonly string[]> {
  const { findings } = await findingsOf(cluster);
  return findings.find(({ kind }) => kind === "dangling_indices")?.commands ?? [];
}

it("a dangling index rejects writes until 'index adopt' imports it", async () => {
  const cluster = await DevNodeCluster.upgraded(1);
  await undo(cluster, () => startIndex(cluster, "logs", 1, 0));
  expect(await isWrittenByName(cluster)).toBe(false);
  const [adopt = ""] = await suggestedCommands(cluster);
  const line = `${adopt.replace("--shards N", "--shards 1")} --replicas 0`;
  expect(await runCommand(cluster, line)).toMatchObject({
    exit: 0,
  });
  await cluster.untilComplete("logs");
  expect(await isWrittenByName(cluster)).toBe(true);
});

it("an index with a write block rejects writes even if the node also stores a dangling index of the same name", async () => {
  const cluster = await DevNodeCluster.upgraded(1);
  await startIndex(cluster, "logs", 1, 0);
  await cluster.setCustomSettings("logs", { "index.blocks.write": "true" });
  await undo(cluster, () => recreateLogs(cluster));
  expect(await isWrittenByName(cluster)).toBe(false);
});

it.each([
  { name: "a live index has the same name", isInBackup: true, discardsCount: 1 },
  { name: "another dangling index has the same name", isInBackup: false, discardsCount: 2 },
])(
  "the 'status' command suggests discarding a dangling index if $name",
  async ({ isInBackup, discardsCount }) => {
    const cluster = await DevNodeCluster.upgraded(1);
    if (isInBackup) await startIndex(cluster, "logs", 1, 0);
    await undo(cluster, async () => {
      if (!isInBackup) await startIndex(cluster, "logs", 1, 0);
      await recreateLogs(cluster);
    });
    const commands = (await suggestedCommands(cluster)).filter((line) => line.startsWith("index"));
    expect(commands.map((line) => line.split(" ")[1])).toEqual(
      Array(discardsCount).fill("discard"),
    );
    for (const line of commands) {
      const result = await runCommand(cluster, line);
      expect(result).toMatchObject({ exit: 0 });
    }
    await cluster.clock.advance(10_000);
    expect(await suggestedCommands(cluster)).toEqual([]);
  },
);

it("the 'status' command suggests importing a legacy data node's dangling index", async () => {
  const cluster = await DevNodeCluster.upgraded(1, { isGo: true });
  await undo(cluster, async () => {
    await requestIndex(cluster, "logs", 1, 0);
    await cluster.clock.advance(5000);
  });
  expect(await suggestedCommands(cluster)).toEqual(["index adopt logs --shards N"]);
});

it("the 'status' command suggests discarding a deleted index found on a rejoined node", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  await startIndex(cluster, "logs", 1, 1);
  await stopNode(cluster, "n2");
  await runCommand(cluster, "node remove n2");
  await cluster.propose({ kind: "index.delete", name: "logs" });
  await startNode(cluster, "n2");
  const commands = await suggestedCommands(cluster);
  expect(commands).toEqual(["index discard logs --accept-data-loss"]);
  expect(await runCommand(cluster, commands.join())).toMatchObject({ exit: 0 });
});

it("an index loses no acknowledged documents if two cluster state backups are restored, the older one first", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  const older = cluster.state;
  await startIndex(cluster, "logs", 1, 1);
  const newer = cluster.state;
  const nodeId = primaryOf(cluster.shard("logs"))?.nodeId ?? "";
  await stopNode(cluster, nodeId);
  await startNode(cluster, nodeId);
  await writeDocument(cluster, "logs", "a");
  await restoreBackup(cluster, older);
  await restoreBackup(cluster, newer);
  expect(await cluster.untilComplete("logs")).toBe(true);
  expect(cluster.writesLostOnCopies("logs")).toEqual([]);
});

it.each(["stops", "crashes"])(
  "a dangling index cannot be imported after one of its nodes %s",
  async (how) => {
    const cluster = await DevNodeCluster.upgraded(2);
    await undo(cluster, () => startIndex(cluster, "logs", 1, 1));
    if (how === "stops") await stopNode(cluster, "n1");
    else cluster.node("n1").crash();
    await cluster.clock.advance(5000);
    const { exit, output } = await runCommand(cluster, "index adopt logs --shards 1");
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
    const cluster = await DevNodeCluster.upgraded(isInBackup ? 1 : 0);
    if (isInBackup) await startIndex(cluster, "logs", 1, 0);
    await joinNode(cluster, "late");
    await undo(cluster, async () => {
      if (!isInBackup) return startIndex(cluster, "logs", 1, 0);
      await runCommand(cluster, "node drain n1");
      await cluster.clock.advance(20_000);
      cluster.node("late").crash();
    });
    if (isInBackup) await startNode(cluster, "late");
    await runCommand(cluster, "node drain late");
    await stopNode(cluster, "late");
    expect((await runCommand(cluster, "node intents")).output).toContain("dangling shard of logs");
    expect((await runCommand(cluster, "node remove late")).output).toContain("keep its disk");
  },
);

it("a failed import of a dangling index suggests starting the stopped node", async () => {
  const cluster = await DevNodeCluster.upgraded(1);
  await undo(cluster, () => startIndex(cluster, "logs", 1, 0));
  await stopNode(cluster, "n1");
  const { output } = await runCommand(cluster, "index adopt logs --shards 1");
  expect(output).toContain("start the node that has it");
});

it.each([1, 2, 3])(
  "a stale primary on a rejoined node acknowledges no write (seed %i)",
  async (seed) => {
    const cluster = await DevNodeCluster.upgraded(3, {}, seed);
    await startIndex(cluster, "logs", 1, 1);
    for (const other of ["master", "n2", "n3"]) cluster.cut("n1", other);
    await cluster.clock.advance(30_000);
    expect(await runCommand(cluster, "node remove n1")).toMatchObject({ exit: 0 });
    await cluster.untilComplete("logs");
    cluster.cuts.delete("n1 master");
    cluster.cuts.delete("master n1");
    await cluster.clock.advanceUntil(() => cluster.state.nodes.has("n1"), 60_000);
    expect(cluster.node("n1").heldShards()).toMatchObject([{ actingTerm: 1 }]);
    expect(await isWrittenByName(cluster)).toBe(false);
  },
);

it("a draining node does not count as empty while it has a dangling index's last copy", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  await undo(cluster, () => startIndex(cluster, "logs", 1, 1));
  await runCommand(cluster, "node drain n1");
  cluster.cut("n2", "master");
  await callMaster(cluster, "DiscardIndex", {
    index_name: "logs",
    node_ids: ["n2"],
    accept_data_loss: true,
  });
  await cluster.clock.advance(30_000);
  expect((await runCommand(cluster, "node intents")).output).toContain("dangling shard of logs");
});

it("a draining node does not count as empty until it has reported its shards", async () => {
  const cluster = await DevNodeCluster.upgraded(1);
  const node = cluster.addNode("n2");
  node.handle = () => new Promise(() => undefined);
  await startNode(cluster, "n2");
  await runCommand(cluster, "node drain n2");
  await cluster.clock.advance(30_000);
  expect((await runCommand(cluster, "node intents")).output).toContain(
    "waiting for the node to report",
  );
});
