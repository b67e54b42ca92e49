/**
 * Measures the time from CreateIndex to the last order: an index of ten shards is created in an
 * idle cluster, and each data node records when it receives an order to create a shard. Time on the
 * clock holds two syncs of the disk and the turns of other programs, so the bar is held against the
 * leader's processor time.
 */
import { assertDefined } from "../../src/common/base/assert.js";
import type { Run } from "./compare.js";
import { BenchMasters } from "./bench-masters.js";
import { mainThreadMs, processorMs } from "./processor-time.js";
import { formatMs, formatTable, type Part } from "./report.js";
import { percentile } from "./statistics.js";
import { WillingNode } from "./willing-node.js";

const nodesCount = 3;
const shardsPerIndex = 10;
/** Enough calls for most of the code to be compiled. */
const warmUpCount = 500;
const createdInRoundCount = 300;
const barMs = 5;

interface Sample {
  readonly tookMs: number;
  readonly leaderMs: number;
  /** The part of its main thread; the rest is collections, compilers, the log and the planner. */
  readonly mainThreadMs: number;
}

export async function benchOrders(run: Run): Promise<Part> {
  run.say("creating indices of ten shards");
  const masters = await BenchMasters.start(run);
  const leader = await masters.leader();
  const client = assertDefined(masters.clients(leader)[0], "there are clients");
  const orders = new Orders();
  for (let i = 0; i < nodesCount; i += 1) {
    const node = await WillingNode.start(run.lifetime, `data-${String(i)}`);
    node.onCreate = (indexName) => {
      orders.note(indexName);
    };
    await node.register(client);
  }
  const { pid } = masters.cluster.master(leader);
  const createdCount = createdInRoundCount * (run.giveTurn === undefined ? 1 : run.rounds);
  const samples: Sample[] = [];
  for (let i = 0; i < warmUpCount + createdCount; i += 1) {
    await run.giveTurn?.();
    const name = `ordered-${String(i)}`;
    const beforeMs = processorMs([pid]);
    const mainBeforeMs = mainThreadMs(pid);
    const startedMs = performance.now();
    const ordered = orders.all(name).then((atMs): Sample => ({
      tookMs: atMs - startedMs,
      leaderMs: processorMs([pid]) - beforeMs,
      mainThreadMs: mainThreadMs(pid) - mainBeforeMs,
    }));
    // The answer comes when all shards have started, so that the next one finds an idle cluster.
    await client.createIndex(name, { shards: shardsPerIndex, wait: 1 });
    if (i >= warmUpCount) samples.push(await ordered);
  }
  const row = (name: string, figures: readonly number[]): readonly string[] => [
    name,
    ...[50, 90, 99].map((percent) => formatMs(percentile(figures, percent))),
  ];
  const leaderMs = samples.map((sample) => sample.leaderMs);
  const rows = [
    row(
      "on the clock",
      samples.map((sample) => sample.tookMs),
    ),
    row("processor time of the leader", leaderMs),
    row(
      "of its main thread",
      samples.map((sample) => sample.mainThreadMs),
    ),
  ];
  const p99 = percentile(leaderMs, 99);
  return {
    lines: [
      `CreateIndex with ${String(shardsPerIndex)} shards to the last order at ` +
        `${String(nodesCount)} data nodes, ${String(createdCount)} times`,
      "",
      ...formatTable(["", "p50 ms", "p90 ms", "p99 ms"], rows),
    ],
    verdicts: [
      {
        bar: `index created and all 10 shards ordered, p99 of the leader's time: < ${String(barMs)} ms`,
        measured: `${formatMs(p99)} ms`,
        met: p99 < barMs,
      },
    ],
    figures: [
      { name: "processor time of the leader, p50 ms", values: percentileByRound(leaderMs, 50) },
      { name: "processor time of the leader, p99 ms", values: percentileByRound(leaderMs, 99) },
    ],
  };
}

function percentileByRound(values: readonly number[], percent: number): readonly number[] {
  const rounds = Map.groupBy(values, (_, at) => Math.floor(at / createdInRoundCount));
  return [...rounds.values()].map((round) => percentile(round, percent));
}

/** Counts orders by index, across all nodes. */
class Orders {
  readonly #counts = new Map<string, number>();
  readonly #waiting = new Map<string, (atMs: number) => void>();

  note(indexName: string): void {
    const count = (this.#counts.get(indexName) ?? 0) + 1;
    this.#counts.set(indexName, count);
    if (count === shardsPerIndex) this.#waiting.get(indexName)?.(performance.now());
  }

  /** Resolves with the time of the last order. Call it before creating the index. */
  all(indexName: string): Promise<number> {
    return new Promise((resolve) => {
      this.#waiting.set(indexName, resolve);
    });
  }
}
