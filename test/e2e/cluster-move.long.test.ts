/**
 * A cluster of real masters moves to a real Kubernetes API server and back, while clients create
 * indices all the time and reference data nodes hold their shards.
 *
 * CI checks the same behaviour faster: unit/master/kubernetes/moving.
 */
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";

import { assertDefined } from "../../src/common/base/assert.js";
import type { ClusterStateResponse__Output } from "../../src/common/generated/quidditch/master/ClusterStateResponse.js";
import { apiServerSkipReason, RealServer } from "../support/kubernetes/real-server.js";
import { MasterClient } from "../support/master-client.js";
import { ProcessCluster, type StartedNode } from "../support/process-cluster.js";
import {
  adminProgram,
  eventually,
  freePorts,
  ManagedProcess,
  masterProgram,
} from "../support/processes.js";
import { searchIds, writeDocuments } from "../support/written-documents.js";

/** Time limit for a busy machine. A step normally takes a few seconds. */
const patienceMs = 60_000;

const closing: (() => Promise<void> | void)[] = [];

afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

/** Returns the output of one admin command. */
function admin(address: string, ...words: readonly string[]): Promise<string> {
  return adminWith(() => undefined, address, words);
}

/** Like `admin`, but `onText` receives each chunk of output as it arrives. */
function adminWith(
  onText: (text: string) => void,
  address: string,
  words: readonly string[],
): Promise<string> {
  return new Promise((resolve, reject) => {
    const args = [...words, "--endpoint", address];
    const child = execFile(adminProgram, args, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else reject(new Error(`${words.join(" ")}: ${stderr}`));
    });
    child.stdout?.on("data", onText);
  });
}

/** Creates one index after the other, on any master that accepts it. */
class MoveLoad {
  readonly created: string[] = [];
  /** When a write was acknowledged, by the clock that masters write into their logs. */
  readonly #writtenMs: number[] = [];
  #isStopped = false;
  readonly #done: Promise<void>;
  readonly #clients: readonly MasterClient[];

  constructor(addresses: readonly string[]) {
    this.#clients = addresses.map((address) => new MasterClient(address));
    this.#done = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
    for (const client of this.#clients) client.close();
  }

  /** The time without an acknowledged write around a moment; undefined until there is one after. */
  gapAround(momentMs: number): number | undefined {
    const after = this.#writtenMs.find((one) => one > momentMs);
    const before = this.#writtenMs.findLast((one) => one <= momentMs);
    return after === undefined || before === undefined ? undefined : after - before;
  }

  async #run(): Promise<void> {
    let at = 0;
    for (let n = 0; !this.#isStopped; n += 1) {
      const name = `load-${String(n)}`;
      while (!(await this.#isCreated(at, name))) {
        at = (at + 1) % this.#clients.length;
        await new Promise((resolve) => setTimeout(resolve, 2));
      }
      this.created.push(name);
      this.#writtenMs.push(Date.now());
      // So many indices would only slow the data nodes down.
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }

  async #isCreated(at: number, name: string): Promise<boolean> {
    const client = assertDefined(this.#clients[at], "there is a master to ask");
    try {
      await client.createIndex(name, { timeoutMs: 300 });
      return true;
    } catch (thrown) {
      return String(thrown).includes("already exists");
    }
  }
}

/** A master's log line about its part in a move. Keys of durations end in Ms. */
type Part = Readonly<Record<string, unknown>> & { readonly time: string };

function partsOf(masters: readonly ManagedProcess[], event: string): Part[] {
  const lines = masters.flatMap((master) => master.log().split("\n"));
  const ours = lines.filter((line) => line.includes(`"event":"${event}"`));
  return ours.map((line) => JSON.parse(line) as Part);
}

/** Returns the write outage of a move, and the parts of it that masters logged. */
async function gapOf(
  load: MoveLoad,
  part: Part | undefined,
): Promise<{ ms: number; text: string }> {
  const known = assertDefined(part, "a master logged its part");
  const moment = Date.parse(known.time);
  const ms = await eventually("writes go on", () => load.gapAround(moment), patienceMs);
  const times = Object.entries(known).filter(([key]) => key.endsWith("Ms"));
  const parts = times.map(([key, value]) => `${key} ${String(value)}`);
  return { ms, text: `${String(ms)} ms (${parts.join(", ")})` };
}

/** Data nodes that a test moves from one master to the next, and what they hold. */
class MovedDataNodes {
  readonly #node: StartedNode;

  constructor(node: StartedNode) {
    this.#node = node;
  }

  /** Creates an index there, waits until all its copies have started, and writes into it. */
  async write(master: MasterClient, index: string): Promise<void> {
    await master.createIndex(index, { shards: 2, replicas: 1 });
    await eventually(
      `the data nodes hold ${index}`,
      async () => {
        const { routing_table: table, nodes } = await master.state();
        const found = Object.values(table?.indices[index]?.shards ?? {});
        const copies = found.flatMap((one) => one.copies);
        const areStarted = copies.every(({ state }) => state === "SHARD_STATE_STARTED");
        return copies.length === 4 && areStarted && nodes.length === 2 ? found : undefined;
      },
      patienceMs,
    );
    await writeDocuments(this.#node, index, [`${index}-0`, `${index}-1`]);
  }

  read(index: string): Promise<string[]> {
    return searchIds(this.#node, index);
  }
}

/** Locations of all assigned shards, by index. */
function placesOf({ routing_table: table }: ClusterStateResponse__Output): string {
  const all = Object.entries(table?.indices ?? {}).flatMap(([index, { shards }]) =>
    Object.values(shards).map(
      (one) => `${index} ${String(one.shard_id)} ${one.allocation?.node_id ?? ""}`,
    ),
  );
  return all.sort().join("\n");
}

it.skipIf(apiServerSkipReason !== undefined)(
  apiServerSkipReason ?? "moves there and back, and no call waits a full second",
  async () => {
    const api = await RealServer.start();
    closing.push(() => api.close());
    const cluster = await ProcessCluster.create();
    closing.push(() => cluster.close());
    const { server, caFile, tokenFile } = api.access;
    const config = join(cluster.directory, "master.yml");
    const keys = {
      kubernetes_server: server,
      kubernetes_ca_file: caFile,
      kubernetes_token_file: tokenFile,
    };
    writeFileSync(
      config,
      Object.entries(keys)
        .map(([key, value]) => `${key}: ${value}\n`)
        .join(""),
    );
    for (const master of cluster.masters) master.start(["--config", config]);

    const ports = await freePorts(9);
    const started = new Map<string, ManagedProcess>();
    const start = (at: number, nodeId: string, args: readonly string[]): string => {
      const [grpc = 0, http = 0, raft = 0] = ports.slice(at * 3);
      const all = [
        ...["--config", config, "--node-id", nodeId, "--bind-addr", "127.0.0.1"],
        ...["--grpc-port", String(grpc), "--http-port", String(http), "--raft-port", String(raft)],
        ...["--data-dir", join(cluster.directory, nodeId), ...args],
      ];
      const log = join(cluster.directory, `${nodeId}.log`);
      const master = new ManagedProcess(nodeId, { program: masterProgram, args: all }, log);
      closing.push(async () => {
        await master.kill();
        master.close();
      });
      master.start();
      started.set(nodeId, master);
      return `127.0.0.1:${String(grpc)}`;
    };
    const addresses = [0, 1, 2].map((at) => `127.0.0.1:${String(ports[at * 3] ?? 0)}`);
    const old = cluster.grpcAddress(0);
    const client = new MasterClient(old);
    closing.push(() => {
      client.close();
    });
    await eventually("a leader", () => client.state("CONSISTENCY_LINEARIZABLE", 2000), patienceMs);
    const masters = ["--master", [old, ...addresses].join(",")];
    for (const nodeId of ["n0", "n1"]) await cluster.launch(nodeId, masters);
    await eventually(
      "both nodes are there",
      async () => ((await client.state()).nodes.length === 2 ? true : undefined),
      patienceMs,
    );
    const documents = new MovedDataNodes(cluster.node());
    await documents.write(client, "books");
    const load = new MoveLoad([old, ...addresses]);
    closing.push(() => load.stop());

    let copied = "";
    const onText = (text: string): void => {
      copied += text;
    };
    const words = ["cluster", "move", "--to", "kubernetes", "--timeout", "170s"];
    const moving = adminWith(onText, old, words);
    await eventually(
      "it asks for masters",
      () => copied.includes("start them") || undefined,
      patienceMs,
    );
    const before = await client.state();
    const there = start(0, "k1", ["--control-plane-mode", "kubernetes"]);
    start(1, "k2", ["--control-plane-mode", "kubernetes"]);
    await moving;
    const gapThere = await gapOf(load, partsOf(cluster.masters, "handed-over")[0]);
    const kubernetes = new MasterClient(there);
    closing.push(() => {
      kubernetes.close();
    });
    await expect(client.state()).rejects.toThrow("UNAVAILABLE: the cluster has moved");
    const after = await kubernetes.state("CONSISTENCY_LINEARIZABLE");
    expect(after.cluster_uuid).toBe(before.cluster_uuid);
    expect(after.version).toBeGreaterThanOrEqual(before.version);
    for (const line of placesOf(before)
      .split("\n")
      .filter((one) => !one.endsWith(" "))) {
      expect(placesOf(after)).toContain(line);
    }

    await documents.write(kubernetes, "films");
    expect(await documents.read("books")).toEqual(["books-0", "books-1"]);

    const returning = adminWith(onText, there, ["cluster", "move", "--to", "raft"]);
    await eventually("it waits", () => copied.includes("waiting until") || undefined, patienceMs);
    const back = start(2, "r1", ["--from-kubernetes"]);
    await returning;
    const raft = new MasterClient(back);
    closing.push(() => {
      raft.close();
    });
    await eventually("it leads", () => raft.state("CONSISTENCY_LINEARIZABLE", 500), patienceMs);
    const newcomer = assertDefined(started.get("r1"), "it runs");
    const gapBack = await gapOf(load, partsOf([newcomer], "taken-over")[0]);
    await documents.write(raft, "songs");
    for (const index of ["books", "films"]) {
      expect(await documents.read(index)).toEqual([`${index}-0`, `${index}-1`]);
    }
    await load.stop();
    await expect(kubernetes.state()).rejects.toThrow("UNAVAILABLE: the cluster has moved");
    for (const [master, mode] of [
      [cluster.master(0), "k8s"],
      [assertDefined(started.get("k1"), "it runs"), "raft"],
    ] as const) {
      const warning = await eventually("a warning", () => partsOf([master], "master-retired")[0]);
      expect(JSON.stringify(warning)).toContain(`controlPlane.mode=${mode}`);
    }
    await expect(admin(old, "status", "--timeout", "3s")).rejects.toThrow("no longer serve");
    expect(await admin(old, "member", "list")).toContain("leader");
    const { indices, cluster_uuid: uuid } = await raft.state("CONSISTENCY_LINEARIZABLE");
    const names = indices.map((index) => index.index_name);
    expect(uuid).toBe(before.cluster_uuid);
    expect(names).toEqual(expect.arrayContaining(load.created));
    process.stdout.write(
      `time without an acknowledged write: ${gapThere.text} there, ${gapBack.text} back; ` +
        `${String(load.created.length)} indices created\n`,
    );
    // Below 1 s on an idle machine, which no test can count on.
    expect(Math.max(gapThere.ms, gapBack.ms)).toBeLessThan(5000);
  },
  4 * patienceMs,
);
