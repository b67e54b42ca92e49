/** The write block of an index on a full disk, as clients and `status` see it. */
import { expect, it } from "vitest";

import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import { findingsOf, startIndex } from "../../support/devnode/operator-actions.js";

const fullDisk = { ballastBytes: 97_000_000 };

async function withFullDisk(): Promise<DevNodeCluster> {
  const cluster = await DevNodeCluster.upgraded(1, { equipment: { diskBytes: 100_000_000 } });
  for (const name of ["logs", "books"]) await startIndex(cluster, name, 1, 0);
  cluster.node("n1").setFaults(fullDisk);
  await cluster.clock.advance(60_000);
  return cluster;
}

function write(cluster: DevNodeCluster): Promise<boolean> {
  return cluster.runUntilDone(cluster.write("logs", 0, { id: "d", body: "x" }));
}

it("'status' lists the indices that a full disk blocks, until they accept writes", async () => {
  const cluster = await withFullDisk();
  const finding = async (): Promise<unknown> =>
    (await findingsOf(cluster)).findings.find(({ kind }) => kind === "indices_blocked");
  expect(await write(cluster)).toBe(false);
  expect(await finding()).toMatchObject({
    severity: "warning",
    subjects: ["books", "logs"],
    text: "2 indices reject documents because of a full disk: books and logs",
  });
  cluster.node("n1").setFaults({});
  await cluster.clock.advance(10_000);
  expect(await write(cluster)).toBe(true);
  expect(await finding()).toBeUndefined();
});

it.each(["stop", "crash"])(
  "a full disk still blocks writes after a %s and restart of the data node",
  async (how) => {
    const cluster = await withFullDisk();
    const node = cluster.node("n1");
    if (how === "stop") await cluster.runUntilDone(node.stop());
    else node.crash();
    await cluster.clock.advance(5_000);
    await cluster.runUntilDone(node.start());
    node.setFaults(fullDisk);
    expect(await cluster.untilComplete("logs")).toBe(true);
    await cluster.clock.advance(4_000);
    expect(await write(cluster)).toBe(false);
  },
);
