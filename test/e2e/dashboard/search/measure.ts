/**
 * A program that measures the search page in Chromium, and prints the figures as JSON. The node
 * must have the week of the benchmark in `day-*`.
 *
 * Usage: measure.ts URL
 */
import { strictEqual } from "node:assert";
import { setTimeout as pause } from "node:timers/promises";

import { logLines } from "../../../../src/tools/demo/log-lines.js";
import { dayMs, daysCount, firstDayMs, hourMs } from "../../../bench/documents/week/lines.js";
import { jsonLines, send } from "../../../support/node/http-requests.js";
import { startBrowser } from "../browser.js";
import { SearchPage } from "./search-page.js";

const [url = ""] = process.argv.slice(2);
const queries = [
  "",
  "log.level:error",
  "message:failed",
  "exception",
  '"connection closed"',
  "session opened",
];
/** The page repeats its search every 2 s. */
const roundsPerHourCount = 1800;
const browser = await startBrowser();

function weekView(spanMs: number): Record<string, string> {
  const endMs = firstDayMs + daysCount * dayMs - Math.random() * hourMs;
  const [from = "", to = ""] = [endMs - spanMs, endMs].map((atMs) => new Date(atMs).toISOString());
  return { index: "day-*", from, to };
}

async function store(index: string, documents: readonly object[]): Promise<void> {
  await send(
    { url },
    `POST /${index}/_bulk`,
    jsonLines(documents.flatMap((one) => [{ create: {} }, one])),
  );
}

/** Each load has a new tab with an empty cache, and a range that no earlier search had. */
async function firstLinesMs(): Promise<number[]> {
  const timesMs: number[] = [];
  for (const spanMs of [hourMs, dayMs, daysCount * dayMs]) {
    for (const q of queries) {
      const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
      await pause(500);
      await page.goto(`${url}/_ui/#${new URLSearchParams({ ...weekView(spanMs), q }).toString()}`, {
        waitUntil: "commit",
      });
      const shownMs = await page.evaluate(async () => {
        do await new Promise(requestAnimationFrame);
        while (document.querySelector(".lines, .notice") === null);
        await new Promise(requestAnimationFrame);
        return performance.now();
      });
      timesMs.push(shownMs);
      for (const selector of [".line", ".swatch"]) await page.locator(selector).first().waitFor();
      await page.close();
    }
  }
  return timesMs;
}

/** Returns the longest time in which the page could not react, for each step. */
async function pausesOf(
  view: Record<string, string>,
  steps: Record<string, (page: SearchPage) => Promise<unknown>>,
): Promise<[string, number][]> {
  const searchPage = await SearchPage.open(browser, url, view);
  const { page } = searchPage;
  const frames = await page.evaluateHandle(() => {
    const durationsMs: number[] = [];
    const observer = new PerformanceObserver((list) =>
      durationsMs.push(...list.getEntries().map((one) => one.duration)),
    );
    observer.observe({ type: "long-animation-frame", buffered: true });
    return durationsMs;
  });
  const results: [string, number][] = [];
  for (const [name, step] of Object.entries(steps)) {
    await step(searchPage);
    await searchPage.settle();
    await pause(300);
    results.push([name, await frames.evaluate((all) => Math.max(0, ...all.splice(0)))]);
  }
  await page.close();
  return results;
}

function clicking(selector: string): (page: SearchPage) => Promise<void> {
  return ({ page }) =>
    page.evaluate((one) => {
      (document.querySelector(one) as HTMLElement).click();
    }, selector);
}

async function longestPausesMs(): Promise<[string, number][]> {
  const stamp = { "@timestamp": new Date(Date.now() - 5000) };
  await store("huge", [{ ...stamp, message: "lorem ipsum ".repeat(90_000) }]);
  await send({ url }, "PUT /wide", { settings: { "mapping.total_fields.limit": 5000 } });
  const fields = Object.fromEntries(Array.from({ length: 2000 }, (_, at) => [`field_${at}`, at]));
  await store(
    "wide",
    Array.from({ length: 200 }, () => ({ ...stamp, message: "wide", ...fields })),
  );
  const typing = ({ page }: SearchPage): Promise<void> =>
    page.keyboard.type("field_19", { delay: 50 });
  return [
    ...(await pausesOf(weekView(dayMs), {
      "scroll through 10,000 lines": async (page) => {
        strictEqual(await page.scrollToEnd(), 10_000);
      },
      "type beside them": typing,
      "open one of them": clicking(".line .when"),
      "wrap them": clicking(".toolbar button:nth-of-type(2)"),
      "add a column to them": clicking(".field-name .icon"),
    })),
    ...(await pausesOf(
      { index: "huge", q: "ipsum" },
      { "show and open a line of 1 MiB": clicking(".line .when") },
    )),
    ...(await pausesOf(
      { index: "wide" },
      { "show 200 lines of 2000 fields": typing, "open one of those": clicking(".line .when") },
    )),
  ];
}

/** Runs the rounds of an hour without their pauses. Returns the heap after a tenth, and at the end. */
async function followedHeapMib(): Promise<number[]> {
  const [template] = logLines(0);
  // The list includes the whole last minute, so current times would change its length.
  const line = (): object => ({
    ...template,
    "@timestamp": new Date(Date.now() - 600_000),
    message: `${Math.random()}`,
  });
  await store("followed", Array.from({ length: 200 }, line));
  const { page } = await SearchPage.open(browser, url, { index: "followed", follow: "true" });
  await page.evaluate(() => {
    const original = setTimeout;
    const hurried = (work: () => void, ms: number, ...args: []): unknown =>
      original(work, ms === 2000 ? 0 : ms, ...args);
    Object.assign(globalThis, { setTimeout: hurried });
  });
  const session = await page.context().newCDPSession(page);
  const sizesMib: number[] = [];
  for (let round = 1; round <= roundsPerHourCount; round++) {
    await page.waitForRequest((request) => request.postData()?.includes("date_histogram") === true);
    await store("followed", [line(), line()]);
    if (round !== roundsPerHourCount / 10 && round !== roundsPerHourCount) continue;
    await session.send("HeapProfiler.collectGarbage");
    sizesMib.push((await session.send("Runtime.getHeapUsage")).usedSize / 2 ** 20);
  }
  return sizesMib;
}

try {
  // The first tab of a browser starts its helper processes.
  await (await browser.newPage()).goto(`${url}/livez`);
  const figures = { firstMs: await firstLinesMs(), pausesMs: await longestPausesMs() };
  process.stdout.write(JSON.stringify({ ...figures, heapMib: await followedHeapMib() }));
} finally {
  await browser.close();
}
