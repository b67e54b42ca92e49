/**
 * Starts and stops the child processes of the demo (masters, data nodes, Kubernetes API server),
 * and creates their certificates. Each child has a separate process group, so that Ctrl-C only
 * reaches the demo. If the demo is killed, a watchdog shell ends the children.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { childStopBudgetMs, type DemoPlan, logTailLines } from "./plan.js";
import { exitCode, FatalError } from "../../common/base/errors.js";
import type { Clock } from "../../common/base/clock.js";
import { CertificateAuthority, fileNames } from "../../common/security/tls/authority.js";
import { openDialer } from "../../common/security/tls/dialer.js";
import type { OutgoingSecurity } from "../../common/net/protocol/security.js";

export interface ChildPlan {
  readonly id: string;
  readonly program: string;
  readonly args: readonly string[];
  readonly logFile: string;
}

interface Child {
  readonly plan: ChildPlan;
  process: ChildProcess;
  running: boolean;
}

export class Children {
  readonly #children = new Map<string, Child>();
  readonly #onUnexpectedExit: (id: string, how: string) => void;
  #watchdog: ChildProcess | undefined;
  #stopping = false;

  constructor(onUnexpectedExit: (id: string, how: string) => void) {
    this.#onUnexpectedExit = onUnexpectedExit;
    process.once("exit", () => {
      for (const child of this.#running()) child.process.kill("SIGKILL");
    });
  }

  start(plan: ChildPlan): void {
    if (this.#stopping) return;
    const log = openSync(plan.logFile, "a");
    const process = spawn(plan.program, plan.args, {
      stdio: ["ignore", log, log],
      detached: true,
    });
    closeSync(log);
    const child: Child = { plan, process, running: true };
    this.#children.set(plan.id, child);
    const ended = (how: string): void => {
      if (!child.running) return;
      child.running = false;
      if (!this.#stopping) this.#onUnexpectedExit(plan.id, how);
    };
    process.once("error", (error) => {
      ended(error.message);
    });
    process.once("exit", (code, signal) => {
      ended(signal === null ? `code ${code ?? "?"}` : signal);
    });
    this.#replaceWatchdog();
  }

  pidOf(id: string): number | undefined {
    return this.#children.get(id)?.process.pid;
  }

  isRunning(id: string): boolean {
    return this.#children.get(id)?.running ?? false;
  }

  logTail(id: string): readonly string[] {
    const child = this.#children.get(id);
    if (child === undefined) return [];
    return readFileSync(child.plan.logFile, "utf8").trimEnd().split("\n").slice(-logTailLines);
  }

  /** Stops the children one list of IDs at a time, with SIGTERM and, after a timeout, SIGKILL. */
  async stop(groups: readonly (readonly string[])[]): Promise<void> {
    this.#stopping = true;
    for (const group of groups) {
      await stopAll(this.#running().filter((child) => group.includes(child.plan.id)));
    }
    killWatchdog(this.#watchdog);
    this.#watchdog = undefined;
  }

  #running(): Child[] {
    return [...this.#children.values()].filter((child) => child.running);
  }

  /**
   * Replaces the watchdog with one that knows the current process IDs. The watchdog sends SIGTERM
   * to these processes when its stdin closes, which happens when the demo dies.
   */
  #replaceWatchdog(): void {
    const previous = this.#watchdog;
    const pids = this.#running().flatMap(({ process }) => process.pid ?? []);
    const script = 'cat >/dev/null; for pid in "$@"; do kill -TERM "$pid"; done';
    this.#watchdog = spawn("/bin/sh", ["-c", script, "quidditch-demo", ...pids.map(String)], {
      stdio: ["pipe", "ignore", "ignore"],
      detached: true,
    });
    // Errors are ignored: the watchdog only matters if the demo is killed.
    this.#watchdog.once("error", () => undefined);
    this.#watchdog.stdin?.once("error", () => undefined);
    this.#watchdog.unref();
    killWatchdog(previous);
  }
}

/** Kills a watchdog, but not the processes that it watches. */
function killWatchdog(watchdog: ChildProcess | undefined): void {
  const pid = watchdog?.pid;
  if (pid !== undefined) {
    try {
      process.kill(-pid, "SIGKILL");
    } catch {
      // It has already ended.
    }
  }
}

async function stopAll(children: readonly Child[]): Promise<void> {
  const ends = children.map((child) => once(child.process, "exit"));
  for (const child of children) child.process.kill("SIGTERM");
  const killTimer = setTimeout(() => {
    for (const child of children) child.process.kill("SIGKILL");
  }, childStopBudgetMs);
  await Promise.all(ends);
  clearTimeout(killTimer);
}

const apiServerScript = fileURLToPath(
  new URL("../../../test/support/kubernetes/apiserver.sh", import.meta.url),
);

/**
 * A real Kubernetes API server with etcd. It runs no pods: it only stores the state of masters in
 * Kubernetes mode.
 */
export class ApiServer {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  get configFile(): string {
    return join(this.#directory, "master.yml");
  }

  get kubeconfig(): string {
    return join(this.#directory, "kubeconfig");
  }

  /**
   * @throws FatalError with exit status 78 if the server cannot start, as when a program is
   * missing.
   */
  async start(): Promise<void> {
    await this.#run("find");
    await this.#run("start");
    await this.#run("install");
    const port = await readFile(join(this.#directory, "port"), "utf8");
    const lines = [
      "control_plane_mode: kubernetes",
      `kubernetes_server: https://127.0.0.1:${port.trim()}`,
      `kubernetes_ca_file: ${JSON.stringify(join(this.#directory, "certs/apiserver.crt"))}`,
      `kubernetes_token_file: ${JSON.stringify(join(this.#directory, "admin.token"))}`,
    ];
    await writeFile(this.configFile, `${lines.join("\n")}\n`);
  }

  async stop(): Promise<void> {
    await this.#run("stop");
  }

  /**
   * Runs a command of apiserver.sh in a separate process group, so that Ctrl-C cannot interrupt it
   * while a server is half started.
   */
  async #run(verb: string): Promise<void> {
    // The script stops etcd and the API server when this process, whose ID is in OWNER, ends.
    const args = [`OWNER=${String(process.pid)}`, apiServerScript, verb, this.#directory];
    const child = spawn("env", args, { stdio: ["ignore", "ignore", "pipe"], detached: true });
    const stderrChunks: Buffer[] = [];
    child.stderr.on("data", (part: Buffer) => stderrChunks.push(part));
    const [code] = (await once(child, "close")) as [number | null];
    if (code === 0) return;
    const text =
      `there is no Kubernetes API server for this demo:\n${Buffer.concat(stderrChunks).toString().trim()}\n` +
      "to run the demo without an API server, omit --mode kubernetes";
    throw new FatalError(exitCode.config, text, { directory: this.#directory });
  }
}

export const demoClusterName = "quidditch-demo";

export interface HolderFiles {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export interface DemoTls {
  /** Command-line flags that enable TLS, for each child by its ID. */
  readonly flags: ReadonlyMap<string, readonly string[]>;
  /** Client certificate for the commands that the user runs against the demo. */
  readonly guest: HolderFiles;
  /** TLS settings for the calls that the demo itself makes to the masters. */
  readonly security: OutgoingSecurity;
}

const guestName = "guest";
const validDays = 30;

/** Creates new certificates at each start. */
export async function openDemoTls(
  { masters, nodes }: DemoPlan,
  directory: string,
  { host, clock }: { readonly host: string; readonly clock: Clock },
): Promise<DemoTls> {
  const folder = join(directory, "tls");
  const nowMs = (): number => clock.wallMs();
  const authority = existsSync(folder)
    ? CertificateAuthority.open(folder, nowMs)
    : CertificateAuthority.create(folder, demoClusterName, nowMs);
  const issue = (role: "master" | "node" | "client", name: string): HolderFiles => {
    const issued = authority.issue({ role, name, hosts: [host], days: validDays });
    const path = (file: keyof typeof fileNames): string => join(issued, fileNames[file]);
    return { ca: path("authority"), cert: path("certificate"), key: path("key") };
  };
  const flags = new Map<string, readonly string[]>();
  for (const { id } of masters) {
    const { ca, cert, key } = issue("master", id);
    const file = join(folder, id, "master.json");
    const tls = { mode: "required", ca_file: ca, cert_file: cert, key_file: key };
    writeFileSync(file, JSON.stringify({ tls }, null, 2));
    flags.set(id, ["--config", file]);
  }
  for (const { id } of nodes) flags.set(id, flagsOf(issue("node", id)));
  const guest = issue("client", guestName);
  return { flags, guest, security: await openDialer(guest, clock) };
}

export function flagsOf({ ca, cert, key }: HolderFiles): string[] {
  return ["--ca", ca, "--cert", cert, "--key", key];
}
