/** Creates the picture of the search page, with the log lines of `npm start`. */
import type { Browser } from "playwright-core";

import { logIndex, logLines } from "../../../../src/tools/demo/log-lines.js";
import { jsonLines, send } from "../../../support/node/http-requests.js";
import { ProcessCluster } from "../../../support/process-cluster.js";
import { SearchPage } from "./search-page.js";

export async function saveSearchPicture(browser: Browser, path: string): Promise<void> {
  const cluster = await ProcessCluster.start(1, 1);
  try {
    const lines = logLines(Date.parse("2026-03-14T03:20:00Z")).flatMap((line) => [
      { create: {} },
      line,
    ]);
    await send(cluster.node(), `POST /${logIndex}/_bulk`, jsonLines(lines));
    const view = {
      index: logIndex,
      from: "2026-03-14T03:04:00Z",
      to: "2026-03-14T03:13:00Z",
      around: '["2026-03-14T02:20:00Z","2026-03-14T03:20:00Z"]',
      columns: '["host.name"]',
    };
    const viewport = { width: 1400, height: 760 };
    const opened = await SearchPage.open(browser, cluster.node().url, view, { viewport });
    await opened.click("host.name");
    await opened.page.screenshot({ path });
  } finally {
    await cluster.close();
  }
}
