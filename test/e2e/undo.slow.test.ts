/** Operators undo deletions, with real masters, data nodes and `quidditch-admin`. */
import { afterEach, describe, expect, it } from "vitest";

import { closeMasters, waitUntilConverged, waitForLeader } from "../support/masters.js";
import { idsFrom } from "../support/node/cluster-requests.js";
import { untilReady } from "../support/node/http-requests.js";
import { expectOnEachCopy, searchIds, writeDocuments } from "../support/written-documents.js";
import { admin, all, http, start } from "./undo-cluster.js";

afterEach(closeMasters);

describe("a deleted index", () => {
  it("can be restored with its documents and settings after all masters restart", async () => {
    const cluster = await start();
    await cluster.ignoreDiskUsage();
    for (const nodeId of ["n1", "n2"]) await cluster.launch(nodeId);
    await Promise.all(cluster.nodes.map(untilReady));
    await cluster.untilNodesReported(2);
    await http(cluster, "PUT /logs?wait_for_active_shards=all", {
      settings: { number_of_shards: 2, refresh_interval: "7s", "blocks.delete": true },
      mappings: { properties: { title: { type: "text" } } },
      aliases: { errors: { filter: { term: { level: "error" } }, is_write_index: true } },
    });
    const ids = await writeDocuments(cluster.node(), "logs");
    expect((await http(cluster, "DELETE /logs")).status).toBe(403);
    expect(await admin(cluster, "index delete logs")).toMatch(/^status 1: .*protected from/);
    await admin(cluster, "index settings logs blocks.delete=false");
    const before = await http(cluster, "GET /logs");
    expect(await admin(cluster, "index delete logs")).toBe("deleted index logs\n");
    expect((await http(cluster, "GET /errors")).status).toBe(404);

    await Promise.all(all.map((i) => cluster.master(i).kill()));
    cluster.startAll();
    await waitForLeader(cluster);
    expect((await http(cluster, "GET /_undelete")).body).toMatchObject({
      indices: [{ index_name: "logs", shards_count: 2 }],
    });
    expect(await admin(cluster, "index undelete logs")).toMatch(/^restored index logs, deleted at/);
    expect(await http(cluster, "GET /logs")).toEqual(before);
    expect(await searchIds(cluster.node(1), "logs")).toEqual(ids);
    const laterIds = await writeDocuments(cluster.node(), "logs", idsFrom(ids.length, 10));
    await http(cluster, "DELETE /logs");
    expect((await http(cluster, "POST /logs/_undelete")).body).toMatchObject({
      acknowledged: true,
    });
    expect((await http(cluster, "POST /logs/_undelete")).status).toBe(404);
    await waitUntilConverged(cluster, all);
    await expectOnEachCopy(cluster, { logs: [...ids, ...laterIds] });
  });
});
