/** The write block of an index on a full disk, as clients and `status` see it. */
import { expect, it } from "vitest";

import { OperatedCluster } from "../../support/devnode/operated-cluster.js";

const fullDisk = { ballastBytes: 97_000_000 };

async function withFullDisk(): Promise<OperatedCluster> {
  const operated = await OperatedCluster.start(1, { equipment: { diskBytes: 100_000_000 } });
  for (const name of ["logs", "books"]) await operated.createIndex(name, 1, 0);
  operated.cluster.node("n1").setFaults(fullDisk);
  await operated.cluster.clock.advance(60_000);
  return operated;
}

function write(operated: OperatedCluster): Promise<boolean> {
  return operated.runUntilDone(operated.cluster.write("logs", 0, { id: "d", body: "x" }));
}

it("'status' lists the indices that a full disk blocks, until they accept writes", async () => {
  const operated = await withFullDisk();
  const finding = async (): Promise<unknown> =>
    (await operated.findings()).findings.find(({ kind }) => kind === "indices_blocked");
  expect(await write(operated)).toBe(false);
  expect(await finding()).toMatchObject({
    severity: "warning",
    subjects: ["books", "logs"],
    text: "2 indices reject documents because of a full disk: books and logs",
  });
  operated.cluster.node("n1").setFaults({});
  await operated.cluster.clock.advance(10_000);
  expect(await write(operated)).toBe(true);
  expect(await finding()).toBeUndefined();
});

it.each(["stop", "crash"])(
  "a full disk still blocks writes after a %s and restart of the data node",
  async (how) => {
    const operated = await withFullDisk();
    const { cluster } = operated;
    const node = cluster.node("n1");
    if (how === "stop") await operated.runUntilDone(node.stop());
    else node.crash();
    await cluster.clock.advance(5_000);
    await operated.runUntilDone(node.start());
    node.setFaults(fullDisk);
    expect(await cluster.untilComplete("logs")).toBe(true);
    await cluster.clock.advance(4_000);
    expect(await write(operated)).toBe(false);
  },
);
