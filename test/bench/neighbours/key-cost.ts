/** Compares documents that all have different keys with the same documents with ten fixed keys. */
import { assert } from "../../../src/common/base/assert.js";
import { ratio } from "../bars.js";
import type { Run } from "../compare.js";
import { callHttp } from "../ready/http-calls.js";
import { formatTable, type Part } from "../report.js";
import { listOf } from "../stalls/shapes.js";
import { median } from "../statistics.js";
import { bulkBodyOf, LoneNode } from "./lone-node.js";

export const keysPerDocumentCount = 10;
const documentsCount = 3000;
const searchesCount = 200;
const ratioMax = 5;
/** Longer than the pause after which a copy without writes seals its rows. */
const idleMs = 25_000;

const titles = {
  loadMs: "time to load, ms",
  loadProcessorMs: "processor time to load, ms",
  loadMib: "added memory to load, MiB",
  sealedMs: `${searchesCount} searches after that, ms`,
  unsealedMs: `${searchesCount} searches right after a load, ms`,
  searchMib: "added memory to load and search, MiB",
} as const;

type Cost = Readonly<Record<keyof typeof titles, number>>;

export function keyedText(
  number: number,
  firstKey: number = number * keysPerDocumentCount,
): string {
  // Objects with new keys would pause this process, which also measures the times.
  const members = listOf(keysPerDocumentCount, (at) => `"user${firstKey + at}":"yes"`);
  return `{"n":${number},"message":"hello","seen":{${members.join()}}}`;
}

export async function compareKeyCost({ lifetime, rounds, say }: Run): Promise<Part> {
  const measure = (sourceOf: (number: number) => string): Promise<Cost> =>
    LoneNode.during(lifetime, (node) => costOf(node, bulkBodyOf(listOf(documentsCount, sourceOf))));
  const [fixed, different]: [Cost[], Cost[]] = [[], []];
  for (let round = 1; round <= rounds; round++) {
    say(`key-cost, round ${round}`);
    fixed.push(await measure((number) => keyedText(number, 0)));
    different.push(await measure((number) => keyedText(number)));
  }
  const results = (Object.keys(titles) as (keyof Cost)[]).map((name) => ({
    title: titles[name],
    few: median(fixed.map((cost) => cost[name])),
    many: median(different.map((cost) => cost[name])),
  }));
  const keys = `${documentsCount * keysPerDocumentCount} keys`;
  return {
    lines: formatTable(
      [`${documentsCount} documents`, `${keysPerDocumentCount} keys`, keys],
      results.map(({ title, few, many }) => [title, few.toFixed(0), many.toFixed(0)]),
    ),
    verdicts: results.map(({ title, few, many }) => ({
      bar: `${keys}: ${title} <= ${ratioMax} x fixed keys`,
      measured: ratio(many, few),
      met: many <= ratioMax * few,
    })),
  };
}

/** Memory is the growth of the peak above that of the node without documents. */
async function costOf(node: LoneNode, body: Buffer): Promise<Cost> {
  await node.create("sealed");
  await node.create("unsealed");
  await node.untilIdle(500);
  const [emptyMib, beforeMs] = [node.peakMib, node.processorMs];
  const loadMs = (await timeOf(() => node.bulk("sealed", body))) + (await node.untilIdle(idleMs));
  const [loadMib, loadProcessorMs] = [node.peakMib - emptyMib, node.processorMs - beforeMs];
  const sealedMs = await timeOf(() => search(node, "sealed"));
  await node.bulk("unsealed", body);
  const unsealedMs = await timeOf(() => search(node, "unsealed"));
  const searchMib = node.peakMib - emptyMib;
  return { loadMs, loadProcessorMs, loadMib, sealedMs, unsealedMs, searchMib };
}

async function search(node: LoneNode, index: string): Promise<void> {
  for (let number = 0; number < searchesCount; number++) {
    const text = await callHttp("GET", `${node.url}/${index}/_count?q=n:${number}`);
    assert((JSON.parse(text) as { count: number }).count === 1, "a search finds its document");
  }
}

async function timeOf(work: () => Promise<void>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}
