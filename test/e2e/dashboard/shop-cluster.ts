/** The cluster of a web shop: six data nodes in three zones, with something for every page. */
import { join } from "node:path";

import type { DashboardScene } from "./dashboard-scene.js";

/** Zone and used disk space of node-1 to node-6. */
const nodes = [
  ["a", "31gb"],
  ["b", "40gb"],
  ["c", "28gb"],
  ["a", "35gb"],
  ["b", "57gb"],
  ["c", "22gb"],
] as const;

export async function fillShop(scene: DashboardScene): Promise<void> {
  const awareness = "cluster.routing.allocation.awareness.attributes=zone";
  await scene.run("settings", "set", awareness, "--owner", "ann");
  const speed = ["--copy-bytes", "1gb", "--recovery-bytes-per-sec", "40mb"];
  const flags = nodes.map(([zone, used], at): [string, string[]] => [
    `node-${String(at + 1)}`,
    ["--zone", zone, "--ballast-bytes", used, ...speed],
  ]);
  await scene.addNodes(Object.fromEntries(flags));
  await scene.addIndices([
    { name: "customers", shards: 2 },
    { name: "orders", shards: 6 },
    { name: "products", shards: 4 },
    { name: "old-orders", shards: 1 },
  ]);
  const buyer = { properties: { name: { type: "text" } } };
  const properties = { buyer, placed: { type: "date" }, total: { type: "long", index: false } };
  await scene.send("PUT /orders/_mapping", { properties });
  await scene.send("PUT /orders/_alias/shop", { is_write_index: true });
  await scene.run("backup", "create", join(scene.cluster.directory, "shop.backup"));
  await scene.send("DELETE /old-orders");
  for (const [at, searchPerSec] of [210, 180, 240, 205, 90, 195].entries()) {
    await scene.pretend(`node-${String(at + 1)}`, {
      cpu_percent: 20 + 7 * at,
      search_per_sec: searchPerSec,
      indexing_per_sec: searchPerSec / 4,
    });
  }
}

/** Kills both nodes of zone b while node-3 is being drained. */
export async function loseZone(scene: DashboardScene): Promise<void> {
  const limit = "cluster.routing.allocation.node_concurrent_recoveries=1";
  await scene.run("settings", "set", limit, "--expires", "28m", "--owner", "ann");
  await scene.run("node", "drain", "node-3", "--owner", "ann", "--reason", "new disk");
  await Promise.all([scene.node("node-2").kill(), scene.node("node-5").kill()]);
}
