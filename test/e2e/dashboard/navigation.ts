/** Moves between the pages of the dashboard without loading it again. */
import type { Page } from "playwright-core";

import { untilLoaded } from "./browser.js";

/** Opens an address such as `#/nodes`, and waits until each section of the page has its data. */
export async function visit(page: Page, address: string): Promise<void> {
  await page.evaluate(async (hash) => {
    if (location.hash === hash) return;
    const changed = new Promise((resolve) => {
      addEventListener("hashchange", resolve, { once: true });
    });
    location.hash = hash;
    await changed;
  }, address);
  await untilLoaded(page);
}
