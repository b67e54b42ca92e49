/** Gitea indexes issues and code, and finds them through its API and its pages. */
import { chownSync, copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "vitest";

import { send } from "../../support/node/http-requests.js";
import { cacheFolder, skipWithoutClients } from "../../support/opensearch-clients.js";
import { eventually, freePorts } from "../../support/processes.js";
import { timeoutMs, useLauncher, whileServing } from "./launcher.js";
import { useTarget } from "./target.js";

/** Sends a request as the owner of the repository. It must succeed. */
type Request = <Body>(route: string, body?: object) => Promise<Body>;

const { url } = useTarget();
const { folder, run } = useLauncher(url);
const password = "Test-pass-123";
const repository = "/api/v1/repos/ann/shop";

/** Each test has a separate database, so it also needs separate indices. */
function configuration(port: number): string {
  return `WORK_PATH=${folder()}
    [server]
    HTTP_ADDR=127.0.0.1
    HTTP_PORT=${port}
    LOCAL_ROOT_URL=http://127.0.0.1:${port}/
    DISABLE_SSH=true
    OFFLINE_MODE=true
    [database]
    DB_TYPE=sqlite3
    [security]
    INSTALL_LOCK=true
    [log]
    LEVEL=Warn
    [cron.update_checker]
    ENABLED=false
    [indexer]
    ISSUE_INDEXER_TYPE=elasticsearch
    ISSUE_INDEXER_CONN_STR=${url()}
    ISSUE_INDEXER_NAME=gitea_issues_${port}
    REPO_INDEXER_ENABLED=true
    REPO_INDEXER_TYPE=elasticsearch
    REPO_INDEXER_CONN_STR=${url()}
    REPO_INDEXER_NAME=gitea_codes_${port}\n`;
}

/** Runs `check` against a new Gitea with the empty repository ann/shop. */
async function withGitea(check: (request: Request) => Promise<void>): Promise<void> {
  const [port = 0] = await freePorts(1);
  const [program, config] = [join(folder(), "gitea"), join(folder(), "app.ini")];
  // Gitea does not run as root, and other users cannot read the cache of root.
  const user = globalThis.process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;
  copyFileSync(join(cacheFolder, "gitea/bin/gitea"), program);
  writeFileSync(config, configuration(port));
  if (user !== undefined)
    for (const path of [folder(), config]) chownSync(path, user.uid, user.gid);
  const gitea = (words: string): ReturnType<typeof run> =>
    run(program, ["--config", config, ...words.split(" ")], {}, user);
  await gitea("migrate");
  const account = `--username=ann --password=${password} --email=ann@example.com`;
  await gitea(`admin user create ${account} --must-change-password=false`);

  const headers = { authorization: `Basic ${btoa(`ann:${password}`)}` };
  const request: Request = async <Body>(route: string, body?: object) => {
    const response = await send<Body>({ url: `http://127.0.0.1:${port}` }, route, body, headers);
    expect(response.status, route).toBeLessThan(300);
    return response.body;
  };
  await whileServing(gitea("web"), async () => {
    await eventually("Gitea has started", () => request("GET /api/v1/version"), 60_000);
    await request("POST /api/v1/user/repos", { name: "shop", auto_init: true });
    await check(request);
  });
}

/** Gitea indexes in the background, so this function polls. */
async function expectFound(search: () => Promise<string[]>, expected: string[]): Promise<void> {
  const probe = async (): Promise<true> => {
    const found = await search();
    expect(found.toSorted(), JSON.stringify(found)).toEqual(expected);
    return true;
  };
  await eventually(`Gitea finds ${JSON.stringify(expected)}`, probe, 30_000);
}

describe("Gitea", { timeout: timeoutMs }, () => {
  it("finds issues by their title, text and comments", async (context) => {
    skipWithoutClients(context, "gitea");
    await withGitea(async (request) => {
      const titlesWith = (query: string) => async (): Promise<string[]> => {
        const issues = await request<{ title: string }[]>(`GET ${repository}/issues?q=${query}`);
        return issues.map((issue) => issue.title);
      };
      await request(`POST ${repository}/issues`, { title: "Slow checkout", body: "Cards hang" });
      await request(`POST ${repository}/issues`, { title: "Wrong total", body: "At checkout" });
      await request(`POST ${repository}/issues/2/comments`, { body: "Caused by rounding" });
      await expectFound(titlesWith("checkout"), ["Slow checkout", "Wrong total"]);
      await expectFound(titlesWith("cards"), ["Slow checkout"]);
      await expectFound(titlesWith("rounding"), ["Wrong total"]);
      await request(`PATCH ${repository}/issues/1`, { state: "closed" });
      await expectFound(titlesWith("checkout&state=closed"), ["Slow checkout"]);
      await expectFound(titlesWith("refund"), []);
    });
  });

  it("finds code by its words and its path", async (context) => {
    skipWithoutClients(context, "gitea");
    await withGitea(async (request) => {
      const filesWith = (query: string) => async (): Promise<string[]> => {
        const page = await request<string>(`GET /ann/shop/search?q=${query}`);
        const links = page.matchAll(/\/ann\/shop\/src\/commit\/\w+\/([^"#]+)/g);
        return [...new Set([...links].map(([, path = ""]) => path))];
      };
      const add = (path: string, text: string): Promise<{ content: { sha: string } }> =>
        request(`POST ${repository}/contents/${path}`, { content: btoa(text) });
      await add("billing/card.js", "export const charge = (cart) => gateway.submit(cart.total);\n");
      const { content } = await add("cart.py", "def total(items):\n    return sum(items)\n");
      await expectFound(filesWith("total"), ["billing/card.js", "cart.py"]);
      await expectFound(filesWith("gateway"), ["billing/card.js"]);
      await expectFound(filesWith("total&l=Python"), ["cart.py"]);
      await expectFound(filesWith("billing"), ["billing/card.js"]);
      await request(`DELETE ${repository}/contents/cart.py`, { sha: content.sha });
      await expectFound(filesWith("total"), ["billing/card.js"]);
    });
  });
});
