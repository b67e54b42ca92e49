/**
 * Every page of the dashboard in Chromium: in a healthy cluster, with a lost zone and without a
 * leader, in the views of view-checks.ts. The tests run in order on one cluster of real
 * processes. With `SCREENSHOTS=FOLDER`, they also save each view.
 */
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import {
  noBrowser,
  openDashboard,
  startBrowser,
  untilLoaded,
  type WatchedPage,
} from "./browser.js";
import { DashboardScene } from "./dashboard-scene.js";
import { visit } from "./navigation.js";
import { fillShop, loseZone } from "./shop-cluster.js";
import { checkViews, commandsOfPage } from "./view-checks.js";

const patienceMs = 60_000;

const markup = `<img src=x onerror="document.title='owned'">`;
/** Has characters that mean something in a URL or a shell, and is too long for a narrow screen. */
const oddIndex = `a&b=%41'$(c)+é${"x".repeat(70)}`;

/** Name, address, and a text that the page has in every state of the cluster. */
const pages = [
  ["overview", "#/", /zone a.*node-1.*node-4.*zone b.*zone c/s],
  ["nodes", "#/nodes", /node-6/],
  ["node", "#/nodes/node-2", /Node node-2.*Label zone\s+b.*Node node-2 joined/s],
  ["indices", "#/indices", /orders/],
  ["index", "#/indices/orders", /orders\/5.*number_of_shards\s+6.*buyer\.name.*shop.*was created/s],
  ["shard", "#/indices/orders/0", /Shard 0 of orders.*primary on node-/s],
  ["recoveries", "#/recoveries", /Unassigned copies.*moving copies/s],
  ["masters", "#/masters", /m1.*m2.*m3.*Commit time/s],
  ["timeline", "#/timeline", /Index old-orders was deleted|copies \(/],
  ["settings", "#/settings", /awareness\.attributes.*by ann.*undelete old-orders.*s ago|min ago/s],
] as const;

let scene: DashboardScene;
let browser: Browser;
let watched: WatchedPage;
let page: Page;

beforeAll(async () => {
  if (noBrowser !== undefined) return;
  [scene, browser] = await Promise.all([DashboardScene.start(), startBrowser()]);
  await fillShop(scene);
  const options = { timezoneId: "Asia/Kolkata" };
  watched = await openDashboard(browser, scene.cluster.config(0).httpPort, options);
  ({ page } = watched);
  page.setDefaultTimeout(patienceMs);
}, 180_000);

afterAll(async () => {
  if (noBrowser !== undefined) return;
  await browser.close();
  await scene.close();
});

/** Registers a test that is skipped without a browser. */
function browserTest(title: string, body: () => Promise<void>): void {
  it(title, { timeout: 3 * patienceMs }, async (context) => {
    if (noBrowser !== undefined) context.skip(noBrowser);
    await body();
  });
}

async function shows(selector: string, text: string | RegExp): Promise<void> {
  await expect
    .poll(() => page.locator(selector).innerText(), { timeout: patienceMs })
    .toMatch(text);
}

function testEveryPage(state: string, isOld: boolean): void {
  for (const [name, address, text] of pages) {
    const result = isOld ? "with a stale-data warning" : "without layout or accessibility errors";
    browserTest(`renders the ${name} page (URL ${address}) ${result}`, async () => {
      await visit(page, address);
      await shows("main", text);
      await checkViews(watched, `${state}-${name}`);
      expect(await page.locator(".old-data").count()).toBe(isOld ? 1 : 0);
      const unmarked = await page.locator("section:not(#health):not(.old)").count();
      expect(isOld ? unmarked : await page.locator("section.old").count()).toBe(0);
    });
  }
}

describe("the dashboard of a healthy cluster", () => {
  testEveryPage("healthy", false);

  browserTest("opens a node's page directly from the page's URL", async () => {
    await visit(page, "#/nodes/node-4");
    await page.reload();
    await shows("#node", /Node node-4.*healthy.*Zone\s+a.*CPU\s+41 %/s);
  });

  browserTest("opens the right page for an old URL from release 0.5", async () => {
    await visit(page, "#history");
    await shows("main h2", "Timeline");
    await visit(page, "#masters");
    await shows("#masters", "has been the leader");
  });

  browserTest("escapes user-supplied names in HTML and in suggested shell commands", async () => {
    const path = `/${encodeURIComponent(oddIndex)}`;
    await scene.send(`PUT ${path}`, {
      mappings: {
        properties: { [markup.split(".")[0] ?? ""]: { type: "keyword", null_value: markup } },
      },
      aliases: { "o'dd": { filter: { term: { tag: markup } } } },
    });
    await scene.send("PUT /_cluster/settings", { persistent: { "cluster.metadata.note": markup } });
    await scene.run("node", "exclude", "node-1", "--owner", markup, "--reason", markup);
    await visit(page, "#/indices");
    await page.getByRole("link", { name: oddIndex }).click();
    await shows("#index h2", `Index ${oddIndex}`);
    await untilLoaded(page);
    expect(await commandsOfPage(page)).toContainEqual(["index", "delete", oddIndex]);
    const addresses = [
      new URL(page.url()).hash,
      "#/",
      "#/nodes/node-1",
      "#/timeline",
      "#/settings",
    ];
    for (const [position, address] of addresses.entries()) {
      await visit(page, address);
      await shows("main", "<img src=x onerror=");
      await checkViews(watched, `names-${String(position)}`);
      expect(await page.locator("img").count()).toBe(0);
    }
    await scene.run("node", "include", "node-1");
    await scene.send("PUT /_cluster/settings", { persistent: { "cluster.metadata.note": null } });
  });
});

describe("the dashboard of a cluster that has lost a zone", () => {
  browserTest(
    "shows the zone, the moving copies and the pending operations without scrolling",
    async () => {
      await page.setViewportSize({ width: 1400, height: 900 });
      await visit(page, "#/");
      await loseZone(scene);
      await shows("#map", /leaving/);
      await shows("#health", "No data node runs in zone b.");
      await shows(".zone.lost", /zone b.*lost.*node-2.*offline.*node-5.*offline/s);
      await shows("#pending", /concurrent_recoveries is 1.*ends in 2\d min.*drain of node-3/s);
      const bottomOf = (selector: string): Promise<number> =>
        page.locator(selector).evaluate((element) => element.getBoundingClientRect().bottom);
      expect(await bottomOf("#map")).toBeLessThan(900);
      expect(await bottomOf("#pending h2")).toBeLessThan(900);
    },
  );

  browserTest("explains an unassigned copy after a click on it", async () => {
    await visit(page, "#/indices/orders");
    await page.locator("#shards a.unassigned").first().click();
    await shows(
      "#shard",
      /Replica unassigned for.*because its node left \(node-[25]\).*What to do/s,
    );
    await checkViews(watched, "lost-zone-unassigned");
  });

  testEveryPage("lost-zone", false);

  browserTest("filters the event timeline by kind, text and time", async () => {
    await visit(page, "#/timeline");
    await page.getByLabel("Show").selectOption("node");
    await page.getByLabel("Find text").fill("OFFLINE");
    await expect
      .poll(() => page.locator("#timeline tbody tr").count(), { timeout: patienceMs })
      .toBe(2);
    const lostAt = await page.locator("#timeline time").first().innerText();
    await page.getByLabel("Go back to").fill("2001-02-03 03:12");
    await shows("#timeline", "No event matches.");
    await page.getByLabel("Go back to").fill(lostAt.slice(11, 16));
    await shows("#timeline", `up to ${lostAt.slice(0, 16)}:59`);
    await page.waitForURL(/until=1\d{12}/);
    await page.reload();
    await shows("#timeline", /Node node-[25] became offline/);
    expect(await page.getByLabel("Go back to").inputValue()).toBe(lostAt.slice(0, 16));
  });
});

describe("the dashboard of a cluster that has lost its leader", () => {
  browserTest("shows the time at which its data became stale", async () => {
    await visit(page, "#/");
    await Promise.all([scene.cluster.master(1).kill(), scene.cluster.master(2).kill()]);
    await shows(".old-data", /no leader since \d{4}-.*Disks and load are from \d{4}-/);
    await shows("#health h2", "Act now: No leader");
  });

  testEveryPage("no-leader", true);

  browserTest(
    "still shows past events in a master's timeline after that master restarts",
    async () => {
      scene.cluster.master(1).start();
      await page.goto("about:blank");
      const url = `http://127.0.0.1:${String(scene.cluster.config(1).httpPort)}/#/timeline`;
      await expect
        .poll(
          () =>
            page.goto(`${url}?find=node-1+is`).then(
              () => true,
              () => false,
            ),
          { timeout: patienceMs },
        )
        .toBe(true);
      await shows("#timeline", "Node node-1 is no longer excluded from new copies");
      await visit(page, "#/timeline?kind=leader");
      await shows("#timeline", /became the leader.*m1 has no leader.*became the leader/s);
    },
  );
});
