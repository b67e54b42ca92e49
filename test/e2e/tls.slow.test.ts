/**
 * A cluster that is switched from plain text to TLS with the commands of docs/security.md, and back,
 * while clients read and write. The commands run as they are printed; `ssh` and `scp` lead to folders.
 */
import { spawn } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { ServiceError } from "@grpc/grpc-js";
import { afterEach, expect, it } from "vitest";

import { exitCode } from "../../src/common/base/errors.js";
import { systemClock } from "../../src/common/host/system-clock.js";
import { Dialer } from "../../src/common/security/tls/dialer.js";
import { parseTlsFiles, readTexts } from "../../src/common/security/tls/tls-files.js";
import { wire } from "../../src/common/net/protocol/load.js";
import { runAdmin } from "../support/admin-program.js";
import { MasterClient } from "../support/master-client.js";
import { blockText, runBlock } from "../support/page-commands.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { adminProgram, eventually, freePorts, masterProgram } from "../support/processes.js";
import { SteadyLoad } from "../support/steady-load.js";

/** With the names of the masters in {@link ProcessCluster}. */
const commands = [
  blockText("docs/security.md", "quidditch-admin tls init"),
  blockText("docs/security.md", "mode: required"),
]
  .join("")
  .replaceAll(/\bmaster-(\d)/g, "m$1");
const certificatesEnd = commands.indexOf("cat > tls.yml");

/** Time limit for a start on a busy machine. */
const patienceMs = 60_000;

/** A machine is the folder $ROOT/NAME; the test restarts its master when it reads the name. */
const shell = `
set -eu -o pipefail
place() { sed "s#/etc/quidditch#$ROOT/$1#g"; }
ssh() {
  local m=\${1#root@}; shift
  place "$m" | MACHINE=$m bash -eu -c "$(printf '%s' "$*" | place "$m")"
}
scp() {
  local to=\${!#}; local m=\${to%%:*}; m=\${m#root@}
  cp "\${@:1:$#-1}" "$(printf '%s' "\${to#*:}" | place "$m")"
}
chown() { :; }
systemctl() { echo "$MACHINE" >&3; read -r _ <&4; }
export -f chown systemctl
quidditch-admin() { "$ADMIN" "$@"; }
`;

let cluster: ProcessCluster | undefined;
let load: SteadyLoad | undefined;

afterEach(async () => {
  await load?.stop();
  await cluster?.close();
  load = cluster = undefined;
});

function machine(made: ProcessCluster, name: string): string {
  return join(made.directory, "machines", name);
}

function configFile(made: ProcessCluster, name: string): string {
  return join(machine(made, name), "master.yml");
}

type Master = ProcessCluster["masters"][number];

function startsOf(master: Master): number {
  return master.log().split('"event":"started"').length - 1;
}

/** Like systemd, waits until the master reports that it is ready. */
async function begin(made: ProcessCluster, master: Master, startsCount = 0): Promise<void> {
  master.start(["--config", configFile(made, master.name)]);
  const isReady = (): true | undefined => (startsOf(master) > startsCount ? true : undefined);
  await eventually("it is ready", isReady, patienceMs);
}

async function restart(made: ProcessCluster, name: string): Promise<void> {
  const master = made.masters.find((one) => one.name === name);
  if (master === undefined) throw new Error(`there is no machine ${name}`);
  const startsCount = startsOf(master);
  await master.stop();
  await begin(made, master, startsCount);
}

async function runShell(script: string, made: ProcessCluster): Promise<void> {
  const child = spawn("bash", ["-c", `${shell}${script}`], {
    cwd: made.directory,
    env: { PATH: "/usr/bin:/bin", ROOT: join(made.directory, "machines"), ADMIN: adminProgram },
    stdio: ["ignore", "ignore", "pipe", "pipe", "pipe"],
  });
  let errors = "";
  child.stderr?.on("data", (chunk: Buffer) => (errors += chunk.toString()));
  child.stdio[3]?.on("data", (name: Buffer) => {
    restart(made, name.toString().trim()).then(
      () => {
        (child.stdio[4] as NodeJS.WritableStream).write("\n");
      },
      (error: unknown) => {
        errors += String(error);
        child.kill();
      },
    );
  });
  const code = await new Promise((resolve) => child.on("close", resolve));
  expect({ code, errors }).toEqual({ code: 0, errors: "" });
}

/** Only the leader does this: members that are not switched yet pass it on in plain text. */
function retryFailed({ raw }: MasterClient): Promise<unknown> {
  const { path, requestSerialize, responseDeserialize } = wire.AllocationAdmin.service.RetryFailed;
  return new Promise((resolve, reject) => {
    const options = { deadline: Date.now() + 3_000 };
    const done = (error: ServiceError | null, answer?: unknown): void => {
      if (error === null) resolve(answer);
      else reject(error);
    };
    raw.makeUnaryRequest(path, requestSerialize, responseDeserialize, {}, options, done);
  });
}

/** A client that switches with the cluster: TLS where a master speaks it. */
async function switchingClient(folder: string): Promise<Dialer> {
  const paths = filesIn(folder);
  const tlsFiles = parseTlsFiles(paths, await readTexts(paths));
  const expected = { cluster: "quidditch-cluster", roles: ["master"] } as const;
  const options = { expected, trustsHostNames: false, onPlain: () => undefined };
  return new Dialer({ ...options, clock: systemClock }, () => tlsFiles);
}

function filesIn(folder: string): {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
} {
  return {
    ca: join(folder, "ca.crt"),
    cert: join(folder, "tls.crt"),
    key: join(folder, "tls.key"),
  };
}

function flagsFor(folder: string): string[] {
  return Object.entries(filesIn(folder)).flatMap(([flag, file]) => [`--${flag}`, file]);
}

it(
  "no API call fails while a running cluster enables and then disables TLS",
  { timeout: 600_000 },
  async () => {
    const made = await ProcessCluster.create(3);
    cluster = made;
    for (const { name } of made.masters) {
      mkdirSync(machine(made, name), { recursive: true });
      writeFileSync(configFile(made, name), "cluster_name: quidditch-cluster\n");
    }
    await Promise.all(made.masters.map((master) => begin(made, master)));
    await eventually("the cluster has formed", async () => {
      const { code } = await runAdmin("member", "list", "--endpoint", made.grpcAddress(0));
      return code === exitCode.clean ? true : undefined;
    });
    await runShell(commands.slice(0, certificatesEnd), made);
    const folder = join(made.directory, "quidditch-tls");
    const security = await switchingClient(join(folder, "admin"));
    const clients = made.configs.map((_, at) => new MasterClient(made.grpcAddress(at), security));
    load = new SteadyLoad(clients, [retryFailed]);

    await runShell(commands.slice(certificatesEnd), made);
    const endpoint = ["--endpoint", made.grpcAddress(0)];
    const admin = flagsFor(join(folder, "admin"));
    expect(await runAdmin("member", "list", ...endpoint, ...admin)).toMatchObject({ code: 0 });
    expect(await runAdmin("member", "list", ...endpoint)).toMatchObject({
      code: exitCode.temporary,
      stderr: expect.stringContaining("--ca, --cert and --key") as string,
    });
    const { stdout: status } = await runBlock("docs/security.md", "QUIDDITCH_ADMIN_CA", {
      directory: made.directory,
      replaced: { "master-1:9301,master-2:9301,master-3:9301": made.grpcAddress(0) },
      // Without data nodes the indices of the load are red, which is the code 10.
      before: 'quidditch-admin() { command quidditch-admin "$@" || test $? = 10; }',
    });
    expect(status).toContain("masters  3 of 3 answering");
    const health = spawn(masterProgram, [
      ...["health", "--config", configFile(made, "m1")],
      ...["--http-addr", `127.0.0.1:${String(made.config(0).httpPort)}`],
    ]);
    expect(await new Promise((resolve) => health.on("close", resolve))).toBe(0);
    const issued = await runAdmin("tls", "issue", "node", "n1", "--dir", folder);
    expect(issued).toMatchObject({ code: 0 });
    const [port = 0] = await freePorts(1);
    const node = made.addNode("n1", port, flagsFor(join(folder, "n1")));
    await eventually(
      "a data node registers",
      () => node.log().includes('"registered"') || undefined,
    );

    for (const [from, to] of [
      ["required", "optional"],
      ["optional", "off"],
    ] as const) {
      for (const { name } of made.masters) {
        const file = configFile(made, name);
        writeFileSync(file, readFileSync(file, "utf8").replace(`mode: ${from}`, `mode: ${to}`));
        await restart(made, name);
      }
    }
    expect(await runAdmin("member", "list", ...endpoint)).toMatchObject({ code: 0 });
    await load.stop();
    expect(load.failures).toEqual([]);
    expect(load.succeededCount).toBeGreaterThan(100);
  },
);
