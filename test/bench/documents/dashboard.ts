/** The searches of a log dashboard, and a complete scroll, on one large shard. */
import { crc32 } from "node:zlib";

import { assert } from "../../../src/common/base/assert.js";
import type { Run } from "../compare.js";
import { callHttp } from "../ready/http-calls.js";
import type { Part } from "../report.js";
import { median } from "../statistics.js";
import { dashboardSearchesOf, differencesOf } from "./dashboard-searches.js";
import { logLines } from "./large-corpora.js";
import { LargeIndex, type Values } from "./large-index.js";
import { LargeReport } from "./large-report.js";
import { startSystems, type System, urlOf } from "./systems.js";

const indexName = "dashboard";
const sliceCount = 200_000;
/** A small index serves many searches in a short time, so that the runtimes compile their code. */
const warmUpCount = 50_000;
const scrollRoundsMax = 2;
const pageCount = 1000;

interface Load {
  readonly clientsCount: number;
  /** Of one search on one system, in one round. */
  readonly durationMs: number;
  readonly rounds: number;
}

interface Page {
  readonly _scroll_id: string;
  readonly hits: { readonly hits: readonly { readonly _id: string; readonly _source: object }[] };
}

export async function benchDashboard(run: Run): Promise<Part> {
  const { isQuick, rounds, documentsCount = isQuick ? 100_000 : 1_000_000 } = run;
  const durationMs = isQuick ? 50 : 250;
  const systems = await startSystems(run, 2);
  const title = `dashboard of ${documentsCount} ${logLines.name}`;
  const report = new LargeReport(run, systems, title, documentsCount);
  const index = new LargeIndex(systems, logLines, indexName);
  await index.create();

  run.say("warming up");
  await index.add(Math.min(warmUpCount, documentsCount));
  await requireSameResults(systems, index);
  await timeSearches(index, { clientsCount: 2, durationMs: 3 * durationMs, rounds: 2 });
  await timeScrolls(index, scrollRoundsMax);
  run.say("loading");
  while (index.documentsCount < documentsCount) {
    await index.add(Math.min(sliceCount, documentsCount - index.documentsCount));
  }
  await requireSameResults(systems, index);
  await timeSearches(index, { clientsCount: 2, durationMs, rounds: 1 });

  for (const clientsCount of [1, 8]) {
    const times = await timeSearches(index, { clientsCount, durationMs, rounds });
    const clients = clientsCount === 1 ? "one client" : `${clientsCount} clients`;
    report.addSearches(` with ${clients}`, times, [0.8, 3]);
  }
  report.add("complete scroll, s", await timeScrolls(index, Math.min(rounds, scrollRoundsMax)), 1);
  return report.part;
}

function search(system: System, body: object): Promise<string> {
  const query = "request_cache=false&allow_partial_search_results=false";
  return callHttp("POST", `${urlOf(system)}/${indexName}/_search?${query}`, body);
}

async function requireSameResults(systems: readonly System[], index: LargeIndex): Promise<void> {
  for (const [name, body] of dashboardSearchesOf(index.documentsCount)) {
    const texts = await Promise.all(systems.map((system) => search(system, body)));
    const [own, other = own] = texts.map((text) => ({ ...(JSON.parse(text) as object), took: 0 }));
    const differences = differencesOf(own, other);
    if (differences.length === 0) continue;
    throw new Error(`the results of "${name}" differ:\n${differences.slice(0, 20).join("\n")}`);
  }
}

async function timeSearches(index: LargeIndex, load: Load): Promise<[string, Values][]> {
  const times: [string, Values][] = [];
  for (const [name, body] of dashboardSearchesOf(index.documentsCount)) {
    times.push([name, await inRounds(index, load.rounds, (system) => repeat(system, body, load))]);
  }
  return times;
}

/** Returns the mean time of a response in ms. A median would hide clients that wait longer. */
async function repeat(system: System, body: object, load: Load): Promise<number> {
  const startMs = performance.now();
  let totalMs = 0;
  let count = 0;
  const client = async (): Promise<void> => {
    do {
      await search(system, body);
      count += 1;
    } while (performance.now() - startMs < load.durationMs);
    totalMs += performance.now() - startMs;
  };
  await Promise.all(Array.from({ length: load.clientsCount }, client));
  return totalMs / count;
}

async function timeScrolls(index: LargeIndex, rounds: number): Promise<Values> {
  const checksums = new Set<number>();
  const seconds = await inRounds(index, rounds, async (system) => {
    const { waitedMs, checksum } = await scroll(system, index.documentsCount);
    checksums.add(checksum);
    return waitedMs / 1000;
  });
  assert(checksums.size === 1, "all scrolls return the same sources");
  return seconds;
}

/** The time excludes the client's work on a page. The checksum does not depend on the order. */
async function scroll(
  system: System,
  documentsCount: number,
): Promise<{ waitedMs: number; checksum: number }> {
  const counts = new Uint8Array(documentsCount);
  let waitedMs = 0;
  let checksum = 0;
  const read = async (path: string, body: object): Promise<Page> => {
    const startMs = performance.now();
    const text = await callHttp("POST", `${urlOf(system)}${path}?scroll=1m`, body);
    waitedMs += performance.now() - startMs;
    return JSON.parse(text) as Page;
  };
  let page = await read(`/${indexName}/_search`, { size: pageCount, sort: ["_doc"] });
  while (page.hits.hits.length > 0) {
    for (const { _id: id, _source: source } of page.hits.hits) {
      counts[Number(id)] = (counts[Number(id)] ?? 0) + 1;
      checksum = (checksum + crc32(id + JSON.stringify(source))) % 2 ** 32;
    }
    page = await read("/_search/scroll", { scroll_id: page._scroll_id });
  }
  await callHttp("DELETE", `${urlOf(system)}/_search/scroll/_all`);
  const isComplete = counts.every((count) => count === 1);
  assert(isComplete, "a scroll returns each document once");
  return { waitedMs, checksum };
}

/** Returns the median of the rounds for each system. */
async function inRounds(
  index: LargeIndex,
  rounds: number,
  measure: (system: System) => Promise<number>,
): Promise<Values> {
  const all: Values[] = [];
  for (let round = 0; round < rounds; round++) all.push(await index.inTurns(measure));
  return (all[0] ?? []).map((_, at) => median(all.map((values) => values[at] ?? NaN)));
}
