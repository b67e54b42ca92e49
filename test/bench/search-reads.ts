/**
 * Measures the call that every search makes, compared with the Go master in the same run:
 * GetClusterState with the routing table, by many callers on a few connections, of a small and of a
 * larger cluster. The client is a program that neither builds nor reads messages. Equal calls on a
 * constant state share one encoded response, so each load also runs while the state changes.
 */
import { setTimeout as sleep } from "node:timers/promises";

import { wire } from "../../src/common/net/protocol/load.js";
import { MasterClient } from "../support/master-client.js";
import { eventually } from "../support/processes.js";
import { ratio, type Verdict } from "./bars.js";
import type { Run } from "./compare.js";
import { GoMaster } from "./go-master.js";
import { createIndices, BenchMasters } from "./bench-masters.js";
import { rawClientName, runRawLoad, type RawResult } from "./raw-load.js";
import { formatMs, formatTable, type Figure, type Part } from "./report.js";
import { median, ratioByRound } from "./statistics.js";
import { WillingNode } from "./willing-node.js";

const method = "/quidditch.master.MasterService/GetClusterState";
const callersCount = 32;
const connectionsCount = 4;
const loadSeconds = 1.5;
const warmUpSeconds = 0.5;
const creatorsCount = 16;
/** Time between the starts of two changes: the creation and the deletion of an index. */
const changeGapMs = 50;
/** The Go master keeps the routing of a deleted index, so new names would enlarge its response. */
const changingIndex = "changing";
/** Number of indices, and the required rate as a multiple of the Go master's. */
const sizes = [
  { indicesCount: 20, ratioMin: 2 },
  { indicesCount: 300, ratioMin: 8 },
] as const;

interface Contender {
  readonly name: string;
  readonly target: () => Promise<{ readonly address: string; readonly pids: readonly number[] }>;
  readonly results: (RawResult & { readonly changesPerSecond: number })[];
}

export async function benchSearchReads(run: Run): Promise<Part> {
  run.say("starting the masters");
  const masters = await BenchMasters.start(run);
  const go = await GoMaster.start(run.lifetime);
  await masters.cluster.startNodes(1);
  const clients = [new MasterClient(masters.cluster.grpcAddress(await masters.leader()))];
  if (go !== undefined) {
    // The Go master cannot manage quidditch-node.
    const client = new MasterClient(go.address);
    clients.push(client);
    await (await WillingNode.start(run.lifetime, "data-1")).register(client);
  }
  const lines: string[] = [];
  const verdicts: Verdict[] = [];
  const figures: Figure[] = [];
  let createdCount = 0;
  for (const { indicesCount, ratioMin } of sizes) {
    run.say(`${String(indicesCount)} indices`);
    const names = Array.from({ length: indicesCount - createdCount }, (_, i) => {
      return `index-${String(createdCount + i)}`;
    });
    createdCount = indicesCount;
    for (const client of clients) {
      await createIndices(
        Array.from({ length: creatorsCount }, () => client),
        names,
        1,
      );
      await allRouted(client, indicesCount);
    }
    // The changes of one build would also run during the turns of another.
    for (const isChanging of run.giveTurn === undefined ? [false, true] : [false]) {
      const title = `${String(indicesCount)} indices${isChanging ? ", changing" : ""}`;
      const contenders = await contest(run, contendersOf(masters, go), isChanging);
      lines.push("", ...tableOf(title, contenders));
      const peer = contenders.find(({ name }) => name === "Go master");
      for (const ours of contenders.filter((one) => one !== peer)) {
        const name = `${title}, ${ours.name}`;
        verdicts.push(judge(name, isChanging ? undefined : ratioMin, ours, peer));
        figures.push(...figuresOf(name, ours.results));
      }
    }
  }
  for (const client of clients) client.close();
  const head =
    `GetClusterState with the routing table, ${String(callersCount)} callers on ` +
    `${String(connectionsCount)} connections; client: ${rawClientName()}; ` +
    `a changing state has up to ${String(1000 / changeGapMs)} changes per second`;
  return { lines: [head, ...lines], verdicts, figures };
}

function figuresOf(name: string, results: readonly RawResult[]): readonly Figure[] {
  return [
    { name: `${name}, calls/s`, values: results.map(({ rps }) => rps), isRate: true },
    { name: `${name}, masters CPU us`, values: results.map(({ serversUs }) => serversUs) },
  ];
}

function contendersOf(masters: BenchMasters, go: GoMaster | undefined): readonly Contender[] {
  const { cluster } = masters;
  const { pids } = masters;
  const member = async (offset: number): ReturnType<Contender["target"]> => {
    const at = ((await masters.leader()) + offset) % pids.length;
    return { address: cluster.grpcAddress(at), pids };
  };
  const ours = [
    { name: "leader", target: () => member(0), results: [] },
    { name: "follower", target: () => member(1), results: [] },
  ];
  if (go === undefined) return ours;
  const target = { address: go.address, pids: [go.pid] };
  return [...ours, { name: "Go master", target: () => Promise.resolve(target), results: [] }];
}

/** Warms up each contender once, then measures them in turn. */
async function contest(
  run: Run,
  contenders: readonly Contender[],
  isChanging: boolean,
): Promise<readonly Contender[]> {
  const request = wire.MasterService.service.GetClusterState.requestSerialize({
    include_routing: true,
  });
  for (let round = 0; round <= run.rounds; round += 1) {
    for (const { target, results } of contenders) {
      const { address, pids } = await target();
      const calls = { address, method, request, callersCount, connectionsCount };
      const seconds = round === 0 ? warmUpSeconds : loadSeconds;
      const load = runRawLoad(run, { ...calls, seconds }, pids);
      const changes = isChanging ? changeStateDuring(load, address) : 0;
      const [result, changesPerSecond] = await Promise.all([load, changes]);
      if (round > 0) results.push({ ...result, changesPerSecond });
    }
  }
  return contenders;
}

/** Creates and deletes an index until `load` has ended. Returns the changes per second. */
async function changeStateDuring(load: Promise<unknown>, address: string): Promise<number> {
  const ended = new AbortController();
  const end = (): void => {
    ended.abort();
  };
  load.then(end, end);
  const client = new MasterClient(address);
  const startMs = performance.now();
  try {
    let changesCount = 0;
    for (; !ended.signal.aborted; changesCount += 2) {
      await Promise.all([client.createIndex(changingIndex), sleep(changeGapMs)]);
      await Promise.all([client.deleteIndex(changingIndex), sleep(changeGapMs)]);
    }
    return (changesCount * 1000) / (performance.now() - startMs);
  } finally {
    client.close();
  }
}

/** Without `ratioMin`, the figure has no target. */
function judge(
  name: string,
  ratioMin: number | undefined,
  ours: Contender,
  peer: Contender | undefined,
): Verdict {
  const rate = `${median(ours.results.map(({ rps }) => rps)).toFixed(0)}/s`;
  const times = peer && ratioByRound(ours.results, peer.results, ({ rps }) => rps);
  const measured = `${rate}, ${times === undefined ? "GO_MASTER is not set" : ratio(times, 1)}`;
  const bar = `GetClusterState, ${name}`;
  if (ratioMin === undefined) return { bar, measured };
  const met = times !== undefined && times >= ratioMin;
  return { bar: `${bar}: operations/s >= ${String(ratioMin)} x the Go master's`, measured, met };
}

function tableOf(title: string, contenders: readonly Contender[]): readonly string[] {
  const head = [
    ...[title, "calls/s", "p50 ms", "p99 ms", "answer bytes"],
    ...["client us/call", "servers us/call", "changes/s"],
  ];
  const rows = contenders.map(({ name, results }) => {
    const middle = (figure: (one: RawResult) => number): number => median(results.map(figure));
    return [
      name,
      middle(({ rps }) => rps).toFixed(0),
      formatMs(middle(({ p50 }) => p50)),
      formatMs(middle(({ p99 }) => p99)),
      middle(({ bytes }) => bytes).toFixed(0),
      middle(({ clientUs }) => clientUs).toFixed(0),
      middle(({ serversUs }) => serversUs).toFixed(0),
      median(results.map(({ changesPerSecond }) => changesPerSecond)).toFixed(0),
    ];
  });
  return formatTable(head, rows);
}

/** Waits until every index has its shard on a node. */
async function allRouted(client: MasterClient, indicesCount: number): Promise<void> {
  await eventually("all shards have started", async () => {
    const { routing_table: table } = await client.state();
    const routed = Object.entries(table?.indices ?? {}).filter(
      ([name, { shards }]) =>
        name !== changingIndex && shards["0"]?.allocation?.state === "SHARD_STATE_STARTED",
    );
    return routed.length === indicesCount ? true : undefined;
  });
}
