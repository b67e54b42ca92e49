/** One process for each data directory, as with masters. */
import { join } from "node:path";

import { afterEach, beforeEach, expect, it } from "vitest";

import { exitCode } from "../../../../src/common/base/errors.js";
import { openLevel } from "../../../../src/common/host/level-key-value.js";
import { acquireProcessLock } from "../../../../src/common/host/process-lock.js";
import { emptyPrimaryRequest, LocalDevNodes } from "../../../support/devnode/local-dev-nodes.js";

let harness: LocalDevNodes;

beforeEach(async () => {
  harness = await LocalDevNodes.open();
});

afterEach(() => harness.close());

const refusal = {
  exit: exitCode.dataRefused,
  message: expect.stringContaining("another process uses the data directory") as string,
};

it.each([
  ["a second process of the same node", { nodeId: "n1", mode: "reference" }],
  ["another node", { nodeId: "n2", mode: "reference" }],
  ["a node that imitates the Go data node", { nodeId: "n1", mode: "go" }],
] as const)("%s cannot start in the data directory of a running node", async (_name, second) => {
  const dataDir = harness.dataDir("n1");
  await (await harness.startNode("n1")).registered();
  await expect(harness.startNode(second.nodeId, { ...second, dataDir })).rejects.toMatchObject(
    refusal,
  );
  expect(harness.master.registrations).toHaveLength(1);
});

it("a data node cannot start in the data directory of a running master", async () => {
  const dataDir = harness.directory;
  const lock = await acquireProcessLock(join(dataDir, "lock"), openLevel);
  await expect(harness.startNode("n1", { dataDir })).rejects.toMatchObject(refusal);
  await lock.release();
});

it.each(["stop", "kill"] as const)(
  "a data node can reopen its data directory after a process %s",
  async (end) => {
    const before = await harness.startNode("n1");
    await harness.openClient(before).create(emptyPrimaryRequest("a"));
    await before[end]();
    const after = await harness.startNode("n1");
    expect(await harness.openClient(after).onlyShardStats()).toMatchObject({ allocation_id: "a" });
  },
);
