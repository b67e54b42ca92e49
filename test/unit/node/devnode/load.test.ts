/** The reference node measures the time that its copies spend on requests. */
import { describe, expect, it, onTestFinished } from "vitest";

import { TimeMeter } from "../../../../src/node/library/meters.js";
import { primaryOf } from "../../../../src/common/model/model.js";
import {
  emptyPrimaryRequest,
  LocalDevNodes,
  updateRequest,
} from "../../../support/devnode/local-dev-nodes.js";
import { MemoryFiles } from "../../../support/devnode/memory-files.js";
import { DevNodeCluster } from "../../../support/devnode/dev-node-cluster.js";

describe("TimeMeter (busy time per second)", () => {
  it("shows a steady load correctly from the start, and decays when the load ends", () => {
    const meter = new TimeMeter();
    for (let ms = 100; ms <= 300_000; ms += 100) {
      meter.note(ms - 25, ms);
      if (ms % 15_000 === 0) expect(meter.msPerSec(ms) / 250).toBeCloseTo(1, 1);
    }
    expect(meter.msPerSec(600_000)).toBeLessThan(2);
  });

  it("counts overlapping intervals only once", () => {
    const meter = new TimeMeter();
    meter.note(10, 20);
    meter.note(12, 20);
    meter.note(15, 24);
    expect(meter.totalMs).toBe(14);
  });
});

describe("shard load", () => {
  it("a data node reports each copy's search and write load if the request sets include_load", async () => {
    const harness = await LocalDevNodes.open();
    onTestFinished(() => harness.close());
    const client = harness.openClient(await harness.startNode("n1"));
    await client.create(emptyPrimaryRequest("a1"));
    await client.update(updateRequest("a1", 1, []));
    const asked = { include_load: true };
    expect((await client.stats(asked)).load).toEqual({ copies: [] });
    await Promise.all(Array.from({ length: 50 }, (_, n) => client.put(`d${String(n)}`, "text")));
    const [written] = (await client.stats(asked)).load?.copies ?? [];
    expect(written).toMatchObject({
      index_name: "books",
      allocation_id: "a1",
      search_ms_per_sec: 0,
    });
    expect(written?.write_ms_per_sec).toBeGreaterThan(0);
    await client.list();
    expect((await client.stats(asked)).load?.copies[0]?.search_ms_per_sec).toBeGreaterThan(0);
    expect((await client.stats()).load ?? undefined).toBeUndefined();
  });

  it("the leader spreads three busy shards over three data nodes without losing a document", async () => {
    const cluster = await DevNodeCluster.withNodes(1, 0);
    const { clock, random } = cluster;
    let syncMs = 1;
    const starts = ["n1", "n2", "n3"].map((nodeId) => {
      const machine = {
        maxShards: 0,
        files: new MemoryFiles({ clock, random, syncMs: () => syncMs }),
      };
      return cluster.addNode(nodeId, machine).start();
    });
    await clock.advance(2_000);
    await Promise.all(starts);
    await cluster.createIndex("books", 9, 0);
    expect(await cluster.untilComplete("books")).toBe(true);
    const nodeOf = (shard: number): string =>
      primaryOf(cluster.shard("books", shard))?.nodeId ?? "";
    const busy = [0, 1, 2, 3, 4, 5, 6, 7, 8].filter((shard) => nodeOf(shard) === "n1");
    expect(busy).toHaveLength(3);
    syncMs = 400;
    const endMs = cluster.clock.monotonicMs() + 120_000;
    const writers = busy.map(async (shard) => {
      for (let n = 0; cluster.clock.monotonicMs() < endMs; n += 1) {
        await cluster.write("books", shard, { id: `d${String(n % 20)}`, body: String(n) });
      }
    });
    await cluster.clock.advance(140_000);
    await Promise.all(writers);
    expect(busy.map(nodeOf).sort()).toEqual(["n1", "n2", "n3"]);
    const reasons = [...cluster.plane.fixture.state.moves.values()]
      .filter(({ event }) => event === "relocating")
      .map(({ reason }) => reason);
    expect(reasons).toEqual(["load spread evenly", "load spread evenly"]);
    expect(cluster.writesLostOnCopies("books")).toEqual([]);
  });
});
