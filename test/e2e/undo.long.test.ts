/**
 * Early purges and reverted settings, with real processes.
 * Faster: unit/master/leader/deleted-indices, unit/master/leader/expiry.
 */
import { afterEach, describe, expect, it, onTestFinished } from "vitest";

import { DocumentClient } from "../support/document-client.js";
import { client, closeMasters, waitUntilConverged, waitForLeader } from "../support/masters.js";
import { eventually, freePorts } from "../support/processes.js";
import { admin, all, http, start } from "./undo-cluster.js";

afterEach(closeMasters);

describe("a deleted index", () => {
  it("is permanently removed before its retention ends if a node's disk is nearly full", async () => {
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
  }, 90_000);
});

describe("a change of a cluster setting", () => {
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
