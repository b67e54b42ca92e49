/** A real rsyslog writes to a data stream, with the configuration of docs/ship-logs.md. */
import { execFile } from "node:child_process";
import { globSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { expect, it, onTestFinished } from "vitest";

import { runAdmin } from "../../support/admin-program.js";
import { send } from "../../support/node/http-requests.js";
import { ProcessCluster } from "../../support/process-cluster.js";
import { cacheFolder, skipWithoutClients } from "../../support/opensearch-clients.js";
import { runBlock } from "../../support/page-commands.js";
import { eventually } from "../../support/processes.js";
import type { Found } from "./target.js";

const root = join(cacheFolder, "syslog");
const messages = Array.from({ length: 30 }, (_, at) => `order ${at} of "Zoë" was paid`);

function pathsOf(pattern: string): string {
  return globSync(join(root, pattern)).join(":");
}

it("rsyslog stores each line in the stream", { timeout: 180_000 }, async (context) => {
  skipWithoutClients(context, "syslog");
  const cluster = await ProcessCluster.start(1, 2);
  onTestFinished(() => cluster.close());
  const { directory } = cluster;
  await runAdmin("stream", "create", "logs", "--endpoint", cluster.grpcAddress(0));
  await runBlock("docs/ship-logs.md", "systemctl restart rsyslog", {
    before: "systemctl() { :; }",
    replaced: {
      "/etc/rsyslog.d": directory,
      "/var/log": directory,
      "localhost:9200": new URL(cluster.node().url).host,
    },
  });

  // A file replaces the system log.
  writeFileSync(join(directory, "lines.log"), `${messages.join("\n")}\n`);
  const configuration = `global(workDirectory="${directory}")
    module(load="imfile")
    input(type="imfile" file="${directory}/lines.log" tag="shop")
    include(file="${directory}/quidditch.conf")\n`;
  writeFileSync(join(directory, "rsyslog.conf"), configuration);
  const env = {
    LD_LIBRARY_PATH: pathsOf("{lib,usr/lib}/*-linux-gnu"),
    RSYSLOG_MODDIR: `${pathsOf("usr/lib/*/rsyslog")}/`,
  };
  const args = ["-n", "-iNONE", "-f", join(directory, "rsyslog.conf")];
  const daemon = promisify(execFile)(join(root, "usr/sbin/rsyslogd"), args, { env });
  const stored = eventually(
    "the stream has all lines",
    async () => {
      const { body } = await send<Found>(
        cluster.node(),
        "GET /logs/_search?q=message:paid&size=99",
      );
      const found = body.hits.hits.map((hit) => String(hit._source["message"]));
      expect(found.sort()).toEqual(messages.toSorted());
      return true;
    },
    120_000,
  );
  try {
    await Promise.all([daemon, stored.then(() => daemon.child.kill())]);
  } finally {
    daemon.child.kill("SIGKILL");
  }
});
