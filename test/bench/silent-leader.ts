/**
 * Measures the write outage after the leader turns silent, as on a machine without power, in turns
 * with etcd. The leader is frozen, so its sockets stay open. Both systems have their defaults.
 * Then it measures data nodes and quidditch-admin whose own master is frozen.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

import { assertDefined } from "../../src/common/base/assert.js";
import { send } from "../support/node/http-requests.js";
import { adminProgram, eventually, type ManagedProcess } from "../support/processes.js";
import { ratio, type Verdict } from "./bars.js";
import { BenchMasters } from "./bench-masters.js";
import type { Run } from "./compare.js";
import type { Cluster } from "./contest.js";
import { EtcdCluster, etcdVersion } from "./etcd.js";
import { formatMs, formatTable, type Part } from "./report.js";
import { median } from "./statistics.js";

const shareMax = 0.5;
/** Time for a thawed member to rejoin. The freeze then falls at a random time between heartbeats. */
const steadyMs = 2000;
/** A leader that returns sooner was only slow, so the masters would raise their timeout. */
const frozenMsMin = 2500;
const phaseMsMax = 100;
/**
 * A write that a follower has forwarded to the frozen leader can wait for seconds. So the client
 * starts a new write at this interval, without waiting for the earlier ones.
 */
const attemptGapMs = 20;
const budgetMs = 20_000;
const clientRoundsMax = 3;

interface Side {
  readonly name: string;
  readonly measureMs: () => Promise<number>;
  readonly outagesMs: number[];
}

export async function benchSilentLeader(run: Run): Promise<Part> {
  run.say("starting the clusters");
  const masters = await BenchMasters.start(run);
  const own = sideOf("quidditch", masters, {
    processOf: (member) => masters.cluster.master(member),
    write: (client, name) => client.createIndex(name),
  });
  const peer = await startEtcd(run);
  const sides = peer === undefined ? [own] : [own, peer];
  for (let round = 1; round <= run.rounds; round += 1) {
    run.say(`round ${String(round)} of ${String(run.rounds)}`);
    for (const { measureMs, outagesMs } of sides) outagesMs.push(await measureMs());
  }
  const rows = sides.map(({ name, outagesMs: all }) => [
    name,
    ...[Math.min(...all), median(all), Math.max(...all)].map(formatMs),
  ]);
  return {
    lines: [
      "from the freeze of the leader to the first acknowledged write on a follower",
      "",
      ...formatTable(["", "min ms", "median ms", "max ms"], rows),
      "",
      "median ms of one request that starts at the freeze of the client's master",
      "",
      ...formatTable(["", "no freeze", "follower", "leader"], await clientRows(run)),
    ],
    verdicts: [judge(own, peer)],
  };
}

/** The times of quidditch-admin include its start. A failed request fails the benchmark. */
async function clientRows(run: Run): Promise<string[][]> {
  const masters = await BenchMasters.start(run);
  const { cluster } = masters;
  const program = run.build === undefined ? adminProgram : join(run.build, "dist/quidditch-admin");
  const endpoints = cluster.configs.flatMap((_, at) => ["--endpoint", cluster.grpcAddress(at)]);
  const admin = (...args: string[]): Promise<unknown> =>
    promisify(execFile)(program, [...args, ...endpoints]);
  const nodes = await cluster.startNodes(2);
  const create = async (name: string): Promise<void> => {
    const { status, body } = await send(assertDefined(nodes[0], "there is a node"), `PUT /${name}`);
    if (status !== 200) throw new Error(JSON.stringify(body));
  };
  // A new node uses the first master, like quidditch-admin.
  const restartNodes = async (): Promise<void> => {
    await Promise.all(nodes.map(({ process }) => process.stop()));
    for (const { process } of nodes) process.start();
    await cluster.untilNodesReported(nodes.length);
  };
  const requests: Record<string, (name: string) => Promise<unknown>> = {
    "new index through one of two data nodes": create,
    "quidditch-admin index create": (name) => admin("index", "create", name),
  };
  let count = 0;
  const measureMs = async (
    request: (name: string) => Promise<unknown>,
    role: string,
  ): Promise<number> => {
    const leader = role === "leader" ? 0 : 1;
    await eventually("the leadership moves", async () => {
      if ((await masters.leader()) === leader) return true;
      await admin("member", "transfer", cluster.config(leader).nodeId);
      return undefined;
    });
    if (request === create) await restartNodes();
    await request(`warm-${String(++count)}`);
    await sleep(steadyMs * (1 + Math.random()));
    const startMs = performance.now();
    if (role !== "none") cluster.master(0).signal("SIGSTOP");
    try {
      await request(`client-${String(++count)}`);
      return performance.now() - startMs;
    } finally {
      if (role !== "none") await thaw(cluster.master(0), startMs);
    }
  };
  const rows: string[][] = [];
  for (const [name, request] of Object.entries(requests)) {
    run.say(name);
    const row = [name];
    for (const role of ["none", "follower", "leader"]) {
      const allMs: number[] = [];
      while (allMs.length < Math.min(run.rounds, clientRoundsMax))
        allMs.push(await measureMs(request, role));
      row.push(formatMs(median(allMs)));
    }
    rows.push(row);
  }
  return rows;
}

async function startEtcd({ lifetime }: Run): Promise<Side | undefined> {
  const version = etcdVersion();
  if (version === undefined) return undefined;
  const etcd = await EtcdCluster.start(lifetime);
  return sideOf(version, etcd, {
    processOf: (member) => etcd.member(member),
    write: (client, name) => client.put(name, Buffer.from(name)),
  });
}

function sideOf<Client>(
  name: string,
  cluster: Cluster<Client>,
  calls: {
    readonly processOf: (member: number) => ManagedProcess;
    readonly write: (client: Client, name: string) => Promise<unknown>;
  },
): Side {
  let writesCount = 0;
  const measureMs = async (): Promise<number> => {
    await sleep(steadyMs);
    const leader = await cluster.leader();
    const follower = (leader + 1) % cluster.pids.length;
    const client = assertDefined(cluster.clients(follower)[0], "there are clients");
    const write = (): Promise<unknown> => calls.write(client, `silent-${String(++writesCount)}`);
    await write();
    await sleep(Math.random() * phaseMsMax);
    const frozen = calls.processOf(leader);
    const startMs = performance.now();
    frozen.signal("SIGSTOP");
    try {
      return (await firstAcknowledgedMs(write)) - startMs;
    } finally {
      await thaw(frozen, startMs);
    }
  };
  return { name, measureMs, outagesMs: [] };
}

async function thaw(frozen: ManagedProcess, frozenAtMs: number): Promise<void> {
  await sleep(Math.max(0, frozenAtMs + frozenMsMin - performance.now()));
  frozen.signal("SIGCONT");
}

/** Returns the time of the first acknowledgement. Earlier writes may fail. */
async function firstAcknowledgedMs(write: () => Promise<unknown>): Promise<number> {
  const untilMs = performance.now() + budgetMs;
  const acknowledgedMs: number[] = [];
  let lastFailure: unknown;
  while (performance.now() < untilMs) {
    write().then(
      () => acknowledgedMs.push(performance.now()),
      (thrown: unknown) => (lastFailure = thrown),
    );
    await sleep(attemptGapMs);
    const [firstMs] = acknowledgedMs;
    if (firstMs !== undefined) return firstMs;
  }
  throw new Error("no write was acknowledged after the freeze", { cause: lastFailure });
}

function judge(own: Side, peer: Side | undefined): Verdict {
  const bar = `frozen leader to the first acknowledged write: <= ${ratio(shareMax, 1)} etcd's median`;
  if (peer === undefined) return { bar, measured: "no etcd on the PATH or in ETCD", met: false };
  const [ownMs, peerMs] = [median(own.outagesMs), median(peer.outagesMs)];
  return { bar, measured: ratio(ownMs, peerMs), met: ownMs <= shareMax * peerMs };
}
