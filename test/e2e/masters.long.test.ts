/**
 * Real masters that lost their disks. Faster: unit/master/cluster/recovery/cluster-bootstrap,
 * unit/master/cluster/recovery/existing-cluster, `npm run chaos`.
 */
import { rmSync } from "node:fs";
import { afterEach, describe, expect, it } from "vitest";

import { client, closeMasters, waitForLeader, prepareMasters } from "../support/masters.js";
import { eventually, type ManagedProcess } from "../support/processes.js";

afterEach(closeMasters);

/** The cluster uuid of each join in a master's log. */
function clustersJoined(master: ManagedProcess): string[] {
  return [...master.log().matchAll(/"event":"joined","clusterUuid":"([^"]*)"/g)].map(
    ([, uuid]) => uuid ?? "",
  );
}

describe("cluster formation", () => {
  it("rejects a member with a wiped disk if automatic replacement of members is off", async () => {
    const made = await prepareMasters();
    made.startAll();
    await waitForLeader(made);
    await client(0).createIndex("kept");
    const { httpPort } = made.config(0);
    const stored = await fetch(`http://127.0.0.1:${String(httpPort)}/_cluster/settings`, {
      method: "PUT",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ persistent: { "cluster.masters.replace_lost_after": "0" } }),
    });
    expect(stored.status).toBe(200);
    await made.master(2).kill();
    rmSync(made.config(2).dataDir, { recursive: true });
    made.master(2).start();
    expect((await made.master(2).exit()).code).toBe(79);
    expect(made.master(2).log()).toContain("replace");

    await made.master(1).kill();
    rmSync(made.config(1).dataDir, { recursive: true });
    made.master(1).start();
    expect((await made.master(1).exit()).code).toBe(79);
    await expect(client(0).createIndex("lost", { timeoutMs: 1500 })).rejects.toThrow();
    const state = await client(0).state("CONSISTENCY_LOCAL");
    expect(state.indices.map((index) => index.index_name)).toEqual(["kept"]);
  }, 60_000);

  it("does not create a second cluster if two of three members restart with wiped disks", async () => {
    const made = await prepareMasters();
    made.startAll();
    await waitForLeader(made);
    const [clusterUuid] = clustersJoined(made.master(0));
    expect(clusterUuid).toMatch(/^[0-9a-f-]{36}$/);
    await Promise.all(made.masters.map((master) => master.kill()));
    for (const i of [1, 2]) rmSync(made.config(i).dataDir, { recursive: true });
    for (const i of [1, 2]) made.master(i).start();
    for (const i of [1, 2]) {
      await eventually("a wiped member waits for all addresses", () =>
        made.master(i).log().includes("formation-waiting") ? true : undefined,
      );
    }
    made.master(0).start();
    const wiped: readonly ManagedProcess[] = [made.master(1), made.master(2)];
    // They wait if the survivor had stored the feature version that allows their replacement.
    for (const master of wiped) {
      const isWaiting = (): boolean => master.log().includes("waiting to take the place");
      await eventually("it exits or waits", () => !master.isRunning || isWaiting() || undefined);
      if (!isWaiting()) expect((await master.exit()).code).toBe(79);
    }
    // Checks its disk, because without a majority it may not have applied all committed entries.
    await eventually("the survivor takes part again", () =>
      clustersJoined(made.master(0)).length === 2 ? true : undefined,
    );
    expect(clustersJoined(made.master(0))).toEqual([clusterUuid, clusterUuid]);
    for (const master of wiped) expect(clustersJoined(master)).toEqual([clusterUuid]);
  }, 60_000);
});
