/**
 * Makes the pictures of docs/dashboard.md: a cluster of three masters and six reference data nodes,
 * once when all is well and once in a bad night, seen with Chromium.
 *
 *     node --import ./test/support/ts-imports.mjs test/dashboard/pictures.ts docs/pictures
 */
import { mkdir } from "node:fs/promises";
import { join } from "node:path";

import type { Browser } from "playwright-core";

import { openDashboard, startBrowser } from "./browser.js";
import { DashboardScene } from "./dashboard-scene.js";

const [folder] = process.argv.slice(2);
if (folder === undefined) throw new Error("usage: pictures.ts FOLDER");
await mkdir(folder, { recursive: true });
const scene = await DashboardScene.start();
const browser = await startBrowser();
try {
  await prepare();
  await takeAll(browser, folder);
} finally {
  await browser.close();
  await scene.close();
}

async function prepare(): Promise<void> {
  const node = (zone: string, ballast: string): string[] => [
    ...["--zone", zone, "--ballast-bytes", ballast],
    ...["--copy-bytes", "1gb", "--recovery-bytes-per-sec", "40mb"],
  ];
  await scene.addNodes({
    "node-1": node("a", "31gb"),
    "node-2": node("b", "40gb"),
    "node-3": node("c", "28gb"),
    "node-4": node("a", "35gb"),
    "node-5": node("b", "77gb"),
    "node-6": node("c", "22gb"),
  });
  await scene.addIndices([
    { name: "customers", shards: 2 },
    { name: "orders", shards: 6 },
    { name: "products", shards: 3 },
    { name: "sessions", shards: 4, replicas: 0 },
  ]);
  for (const [position, search] of [210, 180, 240, 205, 90, 195].entries()) {
    await scene.pretend(`node-${String(position + 1)}`, {
      cpu_percent: 20 + 7 * position,
      search_per_sec: search,
      indexing_per_sec: search / 4,
    });
  }
}

async function takeAll(chromium: Browser, into: string): Promise<void> {
  const options = { viewport: { width: 1100, height: 700 }, colorScheme: "light" } as const;
  const { page } = await openDashboard(chromium, scene.cluster.config(1).httpPort, options);
  await scene.admin.drain("node-3", "disk to be replaced");
  await scene.node("node-5").kill();
  await page.locator("#health").filter({ hasText: "Data node node-5 is offline" }).waitFor();
  // Some of the drain is done by then, and the lines of the charts have a length.
  await page.waitForTimeout(15_000);
  await page.screenshot({ path: join(into, "dashboard.png") });
  for (const id of ["nodes", "shards"]) {
    const box = await page.locator(`#${id}`).boundingBox();
    if (box === null) throw new Error(`the page has no part ${id}`);
    const clip = { ...box, x: 0, width: 1100, height: box.height + 16 };
    await page.screenshot({ path: join(into, `dashboard-${id}.png`), clip, fullPage: true });
  }
}
