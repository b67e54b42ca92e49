/**
 * Creates the pictures of the manual with Chromium. Those of the dashboard show a cluster of real
 * processes that has lost a zone.
 *
 *     npx node --import ./test/support/ts-imports.mjs test/e2e/dashboard/pictures.ts docs/pictures
 */
import { mkdir } from "node:fs/promises";
import { join } from "node:path";

import { openDashboard, startBrowser } from "./browser.js";
import { DashboardScene } from "./dashboard-scene.js";
import { visit } from "./navigation.js";
import { fillShop, loseZone } from "./shop-cluster.js";
import { saveSearchPicture } from "./search/picture.js";

const pictures = {
  "dashboard.png": "#/",
  "dashboard-index.png": "#/indices/orders",
  "dashboard-timeline.png": "#/timeline",
};
/** Time for the nodes to report their load, and the progress of the drain. */
const reportsMs = 10_000;

const [folder] = process.argv.slice(2);
if (folder === undefined) throw new Error("usage: pictures.ts FOLDER");
await mkdir(folder, { recursive: true });
const scene = await DashboardScene.start();
const browser = await startBrowser();
try {
  await saveSearchPicture(browser, join(folder, "search-page.png"));
  await fillShop(scene);
  await loseZone(scene);
  const options = { viewport: { width: 1400, height: 760 }, colorScheme: "light" } as const;
  const { page } = await openDashboard(browser, scene.cluster.config(1).httpPort, options);
  await page.locator(".zone.lost").waitFor();
  await scene.run("member", "transfer");
  await page.waitForTimeout(reportsMs);
  for (const [name, address] of Object.entries(pictures)) {
    await visit(page, address);
    await page.screenshot({ path: join(folder, name) });
  }
} finally {
  await browser.close();
  await scene.close();
}
