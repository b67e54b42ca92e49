/** Checks the open page wide and narrow, light and dark. `SCREENSHOTS=FOLDER` saves each view. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";

import type { Page } from "playwright-core";
import { expect } from "vitest";

import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import type { WatchedPage } from "./browser.js";
import { accessibilityProblems, cutOffElements, oddTimes } from "./page-checks.js";

const { SCREENSHOTS: screenshotFolder } = globalThis.process.env;

const views = [
  { width: 1400, colorScheme: "light" },
  { width: 400, colorScheme: "dark" },
  { width: 1400, colorScheme: "dark" },
  { width: 400, colorScheme: "light" },
] as const;

/** Returns the commands of the page, split into words by a real shell. */
export async function commandsOfPage(page: Page): Promise<string[][]> {
  const lines = await page.locator(".command code").allTextContents();
  const script = `set -f; ${lines.map((line) => `printf '%s\\0' ${line}; echo`).join("; ")}`;
  const output = execFileSync("sh", ["-c", script], { encoding: "utf8" });
  return output
    .split("\0\n")
    .slice(0, -1)
    .map((line) => line.split("\0").slice(1));
}

export async function checkViews(watched: WatchedPage, picture: string): Promise<void> {
  const { page } = watched;
  for (const { width, colorScheme } of views) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme });
    const view = `${picture}-${String(width)}-${colorScheme}`;
    const problems = await accessibilityProblems(page);
    if (screenshotFolder !== undefined)
      await page.screenshot({ path: join(screenshotFolder, `${view}.png`), fullPage: true });
    expect(problems, view).toEqual([]);
    expect(await cutOffElements(page), view).toEqual([]);
  }
  expect(await oddTimes(page)).toEqual([]);
  for (const words of await commandsOfPage(page))
    expect(() => parseAdminArguments(words)).not.toThrow();
  expect([watched.complaints, watched.strayRequests]).toEqual([[], []]);
}
