/** Operators undo deletions and settings, with real masters, data nodes and `quidditch-admin`. */
import { afterEach, describe, expect, it, onTestFinished } from "vitest";

import { runAdmin } from "../support/admin-program.js";
import { runsSlowScenarios } from "../support/cases.js";
import { DocumentClient } from "../support/document-client.js";
import {
  client,
  closeMasters,
  waitUntilConverged,
  waitForLeader,
  prepareMasters,
} from "../support/masters.js";
import { idsFrom } from "../support/node/cluster-requests.js";
import { untilReady } from "../support/node/http-requests.js";
import type { ProcessCluster } from "../support/process-cluster.js";
import { eventually, freePorts } from "../support/processes.js";
import { expectOnEachCopy, searchIds, writeDocuments } from "../support/written-documents.js";

afterEach(closeMasters);

const all = [0, 1, 2];

async function admin(cluster: ProcessCluster, line: string): Promise<string> {
  const endpoints = all.flatMap((i) => ["--endpoint", cluster.grpcAddress(i)]);
  const { code, stdout, stderr } = await runAdmin(...line.split(" "), ...endpoints);
  return code === 0 ? stdout : `status ${String(code)}: ${stderr}`;
}

async function http(
  cluster: ProcessCluster,
  request: string,
  body?: object,
): Promise<{ readonly status: number; readonly body: unknown }> {
  const [method = "", path = ""] = request.split(" ");
  const response = await fetch(`http://127.0.0.1:${String(cluster.config(0).httpPort)}${path}`, {
    method,
    ...(body && { body: JSON.stringify(body), headers: { "content-type": "application/json" } }),
  });
  return { status: response.status, body: await response.json() };
}

async function start(): Promise<ProcessCluster> {
  const cluster = await prepareMasters();
  cluster.startAll();
  await waitForLeader(cluster);
  return cluster;
}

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

  // Faster: unit/master/leader/deleted-indices
  it.runIf(runsSlowScenarios)(
    "is permanently removed before its retention ends if a node's disk is nearly full",
    async () => {
      const disk = ["--disk-bytes", "100gb", "--ballast-bytes", "70gb", "--copy-bytes", "18gb"];
      const cluster = await start();
      const [port = 0] = await freePorts(1);
      cluster.addDevnode("n1", port, disk);
      const node = new DocumentClient(port);
      onTestFinished(() => {
        node.close();
      });
      await eventually("the node has registered", async () => (await client(0).state()).nodes[0]);
      await admin(cluster, "index create logs --replicas 0");
      await eventually("the primary accepts a document", () => node.put("logs", 0, "a"));
      const uses = (percent: number) => async (): Promise<true | undefined> => {
        const { body } = await http(cluster, "GET /_cat/allocation?format=json&h=disk.percent");
        return JSON.stringify(body).includes(`"${String(percent)}"`) || undefined;
      };
      await eventually("the disk is nearly full", uses(88));
      await admin(cluster, "index delete logs");
      await eventually("the space is free", uses(70), 60_000);
      expect(await admin(cluster, "index undelete logs")).toMatch(/^status 1: .*it was purged/);
    },
    90_000,
  );
});

// Faster: unit/master/leader/expiry
describe.runIf(runsSlowScenarios)("a change of a cluster setting", () => {
  it("is undone when it expires or when an operator runs 'settings revert'", async () => {
    const cluster = await start();
    const enable = "cluster.routing.allocation.enable";
    await admin(cluster, `settings set ${enable}=primaries`);
    const settings = (): Promise<string> => admin(cluster, "settings get");
    const before = await settings();
    const set = await admin(cluster, `settings set ${enable}=none --expires 5s --owner ann`);
    expect(set).toMatch(/EXPIRES\n.* none /);
    const lost = await waitForLeader(cluster);
    await cluster.master(lost).kill();
    await eventually("the setting expires", async () => (await settings()) === before || undefined);
    expect(await admin(cluster, "settings history")).toMatch(
      / set +\S+ +primaries +none +\S+Z +ann +127.*\n.* expiry +\S+ +none +primaries /,
    );
    const changed = await admin(cluster, `settings set ${enable}=all a.b=1 --json`);
    const { cluster_version: version } = JSON.parse(changed) as { cluster_version: number };
    expect(await settings()).not.toBe(before);
    await admin(cluster, `settings revert ${String(version)}`);
    expect(await settings()).toBe(before);
    cluster.master(lost).start();
    await waitUntilConverged(cluster, all);
    // A transient value does not make a value that expires permanent.
    for (const values of [[null], ["all", null]]) {
      await admin(cluster, `settings set ${enable}=none --expires 1h`);
      for (const value of values) {
        await http(cluster, "PUT /_cluster/settings", { transient: { [enable]: value } });
      }
      expect(await settings()).toBe(before);
    }
  });
});
