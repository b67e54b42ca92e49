/** Three real masters keep every acknowledged write when they are killed with SIGKILL. */
import { afterEach, describe, expect, it } from "vitest";

import {
  client,
  closeMasters,
  waitUntilConverged,
  waitForLeader,
  prepareMasters,
} from "../support/masters.js";
import { eventually } from "../support/processes.js";

afterEach(closeMasters);

async function indexNames(i: number): Promise<string[]> {
  const state = await client(i).state("CONSISTENCY_LOCAL");
  return state.indices.map((index) => index.index_name).sort();
}

describe("a cluster of three masters", () => {
  it("loses no acknowledged index when the leader is killed under load", async () => {
    const made = await prepareMasters();
    made.startAll();
    const leader = await waitForLeader(made);
    const asked = [0, 1, 2].find((i) => i !== leader) ?? 0;
    const acknowledged: string[] = [];
    const unknown: string[] = [];
    let stop = false;
    const writers = [0, 1, 2, 3].map(async (writer) => {
      for (let n = 0; !stop; n += 1) {
        const name = `w${String(writer)}-${String(n)}`;
        try {
          await client(asked).createIndex(name);
          acknowledged.push(name);
        } catch {
          unknown.push(name);
        }
      }
    });
    await eventually("writes flow", () => (acknowledged.length > 100 ? true : undefined));
    const before = acknowledged.length;
    await made.master(leader).kill();
    await eventually("a new leader takes writes", () =>
      acknowledged.length > before + 100 ? true : undefined,
    );
    stop = true;
    await Promise.all(writers);
    made.master(leader).start();
    await waitUntilConverged(made, [0, 1, 2]);
    for (const i of [0, 1, 2]) {
      const names = await indexNames(i);
      expect(new Set(names).size).toBe(names.length);
      expect(acknowledged.filter((name) => !names.includes(name))).toEqual([]);
      const explained = new Set([...acknowledged, ...unknown]);
      expect(names.filter((name) => !explained.has(name))).toEqual([]);
    }
  });

  it("comes back with the same state after all members are killed at once [slow]", async () => {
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
    for (const i of [0, 1, 2]) expect(await indexNames(i)).toEqual(names);
  });
});
