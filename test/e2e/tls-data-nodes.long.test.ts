/**
 * Data nodes switch to TLS and back, one at a time, as docs/security.md describes. Meanwhile,
 * clients write documents, and create and delete indices.
 *
 * CI checks the same behaviour faster: e2e/tls, integration/security/permission-table,
 * unit/node/devnode/plain-text-rule, integration/contract/certified-callers.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

import { afterEach, expect, it } from "vitest";

import { systemClock } from "../../src/common/host/system-clock.js";
import { CertificateAuthority, fileNames } from "../../src/common/security/tls/authority.js";
import { Dialer } from "../../src/common/security/tls/dialer.js";
import { parseTlsFiles, readTexts } from "../../src/common/security/tls/tls-files.js";
import type { ClusterStateResponse__Output } from "../../src/common/generated/quidditch/master/ClusterStateResponse.js";
import type { ShardRouting__Output } from "../../src/common/generated/quidditch/master/ShardRouting.js";
import type { OutgoingSecurity } from "../../src/common/net/protocol/security.js";
import { DocumentClient } from "../support/document-client.js";
import { MasterClient } from "../support/master-client.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually, freePorts, type ManagedProcess } from "../support/processes.js";
import { SteadyLoad } from "../support/steady-load.js";

const clusterName = "quidditch-cluster";
const indexName = "books";
const shardsCount = 2;
/** Sufficient on a machine with much other load. */
const patienceMs = 60_000;

const ends: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

type Mode = "optional" | "required";

class Cluster {
  readonly processes: ProcessCluster;
  /** Ports of data nodes, by node ID. */
  readonly ports = new Map<string, number>();
  readonly #nodes: ManagedProcess[] = [];
  readonly #folder: string;

  private constructor(processes: ProcessCluster) {
    this.processes = processes;
    this.#folder = join(processes.directory, "ca");
  }

  static async start(): Promise<Cluster> {
    const processes = await ProcessCluster.create(3);
    ends.push(() => processes.close());
    const cluster = new Cluster(processes);
    const authority = CertificateAuthority.create(cluster.#folder, clusterName, () => Date.now());
    const hosts = ["127.0.0.1"];
    for (const { name } of processes.masters) {
      authority.issue({ role: "master", name, hosts, days: 2 });
    }
    const nodeIds = ["n1", "n2"];
    for (const name of nodeIds) authority.issue({ role: "node", name, hosts, days: 2 });
    authority.issue({ role: "client", name: "writer", hosts: [], days: 2 });
    for (const master of processes.masters) cluster.startMaster(master, "optional");
    const ports = await freePorts(nodeIds.length);
    for (const [at, nodeId] of nodeIds.entries()) {
      cluster.ports.set(nodeId, ports[at] ?? 0);
      cluster.#nodes.push(processes.addDevnode(nodeId, ports[at] ?? 0));
    }
    return cluster;
  }

  startMaster(master: ManagedProcess, mode: Mode): void {
    const { ca: ca_file, cert: cert_file, key: key_file } = this.#filesOf(master.name);
    const config = join(this.processes.directory, `${master.name}.json`);
    writeFileSync(config, JSON.stringify({ tls: { mode, ca_file, cert_file, key_file } }));
    master.start(["--config", config]);
  }

  async switchMasters(mode: Mode): Promise<void> {
    for (const master of this.processes.masters) {
      const startsCount = startsOf(master);
      await master.stop();
      this.startMaster(master, mode);
      const isReady = (): true | undefined => startsOf(master) > startsCount || undefined;
      await eventually(`${master.name} is ready`, isReady, patienceMs);
    }
  }

  /** Restarts each data node, and waits until the cluster is green before the next one. */
  async switchNodes(hasTls: boolean, isGreen: () => Promise<unknown>): Promise<void> {
    for (const node of this.#nodes) {
      await isGreen();
      await node.stop();
      const files = Object.entries(this.#filesOf(node.name));
      node.start(hasTls ? files.flatMap(([flag, file]) => [`--${flag}`, file]) : []);
      await isGreen();
    }
  }

  /** Connects with TLS to servers that speak it, and in plain text to others. */
  async clientSecurity(): Promise<OutgoingSecurity> {
    const paths = this.#filesOf("writer");
    const tlsFiles = parseTlsFiles(paths, await readTexts(paths));
    const expected = { cluster: clusterName, roles: ["master", "node"] } as const;
    const options = { expected, trustsHostNames: false, onPlain: () => undefined };
    return new Dialer({ ...options, clock: systemClock }, () => tlsFiles);
  }

  #filesOf(name: string): { readonly ca: string; readonly cert: string; readonly key: string } {
    const file = (kind: "authority" | "certificate" | "key"): string =>
      join(this.#folder, name, fileNames[kind]);
    return { ca: file("authority"), cert: file("certificate"), key: file("key") };
  }
}

function startsOf(master: ManagedProcess): number {
  return master.log().split('"event":"started"').length - 1;
}

/** Writes documents to the primaries, and repeats each one until a primary acknowledges it. */
class PrimaryWriter {
  readonly acknowledged: string[] = [];
  readonly failures: string[] = [];
  readonly #masters: readonly MasterClient[];
  readonly #nodes: ReadonlyMap<string, DocumentClient>;
  readonly #done: Promise<void>;
  #isStopped = false;

  constructor(masters: readonly MasterClient[], nodes: ReadonlyMap<string, DocumentClient>) {
    this.#masters = masters;
    this.#nodes = nodes;
    this.#done = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  async #run(): Promise<void> {
    for (let n = 0; !this.#isStopped; n += 1) {
      const id = `doc-${String(n)}`;
      const write = (): Promise<true | undefined> => this.#write(n % shardsCount, id);
      await eventually(`${id} is written`, write, patienceMs).then(
        () => this.acknowledged.push(id),
        (error: unknown) => this.failures.push(String(error)),
      );
      await pause(5);
    }
  }

  async #write(shard: number, id: string): Promise<true | undefined> {
    const state = await stateFrom(this.#masters);
    const { node_id: nodeId = "" } = shardsOf(state)[shard]?.allocation ?? {};
    await this.#nodes.get(nodeId)?.put(indexName, shard, id, 5_000);
    return this.#nodes.has(nodeId) || undefined;
  }
}

async function stateFrom(masters: readonly MasterClient[]): Promise<ClusterStateResponse__Output> {
  return Promise.any(masters.map((master) => master.state("CONSISTENCY_LOCAL", 2_000)));
}

function shardsOf(state: ClusterStateResponse__Output): ShardRouting__Output[] {
  return Object.values(state.routing_table?.indices[indexName]?.shards ?? {});
}

/** Documents of all shards in the copies of one role. */
async function storedIn(
  state: ClusterStateResponse__Output,
  nodes: ReadonlyMap<string, DocumentClient>,
  isPrimary: boolean,
): Promise<string[]> {
  const lists = shardsOf(state).map(async ({ shard_id: shard, copies }) => {
    const copy = copies.find((one) => one.is_primary === isPrimary);
    return (await nodes.get(copy?.node_id ?? "")?.list(indexName, shard)) ?? [];
  });
  return (await Promise.all(lists)).flat().sort();
}

it(
  "no document is lost while data nodes enable and then disable TLS, one at a time",
  { timeout: 600_000 },
  async () => {
    const cluster = await Cluster.start();
    const security = await cluster.clientSecurity();
    const connect = (): MasterClient[] =>
      cluster.processes.configs.map(
        (_, at) => new MasterClient(cluster.processes.grpcAddress(at), security),
      );
    const masters = connect();
    const nodes = new Map(
      [...cluster.ports].map(([nodeId, port]) => [nodeId, new DocumentClient(port, security)]),
    );
    ends.push(() => {
      for (const client of [...masters, ...nodes.values()]) client.close();
    });
    const isGreen = (): Promise<ClusterStateResponse__Output> =>
      eventually(
        "the cluster is green with both data nodes",
        async () => {
          const state = await stateFrom(masters);
          const isWhole = shardsOf(state).every(
            ({ copies }) =>
              copies.length === 2 && copies.every((copy) => copy.state === "SHARD_STATE_STARTED"),
          );
          const isReady = state.status === "CLUSTER_STATUS_GREEN" && state.nodes.length === 2;
          return isReady && isWhole ? state : undefined;
        },
        patienceMs,
      );
    const create = async (): Promise<unknown> =>
      masters[0]?.createIndex(indexName, { shards: shardsCount, replicas: 1 });
    await eventually("the index is created", create, patienceMs);
    const writer = new PrimaryWriter(masters, nodes);
    const load = new SteadyLoad(connect());

    await cluster.switchNodes(true, isGreen);
    await cluster.switchMasters("required");
    await isGreen();
    const switchedCount = writer.acknowledged.length;
    await cluster.switchMasters("optional");
    await cluster.switchNodes(false, isGreen);

    await writer.stop();
    await load.stop();
    expect({ writes: writer.failures, changes: load.failures }).toEqual({
      writes: [],
      changes: [],
    });
    expect(switchedCount).toBeGreaterThan(50);
    expect(writer.acknowledged.length).toBeGreaterThan(switchedCount + 50);
    const state = await isGreen();
    for (const isPrimary of [true, false]) {
      expect(await storedIn(state, nodes, isPrimary)).toEqual([...writer.acknowledged].sort());
    }
  },
);
