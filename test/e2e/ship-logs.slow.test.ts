/** The commands of docs/ship-logs.md. programs/passwords.long.test.ts runs those for rsyslog. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, it } from "vitest";

import { runAdminInProcess } from "../support/cli/admin-in-process.js";
import { send } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { type BlockOptions, outputPatternsOf, runBlock } from "../support/page-commands.js";
import { eventually } from "../support/processes.js";
import type { Found } from "./programs/target.js";

const patienceMs = 120_000;
let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start(1, 2);
}, patienceMs);

afterAll(() => cluster.close());

function replacing(replaced: Record<string, string>): BlockOptions {
  const variables = { QUIDDITCH_ADMIN_ENDPOINT: cluster.grpcAddress(0) };
  return { replaced, variables, timeoutMs: patienceMs };
}

async function admin(line: string): Promise<void> {
  const endpoint = ["--endpoint", cluster.grpcAddress(0)];
  const { code, stderr } = await runAdminInProcess(...endpoint, ...line.split(" "));
  expect(code, `${line}\n${stderr}`).toBe(0);
}

async function errorOf(line: string): Promise<string> {
  const endpoint = ["--endpoint", cluster.grpcAddress(0)];
  return (await runAdminInProcess(...endpoint, ...line.split(" "))).stderr;
}

it(
  "a shipped line is in a stream with a policy, and a snapshot restores it",
  async () => {
    const folder = join(cluster.directory, "repositories");
    const repository = replacing({ "/mnt/quidditch-snapshots": folder });
    const node = replacing({ "localhost:9200": cluster.node().url });
    const [sent = expect.fail(), checked = expect.fail()] = outputPatternsOf("docs/ship-logs.md");

    await runBlock("docs/ship-logs.md", "stream create", repository);
    expect((await runBlock("docs/ship-logs.md", "token create", replacing({}))).stdout).toContain(
      "qm_",
    );
    expect((await runBlock("docs/ship-logs.md", "logs/_bulk", node)).stdout).toMatch(sent);
    const showsResult = async (): Promise<true> => {
      const { stdout } = await runBlock("docs/ship-logs.md", "_search", node);
      expect(stdout, stdout).toMatch(checked);
      return true;
    };
    await eventually("the commands print the documented output", showsResult, patienceMs);

    // The policy would upload the line only after up to a minute.
    await admin("snapshot create --policy backups");
    await admin("snapshot restore .ds-logs-000001 --at latest --as restored");
    const { body } = await send(cluster.node(), "GET /restored/_count?q=message:payment");
    expect(body).toMatchObject({ count: 1 });
  },
  3 * patienceMs,
);

async function ship(message: string): Promise<void> {
  const line = { "@timestamp": new Date(), message };
  expect(await send(cluster.node(), "POST /logs/_doc", line)).toMatchObject({ status: 201 });
}

async function messages(): Promise<string[]> {
  const { body } = await send<Found>(cluster.node(), "GET /logs/_search?size=100");
  return body.hits.hits.map((hit) => String(hit._source["message"])).sort();
}

const payments = { match: { message: "payment" } };

it.each([
  { route: "POST /logs/_delete_by_query", body: { query: payments }, source: "snapshots" },
  { route: "DELETE /_data_stream/logs", source: "snapshots" },
  { route: "DELETE /_data_stream/logs", source: "deleted indices" },
  { route: "DELETE /_data_stream/logs", source: "indices that return to the stream" },
])(
  "after $route, the commands of docs/snapshots.md restore each line once from $source",
  async ({ route, body, source }) => {
    await ship("in an older index");
    await admin("stream rollover logs");
    await ship("payment received");
    if (source === "snapshots") await admin("snapshot create --policy backups");
    const before = await messages();
    const moment = new Date().toISOString();
    // The pause gives the deletion a later millisecond than the moment.
    await sleep(20);
    await send(cluster.node(), route, body);
    await ship("after the mistake");
    expect(await messages()).not.toContain("payment failed");

    if (source === "snapshots") {
      await runBlock(
        "docs/snapshots.md",
        "old{index}",
        replacing({ "2026-03-14T09:30:00Z": moment }),
      );
    } else {
      const message = await errorOf("index undelete logs");
      expect(message).toMatch(/for a data stream, name its indices, such as .ds-logs-00000/);
      const isRenamed = source === "deleted indices";
      if (!isRenamed) await runBlock("docs/snapshots.md", "lifecycle retry", replacing({}));
      for (const number of isRenamed ? ["000001", "000002"] : ["000001"])
        await runBlock("docs/snapshots.md", "--without-aliases", replacing({ "000001": number }));
    }
    const options = replacing({
      "localhost:9200": cluster.node().url,
      ...(body && { '{"match_all": {}}': JSON.stringify(body.query) }),
    });
    await runBlock("docs/snapshots.md", "match_all", options);
    expect(await messages()).toEqual([...before, "after the mistake"].sort());
    const old = await send<object>(cluster.node(), "GET /old.ds-logs-*");
    for (const name of Object.keys(old.body)) await admin(`index delete ${name}`);
  },
  3 * patienceMs,
);

it("the command for rejected lines stores each line of an errorfile once", async () => {
  const file = join(cluster.directory, "rejected.json");
  const lines = ["rejected 1", "rejected 2"];
  const entries = lines.map((message) => {
    const action = { create: { _index: "logs", _id: message } };
    const parts = [action, { "@timestamp": new Date(), message }];
    const postdata = parts.map((part) => `${JSON.stringify(part)}\n`).join("");
    return JSON.stringify({ request: { postdata } });
  });
  writeFileSync(file, [...entries, entries[0]].join("\n"));
  const url = cluster.node().url;
  const options = replacing({ "localhost:9200": url, "/var/log/quidditch-rejected.json": file });
  await runBlock("docs/ship-logs.md", "postdata", options);
  const { body } = await send(cluster.node(), "GET /logs/_count?q=message:rejected");
  expect(body).toMatchObject({ count: lines.length });
});
