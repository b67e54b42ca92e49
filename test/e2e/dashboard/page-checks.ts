/** Checks that every page of the dashboard must pass, whatever it shows. */
import axe from "axe-core";
import type { Page } from "playwright-core";

/** Returns the findings of axe-core, by default only the serious and critical ones. */
export async function accessibilityProblems(page: Page, which?: "all"): Promise<string[]> {
  // A script element would violate the Content-Security-Policy.
  if (!(await page.evaluate(() => "axe" in globalThis))) await page.evaluate(axe.source);
  const violations = await page.evaluate(async () => {
    const { axe: loaded } = globalThis as unknown as { readonly axe: typeof axe };
    return (await loaded.run({ resultTypes: ["violations"], preload: false })).violations;
  });
  return violations
    .filter(({ impact }) => which === "all" || impact === "serious" || impact === "critical")
    .flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html}`));
}

/** Returns the elements that reach beyond the window, or whose content is wider than they are. */
export function cutOffElements(page: Page): Promise<string[]> {
  return page.evaluate(() => {
    // These are invisible on purpose, apart from the charts, which draw only inside their box.
    const visible = document.querySelectorAll("body *:not(.unseen, .skip, svg *, .chart *)");
    const isCutOff = (element: Element): boolean => {
      const { left, right } = element.getBoundingClientRect();
      const overflows = element.clientWidth > 0 && element.scrollWidth > element.clientWidth + 1;
      return overflows || left < 0 || right > document.documentElement.clientWidth;
    };
    return [...visible].filter(isCutOff).map(({ outerHTML }) => outerHTML.slice(0, 120));
  });
}

/** Returns the times that are not written like `2026-03-14 03:12:05`, and durations in ms. */
export async function oddTimes(page: Page): Promise<string[]> {
  const text = await page.locator("main").innerText();
  const others = text.replace(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/g, "");
  return others.match(/\d\d:\d\d:\d\d|\b\d{4,} ?ms\b/g) ?? [];
}
