/** Three real masters keep their state when all are killed with SIGKILL at once. */
import { afterEach, describe, expect, it } from "vitest";

import {
  client,
  closeMasters,
  waitUntilConverged,
  waitForLeader,
  prepareMasters,
} from "../support/masters.js";
import { eventually } from "../support/processes.js";
import { localIndexNames } from "../support/local-index-names.js";

afterEach(closeMasters);

describe("a cluster of three masters", () => {
  it("comes back with the same state after all members are killed at once", async () => {
    const made = await prepareMasters();
    made.startAll();
    await waitForLeader(made);
    const names = Array.from({ length: 30 }, (_, n) => `index-${String(n).padStart(2, "0")}`);
    for (const [n, name] of names.entries()) {
      await client(n % 3).createIndex(name, { shards: 2, replicas: 1 });
    }
    // Without a data node, the leader marks each shard as red shortly after its index was created.
    await eventually("all shards are red", async () => {
      const metrics = await fetch(`http://127.0.0.1:${String(made.config(0).httpPort)}/metrics`);
      const isDone = /^quidditch_master_cluster_red_shards 60$/m.test(await metrics.text());
      return isDone || undefined;
    });
    const before = (await waitUntilConverged(made, [0, 1, 2]))[0];
    await Promise.all(made.masters.map((master) => master.kill()));
    made.startAll();
    await waitForLeader(made);
    for (const after of await waitUntilConverged(made, [0, 1, 2])) {
      expect(after.stateHash).toBe(before?.stateHash);
      expect(after.version).toBe(before?.version);
      expect(after.clusterUuid).toBe(before?.clusterUuid);
    }
    expect(before?.clusterUuid).not.toBe("");
    for (const i of [0, 1, 2]) expect(await localIndexNames(i)).toEqual(names);
  });
});
