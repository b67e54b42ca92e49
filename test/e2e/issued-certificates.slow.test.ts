/**
 * Third-party programs connect with certificates from `quidditch-admin tls issue`: curl,
 * Prometheus, and the gRPC clients of Python and Go. Each runs if it is installed. The Go client
 * must be compiled, so it runs only if GO names the compiler.
 */
import { execFile, spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

import { afterAll, beforeAll, describe, expect, it, type TestContext } from "vitest";

import { runAdmin } from "../support/admin-program.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually, freePorts } from "../support/processes.js";
import { skipOptional } from "../support/optional-skips.js";

const run = promisify(execFile);
const { GO: go = "" } = globalThis.process.env;
const goClient = fileURLToPath(new URL("./go", import.meta.url));
const grpcMethod = "/quidditch.master.MasterService/GetClusterState";
const pythonClient = `
import sys, grpc
ca, cert, key, address, method = sys.argv[1:]
read = lambda name: open(name, "rb").read()
shown = grpc.ssl_channel_credentials(read(ca), read(key), read(cert))
channel = grpc.secure_channel(address, shown)
call = channel.unary_unary(method, request_serializer=bytes, response_deserializer=bytes)
print(len(call(b"", timeout=20)))
`;

let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.create(1);
  const own = ["--dir", folder(""), "--host", "127.0.0.1"];
  for (const words of [
    ["init", "--dir", folder("")],
    ["issue", "master", "m1", ...own],
    ["issue", "client", "anna", "--role", "reader", ...own],
    ["issue", "client", "scraper", "--role", "metrics", ...own],
  ]) {
    expect(await runAdmin("tls", ...words)).toMatchObject({ code: 0 });
  }
  const [ca_file, cert_file, key_file] = files("m1");
  const config = join(cluster.directory, "m1.json");
  writeFileSync(
    config,
    JSON.stringify({ tls: { mode: "required", ca_file, cert_file, key_file } }),
  );
  cluster.startAll(["--config", config]);
  const isReady = (): true | undefined =>
    cluster.master(0).log().includes('"event":"started"') || undefined;
  await eventually("the master is ready", isReady, 60_000);
}, 120_000);

afterAll(() => cluster.close());

function folder(name: string): string {
  return join(cluster.directory, "tls", name);
}

/** CA, certificate and key of a caller. */
function files(name: string): [string, string, string] {
  return [
    join(folder(name), "ca.crt"),
    join(folder(name), "tls.crt"),
    join(folder(name), "tls.key"),
  ];
}

async function need(context: TestContext, program: string, args: readonly string[]): Promise<void> {
  const isThere = await run(program, [...args]).then(
    () => true,
    () => false,
  );
  if (!isThere) context.skip(`${[program, ...args].join(" ")} does not work here`);
}

function httpAddress(): string {
  return `127.0.0.1:${String(cluster.config(0).httpPort)}`;
}

describe("a certificate issued by quidditch-admin", () => {
  it("works with curl", async (context) => {
    await need(context, "curl", ["--version"]);
    const statusOf = async (name: string, path: string): Promise<string> => {
      const [ca, cert, key] = files(name);
      const shown = ["--cacert", ca, "--cert", cert, "--key", key];
      const output = ["-sS", "-o", "/dev/null", "-w", "%{http_code}"];
      const { stdout } = await run("curl", [
        ...output,
        ...shown,
        `https://${httpAddress()}${path}`,
      ]);
      return stdout;
    };
    expect(await statusOf("anna", "/_cluster/health")).toBe("200");
    expect(await statusOf("scraper", "/metrics")).toBe("200");
    expect(await statusOf("scraper", "/_cluster/health")).toBe("403");
  });

  it("works with Prometheus", async (context) => {
    await need(context, "prometheus", ["--version"]);
    const [ca_file, cert_file, key_file] = files("scraper");
    const scrape = {
      job_name: "quidditch",
      scheme: "https",
      tls_config: { ca_file, cert_file, key_file },
      static_configs: [{ targets: [httpAddress()] }],
    };
    const config = join(cluster.directory, "prometheus.yml");
    const all = {
      global: { scrape_interval: "1s", scrape_timeout: "1s" },
      scrape_configs: [scrape],
    };
    writeFileSync(config, JSON.stringify(all));
    const [port = 0] = await freePorts(1);
    const address = `127.0.0.1:${String(port)}`;
    const prometheus = spawn(
      "prometheus",
      [
        ...[`--config.file=${config}`, `--storage.tsdb.path=${join(cluster.directory, "tsdb")}`],
        `--web.listen-address=${address}`,
      ],
      { stdio: "ignore" },
    );
    context.onTestFinished(async () => {
      const over = new Promise((resolve) => prometheus.once("close", resolve));
      prometheus.kill("SIGKILL");
      await over;
    });
    const query = `http://${address}/api/v1/query?query=quidditch_master_raft_leader`;
    await eventually("a figure was scraped", async () => {
      const text = await (await fetch(query)).text();
      return text.includes('"job":"quidditch"') || undefined;
    });
  });

  it("works with Python's gRPC client", async (context) => {
    await need(context, "/usr/bin/python3", ["-c", "import grpc"]);
    const address = cluster.grpcAddress(0);
    const args = ["-c", pythonClient, ...files("anna"), address, grpcMethod];
    const { stdout } = await run("/usr/bin/python3", args);
    expect(Number(stdout)).toBeGreaterThan(10);
  });

  it("works with Go's gRPC client", { timeout: 600_000 }, async (context) => {
    if (go === "") skipOptional(context, "GO names no program");
    const program = join(cluster.directory, "client");
    await run(go, ["build", "-o", program, "."], { cwd: goClient });
    const args = [...files("anna"), cluster.grpcAddress(0), grpcMethod];
    const { stdout } = await run(program, args);
    expect(Number(stdout)).toBeGreaterThan(10);
  });
});
