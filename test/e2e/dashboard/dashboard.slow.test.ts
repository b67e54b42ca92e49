/**
 * The dashboard in a browser, on real masters and reference data nodes. Open pages keep updating
 * through a leader change, a lost node, a drain and a period without a leader.
 */
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";

import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import { noBrowser, openDashboard, startBrowser, type WatchedPage } from "./browser.js";
import { DashboardScene } from "./dashboard-scene.js";
import { visit } from "./navigation.js";

/** Time limit for an operation on a busy machine. */
const patienceMs = 60_000;

let scene: DashboardScene;
let browser: Browser;
let pages: readonly WatchedPage[];

beforeAll(async () => {
  if (noBrowser !== undefined) return;
  [scene, browser] = await Promise.all([DashboardScene.start(), startBrowser()]);
  const slow = ["--recovery-ms", "1000", "--copy-bytes", "1mb"];
  await scene.addNodes({ n1: slow, n2: slow, n3: slow });
  await scene.addIndices([{ name: "orders", shards: 3 }]);
  pages = await Promise.all(
    scene.cluster.configs.map((place) => openDashboard(browser, place.httpPort)),
  );
  for (const { page } of pages) {
    page.setDefaultTimeout(patienceMs);
    // Gone if the page is ever loaded again.
    await page.evaluate(() => {
      document.documentElement.dataset["openedOnce"] = "";
    });
  }
}, 120_000);

afterAll(async () => {
  if (noBrowser !== undefined) return;
  await browser.close();
  await scene.close();
});

const addresses = {
  health: "#/",
  masters: "#/masters",
  nodes: "#/nodes",
  indices: "#/indices",
  timeline: "#/timeline",
  unassigned: "#/recoveries",
};

/** Opens the page that has a section, and waits until the section has a text. */
async function shows(
  page: Page,
  section: keyof typeof addresses,
  text: string | RegExp,
): Promise<void> {
  await visit(page, addresses[section]);
  await page.locator(`#${section}`).filter({ hasText: text }).waitFor();
}

it("each master serves the full dashboard without using external resources", async (context) => {
  if (noBrowser !== undefined) context.skip(noBrowser);
  for (const [position, { page }] of pages.entries()) {
    await shows(page, "health", "Every shard has all its copies.");
    await page.getByText(`Live from m${String(position + 1)}`).waitFor();
    await shows(page, "masters", /m1.*m2.*m3/s);
    await shows(page, "nodes", /n1.*n2.*n3/s);
    await shows(page, "indices", /orders.*6 of 6/s);
    await shows(page, "timeline", /orders\/0.*allocated.*index created.*planner/s);
  }
  expect(pages.flatMap((one) => one.complaints)).toEqual([]);
  expect(pages.flatMap((one) => one.strayRequests)).toEqual([]);
});

it("the dashboard's controls support screen readers and the keyboard", async (context) => {
  if (noBrowser !== undefined) context.skip(noBrowser);
  const [first] = pages;
  if (first === undefined) throw new Error("no page is open");
  await shows(first.page, "health", "Every shard");
  const session = await first.page.context().newCDPSession(first.page);
  const { nodes } = await session.send("Accessibility.getFullAXTree");
  const roles = /^(button|link|textbox|searchbox|combobox|checkbox|region|navigation|table)$/;
  const controls = nodes.filter(
    ({ ignored, role }) => !ignored && roles.test(String(role?.value ?? "")),
  );
  expect(controls.length).toBeGreaterThan(20);
  const nameless = controls.filter(({ name }) => String(name?.value ?? "").trim() === "");
  expect(nameless.map(({ role }) => String(role?.value))).toEqual([]);
  // They are reachable by keyboard, and the focus is visible.
  await first.page.keyboard.press("Tab");
  const focused = first.page.locator(":focus-visible");
  expect(await focused.textContent()).toContain("Skip to the content");
});

it("the top bar fits a 360 px screen, even with a long status message", async (context) => {
  if (noBrowser !== undefined) context.skip(noBrowser);
  const viewport = { width: 360, height: 740 };
  const { page } = await openDashboard(browser, scene.cluster.config(0).httpPort, { viewport });
  const bar = page.locator(".top");
  const size = (): Promise<readonly [number, number]> =>
    bar.evaluate((element) => [element.scrollWidth, element.clientHeight] as const);
  await bar.getByText("Live from").waitFor();
  const [width, height] = await size();
  expect(width).toBe(360);
  // It leaves most of the screen to the content.
  expect(height).toBeLessThan(120);
  const long = "No response from this master for 5 s; retrying";
  await bar.locator(".status").evaluate((status, text) => (status.textContent = text), long);
  expect((await size())[0]).toBe(360);
  await page.close();
});

it("the dashboard retries a failed long poll as a request that returns immediately", async (context) => {
  if (noBrowser !== undefined) context.skip(noBrowser);
  const page = await browser.newPage();
  const isLongPoll: boolean[] = [];
  await page.route(/_dashboard\/overview/, (route) => {
    isLongPoll.push(!route.request().url().endsWith("after="));
    return isLongPoll.length === 2 ? route.abort() : route.continue();
  });
  await page.goto(`http://127.0.0.1:${String(scene.cluster.config(0).httpPort)}/`);
  await expect.poll(() => isLongPoll.length, { timeout: patienceMs }).toBeGreaterThan(2);
  expect(isLongPoll.slice(0, 3)).toEqual([false, true, false]);
  await page.getByText("Live from").waitFor();
  await page.close();
});

it("the dashboard marks its data as stale if requests to the master time out", async (context) => {
  if (noBrowser !== undefined) context.skip(noBrowser);
  const page = await browser.newPage();
  await page.addInitScript(() => {
    const timeout = AbortSignal.timeout.bind(AbortSignal);
    AbortSignal.timeout = (ms) => timeout(ms / 10);
  });
  await page.goto(`http://127.0.0.1:${String(scene.cluster.config(0).httpPort)}/`);
  await page.locator("#health").waitFor();
  await page.route(/_dashboard\/overview/, () => undefined);
  await expect
    .poll(() => page.locator(".old-data").innerText(), { timeout: patienceMs })
    .toContain("this master does not respond");
  await page.close();
});

it("the token that a user enters after a 401 survives a page reload", async (context) => {
  if (noBrowser !== undefined) context.skip(noBrowser);
  const page = await browser.newPage();
  // Simulates a master that requires authentication, in front of the one that does not.
  await page.route("**/_dashboard/*", async (route) => {
    const { authorization, ...headers } = route.request().headers();
    // The master behind it has no such token.
    if (authorization === "Bearer qm_secret") return route.continue({ headers });
    const reason = `no role for ${authorization ?? "nobody"}`;
    return route.fulfill({ status: 401, json: { error: { reason }, status: 401 } });
  });
  await page.goto(`http://127.0.0.1:${String(scene.cluster.config(0).httpPort)}/`);
  await page.getByText("no role for nobody").waitFor();
  await page.getByLabel("Access token").fill("wrong");
  await page.keyboard.press("Enter");
  await page.getByRole("alert").filter({ hasText: "no role for Bearer wrong" }).waitFor();
  await page.getByLabel("Access token").fill("qm_secret");
  await page.getByRole("button", { name: "Open the dashboard" }).click();
  await shows(page, "masters", /m1.*m2.*m3/s);
  await page.reload();
  await shows(page, "nodes", /n1.*n2.*n3/s);
  expect(await page.evaluate(() => localStorage.length)).toBe(0);
  await page.close();
});

it("a change of the address directly after the first rendering is followed", async (context) => {
  if (noBrowser !== undefined) context.skip(noBrowser);
  const page = await browser.newPage();
  await page.addInitScript(() => {
    addEventListener("DOMContentLoaded", () => {
      history.replaceState(null, "", "#/nodes");
      dispatchEvent(new Event("hashchange"));
    });
  });
  await page.goto(`http://127.0.0.1:${String(scene.cluster.config(0).httpPort)}/`);
  await expect.poll(() => page.locator("#nodes").count(), { timeout: 30_000 }).toBe(1);
  await page.close();
});

it("open pages keep updating through a drain, a lost node and a lost leader", async (context) => {
  if (noBrowser !== undefined) context.skip(noBrowser);
  const { cluster, admin } = scene;
  await admin.drain("n1", "new disk");
  for (const { page } of pages) await shows(page, "nodes", /Being emptied.*test: new disk/s);
  await scene.node("n2").kill();
  for (const { page } of pages) {
    await shows(page, "health", /Data node n2 is offline/);
    await shows(page, "unassigned", /its node left \(n2\)/);
  }
  expect(pages.flatMap((one) => one.complaints)).toEqual([]);
  for (const { page } of pages) {
    const lines: string[] = [];
    for (const address of Object.values(addresses)) {
      await visit(page, address);
      lines.push(...(await page.locator(".command code").allTextContents()));
    }
    expect(lines.length).toBeGreaterThan(8);
    await visit(page, addresses.health);
    // Throws when there is no such command.
    for (const line of lines) parseAdminArguments(line.split(" ").slice(1));
  }

  const leaderId = await scene.master.leaderId(patienceMs);
  const leader = cluster.configs.findIndex((place) => place.nodeId === leaderId);
  const others = pages.filter((_, position) => position !== leader);
  await cluster.master(leader).kill();
  for (const { page } of others) {
    await shows(page, "health", `Master ${leaderId ?? ""} does not answer`);
  }
  // Losing a second master of three loses the quorum.
  const second = cluster.master((leader + 1) % 3);
  const third = pages[(leader + 2) % 3];
  second.signal("SIGSTOP");
  await third?.page.getByText("Act now: No leader").waitFor();
  second.signal("SIGCONT");
  cluster.master(leader).start();
  for (const { page } of pages) {
    await page.getByText("Act now: No leader").waitFor({ state: "detached" });
    await shows(page, "masters", /has been the leader since/);
    await page.getByText(/Live from/).waitFor();
  }
  // The browser logs failed connections. Our code must log no errors.
  const complaints = pages.flatMap((one) => one.complaints);
  expect(complaints.filter((text) => !/^Failed to load resource: net::ERR_/.test(text))).toEqual(
    [],
  );
  expect(third?.complaints).toEqual([]);
  for (const { page } of pages) {
    expect(await page.locator("html[data-opened-once]").count()).toBe(1);
  }
}, 180_000);
