/** Commands of docs/rest.md, settings.md, undo.md and install.md, run against one master. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { runAdmin } from "../support/admin-program.js";
import { runBlock, runPage, type BlockOptions } from "../support/page-commands.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually, freePorts } from "../support/processes.js";

const patienceMs = 60_000;
let cluster: ProcessCluster;
let curl: BlockOptions;
let admin: BlockOptions;

beforeAll(async () => {
  cluster = await ProcessCluster.create(1);
  cluster.startAll();
  const [port = 0] = await freePorts(1);
  cluster.addNode("n1", port);
  const endpoint = cluster.grpcAddress(0);
  curl = { replaced: { "localhost:9400": `localhost:${String(cluster.config(0).httpPort)}` } };
  admin = { before: `quidditch-admin() { command quidditch-admin "$@" --endpoint ${endpoint}; }` };
  await eventually(
    "a master and a data node",
    async () => {
      const { stdout } = await runAdmin("status", "--endpoint", endpoint);
      return stdout.includes("1 of 1 healthy") ? true : undefined;
    },
    patienceMs,
  );
}, patienceMs);

afterAll(async () => {
  await cluster.close();
});

describe("docs/rest.md", () => {
  it("has working curl examples that change the cluster", async () => {
    const { stdout } = await runBlock("docs/rest.md", "curl -X PUT localhost:9400/logs ", curl);
    expect(stdout.match(/"acknowledged":true/g)).toHaveLength(4);
    expect(stdout).not.toContain('"error"');
  });

  it("has curl commands that show indices, health and an allocation explanation", async () => {
    const endpoint = cluster.grpcAddress(0);
    await runAdmin("index", "create", "logs", "--replicas", "1", "--endpoint", endpoint);
    const { stdout } = await runBlock("docs/rest.md", "localhost:9400/_cat/indices?v", curl);
    expect(stdout).toMatch(/^health +status +index /);
    expect(stdout).toContain('"status":"yellow"');
    expect(stdout).toContain('"can_allocate"');
  });
});

describe("docs/settings.md", () => {
  it("has working commands that set and reset settings", async () => {
    const { stdout } = await runBlock("docs/settings.md", "settings unset", admin);
    expect(stdout).not.toBe("");
    const { body } = await fetchJson(`/logs/_settings?flat_settings=true`);
    expect(body).toMatchObject({ logs: { settings: { "index.number_of_replicas": "2" } } });
  });
});

describe("docs/undo.md", () => {
  it("has working examples for undeleting an index, blocking deletion, and temporary settings", async () => {
    await runAdmin("index", "delete", "logs", "--endpoint", cluster.grpcAddress(0));
    const { stdout } = await runPage("docs/undo.md", admin);
    expect(stdout).toMatch(/^restored index logs.*blocks\.delete +true.*EXPIRES.*VERSION/ms);
  });
});

describe("docs/install.md", () => {
  it("has a working example that passes the masters' addresses in QUIDDITCH_ADMIN_ENDPOINT", async () => {
    const replaced = { "master-1:9301,master-2:9301,master-3:9301": cluster.grpcAddress(0) };
    const { stdout } = await runBlock("docs/install.md", "QUIDDITCH_ADMIN_ENDPOINT", { replaced });
    expect(stdout).toMatch(/, 1 voter, leader: /);
  });
});

async function fetchJson(path: string): Promise<{ readonly body: unknown }> {
  const { httpPort } = cluster.config(0);
  const response = await fetch(`http://127.0.0.1:${String(httpPort)}${path}`);
  return { body: await response.json() };
}
