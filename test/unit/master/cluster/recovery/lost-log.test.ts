/** A member that lost its log must not reuse its ID: its votes and acknowledgements are lost. */
import { rmSync } from "node:fs";
import { afterEach, describe, expect, it } from "vitest";

import { createDisk } from "../../../../../src/master/storage/disk.js";
import { readBootstrapRecord } from "../../../../../src/master/storage/data-directory.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";
import { indexCreate } from "../../../../support/state/commands.js";

let cluster: SimCluster | undefined;

afterEach(async () => {
  const last = cluster;
  cluster = undefined;
  await last?.close();
});

describe("a restarting member", () => {
  it.each([
    ["its log, state database and snapshots are gone", ["wal", "state", "snapshots"] as const],
    ["only its log is gone", ["wal"] as const],
  ])("exits instead of creating a new Raft log if %s", async (_, parts) => {
    const members = await SimCluster.formed({ size: 3 });
    cluster = members;
    const leader = await members.leader();
    const caller = { origin: "test", budgetMs: 8000 };
    await members.settle(members.plane(leader).propose(indexCreate("a"), caller));
    const [at = 0] = members.others(leader);
    const paths = members.paths(at);
    await members.stop(at);
    const disk = createDisk();
    expect(readBootstrapRecord(disk, paths.directory)?.logCreated).toBe(true);
    for (const part of parts) rmSync(paths[part], { recursive: true, force: true });
    await members.restart(at);
    const joined = members.settle(members.joined(at));
    await expect(joined).rejects.toMatchObject({ exit: 79 });
    await expect(joined).rejects.toThrow("replace this member with an empty one");
    expect(disk.stat(paths.wal)).toBeUndefined();
    await members.stop(at);
  });
});
