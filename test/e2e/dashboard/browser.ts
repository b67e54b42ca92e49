/** Headless Chromium for dashboard tests. Records the errors on each page. */
import { existsSync } from "node:fs";

import { chromium, type Browser, type Page } from "playwright-core";

/** Paths of the browser on Debian and other systems. */
const programs = ["/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/bin/google-chrome"];

/** The reason that no browser is available; undefined if one is. */
export const noBrowser: string | undefined = programs.some((path) => existsSync(path))
  ? undefined
  : "needs Debian's package chromium";

/** A page and its errors so far. */
export interface WatchedPage {
  readonly page: Page;
  /** Console errors and warnings, and uncaught exceptions. */
  readonly complaints: string[];
  /** Requests to anywhere but the server that the page is from. */
  readonly strayRequests: string[];
}

/** Starts the browser. */
export function startBrowser(): Promise<Browser> {
  const executablePath = programs.find((path) => existsSync(path));
  if (executablePath === undefined) throw new Error(noBrowser);
  // Its sandbox needs rights that root in a container may lack; it sees nothing but our own page.
  return chromium.launch({ executablePath, args: ["--no-sandbox"] });
}

/**
 * Waits until each section of the page has its data, and is painted. It checks in each frame,
 * because Playwright's own checks pause for up to half a second.
 */
export async function untilLoaded(page: Page): Promise<void> {
  await page.evaluate(async () => {
    const nextFrame = (): Promise<number> =>
      new Promise((resolve) => requestAnimationFrame(resolve));
    do await nextFrame();
    while (document.querySelector("main:not(:has([aria-busy=true]))") === null);
    await nextFrame();
  });
}

/** Opens the dashboard of one master. */
export function openDashboard(
  browser: Browser,
  httpPort: number,
  options: Parameters<Browser["newPage"]>[0] = {},
): Promise<WatchedPage> {
  return openPage(browser, `http://127.0.0.1:${String(httpPort)}/`, options);
}

export async function openPage(
  browser: Browser,
  url: string,
  options: Parameters<Browser["newPage"]>[0] = {},
): Promise<WatchedPage> {
  const origin = `${new URL(url).origin}/`;
  const page = await browser.newPage(options);
  const complaints: string[] = [];
  const strayRequests: string[] = [];
  page.on("console", (message) => {
    if (["error", "warning"].includes(message.type())) complaints.push(message.text());
  });
  page.on("pageerror", (error) => complaints.push(String(error)));
  page.on("request", (request) => {
    if (!request.url().startsWith(origin)) strayRequests.push(request.url());
  });
  await page.goto(url);
  return { page, complaints, strayRequests };
}
