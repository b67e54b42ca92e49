/**
 * Go nodes do not support TLS, and each knows one master. They stay while the masters are switched
 * to TLS, get new certificates and are switched back, with `tls.grpc.mode: optional`. The reference
 * node's Go mode stands for them; GO_NODES names the folder of the real ones, `go-data` and
 * `go-coordination`, and then documents are written through two of these meanwhile.
 *
 * CI checks the same behaviour faster: e2e/tls, integration/security/permission-table,
 * unit/node/devnode/plain-text-rule, integration/contract/certified-callers.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

import { afterEach, expect, it } from "vitest";

import { CertificateAuthority, fileNames } from "../../src/common/security/tls/authority.js";
import { MasterClient } from "../support/master-client.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually, freePorts, ManagedProcess } from "../support/processes.js";
import { SteadyLoad } from "../support/steady-load.js";

const { GO_NODES: goNodes } = globalThis.process.env;
/** Time limit for a start on a busy machine. */
const patienceMs = 60_000;
const clusterName = "quidditch-cluster";

const ends: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

/** The TLS phase. In "optional", members and HTTP use TLS, and the API also accepts plain text. */
type Phase = "off" | "optional" | "required";

class Switched {
  readonly cluster: ProcessCluster;
  readonly #authority: CertificateAuthority;
  /** Before its first start a master has no log. */
  readonly #startedMasters = new Set<number>();
  restartsCount = 0;

  constructor(cluster: ProcessCluster) {
    this.cluster = cluster;
    const now = (): number => Date.now();
    this.#authority = CertificateAuthority.create(join(cluster.directory, "ca"), clusterName, now);
  }

  /** Creates or renews each master's certificate. */
  certify(): void {
    for (const { name } of this.cluster.masters) {
      this.#authority.issue({ role: "master", name, hosts: ["127.0.0.1"], days: 2 });
    }
  }

  async begin(at: number, phase: Phase): Promise<void> {
    const master = this.cluster.master(at);
    const folder = join(this.cluster.directory, "ca", master.name);
    const files = {
      ca_file: join(folder, fileNames.authority),
      cert_file: join(folder, fileNames.certificate),
      key_file: join(folder, fileNames.key),
    };
    const grpc = { mode: phase === "off" ? "off" : "optional" };
    const config = join(this.cluster.directory, `${master.name}.json`);
    writeFileSync(config, JSON.stringify({ tls: { mode: phase, ...files, grpc } }));
    const countOf = (): number => master.log().split('"event":"started"').length;
    const before = this.#startedMasters.has(at) ? countOf() : 1;
    this.#startedMasters.add(at);
    master.start(["--config", config]);
    await eventually(`${master.name} is ready`, () => countOf() > before || undefined, patienceMs);
  }

  /**
   * Restarts the masters one at a time, like an operator. Before the next restart, it waits until
   * the clients that know only this master work again.
   */
  async restartAll(phase: Phase, documents: CoordinatedWriter | undefined): Promise<void> {
    for (const at of this.cluster.masters.keys()) {
      await this.cluster.master(at).stop();
      await this.begin(at, phase);
      this.restartsCount += 1;
      await documents?.servedByEach();
    }
  }

  /** All processes reload the new files while they run. */
  async rotate(): Promise<void> {
    this.certify();
    for (const master of this.cluster.masters) {
      const isRead = (): true | undefined => master.log().includes("tls-files-read") || undefined;
      master.signal("SIGHUP");
      await eventually(`${master.name} has read its files`, isRead, patienceMs);
    }
  }
}

/** A Go program with its configuration. */
function startGo(cluster: ProcessCluster, program: string, name: string, config: object): void {
  const folder = join(cluster.directory, name);
  mkdirSync(folder);
  const file = join(folder, "config.yaml");
  const all = { node_id: name, bind_addr: "127.0.0.1", data_dir: folder, ...config };
  writeFileSync(file, JSON.stringify(all));
  const command = { program: join(goNodes ?? "", program), args: ["--config", file] };
  const node = new ManagedProcess(name, command, join(cluster.directory, `${name}.log`));
  ends.push(async () => {
    await node.kill();
    node.close();
  });
  node.start();
}

/** Writes documents through coordination nodes. If one fails, tries the other. */
class CoordinatedWriter {
  readonly written: string[] = [];
  readonly failures: string[] = [];
  readonly #ports: readonly number[];
  readonly #over: Promise<void>;
  #isOver = false;

  constructor(ports: readonly number[]) {
    this.#ports = ports;
    this.#over = this.#write();
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#over;
  }

  /** Number of written documents that are found. */
  async foundCount(): Promise<number> {
    const found = this.written.map((id) => this.#ask("GET", id));
    return (await Promise.all(found)).filter((isFound) => isFound).length;
  }

  /** Resolves when each coordination node finds a document: it has its master again. */
  async servedByEach(): Promise<void> {
    const id = this.written[0] ?? "";
    for (const port of this.#ports) {
      const isServing = async (): Promise<true | undefined> =>
        (await askFor("GET", port, id)) || undefined;
      await eventually(`port ${String(port)} serves documents`, isServing, patienceMs);
    }
  }

  async #write(): Promise<void> {
    for (let n = 0; !this.#isOver; n += 1) {
      const id = `d${String(n)}`;
      if (await this.#ask("PUT", id)) this.written.push(id);
      else this.failures.push(id);
      await pause(20);
    }
  }

  async #ask(method: "GET" | "PUT", id: string): Promise<boolean> {
    for (const port of [...this.#ports, ...this.#ports]) {
      if (await askFor(method, port, id)) return true;
    }
    return false;
  }
}

async function askFor(method: "GET" | "PUT", port: number, id: string): Promise<boolean> {
  const headers = { "content-type": "application/json" };
  const body = method === "PUT" ? { body: JSON.stringify({ title: id }), headers } : {};
  const url = `http://127.0.0.1:${String(port)}/logs/_doc/${id}`;
  const answer = await fetch(url, { method, ...body }).catch(() => undefined);
  await answer?.arrayBuffer();
  return answer?.ok === true;
}

async function termOf(cluster: ProcessCluster): Promise<number> {
  const url = `http://127.0.0.1:${String(cluster.config(0).httpPort)}/metrics`;
  const text = await (await fetch(url)).text();
  return Number(/^quidditch_master_raft_term (\d+)/m.exec(text)?.[1]);
}

/** The copy of the one shard: its node, its life there, and whether it serves. */
async function copyOf(client: MasterClient): Promise<string | undefined> {
  const { routing_table: table } = await client.state();
  const allocation = table?.indices["logs"]?.shards["0"]?.allocation;
  return allocation?.state === "SHARD_STATE_STARTED" ? JSON.stringify(allocation) : undefined;
}

it(
  "legacy Go nodes without TLS keep serving while masters enable TLS, rotate certificates, and disable TLS",
  { timeout: 900_000 },
  async () => {
    const cluster = await ProcessCluster.create(3);
    ends.push(() => cluster.close());
    const switched = new Switched(cluster);
    switched.certify();
    await Promise.all(cluster.masters.map((_, at) => switched.begin(at, "off")));
    const [dataPort = 0, ...ports] = await freePorts(8);
    const client = new MasterClient(cluster.grpcAddress(0));
    ends.push(() => {
      client.close();
    });
    if (goNodes === undefined) cluster.addDevnode("data-1", dataPort, ["--mode", "go"]);
    else {
      const more = { metrics_port: ports[0], master_addr: cluster.grpcAddress(0) };
      startGo(cluster, "go-data", "data-1", { grpc_port: dataPort, ...more });
    }
    const hasNode = async (): Promise<true | undefined> =>
      (await client.state()).nodes.length > 0 || undefined;
    await eventually("the data node is there", hasNode, patienceMs);
    await client.createIndex("logs");
    const copy = await eventually("its shard serves", () => copyOf(client), patienceMs);
    let documents: CoordinatedWriter | undefined;
    if (goNodes !== undefined) {
      for (const [at, name] of ["coord-1", "coord-2"].entries()) {
        const [rest, grpc, metrics] = ports.slice(1 + 3 * at);
        startGo(cluster, "go-coordination", name, {
          rest_port: rest,
          grpc_port: grpc,
          metrics_port: metrics,
          python_enabled: false,
          master_addr: cluster.grpcAddress(at + 1),
        });
      }
      const restPorts = [ports[1] ?? 0, ports[4] ?? 0];
      for (const port of restPorts) {
        const isUp = async (): Promise<true | undefined> =>
          (await fetch(`http://127.0.0.1:${String(port)}/`)).ok || undefined;
        await eventually("a coordination node answers", isUp, patienceMs);
      }
      documents = new CoordinatedWriter(restPorts);
    }
    const load = new SteadyLoad(
      cluster.configs.map((_, at) => new MasterClient(cluster.grpcAddress(at))),
    );
    const termBefore = await termOf(cluster);

    await switched.restartAll("optional", documents);
    // With the real nodes, all phases run. test/e2e/tls.slow.test.ts also covers this one.
    if (goNodes !== undefined) await switched.restartAll("required", documents);
    await switched.rotate();
    if (goNodes !== undefined) await switched.restartAll("optional", documents);
    await switched.restartAll("off", documents);

    await load.stop();
    await documents?.stop();
    expect(load.failures).toEqual([]);
    expect(load.succeededCount).toBeGreaterThan(100);
    // Leadership was handed over by leaders that were restarted, and never lost.
    const lead = (await termOf(cluster)) - termBefore;
    expect(lead).toBeLessThanOrEqual(switched.restartsCount);
    expect(await eventually("its shard serves", () => copyOf(client), patienceMs)).toBe(copy);
    if (documents === undefined) return;
    expect(documents.failures).toEqual([]);
    expect(documents.written.length).toBeGreaterThan(50);
    expect(await documents.foundCount()).toBe(documents.written.length);
  },
);
