/**
 * The two comparisons with etcd: writes and linearizable reads. Each runs its contest and returns
 * the report as lines; starting and ending the clusters is in order of the lifetime it is given.
 */
import { randomBytes } from "node:crypto";

import { assertDefined } from "../../src/common/base/assert.js";
import { encodeCommand } from "../../src/master/state/commands.js";
import { wire } from "../../src/common/net/protocol/load.js";
import { judgeReads, judgeWrites, ratio, type Standing, type Verdict } from "./bars.js";
import { contenderOf, contest, manyClientsCount } from "./contest.js";
import type { Cluster, Contender, Outcome, Plan, Round, Target } from "./contest.js";
import { EtcdCluster, etcdVersion } from "./etcd.js";
import type { Lifetime } from "./lifetime.js";
import { BenchMasters, readIndexMetadata, readRouting } from "./bench-masters.js";
import { formatMs, formatTable, type Figure, type Part } from "./report.js";
import { median, medianOverRounds, ratioByRound } from "./statistics.js";
import type { GiveTurn } from "./turns.js";

/** Options and environment of a benchmark. */
export interface Run {
  readonly rounds: number;
  /** True for a short run that gives only rough figures. */
  readonly isQuick: boolean;
  /** True if the measured values become the new budgets. */
  readonly isUpdate: boolean;
  /** `stalls` sends only the inputs, and `documents` and `neighbours` run only the parts, with this text. */
  readonly only?: string | undefined;
  /** Size of the large shards of `documents`. */
  readonly documentsCount?: number | undefined;
  /** Has the real log files for the part `week` of `documents`. */
  readonly logsFolder?: string | undefined;
  /** Length of each case of `neighbours`. */
  readonly seconds?: number | undefined;
  readonly lifetime: Lifetime;
  /** Folder of another build that is measured instead of this one. */
  readonly build?: string | undefined;
  /** True if the programs run without V8's memory reducer. */
  readonly isReducerOff?: boolean;
  /** Lets the other build run. Only set while two builds are compared. */
  readonly giveTurn?: GiveTurn;
  /** Prints progress, which is not part of the report. */
  readonly say: (text: string) => void;
}

const targets: readonly Target[] = ["leader", "follower"];
const readIndicesCount = 10;
const readShardsPerIndex = 5;

const plan: Omit<Plan, "rounds"> = { oneClientMs: 800, manyClientsMs: 1200 };

/** Compares CreateIndex (until commit) with puts of the same size, on leader and follower. */
export async function benchWrite(run: Run): Promise<Part> {
  const { masters, etcd } = await startBoth(run);
  const value = randomBytes(createBytes());
  let created = 0;
  const contenders = targets.flatMap((target) => {
    const ours = contenderOf(
      masters,
      { system: "quidditch", operation: "CreateIndex", target },
      async (client, n) => {
        await client.createIndex(`bench-${target}-${String(n)}`);
        created += 1;
      },
    );
    if (etcd === undefined) return [ours];
    const peer = contenderOf(etcd, { system: "etcd", operation: "Put", target }, (client, n) =>
      client.put(`/bench/${target}/${String(n)}`, value),
    );
    return [ours, peer];
  });
  const outcomes = await contest(contenders, { ...plan, ...run }, run.say);
  return {
    lines: [
      "CreateIndex (1 shard, 0 replicas, wait_for_active_shards 0) beside an etcd put of the " +
        `${String(value.length)} bytes that it adds to the log`,
      ...peerLines(etcd),
      "",
      ...tableOf(outcomes),
      "",
      `at the end the masters held ${String(created)} indices`,
    ],
    verdicts: judgeAll(outcomes, judgeWrites),
    figures: figuresOf(outcomes),
  };
}

/** Bytes that an index creation adds to the log, without the envelope. */
function createBytes(): number {
  const text = encodeCommand({
    kind: "index.create",
    name: "bench-follower-1000",
    settings: {
      numberOfShards: 1,
      numberOfReplicas: 0,
      refreshInterval: "",
      compression: { codec: "", level: 0 },
      tiering: { defaultTier: "", tierRules: {} },
      delayedTimeoutMs: 60_000,
      custom: {},
    },
    mappings: {},
    aliases: {},
  });
  return Buffer.byteLength(text);
}

/** Compares linearizable reads on a follower with etcd's linearizable Range on a follower. */
export async function benchRead(run: Run): Promise<Part> {
  const { masters, etcd } = await startBoth(run);
  const names = Array.from({ length: readIndicesCount }, (_, i) => `bench-${String(i)}`);
  await masters.createIndices(names, readShardsPerIndex);
  const key = "/bench/key";
  const answer = await readIndexMetadata(await firstClient(masters), "bench-0");
  const { length } = wire.MasterService.service.GetIndexMetadata.responseSerialize(answer);
  const at = { system: "quidditch", target: "follower" } as const;
  const contenders = [
    contenderOf(masters, { ...at, operation: "GetIndexMetadata" }, (client) =>
      readIndexMetadata(client, "bench-0"),
    ),
    contenderOf(masters, { ...at, operation: "GetClusterState" }, readRouting),
  ];
  if (etcd !== undefined) {
    await (await firstClient(etcd)).put(key, randomBytes(length));
    const what = { system: "etcd", operation: "Range", target: "follower" } as const;
    contenders.splice(
      1,
      0,
      contenderOf(etcd, what, (client) => client.get(key)),
    );
  }
  const outcomes = await contest(contenders, { ...plan, ...run }, run.say);
  return {
    lines: [
      "linearizable reads on a follower: GetIndexMetadata, and GetClusterState with the routing of " +
        `${String(readIndicesCount)} indices of ${String(readShardsPerIndex)} shards, ` +
        `beside an etcd Range of one key of ${String(length)} bytes, as GetIndexMetadata answers`,
      ...peerLines(etcd),
      "",
      ...tableOf(outcomes),
    ],
    verdicts: judgeAll(outcomes, judgeReads),
    figures: figuresOf(outcomes),
  };
}

async function firstClient<Client>(cluster: Cluster<Client>): Promise<Client> {
  return assertDefined(cluster.clients(await cluster.leader())[0], "there are clients");
}

async function startBoth(
  run: Run,
): Promise<{ masters: BenchMasters; etcd: EtcdCluster | undefined }> {
  run.say("starting the clusters");
  const [masters, etcd] = await Promise.all([
    BenchMasters.start(run),
    etcdVersion() === undefined || run.giveTurn !== undefined
      ? undefined
      : EtcdCluster.start(run.lifetime),
  ]);
  return { masters, etcd };
}

function peerLines(etcd: EtcdCluster | undefined): readonly string[] {
  const three =
    "three members each on loopback, one gRPC connection per client, same client library; " +
    "medians over the rounds, of ratios too";
  if (etcd === undefined) return [three, "no etcd on the PATH or in ETCD: nothing to compare with"];
  return [`${three}; peer: ${etcdVersion() ?? "etcd"}`];
}

type Judge = (ours: Standing, peer: Standing | undefined) => readonly Verdict[];

/** The table of medians, each of ours with its ratio to the peer. */
export function tableOf(outcomes: readonly Outcome[]): readonly string[] {
  const head = [
    ...["operation", "1 client: p50 ms", "p99 ms", "CPU us"],
    ...[`${String(manyClientsCount)} clients: ops/s`, "p50 ms", "p99 ms", "CPU us"],
  ];
  const ratios = ours(outcomes).flatMap((outcome) => {
    const peer = peerOf(outcome, outcomes);
    return peer === undefined ? [] : [ratioRow(outcome, peer)];
  });
  return [
    ...formatTable(head, [...outcomes.map(rowOf), ...ratios]),
    "CPU: processor time of a call, of the clients + of all members",
  ];
}

function judgeAll(outcomes: readonly Outcome[], judge: Judge): readonly Verdict[] {
  return ours(outcomes).flatMap((outcome) =>
    judge(outcome, peerOf(outcome, outcomes)).map(({ bar, ...verdict }) => ({
      bar: `${nameOf(outcome.contender)}, ${bar}`,
      ...verdict,
    })),
  );
}

function figuresOf(outcomes: readonly Outcome[]): readonly Figure[] {
  return ours(outcomes).flatMap(({ contender, one, many }) => {
    const name = nameOf(contender);
    const clients = `${String(manyClientsCount)} clients`;
    return [
      { name: `${name}, one client, p50 ms`, values: one.map((round) => round.p50Ms) },
      {
        name: `${name}, ${clients}, calls/s`,
        values: many.map((round) => round.perSecond),
        isRate: true,
      },
      { name: `${name}, ${clients}, masters CPU us`, values: many.map((round) => round.serversUs) },
    ];
  });
}

function ours(outcomes: readonly Outcome[]): readonly Outcome[] {
  return outcomes.filter(({ contender }) => contender.system === "quidditch");
}

function peerOf(one: Outcome, all: readonly Outcome[]): Outcome | undefined {
  const { target } = one.contender;
  return all.find(({ contender }) => contender.system === "etcd" && contender.target === target);
}

function rowOf({ contender, one, many }: Outcome): readonly string[] {
  const [alone, together] = [medianOverRounds(one), medianOverRounds(many)];
  return [
    `${contender.system} ${nameOf(contender)}`,
    ...[formatMs(alone.p50Ms), formatMs(alone.p99Ms), costOf(one)],
    ...[together.perSecond.toFixed(0), formatMs(together.p50Ms), formatMs(together.p99Ms)],
    costOf(many),
  ];
}

function costOf(rounds: readonly Round[]): string {
  const client = median(rounds.map(({ clientUs }) => clientUs));
  const servers = median(rounds.map(({ serversUs }) => serversUs));
  return `${client.toFixed(0)} + ${servers.toFixed(0)}`;
}

function ratioRow(mine: Outcome, peer: Outcome): readonly string[] {
  const times = (of: "one" | "many", figure: (round: Round) => number): string =>
    ratio(ratioByRound(mine[of], peer[of], figure), 1);
  return [
    `ratio ${nameOf(mine.contender)} / etcd`,
    ...[times("one", ({ p50Ms }) => p50Ms), times("one", ({ p99Ms }) => p99Ms)],
    times("one", ({ clientUs, serversUs }) => clientUs + serversUs),
    times("many", ({ perSecond }) => perSecond),
    ...[times("many", ({ p50Ms }) => p50Ms), times("many", ({ p99Ms }) => p99Ms)],
    times("many", ({ clientUs, serversUs }) => clientUs + serversUs),
  ];
}

function nameOf(contender: Contender): string {
  return `${contender.operation} on ${contender.target === "leader" ? "the leader" : "a follower"}`;
}
