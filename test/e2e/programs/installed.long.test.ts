/**
 * Real programs for OpenSearch store and find documents with their default settings.
 * `e2e/node-opensearch` is a faster test of single requests.
 */
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { Client } from "@opensearch-project/opensearch";
import { beforeAll, describe, expect, it } from "vitest";

import { cacheFolder, skipWithoutClients, tools } from "../../support/opensearch-clients.js";
import { eventually } from "../../support/processes.js";
import { type Running, timeoutMs, useLauncher } from "./launcher.js";
import { type Found, useTarget } from "./target.js";

const { url, call } = useTarget();
const { folder, run } = useLauncher(url);
const scripts = join(import.meta.dirname, "../../compatibility/opensearch/clients/programs");
const messages = Array.from({ length: 30 }, (_, at) => `order ${at} of "Zoë" was paid`);

function runPython(packages: string, script: string, args: readonly string[] = []): Running {
  // install.sh explains why this program needs the Python of Debian.
  const python = packages === "benchmark" ? "/usr/bin/python3" : "python3";
  // With -S, the packages of the machine cannot replace one that the manifest lacks.
  return run(python, ["-S", "-W", "ignore", join(scripts, script), ...args], {
    PYTHONPATH: join(cacheFolder, packages),
    // Without these, the programs would contact other hosts.
    HAYSTACK_TELEMETRY_ENABLED: "false",
    AWS_EC2_METADATA_DISABLED: "true",
    THESPIAN_BASE_IPADDR: "127.0.0.1",
  });
}

/** Waits until a search by time and by a word finds each of the `messages` once. */
async function expectMessages(index: string, timeField: string, field: string): Promise<void> {
  const recent = { range: { [timeField]: { gte: "now-1h", lte: "now+1h" } } };
  const query = { bool: { filter: [recent, { match: { [field]: "zoë" } }] } };
  const body = { query, sort: { [timeField]: "desc" }, size: 100 };
  await eventually(`${index} has all messages`, async () => {
    const { hits } = await call<Found>(`POST /${index}/_search`, body);
    expect(hits.hits.map((hit) => String(hit._source[field])).sort()).toEqual(messages.toSorted());
    return true;
  });
}

describe("a logger", { timeout: timeoutMs }, () => {
  it("winston creates a data stream, and stores each line in it", async (context) => {
    skipWithoutClients(context, "loggers");
    await run(globalThis.process.execPath, [join(scripts, "winston.cjs"), ...messages], {
      NODE_PATH: join(cacheFolder, "loggers/project/node_modules"),
      DATA_STREAM: "1",
    });
    await expectMessages("logs-app-default", "@timestamp", "message");
    // The next run of winston stores the same template under another name.
    await call("DELETE /_data_stream/logs-app-default");
    await call("DELETE /_index_template/template_logs-app-default");
  });

  it.for([
    ["winston", "logs-*", "@timestamp", "message"],
    ["pino", "pino", "time", "msg"],
  ] as const)("%s stores each line", async ([name, index, timeField, field], context) => {
    skipWithoutClients(context, "loggers");
    await run(globalThis.process.execPath, [join(scripts, `${name}.cjs`), ...messages], {
      NODE_PATH: join(cacheFolder, "loggers/project/node_modules"),
    });
    await expectMessages(index, timeField, field);
  });

  it("opensearch-logger stores each line", async (context) => {
    skipWithoutClients(context, "libraries");
    await runPython("libraries", "use_logger.py", messages);
    await expectMessages("python-logs-*", "@timestamp", "message");
  });
});

describe("a syslog daemon", { timeout: timeoutMs }, () => {
  const root = join(cacheFolder, "syslog");
  const pathsOf = (pattern: string): string => globSync(join(root, pattern)).join(":");

  async function whileRunning(
    name: string,
    args: readonly string[],
    check: () => Promise<void>,
  ): Promise<void> {
    const file = join(folder(), "lines.log");
    writeFileSync(file, `${messages.join("\n")}\n`);
    const daemon = run(join(root, "usr/sbin", name), [...args, "-f", `${scripts}/${name}.conf`], {
      LD_LIBRARY_PATH: pathsOf("{lib,usr/lib}/{*-linux-gnu,syslog-ng}"),
      RSYSLOG_MODDIR: `${pathsOf("usr/lib/*/rsyslog")}/`,
      LINES_FILE: file,
      PACKAGES: root,
    });
    try {
      await Promise.all([daemon, check().then(() => daemon.child.kill())]);
    } finally {
      daemon.child.kill("SIGKILL");
    }
  }

  it("rsyslog stores each line, singly and in bulk", async (context) => {
    skipWithoutClients(context, "syslog");
    await whileRunning("rsyslogd", ["-n", "-iNONE"], async () => {
      await expectMessages("system", "timegenerated", "message");
      await expectMessages("system-bulk", "timegenerated", "message");
    });
  });

  it("syslog-ng stores each line", async (context) => {
    skipWithoutClients(context, "syslog");
    const files = ["persist-file", "pidfile", "control"].map(
      (name) => `--${name}=${folder()}/${name}`,
    );
    const modules = `--module-path=${pathsOf("usr/lib/syslog-ng/[0-9]*")}`;
    await whileRunning("syslog-ng", ["--foreground", "--no-caps", modules, ...files], () =>
      expectMessages("syslog-ng", "@timestamp", "MESSAGE"),
    );
  });
});

it("Telegraf stores metrics with its template", { timeout: timeoutMs }, async (context) => {
  skipWithoutClients(context, "telegraf");
  const metrics = ["Web-a idle=2.5", "Web-a idle=7.5", "Web-b idle=90"].map(
    (metric, second) => `cpu,host=${metric} ${Date.UTC(2026, 2, 1, 12, 0, second)}000000\n`,
  );
  writeFileSync(join(folder(), "metrics.txt"), metrics.join(""));
  const config = join(import.meta.dirname, "sources/telegraf.conf");
  await run(join(cacheFolder, "telegraf/telegraf"), ["--once", "--config", config]);
  await call("POST /telegraf-*/_refresh");
  const query = { range: { "@timestamp": { gte: "2026-03-01T12:00:01Z" } } };
  const aggs = {
    hosts: { terms: { field: "tag.host" }, aggs: { idle: { sum: { field: "cpu.idle" } } } },
  };
  const buckets = [
    { key: "Web-a", idle: { value: 7.5 } },
    { key: "Web-b", idle: { value: 90 } },
  ];
  expect(await call("GET /telegraf-2026.03.01/_count")).toMatchObject({ count: 3 });
  expect(await call("POST /telegraf-*/_search", { query, aggs })).toMatchObject({
    aggregations: { hosts: { buckets } },
  });
});

describe("a Python program", { timeout: timeoutMs }, () => {
  it.for([
    ["opensearch-py", "use_client.py"],
    ["Haystack", "use_haystack.py"],
    ["django-opensearch-dsl", "use_django.py"],
    ["Wagtail", "use_wagtail.py"],
  ] as const)("%s passes the checks of %s", async ([, script], context) => {
    skipWithoutClients(context, "libraries");
    const { stderr } = await runPython("libraries", script);
    expect(stderr).toMatch(/^OK$/m);
    // Wagtail only logs a failed write.
    expect(stderr).not.toContain("Traceback");
  });

  it("OpenSearch Benchmark completes a workload without an error", async (context) => {
    skipWithoutClients(context, "benchmark");
    // It prints its errors to standard output.
    const { stdout } = await runPython("benchmark", "use_benchmark.py").catch(
      (error: unknown) => error as { stdout: string },
    );
    expect(stdout).toContain("SUCCESS");
    expect(readFileSync(join(folder(), "results.md"), "utf8")).toMatch(
      /error rate \| +scroll \| +0 \|/,
    );
    expect(await call("GET /rides/_count")).toMatchObject({ count: 1000 });
  });
});

describe("an index from the bulk helper of the JavaScript client", { timeout: timeoutMs }, () => {
  const index = "orders";
  const orders = Array.from({ length: 350 }, (_, number) => ({ number, note: `größe ${number}` }));
  let client: Client;

  beforeAll(async () => {
    client = new Client({ node: url() });
    await call(`PUT /${index}`, { settings: { number_of_shards: 3 } });
    const result = await client.helpers.bulk({
      datasource: orders,
      onDocument: ({ number }) => ({ index: { _index: index, _id: String(number) } }),
      refreshOnCompletion: index,
    });
    expect(result).toMatchObject({ successful: orders.length, failed: 0 });
    return () => client.close();
  });

  it("is read completely by scrollDocuments", async () => {
    const found: unknown[] = [];
    const body = { sort: ["number"] };
    for await (const order of client.helpers.scrollDocuments({ index, body })) found.push(order);
    expect(found).toEqual(orders);
  });

  it("is searched by the helpers search and msearch", async () => {
    const bodyOf = (number: number): object => ({ query: { term: { number } } });
    expect(await client.helpers.search({ index, body: bodyOf(3) })).toEqual([orders[3]]);
    const batch = client.helpers.msearch();
    const found = await Promise.all([5, 8].map((at) => batch.search({ index }, bodyOf(at))));
    batch.stop();
    expect(found).toMatchObject([{ documents: [orders[5]] }, { documents: [orders[8]] }]);
  });

  it("is exported and imported by elasticdump", async (context) => {
    skipWithoutClients(context, "elasticdump");
    const file = join(folder(), "orders.json");
    await tools.elasticdump([`--input=${url()}/${index}`, `--output=${file}`]);
    await tools.elasticdump([`--input=${file}`, `--output=${url()}/copy`]);
    await call("POST /copy/_refresh");
    const { hits } = await call<Found>("POST /copy/_search", { size: 1000, sort: ["number"] });
    expect(hits.hits).toMatchObject(orders.map((order, at) => ({ _id: `${at}`, _source: order })));
  });
});
