/**
 * Compares masters on the Kubernetes API with Raft masters in one run: writes, linearizable reads,
 * resident memory, and etcd's disk writes for each write. The API server and its etcd are real, and
 * alone on this machine with both clusters.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { apiServerSkipReason, RealServer } from "../support/kubernetes/real-server.js";
import { tableOf, type Run } from "./compare.js";
import { contenderOf, contest, type Contender } from "./contest.js";
import type { Lifetime } from "./lifetime.js";
import { BenchMasters, readIndexMetadata } from "./bench-masters.js";
import { residentOf } from "./resident-memory.js";
import { formatTable, type Part } from "./report.js";

/** Writes through the API server are slow, so the warm-up uses fewer of them. */
const plan = { oneClientMs: 800, manyClientsMs: 1200, warmUpCounts: { one: 50, many: 800 } };
/** Writes over which the bytes on disk are counted. */
const countedWrites = 300;
const knownIndex = "bench-known";

/** One of the two clusters. */
interface Side {
  readonly name: string;
  readonly masters: BenchMasters;
}

export async function benchKubernetes(run: Run): Promise<Part> {
  if (apiServerSkipReason !== undefined) throw new Error(apiServerSkipReason);
  run.say("starting the API server and two clusters");
  const server = await RealServer.start();
  run.lifetime.add({ close: () => server.close() });
  const raft = await BenchMasters.start(run);
  const membership = kubernetesFlags(server, run.lifetime);
  const kubernetes = await BenchMasters.start(run, { membership });
  const sides: readonly Side[] = [
    { name: "Raft", masters: raft },
    { name: "Kubernetes", masters: kubernetes },
  ];
  for (const { masters } of sides) await masters.createIndices([knownIndex], 5);
  const outcomes = await contest(sides.flatMap(contendersOf), { ...plan, ...run }, run.say);
  const memory = sides.map(({ name, masters }) => [name, largestMib(masters.pids)]);
  run.say("counting bytes");
  const bytes = await bytesOfWrite(kubernetes, server.pid("etcd"));
  return {
    lines: [
      "three masters in each mode on loopback, beside each other; clients take turns, medians over " +
        "the rounds; one API server and one etcd, which sync to the same disk as the Raft masters",
      "CreateIndex: 1 shard, 0 replicas, wait_for_active_shards 0; GetIndexMetadata: linearizable",
      "",
      ...tableOf(outcomes),
      "",
      ...formatTable(
        ["resident memory", "MiB"],
        [
          ...memory.map(([name = "", mib = ""]) => [`largest master, ${name}`, mib]),
          ["API server", largestMib([server.pid("api")])],
          ["its etcd", largestMib([server.pid("etcd")])],
        ],
      ),
      "",
      `etcd wrote ${(bytes / 1024).toFixed(0)} KiB to disk for each of ${String(countedWrites)} ` +
        "writes of one client, snapshots included",
    ],
    verdicts: [],
  };
}

function contendersOf({ name, masters }: Side): readonly Contender[] {
  return (["leader", "follower"] as const).flatMap((target) => {
    const what = { system: "quidditch", target } as const;
    return [
      contenderOf(masters, { ...what, operation: `${name}: CreateIndex` }, (client, n) =>
        client.createIndex(`bench-${target}-${String(n)}`),
      ),
      contenderOf(masters, { ...what, operation: `${name}: GetIndexMetadata` }, (client) =>
        readIndexMetadata(client, knownIndex),
      ),
    ];
  });
}

/** Bytes that reach the file system for a write of one client. */
async function bytesOfWrite(masters: BenchMasters, etcdPid: number): Promise<number> {
  const [client] = masters.clients(await masters.leader());
  const before = bytesWritten(etcdPid);
  for (let n = 0; n < countedWrites; n += 1) await client?.createIndex(`counted-${String(n)}`);
  return (bytesWritten(etcdPid) - before) / countedWrites;
}

/** Needs Linux: reads /proc. */
function bytesWritten(pid: number): number {
  const text = readFileSync(`/proc/${String(pid)}/io`, "utf8");
  return Number(/^write_bytes: (\d+)$/m.exec(text)?.[1]);
}

function largestMib(pids: readonly number[]): string {
  return Math.max(...pids.map((pid) => residentOf(pid).nowMib)).toFixed(0);
}

/** Flags by which masters find their cluster on this API server. */
function kubernetesFlags(server: RealServer, lifetime: Lifetime): readonly string[] {
  const folder = mkdtempSync(join(tmpdir(), "quidditch-bench-kubernetes-"));
  lifetime.add({
    close: () => {
      rmSync(folder, { recursive: true, force: true });
    },
  });
  const file = join(folder, "master.json");
  const { server: address, caFile, tokenFile } = server.access;
  const settings = {
    control_plane_mode: "kubernetes",
    kubernetes_server: address,
    kubernetes_ca_file: caFile,
    kubernetes_token_file: tokenFile,
    kubernetes_namespace: "default",
  };
  writeFileSync(file, JSON.stringify(settings));
  return ["--config", file];
}
