/** What the search page keeps and drops while it follows lines, and when its view changes. */
import { setTimeout as sleep } from "node:timers/promises";

import { describe, expect, it } from "vitest";

import { timeout, useSetup } from "./setup.js";

const { open, call, store } = useSetup(1);
const patience = { timeout: 45_000 };

function linesOf(count: number, agoMs: number, message = "usual"): object[] {
  return Array.from({ length: count }, () => ({
    "@timestamp": new Date(Date.now() - agoMs),
    message,
  }));
}

describe("while it follows, the search page", { timeout }, () => {
  it("finds a new index, lists a late line behind many others, and names a cut", async () => {
    const page = await open({ index: "busy-*", follow: "true" });
    await store("busy-1", [
      ...linesOf(300, 0),
      ...linesOf(1, 30_000, "late"),
      ...linesOf(1, -3_600_000),
    ]);
    await expect.poll(() => page.texts(".line .message"), patience).toContain("late");
    await expect
      .poll(() => page.text(".notice"), patience)
      .toContain("1 match with a time in the future");
    await store("busy-1", linesOf(800, 0));
    await expect.poll(() => page.text(".notice"), patience).toContain("over 1,000 lines");
  });

  it.each([
    ["a time", "nothing", linesOf(1, 0, "first"), "true"],
    ["no time", "nothing", [{ message: "first" }], null],
    ["a time", "message", linesOf(1, 0, "first"), "true"],
    ["no time", "message", [{ message: "first" }], null],
  ])(
    "waits for a first line with %s in an index that maps %s",
    async (_, mapped, lines, follow) => {
      const index = `empty-${mapped}-${String(follow)}`;
      const properties = mapped === "message" ? { message: { type: "text" } } : {};
      await call(`PUT /${index}`, { mappings: { properties } });
      const page = await open({ index, follow: "true" });
      expect(page.part("follow")).toBe("true");
      // The line then arrives before its fields.
      await page.page.route(/_field_caps/, (route) => sleep(400).then(() => route.continue()));
      await store(index, lines);
      await expect.poll(() => page.texts(".line .message"), patience).toEqual(["first"]);
      await expect.poll(() => page.part("follow"), patience).toBe(follow);
      await page.page.unrouteAll({ behavior: "wait" });
    },
  );

  it.each([5, 100, 300])(
    "lists an index with %d documents and no time, and stops",
    async (count) => {
      const index = `timeless-${count}`;
      await store(
        index,
        Array.from({ length: count }, (_, at) => ({ message: `book ${at}` })),
      );
      const page = await open({ index, follow: "true" });
      await expect.poll(() => page.part("follow"), patience).toBe(null);
      expect(await page.texts(".line .message")).toHaveLength(Math.min(count, 100));
    },
  );

  it("keeps its lines after a failed round, and stops when one is opened", async () => {
    await store("flaky", linesOf(3, 0));
    const page = await open({ index: "flaky", follow: "true" });
    await page.page.route("**/_search", (route) => route.abort());
    await expect.poll(() => page.text(".notice"), patience).toContain("does not respond");
    expect(await page.texts(".line")).toHaveLength(3);
    await page.page.locator(".line .when").first().click();
    expect(page.part("follow")).toBeNull();
  });

  it("keeps its position if the person scrolls during a round", async () => {
    await store("slow", linesOf(200, 600_000));
    const { page } = await open({ index: "slow", follow: "true" });
    const held = Promise.withResolvers<undefined>();
    await page.route("**/_search", (route) => held.promise.then(() => route.continue()));
    await page.waitForRequest("**/_search");
    await page.mouse.wheel(0, 600);
    await page.waitForURL((url) => !url.hash.includes("follow"));
    held.resolve(undefined);
    await page.waitForTimeout(1000);
    expect(await page.evaluate(() => scrollY)).toBe(600);
  });

  it("stops in an index without a time", async () => {
    await store("books", [{ title: "Emma" }]);
    const page = await open({ index: "books", follow: "true" });
    await expect.poll(() => page.part("follow")).toBeNull();
  });
});

describe("the search page", { timeout }, () => {
  it.for(["Search", "Apply"])(
    "applies all typed texts with %s, and keeps the moment of the others",
    async (button) => {
      const [from, to] = ["2026-10-25T00:10:00.000Z", "2026-10-25T01:30:00.000Z"];
      await store("autumn", [{ "@timestamp": from }]);
      const page = await open({ index: "autumn", from, to }, { timezoneId: "Europe/Berlin" });
      await page.query.fill("word");
      await page.page.getByLabel("From").fill("2026-10-25 01:00");
      await page.click(button);
      expect(["q", "from", "to"].map((name) => page.part(name))).toEqual([
        "word",
        "2026-10-24T23:00:00.000Z",
        to,
      ]);
    },
  );

  it("keeps the focus after a filter is removed, and drops the result of an older download", async () => {
    await store("focus", linesOf(2, 0));
    const page = await open({ index: "focus", filters: '[["+","exists","message",null]]' });
    await page.click("Share");
    await page.download("CSV");
    await page.click(/^Remove the filter/);
    await expect
      .poll(() => page.page.evaluate(() => document.activeElement?.ariaLabel))
      .toBe("Lines");
    expect(await page.text(".share")).not.toContain("The file has");
  });
});
