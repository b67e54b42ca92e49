/** No document can change the search page, its queries, its command or its files. */
import { execFileSync } from "node:child_process";

import { describe, expect, it } from "vitest";

import { checkState, timeout, useSetup } from "./setup.js";

const { cluster, open, store } = useSetup(1);
const now = (): string => new Date(Date.now() - 5000).toISOString();
const oddTexts = [
  '<img src=x onerror="document.title=1"><script>alert(1)</script>',
  'a" OR *:* OR "b\\',
  "it's $(echo run) `echo run` !! \n next",
  '=HYPERLINK("x")',
  "bell\u0007 null\u0000 turned\u202E",
  "__proto__",
];

describe("the search page", { timeout }, () => {
  it("shows odd names and values as text, and filters by exactly these", async () => {
    await store(
      "odd",
      oddTexts.map((text) => ({
        "@timestamp": now(),
        message: `word ${text}`,
        [text.replace(/^_|\*|\0/g, "")]: text,
      })),
    );
    for (const at of oddTexts.keys()) {
      const page = await open({ index: "odd", q: "word" });
      await page.page.locator(".line .when").nth(at).click();
      const message = (await page.texts(".line .message"))[at];
      await page.page.locator(".details dl > div").last().getByRole("button").first().click();
      await page.settle();
      expect(await page.texts(".line .message")).toEqual([message]);
      await page.click("Share");
      const command = (await page.texts(".share code"))[1] ?? "";
      expect(command).toMatch(/^[ -~]+$/);
      expect(JSON.parse(execFileSync("bash", ["-c", command], { encoding: "utf8" }))).toMatchObject(
        { hits: { total: { value: 1 } } },
      );
      expect(await page.page.locator("body :is(img, script)").count()).toBe(0);
      expect(await page.text("body")).not.toMatch(/(?![\n\t])[\p{Cc}\u202E]/u);
      expect(page.watched.complaints).toEqual([]);
    }
    const page = await open({ index: "odd" });
    await page.click("Share");
    expect(await page.download("CSV")).not.toMatch(/(^|,)"?=/m);
  });

  it("keeps the digits of large integers in lines, filters, addresses and files", async () => {
    const ids = ["9007199254740993", "9007199254740992"];
    await store(
      "large",
      ids.map((id) => `{"@timestamp":"${now()}","id":${id}}`),
    );
    const page = await open({ index: "large" });
    await page.click("id");
    await page.click(`Only lines where id is ${ids[0]}`);
    await page.page.reload();
    await page.settle();
    expect(await page.texts(".line .message")).toEqual([`id=${ids[0]}`]);
    await page.click("Share");
    for (const format of ["CSV", "NDJSON"] as const)
      expect(await page.download(format)).toContain(ids[0]);
  });

  it("hides the colours of terminals, and cuts a line of 1 MiB until it is opened", async () => {
    const long = `found ${"lorem ipsum ".repeat(90_000)}end`;
    await store(
      "long",
      [long, "\u001B[1;31m found \u001B[0m it"].map((message) => ({
        "@timestamp": now(),
        message,
      })),
    );
    const page = await open({ index: "long", q: "found" });
    expect(await page.texts(".line .message")).toContain(" found  it");
    expect(await page.numbers(".cut")).toEqual([long.length - 3000]);
    await page.click("Wrap");
    await checkState(page, "wrapped");
    await page.page.locator(".cut").click();
    await page.click(/^Show all/);
    expect(await page.texts(".details dd")).toContain(long);
  });

  it("compares addresses, booleans and numbers, also with times in nanoseconds", async () => {
    const properties = { "@timestamp": { type: "date_nanos" }, ip: { type: "ip" } };
    await cluster().createIndex("typed", {
      settings: { number_of_replicas: 0 },
      mappings: { properties },
    });
    const lineAt = (at: number): object => ({
      "@timestamp": `2026-03-14T03:${at < 250 ? "10" : "40"}:00.000000${String(at).padStart(3, "0")}Z`,
      ...(at < 250
        ? { ip: "10.0.0.1", slow: true, ratio: 0.1 }
        : { ip: "::1", slow: false, ratio: 2.5 }),
    });
    await store(
      "typed",
      Array.from({ length: 500 }, (_, at) => lineAt(at)),
    );
    const page = await open({
      index: "typed",
      from: "2026-03-14T03:00:00Z",
      to: "2026-03-14T04:00:00Z",
    });
    expect(await page.scrollToEnd()).toBe(500);
    expect(new Set(await page.texts(".line .when"))).toEqual(
      new Set(["2026-03-14 03:40:00.000", "2026-03-14 03:10:00.000"]),
    );
    await page.page.evaluate(() => {
      scrollTo(0, 0);
    });
    await page.drag(0.1, 0.3);
    const values = ["ip: 10.0.0.1", "ratio: 0.1", "slow: true"];
    expect((await page.texts(".differences li")).sort()).toEqual(
      values.map((one) => `+−${one} 100 % instead of 0 %`),
    );
    await page.click("Show that time again");
    await page.page.locator(".line .when").first().click();
    for (const text of ["ip is ::1", "slow is false", "ratio is 2.5"])
      await page.click(`Only lines where ${text}`);
    expect(await page.numbers(".toolbar b")).toEqual([250]);
  });

  it("has a strict content security policy, and needs no slash in its address", async () => {
    const response = await fetch(`${cluster().node().url}/_ui`);
    expect(response.url).toMatch(/\/_ui\/$/);
    const policy = response.headers.get("content-security-policy") ?? "";
    expect(policy).toContain("default-src 'none'");
    expect(new Set(policy.match(/ [^ ;]+(?=;|$)/g))).toEqual(new Set([" 'none'", " 'self'"]));
  });
});
