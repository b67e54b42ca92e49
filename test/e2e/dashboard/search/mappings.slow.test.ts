/** The search page gives the same results, however each index of a pattern maps its fields. */
import { beforeAll, describe, expect, it } from "vitest";

import { timeout, useSetup } from "./setup.js";

const { cluster, open, store } = useSetup(1);
const time = new Date(Date.now() - 5000);
const typed = (type: string): object => ({ host: { type }, level: { type } });
const plain = (host: string): object => ({ host, level: "ERROR" });
const kinds: Record<string, readonly [properties: object, line: (host: string) => object]> = {
  guessed: [{}, plain],
  keyword: [typed("keyword"), plain],
  text: [typed("text"), plain],
  number: [{}, (host) => ({ host, level: 50 })],
  renamed: [{}, (host) => ({ host, log: { level: "err" } })],
  alias: [
    {
      h: { type: "keyword" },
      l: { type: "keyword" },
      host: { type: "alias", path: "h" },
      level: { type: "alias", path: "l" },
    },
    (host) => ({ h: host, l: "error" }),
  ],
};

beforeAll(async () => {
  for (const [name, [properties, lineOf]] of Object.entries({
    ...kinds,
    base: [{}, plain] as const,
  })) {
    await cluster().createIndex(name, {
      settings: { number_of_replicas: 0 },
      mappings: { properties },
    });
    const timed = ["web-7", "web-8"].map((host) => ({
      "@timestamp": time,
      message: host,
      ...lineOf(host),
    }));
    await store(name, [...timed, { message: "undated", ...lineOf("web-7") }]);
  }
}, timeout);

describe("the search page", { timeout }, () => {
  it.for(Object.keys(kinds))(
    "counts levels, and finds the context, beside an index of the kind %s",
    async (kind) => {
      const page = await open({ index: `base,${kind}` });
      expect(await page.numbers(".swatch")).toEqual([4, 0, 0]);
      expect(await page.texts(".line.error")).toHaveLength(4);
      await page.page.locator(".line", { hasText: "web-7" }).first().click();
      await page.click("Show the context");
      expect(await page.texts("dialog .message")).toEqual(["web-7", "web-7"]);
    },
  );

  it("filters by whole values in keywords and guessed texts", async () => {
    for (const index of ["split-1", "split-2"]) {
      if (index === "split-1")
        await cluster().createIndex(index, {
          settings: { number_of_replicas: 0 },
          mappings: { properties: typed("keyword") },
        });
      await store(
        index,
        ["web", "web-canary"].map((host) => ({ "@timestamp": time, message: `on ${host}.`, host })),
      );
    }
    const page = await open({ index: "split-*" });
    await page.page.locator(".line", { hasText: "on web." }).first().click();
    await page.click("Only lines where host is web");
    expect(await page.texts(".line .message")).toEqual(["on web.", "on web."]);
  });

  it.for([
    [{ q: "absentword" }, "Change or remove a word."],
    [{ q: "absent*" }, "A pattern with * finds no numbers or addresses."],
    [{ q: "hots:web" }, "The mapping has no field hots."],
    [{ time: "absent" }, "absent is not a date"],
    [{ from: "now", to: "now-1h" }, "ends before it starts"],
    [{ index: "nested", filters: '[["+","term","a.b",1]]' }, "[nested]"],
  ] as const)("explains why %j finds nothing", async ([view, text]) => {
    if ("index" in view) {
      await cluster().createIndex("nested", {
        settings: { number_of_replicas: 0 },
        mappings: { properties: { a: { type: "nested", properties: { b: { type: "long" } } } } },
      });
      await store("nested", [{ a: { b: 1 } }]);
    }
    expect(await (await open({ index: "base", ...view })).text(".notice")).toContain(text);
  });
});
