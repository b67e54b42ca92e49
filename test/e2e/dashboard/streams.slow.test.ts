/** The pages for data streams in Chromium, with a real master and a real data node. */
import { expect, it, onTestFinished } from "vitest";

import { runAdminInProcess } from "../../support/cli/admin-in-process.js";
import { ProcessCluster } from "../../support/process-cluster.js";
import { noBrowser, openDashboard, startBrowser } from "./browser.js";
import { visit } from "./navigation.js";
import { checkViews } from "./view-checks.js";

const patience = { timeout: 60_000 };

it("shows the indices and the coming steps of streams", { timeout: 240_000 }, async (context) => {
  if (noBrowser !== undefined) context.skip(noBrowser);
  const cluster = await ProcessCluster.start(1, 1);
  onTestFinished(() => cluster.close());
  const browser = await startBrowser();
  onTestFinished(() => browser.close());
  const watched = await openDashboard(browser, cluster.config(0).httpPort);
  const { page } = watched;
  const shows = (selector: string, text: RegExp): Promise<void> =>
    expect.poll(() => page.locator(selector).innerText(), patience).toMatch(text);
  await visit(page, "#/streams");
  await shows("#streams", /no data stream yet/);

  for (const line of [
    "stream create logs --replicas 0 --rollover-size 50gb --warm-after 7d --keep 30d",
    "stream rollover logs",
    "stream create traces --replicas 0",
    "stream rollover logs",
    "lifecycle remove .ds-logs-000001",
  ]) {
    const endpoint = ["--endpoint", cluster.grpcAddress(0)];
    expect(await runAdminInProcess(...endpoint, ...line.split(" "))).toMatchObject({ code: 0 });
  }
  await shows("#streams", /3 indices.*1 without a policy.*2 hot.*in 7 days.*traces.*no policy/s);
  expect(await page.locator(".stream rect").count()).toBe(4);
  await checkViews(watched, "streams");

  await page.locator(".stream rect").nth(2).click();
  await shows("#index", /\.ds-logs-000003.*belongs to the data stream logs/s);
  await shows("#lifecycle", /roll over.*not possible now.*delete/s);
  await checkViews(watched, "stream-index");
});
