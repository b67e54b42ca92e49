/** Reads a list of the search page to its end, while nodes can fail. The chaos run judges it. */
import type { Browser } from "playwright-core";

import type { Seen, Visitor } from "../../../faults/chaos/page-reader.js";
import { startBrowser } from "../browser.js";
import { SearchPage } from "./search-page.js";

const retriesCountMax = 3;

export async function startVisitor(token: string): Promise<Visitor> {
  const browser = await startBrowser();
  return {
    visit: (address, signal) => visit(browser, address, token, signal),
    close: () => browser.close(),
  };
}

async function visit(
  browser: Browser,
  address: string,
  token: string,
  signal: AbortSignal,
): Promise<Seen | undefined> {
  const page = await browser.newPage({ reducedMotion: "reduce" });
  const close = (): void => void page.close().catch(() => undefined);
  signal.addEventListener("abort", close);
  const complaints: string[] = [];
  page.on("pageerror", (error) => complaints.push(String(error)));
  try {
    await page.addInitScript((secret) => {
      sessionStorage.setItem("quidditch-token", secret);
      // The waits check each frame. At the usual rate, that would take a core from the cluster.
      window.requestAnimationFrame = (callback) => window.setTimeout(callback, 50);
    }, token);
    const hasOpened = await page.goto(address).then(
      () => page.locator("main").count(),
      () => 0,
    );
    if (hasOpened === 0) return undefined;
    return await read(new SearchPage({ page, complaints, strayRequests: [] }));
  } catch (thrown) {
    if (signal.aborted) return undefined;
    throw thrown;
  } finally {
    signal.removeEventListener("abort", close);
    await page.close();
  }
}

async function read(opened: SearchPage): Promise<Seen> {
  const retry = opened.page.locator("section .failed button").last();
  await opened.settle();
  await opened.scrollToEnd();
  let retriesCount = 0;
  for (; retriesCount < retriesCountMax && (await retry.count()) > 0; retriesCount++) {
    await retry.click();
    await opened.settle();
    await opened.scrollToEnd();
  }
  return {
    messages: await opened.texts(".line .message"),
    total: (await opened.numbers(".toolbar b"))[0],
    alerts: await opened.text("[role=alert]"),
    end: await opened.text("section .end"),
    asksForToken: (await opened.page.locator("input[type=password]").count()) > 0,
    exceptions: opened.watched.complaints,
    retriesCount,
  };
}
