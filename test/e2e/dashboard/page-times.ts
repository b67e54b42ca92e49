/**
 * A program that measures how long pages of the dashboard take to appear in Chromium, with all
 * their data. Each load uses a new tab with an empty cache. It prints the times as JSON.
 *
 * Usage: page-times.ts URL ADDRESS...
 */
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

import { statsTtlMs } from "../../../src/master/api/limits.js";
import { startBrowser, untilLoaded } from "./browser.js";

const roundsCount = 3;
/** Time for the processes of a new tab to start. */
const newTabMs = 500;
const { SCREENSHOTS: screenshotFolder } = globalThis.process.env;

const [url = "", ...addresses] = process.argv.slice(2);
const timesMs = addresses.map((): number[] => []);
const browser = await startBrowser();
try {
  // The first tab of a browser starts its helper processes.
  await (await browser.newPage()).goto(`${url}/livez`);
  for (let round = 0; round < roundsCount; round += 1) {
    for (const [at, address] of addresses.entries()) {
      const page = await browser.newPage({ viewport: { width: 1400, height: 900 } });
      // In the first round, the reports that the master has cached expire before each page.
      await pause(round === 0 ? statsTtlMs : newTabMs);
      const startMs = performance.now();
      await page.goto(`${url}/${address}`, { waitUntil: "commit" });
      await untilLoaded(page);
      timesMs[at]?.push(performance.now() - startMs);
      const failures = await page.locator(".failure").allTextContents();
      if (failures.length > 0) throw new Error(`${address}: ${failures.join("; ")}`);
      if (round === 0 && screenshotFolder !== undefined)
        await page.screenshot({ path: join(screenshotFolder, `large-${String(at)}.png`) });
      await page.close();
    }
  }
} finally {
  await browser.close();
}
process.stdout.write(JSON.stringify(timesMs));
