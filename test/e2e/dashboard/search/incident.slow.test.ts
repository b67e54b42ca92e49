/** A person investigates an incident on three real nodes. The API checks each number of the page. */
import { execFileSync } from "node:child_process";

import { beforeAll, describe, expect, it } from "vitest";

import { type LogLine, logLines } from "../../../../src/tools/demo/log-lines.js";
import { runAdmin } from "../../../support/admin-program.js";
import { openPage, untilLoaded } from "../browser.js";
import type { SearchPage } from "./search-page.js";
import { checkState, timeout, useSetup } from "./setup.js";

const { cluster, open, call, store } = useSetup(3);
/** The page shows the last hour, which must contain each line until the last test has ended. */
const oldestMs = Date.now() - 40 * 60_000;
const lines = logLines(Date.now() - 20_000)
  .filter((line) => Date.parse(line["@timestamp"]) > oldestMs)
  .sort((a, b) => (a["@timestamp"] < b["@timestamp"] ? -1 : 1));
const logs = { index: "logs" };

beforeAll(async () => {
  const admin = (line: string): Promise<unknown> =>
    runAdmin(...line.split(" "), "--endpoint", cluster().grpcAddress(0));
  await admin("stream create logs --shards 3");
  await store(
    "logs",
    lines.filter((_, at) => at % 2 === 0),
  );
  await admin("stream rollover logs");
  await store(
    "logs",
    lines.filter((_, at) => at % 2 === 1),
  );
  await store("books", [
    { title: "An Island", year: 1901 },
    { title: "Island, island", year: 1950 },
    { title: "Emma" },
  ]);
}, timeout);

async function count(...conditions: readonly string[]): Promise<number> {
  const query = { query_string: { query: conditions.join(" AND ") } };
  return (await call<{ count: number }>("POST /logs/_count", { query })).count;
}

function between(...[from, to]: readonly unknown[]): string {
  return `@timestamp:["${String(from)}" TO "${String(to)}"}`;
}

function rangeOn(page: SearchPage): string {
  return between(page.part("from"), page.part("to"));
}

async function expectCounts(page: SearchPage, ...conditions: readonly string[]): Promise<void> {
  expect(await page.numbers(".toolbar b")).toEqual([await count(...conditions)]);
  const levels = ["error", "warn", "info"].map((level) => count(...conditions, `level:${level}`));
  expect(await page.numbers(".swatch")).toEqual(await Promise.all(levels));
}

function shownTimeOf(line: LogLine): string {
  return line["@timestamp"].slice(0, -1).replace("T", " ");
}

describe("the search page", { timeout }, () => {
  it("leads from a rise of errors to its host, and to the line before it", async () => {
    const page = await open();
    await checkState(page, "start");
    await page.page.getByRole("link", { name: "logs", exact: true }).click();
    await page.settle();
    await expectCounts(page, "*");
    await checkState(page, "overview");

    await page.drag(0.77, 0.89);
    const range = rangeOn(page);
    await expectCounts(page, range);
    const rest = `${between(...(JSON.parse(page.part("around") ?? "") as string[]))} AND NOT ${range}`;
    const differences = await page.texts(".differences li > span:last-child");
    expect(differences.join()).toContain("host.name: web-7");
    for (const text of differences) {
      const [, name, value, ...shown] =
        /^(\S+): (\S+) <?(\d+) % instead of <?(\d+) %$/.exec(text) ?? [];
      for (const [at, part] of [range, rest].entries()) {
        const percent = (100 * (await count(part, `${name}:"${value}"`))) / (await count(part));
        expect(Number(shown[at]), text).toBe(percent === 0 ? 0 : Math.max(1, Math.round(percent)));
      }
    }
    expect((await page.numbers(".differences header span"))[0]).toBe(await count(rest));
    await page.click("status", page.page.locator(".field-list"));
    const statuses = await page.texts(".values bdi");
    expect(statuses).toContain("503");
    expect(await page.numbers(".values .count")).toEqual(
      await Promise.all(statuses.map((one) => count(range, `status:${one}`))),
    );
    await page.click("Show host.name as a column");
    await checkState(page, "dragged");

    await page.click("Only lines where host.name is web-7");
    await page.click("Only lines where status is not 200");
    await expectCounts(page, range, "host.name.keyword:web-7", "NOT status:200");
    expect(new Set(await page.texts(".line .cell"))).toEqual(new Set(["web-7"]));
    await page.click("Show that time again");
    await page.search("payment");
    expect(await page.scrollToEnd()).toBe(await count("payment"));
    expect(new Set(await page.texts(".line mark"))).toEqual(new Set(["payment"]));
    expect(await page.page.locator(".message", { hasText: "Pool" }).last().innerText()).toMatch(
      /\n {4}at Pool/,
    );
    await page.page.locator(".line .when").first().click();
    await checkState(page, "opened");
    await page.page.locator(".line .when").first().click();
    await page.page.locator(".line .when").last().click();
    await page.click("Show the context");
    const own = lines.filter(
      ({ host, service }) => host.name === "web-7" && service.name === "checkout",
    );
    const at = own.findIndex(({ status }) => status === 503);
    expect(await page.texts("dialog .when")).toEqual(
      own
        .slice(Math.max(0, at - 25), at + 26)
        .map(shownTimeOf)
        .reverse(),
    );
    expect(await page.text("dialog")).toContain("deployed checkout 2.4.0");
    await checkState(page, "context");
    await page.click("All services");
    expect(await page.text("dialog header span")).toBe("host.name is web-7");
    expect(await page.text("dialog")).toMatch(/GET \/pro/);

    const shared = await open(
      Object.fromEntries(new URLSearchParams(new URL(page.page.url()).hash.slice(1))),
      {},
      cluster().node(2).url,
    );
    for (const selector of [".toolbar b", ".filters", "dialog"])
      expect(await shared.text(selector)).toBe(await page.text(selector));
    await page.page.goBack();
    await page.page.goBack();
    await page.settle();
    expect([await page.query.inputValue(), await page.text("dialog")]).toEqual(["", ""]);
  });

  // It runs early, because the incident moves out of the range that the keys select.
  it("works by keyboard alone", async () => {
    const page = await open();
    const { keyboard } = page.page;
    let tab = "Tab";
    const reach = async (name: RegExp, ...keys: readonly string[]): Promise<void> => {
      const focused = (): Promise<string> =>
        page.page.evaluate(
          () =>
            document.activeElement?.ariaLabel ??
            document.activeElement?.textContent.slice(0, 40) ??
            "",
        );
      for (let count = 0; !name.test(await focused()); count++) {
        expect(count, `Tab reaches ${String(name)}`).toBeLessThan(60);
        await keyboard.press(tab);
      }
      for (const key of keys) await keyboard.press(key);
      await page.settle();
    };
    await reach(/^logs$/, "Enter");
    const left = (count: number, key: string): string[] => Array<string>(count).fill(key);
    await reach(
      /^Lines over time/,
      ...left(8, "ArrowLeft"),
      ...left(6, "Shift+ArrowLeft"),
      "Enter",
    );
    await reach(/host.name is web-7/, "Enter");
    await expectCounts(page, rangeOn(page), "host.name.keyword:web-7");
    // The pressed button has disappeared, so the focus is on the lines.
    tab = "Shift+Tab";
    await reach(/^level$/, "Enter");
    tab = "Tab";
    await reach(/^\d{4}-/, "Enter");
    await reach(/Show the context/, "Enter");
    expect(await page.text("dialog header")).toContain("host.name is web-7, service.name is ");
    await keyboard.press("Escape");
    await expect.poll(() => page.part("context")).toBeNull();
  });

  it("lists lines with equal times in several indices without a gap or a duplicate", async () => {
    const messages = Array.from({ length: 900 }, (_, at) => `line ${at}`);
    const time = new Date(Date.now() - 60_000).toISOString();
    for (const [part, index] of ["same-1", "same-2"].entries()) {
      await call(`PUT /${index}`, { settings: { number_of_shards: 2 } });
      const own = messages.slice(450 * part, 450 * (part + 1));
      const body = own.map(
        (msg, id) => `{"index":{"_id":"${id}"}}\n${JSON.stringify({ time, msg })}\n`,
      );
      await call(`POST /${index}/_bulk`, body.join(""));
    }
    const page = await open({ index: "same-*" });
    await page.scrollToEnd();
    expect((await page.texts(".line .message")).sort()).toEqual(messages.sort());
  });

  it("lists an index without a time by relevance", async () => {
    const page = await open({ index: "books", q: "island" });
    expect(await page.texts(".line .message")).toEqual([
      "Island, island  year=1950",
      "An Island  year=1901",
    ]);
    await checkState(page, "books");
  });

  it("completes names and values, and marks a syntax error", async () => {
    const page = await open(logs);
    const choose = async (typed: string, offered: readonly string[]): Promise<void> => {
      await page.query.pressSequentially(typed);
      await expect.poll(async () => (await page.texts("[role=option]")).sort()).toEqual(offered);
    };
    await choose("ho", ["host.name:"]);
    for (const key of ["ArrowDown", "Enter"]) await page.query.press(key);
    await choose("WEB-1", ["web-1", "web-10", "web-11", "web-12"]);
    await checkState(page, "completions");
    await page.page.getByRole("option", { name: "web-11" }).click();
    await choose("status:2", ["200"]);
    for (const key of ["ArrowUp", "Enter", "Enter"]) await page.query.press(key);
    await page.settle();
    await expectCounts(page, "host.name.keyword:web-11", "status:200");
    await page.search("level:error AND ) timeout");
    expect(await page.text(".query mark")).toBe(")");
    await checkState(page, "syntax");
  });

  it("reads typed times in the time zone that it names", async () => {
    const page = await open(logs, { timezoneId: "Asia/Kolkata" });
    const [from = 0, to = 0] = [30, 10].map(
      (minutes) => Math.floor(Date.now() / 60_000 - minutes) * 60_000,
    );
    const local = (atMs: number): string => new Date(atMs + 330 * 60_000).toISOString();
    await page.page.getByLabel("From").fill(local(from).slice(11, 16));
    await page.page.getByLabel("To", { exact: true }).fill(local(to).slice(11, 16));
    await page.click("Apply");
    const [start = "", end = ""] = [from, to].map((atMs) => new Date(atMs).toISOString());
    await expectCounts(page, between(start, end));
    expect(await page.text("select")).toContain("Local time (UTC+05:30)");
    const newest = lines.findLast((line) => line["@timestamp"] < end) ?? expect.fail();
    expect((await page.texts(".line .when"))[0]).toContain(
      local(Date.parse(newest["@timestamp"])).slice(11, 23),
    );
    await page.page.getByLabel("Time zone").selectOption("utc");
    await page.settle();
    expect((await page.texts(".line .when"))[0]).toBe(shownTimeOf(newest));
  });

  it("shares its hits as a command and as files", async () => {
    const page = await open({ ...logs, q: "level:error" });
    await page.click("Share");
    const errors = lines.filter(({ level }) => level === "error");
    const saved = (await page.download("NDJSON")).trim().split("\n");
    expect(saved.sort()).toEqual(errors.map((line) => JSON.stringify(line)).sort());
    expect(await page.text(".share")).toContain(`The file has all ${errors.length} hits.`);
    expect((await page.download("CSV")).split("\r\n")).toHaveLength(errors.length + 2);
    const output = execFileSync("sh", ["-c", (await page.texts(".share code"))[1] ?? ""], {
      encoding: "utf8",
    });
    expect(JSON.parse(output)).toMatchObject({ hits: { total: { value: errors.length } } });
    await checkState(page, "share");
  });

  it("follows new and late lines, even with a wrong clock, until the person scrolls", async () => {
    const at = (agoSec: number, message: string): object => ({
      "@timestamp": new Date(Date.now() - 1000 * agoSec),
      message,
    });
    await store(
      "live",
      Array.from({ length: 100 }, (_, sec) => at(100 + sec, "old")),
    );
    const page = await open({ index: "live" });
    await page.page.clock.setSystemTime(Date.now() - 3_600_000);
    await page.click("Follow");
    const newest = async (): Promise<string[]> => (await page.texts(".line .message")).slice(0, 3);
    await store("live", [at(0, "new")]);
    await expect.poll(newest, { timeout: 20_000 }).toEqual(["new", "old", "old"]);
    await store("live", [at(60, "late")]);
    await expect.poll(newest, { timeout: 20_000 }).toEqual(["new", "late", "old"]);
    await page.page.mouse.wheel(0, 300);
    await expect.poll(() => page.part("follow")).toBeNull();
    await store("live", [at(0, "unseen")]);
    await page.page.waitForTimeout(3000);
    expect(await newest()).toEqual(["new", "late", "old"]);
  });

  it.for([
    ["#/streams", "logs"],
    ["#/indices/books", "books"],
  ] as const)("is linked from %s of the dashboard", async ([address, name]) => {
    const browser = (await open()).page.context().browser() ?? expect.fail();
    const { page } = await openPage(browser, `${cluster().masterHttp().url}/${address}`);
    await page.getByRole("link", { name: `Search ${name}` }).click();
    await page.locator(".line").first().waitFor();
    await untilLoaded(page);
    expect(page.url()).toMatch(new RegExp(`/_ui/#\\??index=${name}$`));
    await page.close();
  });
});
