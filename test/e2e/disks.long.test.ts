/**
 * Real masters after damage to a majority of their disks. Faster:
 * unit/master/cluster/recovery/revival, e2e/cli.
 */
import { afterEach, describe, expect, it } from "vitest";

import { dataPaths } from "../../src/master/storage/data-directory.js";
import { runAdmin } from "../support/admin-program.js";
import { runAdminInProcess } from "../support/cli/admin-in-process.js";
import { damageTail } from "../support/cluster/damage.js";
import { eventually } from "../support/processes.js";
import { client, closeMasters, prepareMasters } from "../support/masters.js";

afterEach(closeMasters);

describe("three masters, two with a damaged Raft log tail", () => {
  it("all recover after an operator runs 'cluster revive' on the intact master", async () => {
    const made = await prepareMasters();
    made.startAll();
    const asked = client(1);
    await eventually("it serves", () => asked.state("CONSISTENCY_LINEARIZABLE", 2000));
    await asked.createIndex("before");
    for (const at of [0, 1, 2]) await made.master(at).stop();
    for (const at of [1, 2]) damageTail(dataPaths(made.config(at).dataDir));
    for (const at of [1, 2]) made.master(at).start();
    await eventually(
      "both wait",
      () => [1, 2].every((at) => made.master(at).log().includes('"event":"suspect"')) || undefined,
    );
    const { dataDir } = made.config(0);
    const inUse = await runAdmin("cluster", "revive", made.config(1).dataDir);
    expect([inUse.code, inUse.stderr]).toEqual([
      1,
      expect.stringContaining(`${made.config(1).dataDir} is running: stop it first`),
    ]);
    const asking = await runAdmin("cluster", "revive", dataDir);
    expect([asking.code, asking.stdout]).toEqual([
      0,
      expect.stringContaining("Nothing was changed."),
    ]);
    const done = await runAdmin("cluster", "revive", dataDir, "--accept-data-loss");
    expect([done.code, done.stdout]).toEqual([0, expect.stringMatching(/term \d+, position \d+/)]);
    made.master(0).start();
    const { indices } = await eventually(
      "one that was not trusted serves",
      () => asked.state("CONSISTENCY_LINEARIZABLE", 2000),
      40_000,
    );
    expect(indices.map((index) => index.index_name)).toEqual(["before"]);
    const endpoint = made.grpcAddress(0);
    await eventually(
      "all three vote",
      async () => {
        const { stdout } = await runAdminInProcess("member", "list", "--endpoint", endpoint);
        return stdout.includes("3 voters") || undefined;
      },
      40_000,
    );
    await made.master(0).kill();
    await eventually("the others go on without the first", async () => {
      await asked.createIndex("after").catch((thrown: unknown) => {
        if (!String(thrown).includes("ALREADY_EXISTS")) throw thrown;
      });
      return true;
    });
  });
});
