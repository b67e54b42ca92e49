/**
 * Safeguards of real daemons: no output contains secrets, and a change that must be audited is
 * rejected if it cannot be recorded. The local socket needs no certificate. The commands about
 * tokens in docs/security.md run as they are printed.
 */
import { execFile, spawnSync } from "node:child_process";
import { existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterEach, expect, it } from "vitest";

import { hashOfSecret } from "../../src/common/security/access/tokens.js";
import { exitCode } from "../../src/common/base/errors.js";
import { CertificateAuthority, fileNames } from "../../src/common/security/tls/authority.js";
import type { ClusterStateEvent__Output } from "../../src/common/generated/quidditch/master/ClusterStateEvent.js";
import { runAdmin } from "../support/admin-program.js";
import { MasterClient } from "../support/master-client.js";
import { blockText } from "../support/page-commands.js";
import { ProcessCluster } from "../support/process-cluster.js";
import {
  adminProgram,
  eventually,
  masterProgram,
  type ManagedProcess,
} from "../support/processes.js";
import { scratchDirectory } from "../support/storage/scratch.js";
import { Certificates } from "../support/security/tls/certificates.js";
import { tryConnect } from "../support/security/tls/try-connect.js";

const tokenCommands = blockText("docs/security.md", "token create prometheus");

/** Time limit for a start on a busy machine. */
const startMsMax = 60_000;

let cluster: ProcessCluster | undefined;

afterEach(async () => {
  await cluster?.close();
  cluster = undefined;
});

/** A master with this configuration, once it is ready. */
async function serving(yaml: string): Promise<{
  readonly master: ManagedProcess;
  readonly made: ProcessCluster;
  /** Runs a command on its local socket. */
  readonly admin: (...args: string[]) => ReturnType<typeof runAdmin>;
  /** Runs a line of the documentation on the master's machine, and returns its output. */
  readonly typed: (line: string) => Promise<string>;
}> {
  const config = join(scratchDirectory(), "master.yml");
  writeFileSync(config, yaml);
  const made = await ProcessCluster.create(1);
  cluster = made;
  const master = made.master(0);
  master.start(["--config", config]);
  const endpoint = `unix:${join(made.config(0).dataDir, "admin.sock")}`;
  const admin = (...args: string[]): ReturnType<typeof runAdmin> =>
    runAdmin(...args, "--endpoint", endpoint);
  const isReady = (): true | undefined => master.log().includes('"event":"started"') || undefined;
  await eventually("it is ready", isReady, startMsMax);
  const env = { PATH: "/usr/bin:/bin", ADMIN: adminProgram, MASTER: endpoint };
  // By default the program uses the service's socket. This socket has another path.
  const shell = 'quidditch-admin() { "$ADMIN" "$@" --endpoint "$MASTER"; }';
  const typed = async (line: string): Promise<string> =>
    (await promisify(execFile)("bash", ["-euc", `${shell}\n${line}`], { env })).stdout;
  return { master, made, admin, typed };
}

/** The state with all that it has, and each change since the first, as bytes. */
async function toldOverGrpc(address: string): Promise<string> {
  const client = new MasterClient(address);
  try {
    const state = await client.state("CONSISTENCY_LINEARIZABLE");
    const watch = client.raw.WatchClusterState({ from_version: 1 });
    const payloads: Buffer[] = [];
    await new Promise<void>((resolve, reject) => {
      watch.on("error", reject);
      watch.on("data", ({ version, payload }: ClusterStateEvent__Output) => {
        payloads.push(payload);
        if (version >= state.version) resolve();
      });
    });
    watch.cancel();
    return `${JSON.stringify(state)}${Buffer.concat(payloads).toString("latin1")}`;
  } finally {
    client.close();
  }
}

it("a master reveals no key, token or password in its responses or logs", async () => {
  const certificates = new Certificates();
  const audit = join(scratchDirectory(), "audit.log");
  const key = readFileSync(certificates.path("m1", "key"), "utf8");
  const secrets = [key.split("\n")[1] ?? "", "qm_canary", "pass-canary"];
  const files = (["authority", "certificate", "key"] as const).map((file) =>
    certificates.path("m1", file),
  );
  const tls = `{mode: optional, ca_file: ${files[0] ?? ""}, cert_file: ${files[1] ?? ""}, key_file: ${files[2] ?? ""}}`;
  const yaml = `cluster_name: c\nlog_level: debug\ntls: ${tls}\naudit: {file: ${audit}}\n`;
  const { master, made, admin, typed } = await serving(yaml);
  const http = `http://127.0.0.1:${String(made.config(0).httpPort)}`;
  const said: string[] = [];
  const ask = async (path: string, token?: string): Promise<number> => {
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    const answer = await fetch(`${http}${path}`, { headers });
    said.push(await answer.text());
    return answer.status;
  };
  for (const path of ["/_cat/nodes", "/metrics", "/nothing"]) await ask(path, "qm_canary");

  const [create = "", ...others] = tokenCommands.trim().split("\n");
  const token = (await typed(create)).trim();
  expect(token).toMatch(/^qm_[\w-]{43}$/);
  secrets.push(token, hashOfSecret(token));
  expect([await ask("/metrics", token), await ask("/_cat/nodes", token)]).toEqual([200, 403]);
  const parts = [
    ...["overview", "map", "nodes", "indices", "moves", "unassigned"],
    ...["history", "timeline", "settings", "deleted", "latency"],
  ];
  const pages = ["/_cluster/state", "/_nodes", ...parts.map((part) => `/_dashboard/${part}`)];
  for (const path of pages) expect([path, await ask(path)]).toEqual([path, 200]);
  said.push(await toldOverGrpc(made.grpcAddress(0)));
  for (const line of others) said.push(await typed(line));
  expect(said.slice(-2)).toEqual([
    expect.stringMatching(/^prometheus +metrics +never /m),
    "revoked token prometheus\n",
  ]);
  expect(await ask("/metrics", token)).toBe(401);

  expect((await admin("settings", "set", "plugin.password=pass-canary")).code).toBe(0);
  said.push(readFileSync(`/proc/${String(master.pid)}/cmdline`, "utf8"));
  await eventually("both have a line", () => {
    const lines = existsSync(audit) ? readFileSync(audit, "utf8") : "";
    return /"via":"socket".*"allowed"/.test(lines) && lines.includes('"denied"') ? true : undefined;
  });
  said.push(readFileSync(audit, "utf8"));
  await master.stop();
  expect(master.log()).toContain('"level":"debug"');
  said.push(master.log());

  const wrong = join(scratchDirectory(), "wrong.yml");
  const pasted = `tls: {mode: required, key_file: ${JSON.stringify(key)}}`;
  writeFileSync(wrong, `kubernetes_server: https://me:pass-canary@api:1\n${pasted}\n`);
  const checked = spawnSync(masterProgram, ["config", "check", "--config", wrong]);
  expect(checked.status).toBe(exitCode.config);
  expect(String(checked.stderr)).toContain("tls.key_file: the content of a file is not a path");
  said.push(String(checked.stdout), String(checked.stderr));
  for (const text of said) {
    for (const secret of secrets) expect(text).not.toContain(secret);
  }
  certificates.remove();
});

it.each(["optional", "required"] as const)(
  "a master with expired certificates accepts commands on its local socket (TLS mode %s)",
  async (mode) => {
    const directory = join(scratchDirectory(), "tls");
    const dayMs = 86_400_000;
    // The authority's own certificate lasts ten years, and ended yesterday.
    const authority = CertificateAuthority.create(directory, "c", () => Date.now() - 3651 * dayMs);
    const request = { role: "master", name: "m1", hosts: ["127.0.0.1"], days: 1 } as const;
    const folder = authority.issue(request);
    const ca = join(folder, fileNames.authority);
    const cert = join(folder, fileNames.certificate);
    const key = join(folder, fileNames.key);
    const tls = `{mode: ${mode}, ca_file: ${ca}, cert_file: ${cert}, key_file: ${key}}`;
    const { made, admin } = await serving(`cluster_name: c\ntls: ${tls}\n`);
    const read = (path: string): string => readFileSync(path, "utf8");
    const shown = { ca: read(ca), cert: read(cert), key: read(key) };
    expect(await tryConnect(made.config(0).grpcPort, "http2", shown)).toBe("refused");
    expect(await admin("settings", "set", "a.b=c")).toMatchObject({ code: 0 });
  },
  120_000,
);

it("a master rejects changes while its required audit log is on a full disk", async () => {
  const path = join(scratchDirectory(), "audit.log");
  symlinkSync("/dev/full", path);
  const { admin } = await serving(`audit: {file: ${path}, required: true}\n`);
  const change = (): ReturnType<typeof runAdmin> => admin("settings", "set", "a.b=c");
  const refused = await change();
  expect(refused.code).toBe(exitCode.temporary);
  expect(refused.stderr).toMatch(/audit log .* cannot be written .*ENOSPC/);
  expect((await admin("status")).stdout).toMatch(/m1: the audit log .* cannot be written/);
  rmSync(path);
  await eventually("it can be written", async () =>
    (await change()).code === 0 ? true : undefined,
  );
});
