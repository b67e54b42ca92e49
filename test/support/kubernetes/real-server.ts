/**
 * Runs a real Kubernetes API server and its etcd through apiserver.sh, and injects faults. Tests
 * that need it run only if QUIDDITCH_API_SERVER names the server's executable, as in .ci/run.
 */
import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { parse } from "yaml";
import { KubeClient } from "../../../src/master/kubernetes/client/client.js";
import type { KubeAccess } from "../../../src/master/kubernetes/client/credentials.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { systemPath } from "../processes.js";
import { crdTexts } from "./resources.js";

const scriptPath = fileURLToPath(new URL("apiserver.sh", import.meta.url));
const execFileAsync = promisify(execFile);
const { QUIDDITCH_API_SERVER: serverExecutable = "" } = globalThis.process.env;

export const apiServerSkipReason: string | undefined =
  serverExecutable === "" ? "skipped: no API server (QUIDDITCH_API_SERVER names none)" : undefined;

export type ServerProcess = "etcd" | "api";

interface EtcdResponse {
  readonly header: { readonly revision: string };
  readonly alarms?: readonly object[];
}

const definitionsPath = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const timeoutMs = 10_000;
const pollMs = 50;
/** An arbitrary key, in base64 as the JSON API of etcd requires. */
const anyEtcdKey = Buffer.from("none").toString("base64");

export class RealServer {
  readonly #folder = mkdtempSync(join(tmpdir(), "quidditch-apiserver-"));

  static async start(): Promise<RealServer> {
    const server = new RealServer();
    await server.#runScript("start");
    await server.#installDefinitions();
    return server;
  }

  /** Address of the API server, and the credentials of an administrator. */
  get access(): KubeAccess {
    const file = (name: string): string => join(this.#folder, name);
    const port = readFileSync(file("port"), "utf8").trim();
    return {
      server: `https://127.0.0.1:${port}`,
      caFile: file("certs/apiserver.crt"),
      tokenFile: file("admin.token"),
    };
  }

  get kubeconfig(): string {
    return join(this.#folder, "kubeconfig");
  }

  /** Installs the CustomResourceDefinitions (409: exists already). Waits until they are served. */
  async #installDefinitions(): Promise<void> {
    const api = new KubeClient(this.access, systemClock);
    try {
      for (const text of crdTexts()) {
        const body = parse(text) as { readonly metadata: { readonly name: string } };
        const { status, body: response } = await api.call("POST", definitionsPath, {
          body,
          timeoutMs,
        });
        if (status !== 201 && status !== 409) throw new Error(response.message);
        await this.#waitUntilServed(api, body.metadata.name);
      }
    } finally {
      api.close();
    }
  }

  async #waitUntilServed(api: KubeClient, crdName: string): Promise<void> {
    const [plural = "", ...groupParts] = crdName.split("."); // A CRD is named PLURAL.GROUP.
    const path = `/apis/${groupParts.join(".")}/v1/namespaces/default/${plural}?limit=1`;
    for (let tries = 0; tries < 200; tries += 1) {
      const { status } = await api.call("GET", path, { timeoutMs });
      if (status === 200) return;
      await sleep(pollMs);
    }
    throw new Error(`timed out waiting for the API server to serve ${crdName}`);
  }

  async kill(target: ServerProcess): Promise<void> {
    await this.#runScript("kill", target);
  }

  /** Starts a process again after {@link kill}, on its old port. Resolves when it responds. */
  async restart(target: ServerProcess, flags: readonly string[] = []): Promise<void> {
    await this.#runScript("start", target, flags);
  }

  pause(target: ServerProcess): void {
    process.kill(this.pid(target), "SIGSTOP");
  }

  resume(target: ServerProcess): void {
    process.kill(this.pid(target), "SIGCONT");
  }

  /** Compacts etcd up to its current revision. */
  async compact(): Promise<void> {
    // Reads an arbitrary key, because every response has the current revision.
    const { header } = await this.#callEtcd("kv/range", { key: anyEtcdKey });
    await this.#callEtcd("kv/compaction", { revision: header.revision, physical: true });
  }

  /** Deletes a CustomResourceDefinition with all its objects, and waits until it is gone. */
  async removeDefinition(name: string): Promise<void> {
    const api = new KubeClient(this.access, systemClock);
    try {
      const path = `${definitionsPath}/${name}`;
      await api.call("DELETE", path, { timeoutMs });
      while ((await api.call("GET", path, { timeoutMs })).status !== 404) {
        await sleep(pollMs);
      }
    } finally {
      api.close();
    }
  }

  /** Makes etcd exceed its quota, so that it rejects writes. */
  async exceedQuota(): Promise<void> {
    await this.kill("etcd");
    await this.restart("etcd", ["--quota-backend-bytes=1"]);
    // This write is expected to fail. It raises etcd's NOSPACE alarm.
    const entry = { key: anyEtcdKey, value: "" };
    await this.#callEtcd("kv/put", entry).catch(() => undefined);
  }

  /** Reverts {@link exceedQuota}, and clears etcd's alarms. */
  async restoreQuota(): Promise<void> {
    await this.kill("etcd");
    await this.restart("etcd");
    const { alarms = [] } = await this.#callEtcd("maintenance/alarm", { action: "GET" });
    for (const alarm of alarms) {
      await this.#callEtcd("maintenance/alarm", { action: "DEACTIVATE", ...alarm });
    }
  }

  /** Copies etcd's files. etcd must be stopped. */
  saveEtcd(): void {
    this.#copyFolder("etcd", "etcd.backup");
  }

  /** Restores etcd's files from the copy. etcd must be stopped. */
  restoreEtcd(): void {
    this.#copyFolder("etcd.backup", "etcd");
  }

  /** Ends both processes and removes their files. */
  async close(): Promise<void> {
    await this.#runScript("kill");
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #copyFolder(from: string, to: string): void {
    rmSync(join(this.#folder, to), { recursive: true, force: true });
    cpSync(join(this.#folder, from), join(this.#folder, to), { recursive: true });
  }

  pid(target: ServerProcess): number {
    return Number(readFileSync(join(this.#folder, `${target}.pid`), "utf8"));
  }

  async #callEtcd(endpoint: string, request: object): Promise<EtcdResponse> {
    const port = readFileSync(join(this.#folder, "etcd.port"), "utf8").trim();
    const url = `http://127.0.0.1:${port}/v3/${endpoint}`;
    const response = await fetch(url, { method: "POST", body: JSON.stringify(request) });
    if (!response.ok) throw new Error(await response.text());
    return (await response.json()) as EtcdResponse;
  }

  /** Runs apiserver.sh. Without `target`, the verb applies to both processes. */
  async #runScript(
    verb: string,
    target?: ServerProcess,
    flags: readonly string[] = [],
  ): Promise<void> {
    const flagsVariable = target === "etcd" ? "ETCD_FLAGS" : "API_FLAGS";
    const args = [verb, this.#folder, ...(target === undefined ? [] : [target])];
    await execFileAsync(scriptPath, args, {
      env: {
        PATH: systemPath,
        QUIDDITCH_API_SERVER: serverExecutable,
        // When this test process exits, apiserver.sh kills etcd and the API server.
        OWNER: String(process.pid),
        HOME: this.#folder,
        [flagsVariable]: flags.join(" "),
      },
    });
  }
}
