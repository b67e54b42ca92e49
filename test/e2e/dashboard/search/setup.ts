/** Real nodes and a browser for the tests of one file, and the checks of each state of the page. */
import { join } from "node:path";

import type { Browser } from "playwright-core";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished } from "vitest";

import { jsonLines, send } from "../../../support/node/http-requests.js";
import { ProcessCluster } from "../../../support/process-cluster.js";
import { noBrowser, startBrowser } from "../browser.js";
import { accessibilityProblems } from "../page-checks.js";
import { SearchPage } from "./search-page.js";

const { SCREENSHOTS: screenshotFolder } = globalThis.process.env;
export const timeout = 120_000;

export interface Setup {
  readonly cluster: () => ProcessCluster;
  /** By default, the first node serves the page. */
  readonly open: (
    view?: Record<string, string>,
    options?: Parameters<Browser["newPage"]>[0],
    url?: string,
  ) => Promise<SearchPage>;
  readonly call: <Body = unknown>(route: string, body?: unknown) => Promise<Body>;
  /** A text is stored as it is. */
  readonly store: (index: string, documents: readonly unknown[]) => Promise<void>;
}

export function useSetup(nodesCount: number): Setup {
  let cluster: ProcessCluster;
  let browser: Browser | undefined;
  beforeAll(async () => {
    cluster = await ProcessCluster.start(1, nodesCount);
    if (noBrowser === undefined) browser = await startBrowser();
  }, timeout);
  beforeEach((context) => {
    if (noBrowser !== undefined) context.skip(noBrowser);
  });
  afterAll(() => Promise.all([browser?.close(), cluster.close()]));
  const call: Setup["call"] = async <Body>(route: string, body?: unknown) => {
    const response = await send<Body>(cluster.node(), route, body);
    expect(response.status, JSON.stringify(response.body)).toBeLessThan(300);
    return response.body;
  };
  return {
    cluster: () => cluster,
    call,
    open: async (view, options, url = cluster.node().url) => {
      const opened = await SearchPage.open(browser ?? expect.fail(), url, view, options);
      onTestFinished(() => opened.page.context().close());
      return opened;
    },
    store: async (index, documents) => {
      const lines = documents.map(
        (one) => `{"create":{}}\n${typeof one === "string" ? `${one}\n` : jsonLines([one])}`,
      );
      expect(await call(`POST /${index}/_bulk?filter_path=items.*.error`, lines.join(""))).toEqual(
        {},
      );
    },
  };
}

/** Checks the page wide and narrow, light and dark. `SCREENSHOTS=FOLDER` saves each view. */
export async function checkState(searchPage: SearchPage, name: string): Promise<void> {
  const { page, watched } = searchPage;
  for (const [width, colorScheme] of [
    [400, "dark"],
    [400, "light"],
    [1440, "dark"],
    [1440, "light"],
  ] as const) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme });
    await searchPage.settle();
    const view = `${name}-${width}-${colorScheme}`;
    if (screenshotFolder !== undefined)
      await page.screenshot({ path: join(screenshotFolder, `${view}.png`) });
    expect(
      await page.evaluate(() => document.documentElement.scrollWidth),
      view,
    ).toBeLessThanOrEqual(width);
    if ((width === 400) === (colorScheme === "dark"))
      expect(await accessibilityProblems(page, "all"), view).toEqual([]);
  }
  // The browser itself logs each error status.
  const complaints = watched.complaints.filter((one) => !one.startsWith("Failed to load resource"));
  expect([complaints, watched.strayRequests]).toEqual([[], []]);
}
