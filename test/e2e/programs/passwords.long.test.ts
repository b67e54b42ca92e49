/** Real programs use TLS, and a limited token as their password. They have no certificate. */
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { Client } from "@opensearch-project/opensearch";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { addSecuredNode, createLimitedToken, sendAs } from "../../support/node/credentials.js";
import {
  type SecuritySetup,
  startSecured,
  type TestClient,
} from "../../support/node/credentials.js";
import { cacheFolder, skipWithoutClients } from "../../support/opensearch-clients.js";
import { runBlock } from "../../support/page-commands.js";
import { eventually } from "../../support/processes.js";
import { jvmFlags, type Running, timeoutMs, useLauncher, whileServing } from "./launcher.js";

const sources = join(import.meta.dirname, "sources");
const messages = Array.from({ length: 30 }, (_, at) => `order ${at} of "Zoë" was paid`);
const url = (): string => `https://localhost:${new URL(secured.cluster.node().url).port}`;
const { folder, run } = useLauncher(url);
const secrets = { shipper: "", writer: "", reader: "" };
let secured: SecuritySetup;
let admin: TestClient;
let caFile: string;

beforeAll(async () => {
  secured = await startSecured("required");
  await addSecuredNode(secured, "n1", true);
  admin = secured.credentials.client("ann", true, "admin");
  caFile = secured.credentials.issue("metrics", "unused").ca;
  secrets.shipper = await createLimitedToken(secured, "shipper", "logs*");
  secrets.writer = await createLimitedToken(secured, "writer", "shop-*");
  secrets.reader = await createLimitedToken(secured, "reader", "shop-*");
}, timeoutMs);

afterAll(() => secured.cluster.close());

describe("a shipper", { timeout: timeoutMs }, () => {
  const root = join(cacheFolder, "syslog");
  const pathsOf = (pattern: string): string => globSync(join(root, pattern)).join(":");

  function start(name: string, args: readonly string[]): Running {
    writeFileSync(join(folder(), "lines.log"), `${messages.join("\n")}\n`);
    return run(join(root, "usr/sbin", name), args, {
      LD_LIBRARY_PATH: pathsOf("{lib,usr/lib}/{*-linux-gnu,syslog-ng}"),
      RSYSLOG_MODDIR: `${pathsOf("usr/lib/*/rsyslog")}/`,
      LINES_FILE: join(folder(), "lines.log"),
      PACKAGES: root,
      PASSWORD: secrets.shipper,
      CA_FILE: caFile,
    });
  }

  const untilStored = (index: string) => async (): Promise<void> => {
    await eventually(`${index} has all lines`, async () => {
      const { text } = await sendAs(admin, secured.cluster.node(), `GET /${index}/_count?q=paid`);
      expect(JSON.parse(text)).toMatchObject({ count: messages.length });
      return true;
    });
  };

  it("rsyslog stores each line in a stream, as in docs/ship-logs.md", async (context) => {
    skipWithoutClients(context, "syslog");
    await secured.admin("stream", "create", "logs");
    await runBlock("docs/ship-logs.md", "systemctl restart rsyslog", {
      before: "systemctl() { :; }",
      variables: { SECRET: secrets.shipper },
      replaced: {
        "/etc/rsyslog.d": folder(),
        "/var/log": folder(),
        'server="localhost:9200"': `server="${new URL(url()).host}" usehttps="on" tls.cacert="${caFile}"`,
      },
    });
    // A file replaces the system log.
    const configuration = `global(workDirectory="${folder()}")
      module(load="imfile")
      input(type="imfile" file="${folder()}/lines.log" tag="shop")
      include(file="${folder()}/quidditch.conf")\n`;
    writeFileSync(join(folder(), "rsyslog.conf"), configuration);
    const args = ["-n", "-iNONE", "-f", join(folder(), "rsyslog.conf")];
    await whileServing(start("rsyslogd", args), untilStored("logs"));
  });

  it("syslog-ng creates its index, and stores each line", async (context) => {
    skipWithoutClients(context, "syslog");
    const args = [
      ...["--foreground", "--no-caps", "-f", join(sources, "syslog-ng-tls.conf")],
      ...["persist-file", "pidfile", "control"].map((name) => `--${name}=${folder()}/${name}`),
      `--module-path=${pathsOf("usr/lib/syslog-ng/[0-9]*")}`,
    ];
    await whileServing(start("syslog-ng", args), untilStored("logs-syslog-ng"));
  });
});

describe("a writer", { timeout: timeoutMs }, () => {
  const variables = (): object => ({ PASSWORD: secrets.writer, CA_FILE: caFile });

  it("uses the client for Python", async (context) => {
    skipWithoutClients(context, "python");
    const packages = { ...variables(), PYTHONPATH: join(cacheFolder, "python") };
    const { stdout } = await run("python3", ["-S", join(sources, "writer.py")], packages);
    expect(stdout).toBe("1\ntrue\n");
  });

  it("uses the client for Java", async (context) => {
    skipWithoutClients(context, "java");
    const args = [...jvmFlags, "-cp", join(cacheFolder, "java/*"), join(sources, "Writer.java")];
    expect((await run("java", args, variables())).stdout).toBe("1\ntrue\n");
  });

  it("uses the client for JavaScript, and a reader exports with elasticdump", async (context) => {
    skipWithoutClients(context, "elasticdump");
    const auth = { username: "shop", password: secrets.writer };
    const client = new Client({ node: url(), auth, ssl: { ca: readFileSync(caFile) } });
    const index = "shop-orders";
    const datasource = messages.map((message) => ({ message }));
    await client.helpers.bulk({ datasource, onDocument: () => ({ index: { _index: index } }) });
    await expect(client.indices.create({ index: "other" })).rejects.toMatchObject({
      statusCode: 403,
    });
    await client.close();

    const program = join(
      cacheFolder,
      "elasticdump/project/node_modules/elasticdump/bin/elasticdump",
    );
    const input = `${url().replace("//", `//support:${secrets.reader}@`)}/${index}`;
    await run(globalThis.process.execPath, [program, `--input=${input}`, "--output=orders.json"], {
      NODE_EXTRA_CA_CERTS: caFile,
      // elasticdump loads the AWS SDK, which must not query the EC2 metadata service.
      AWS_EC2_METADATA_DISABLED: "true",
    });
    const lines = readFileSync(join(folder(), "orders.json"), "utf8").trim().split("\n");
    expect(lines).toHaveLength(messages.length);
  });
});
