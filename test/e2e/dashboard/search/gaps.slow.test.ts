/** The search page names whatever its results lack. The last tests stop nodes and the master. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";

import { beforeAll, describe, expect, it, onTestFinished } from "vitest";

import { addSecuredNode, sendAs, startSecured } from "../../../support/node/credentials.js";
import { untilReady } from "../../../support/node/http-requests.js";
import { eventually } from "../../../support/processes.js";
import { checkState, timeout, useSetup } from "./setup.js";

const { cluster, open, call, store } = useSetup(3);
const logs = { index: "logs" };
const lineAt = (agoMs: number): object => ({
  "@timestamp": new Date(Date.now() - agoMs),
  message: `line ${agoMs}`,
  level: "info",
  host: `web-${agoMs % 30}`,
});

beforeAll(async () => {
  // A node that one test adds must get no shard.
  await call("PUT /_cluster/settings", {
    persistent: { "cluster.routing.rebalance.enable": "none" },
  });
  await cluster().createIndex("logs", { settings: { number_of_shards: 3, number_of_replicas: 0 } });
  await store(
    "logs",
    Array.from({ length: 10_100 }, (_, at) => lineAt(10_000 + 7 * at)),
  );
}, timeout);

describe("the search page shows", { timeout }, () => {
  it("where a list, a file and the values of a field are cut", async () => {
    const page = await open(logs);
    await page.click("host");
    expect(await page.text(".values p")).toMatch(/^6,7\d\d with other values$/);
    await page.click("Share");
    expect((await page.download("NDJSON")).split("\n")).toHaveLength(10_001);
    expect(await page.text(".share")).toContain("only the first 10,000 hits");
    expect(await page.scrollToEnd()).toBe(10_000);
    expect(await page.text(".notice")).toContain("cut after 10,000 lines");
    await page.page.locator(".notice button").click();
    await page.settle();
    expect(await page.texts(".line .message")).toContain(`line ${10_000 + 7 * 10_000}`);
  });

  it("if other times have matches, and if matches have no time", async () => {
    await store("old", [lineAt(5 * 86_400_000), { message: "undated" }]);
    const page = await open({ index: "old" });
    expect(await page.text(".notice")).toMatch(
      /Other times have 1 match,.*omits 1 match without a time/s,
    );
    await checkState(page, "empty");
    await page.click("Show all times");
    expect(await page.texts(".line")).toHaveLength(1);
    await page.click("List all by relevance");
    expect(await page.texts(".line")).toHaveLength(2);
    expect(await (await open({ index: "old", q: "absent" })).text(".notice")).toContain(
      "at any time",
    );
  });

  it("a missing index, and a damaged address", async () => {
    for (const index of ["absent", "absent-*"])
      expect(await (await open({ index })).text(".notice")).toContain("Choose another name");
    expect(await (await open({ ...logs, filters: '[["+","term' })).text(".notice")).toContain(
      "ignores its part filters",
    );
  });

  it("a timeout, and does not continue after it", async () => {
    const page = await open(logs);
    await page.page.route("**/_search", async (route) => {
      const body = (await (await route.fetch()).json()) as object;
      await route.fulfill({ json: { ...body, timed_out: true } });
    });
    await page.search("line");
    expect(await page.text(".notice")).toMatch(/Lines are missing.*too long.*shorter time/);
    expect(await page.scrollToEnd()).toBe(50);
  });

  it("nothing of a search that a newer one has cancelled", async () => {
    const page = await open(logs);
    await page.page.route("**/_search", (route) =>
      route.request().postData()?.includes("slow") === true ? undefined : route.continue(),
    );
    const cancelled = page.page.waitForEvent("requestfailed");
    await page.query.fill("slow");
    await page.query.press("Enter");
    await page.search("10007");
    expect((await cancelled).postData()).toContain("slow");
    expect([await page.texts(".line .message"), await page.text(".notice")]).toEqual([
      ["line 10007"],
      "",
    ]);
  });

  it("the line of http_cors_origins behind a proxy, and works with it", async () => {
    let target = cluster().node().url;
    const proxy = createServer((from, to) => {
      const { method, url = "", headers } = from;
      const options = { method, headers: { ...headers, host: new URL(target).host } };
      from.pipe(
        request(target + url.replace("/search", ""), options, (response) => {
          response.pipe(to.writeHead(response.statusCode ?? 502, response.headers));
        }),
      );
    }).listen(0, "127.0.0.1");
    onTestFinished(() => {
      proxy.close();
    });
    await once(proxy, "listening");
    const origin = `http://localhost:${(proxy.address() as AddressInfo).port}`;
    const page = await open(logs, {}, `${origin}/search`);
    const line = await page.text(".notice code");
    expect(line).toBe(`http_cors_origins: ["${origin}"]`);
    await checkState(page, "proxy");
    const config = join(cluster().directory, "proxied.yml");
    writeFileSync(config, line);
    const node = await cluster().launch("proxied", ["--config", config]);
    await untilReady(node);
    target = node.url;
    await page.search("10007");
    expect(await page.texts(".line")).toHaveLength(1);
    await node.process.stop();
  });

  it("a login, and an expired token", async () => {
    const secured = await startSecured("required");
    onTestFinished(() => secured.cluster.close());
    const node = await addSecuredNode(secured, "n1", true);
    for (const index of ["logs", "hidden"])
      await sendAs(
        secured.credentials.client("ann", true, "admin"),
        node,
        `POST /${index}/_doc`,
        lineAt(5),
      );
    const page = await open({}, { ignoreHTTPSErrors: true }, node.url.replace("http", "https"));
    await checkState(page, "login");
    const signIn = async (name: string, ...flags: string[]): Promise<void> => {
      const { stdout } = await secured.admin(
        "token",
        "create",
        name,
        "--role",
        "reader",
        "--index",
        "logs",
        ...flags,
      );
      await page.page.getByLabel("Access token").fill(stdout);
      await page.click("Sign in");
    };
    await signIn("short", "--expires", "8s");
    expect(await page.texts(".start li a")).toEqual(["logs"]);
    await page.page.getByRole("link", { name: "logs" }).click();
    await page.click("Follow");
    await expect
      .poll(() => page.text(".notice"), { timeout: 30_000 })
      .toMatch(/another token.*expired/);
    await signIn("long");
    expect([(await page.texts(".line")).length, await page.text(".notice")]).toEqual([1, ""]);
  });

  it("the fields of its hits while the master is down", async () => {
    const [master, node] = [cluster().master(0), cluster().node()];
    await master.kill();
    onTestFinished(async () => {
      master.start();
      await eventually(
        "the cluster is green",
        () => call("GET /_cluster/health/logs?wait_for_status=green"),
        timeout,
      );
    });
    const page = await open({}, {}, node.url);
    expect(await page.text(".notice")).toContain("You can still type a name");
    // The node can still have the mapping in its cache.
    await page.page.route("**/_field_caps*", (route) => route.fulfill({ status: 503 }));
    await page.page.getByLabel("Stream, index or pattern").fill("logs");
    await page.page.keyboard.press("Enter");
    await page.settle();
    expect(await page.text(".notice")).toContain("No master has sent");
    expect(await page.texts(".field-name .plain")).toEqual([
      "@timestamp",
      "host",
      "level",
      "message",
    ]);
    await page.click("host");
    await page.click("Only lines where host is web-10");
    expect(await page.numbers(".swatch")).toEqual([0, 0, 337]);
  });

  it("a failed shard, and then a lost node", async () => {
    const page = await open(logs);
    const found = await call<{ node: string }[]>("GET /_cat/shards/logs?format=json");
    const other = cluster()
      .nodes.slice(1)
      .find(({ nodeId }) => found.some(({ node }) => node === nodeId));
    await other?.process.kill();
    expect(await page.scrollToEnd()).toBeLessThanOrEqual(100);
    expect(await page.text(".notice")).toMatch(
      /The list stops here. \d of 3 shards failed.*quidditch-admin status/s,
    );
    await page.search("line");
    expect(await page.text(".notice")).toContain("Lines are missing");
    expect(await page.text(".toolbar b")).toContain("At least");
    expect(await page.scrollToEnd()).toBe(50);
    await page.click("Share");
    await page.click("Download CSV");
    expect(await page.text(".share")).toContain("No file was saved");
    await page.click("Share");
    await checkState(page, "failed-shard");
    await cluster().node().process.kill();
    await page.search("other");
    expect(await page.text(".notice")).toMatch(/does not respond.*another data node/);
  });
});
