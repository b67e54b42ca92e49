/** Resident memory of one quidditch-node whose copies have all been written and searched. */
import { bulk } from "../support/node/cluster-requests.js";
import { send } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";
import type { Run } from "./compare.js";
import { residentOf } from "./resident-memory.js";
import { formatTable, type Part } from "./report.js";
import { listOf, word } from "./stalls/shapes.js";

const barMib = 512;
const shardsPerIndex = 50;
const patienceMs = 600_000;
/** On average for each copy: documents of about 1 kB with text, and one large document without any. */
const documentsCount = 40;
const largeBytes = 2 ** 20;

/** Needs Linux: reads /proc. */
export async function benchNodeMemory(run: Run): Promise<Part> {
  const copiesCount = run.isQuick ? 200 : 1000;
  const cluster = await ProcessCluster.start(1, 1);
  const node = cluster.node();
  run.lifetime.add({
    close: () => cluster.close(),
    killNow: () => {
      for (const one of [...cluster.masters, node.process]) one.signal("SIGKILL");
    },
  });
  const rows: string[][] = [];
  const measure = (phase: string): void => {
    const { nowMib, peakMib } = residentOf(node.process.pid);
    rows.push([phase, nowMib.toFixed(0), peakMib.toFixed(0)]);
    run.say(`${phase}: ${nowMib.toFixed(0)} MiB`);
  };
  measure("without copies");
  const names = listOf(copiesCount / shardsPerIndex, (at) => `memory-${at}`);
  const settings = { number_of_shards: shardsPerIndex, number_of_replicas: 0 };
  for (const name of names) await cluster.createIndex(name, { settings });
  await eventually("all copies are started", () => isGreen(cluster), patienceMs);
  measure("created");
  for (const name of names) await fill(cluster, name);
  measure("written");
  const query = { match: { text: word(1) } };
  const { body } = await send<{ _shards?: { successful: number } }>(node, "POST /_search", {
    query,
  });
  if (body._shards?.successful !== copiesCount) throw new Error(JSON.stringify(body).slice(0, 900));
  measure("searched");
  const { peakMib } = residentOf(node.process.pid);
  return {
    lines: [
      `resident memory of a data node with ${copiesCount} copies`,
      "",
      ...formatTable(["copies", "MiB", "peak MiB"], rows),
    ],
    verdicts: [
      {
        bar: `peak memory of a node with ${copiesCount} written copies: < ${barMib} MiB`,
        measured: `${peakMib.toFixed(0)} MiB`,
        met: peakMib < barMib,
      },
    ],
  };
}

async function isGreen(cluster: ProcessCluster): Promise<true | undefined> {
  const { body } = await send<{ status?: string }>(cluster.masterHttp(), "GET /_cluster/health");
  return body.status === "green" || undefined;
}

async function fill(cluster: ProcessCluster, index: string): Promise<void> {
  const sourceOf = (at: number): object => {
    const text = listOf(200, (position) => word((at * position) % 50_000)).join(" ");
    return { text, number: at };
  };
  const small = listOf(shardsPerIndex * documentsCount, (at) => [word(at), sourceOf(at)] as const);
  await bulk(cluster.node(), index, small);
  const source = { padding: " ".repeat(largeBytes) };
  for (let first = 0; first < shardsPerIndex; first += 10) {
    await bulk(
      cluster.node(),
      index,
      listOf(10, (at) => [`large${first + at}`, source] as const),
    );
  }
}
