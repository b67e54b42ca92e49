/**
 * Time from the request that creates an index until its copies are started, with three masters and
 * three quidditch-node processes, beside three nodes of OpenSearch in the same run.
 */
import { assertDefined } from "../../../src/common/base/assert.js";
import { ratio, type Verdict } from "../bars.js";
import type { Run } from "../compare.js";
import {
  processorMsOf,
  startOpenSearch,
  type System,
  untilIdle,
  whileFrozen,
} from "../documents/systems.js";
import { formatMs, formatTable, type Figure, type Part } from "../report.js";
import { median, percentile } from "../statistics.js";
import { createSingly, createTogether, type Measured } from "./loads.js";
import { startOwnCluster } from "./own-cluster.js";
import { nodesCount, type Site } from "./site.js";

interface Load {
  readonly title: string;
  readonly measure: (site: Site, isWarmUp: boolean) => Promise<Measured>;
  /** Minimum ratio of OpenSearch's time to ours. */
  readonly ratioMin?: number;
}

/** All rounds of one load on one cluster. */
interface Row {
  readonly load: Load;
  readonly site: Site;
  readonly rounds: Measured[];
}

const indicesCount = 200;
const quickIndicesCount = 50;
const thawMsMax = 5000;

/** `npm run bench -- ready`. */
export async function benchReady(run: Run): Promise<Part> {
  run.say("starting masters and data nodes");
  const own = { ...(await startOwnCluster(run)), giveTurn: run.giveTurn };
  const peer = await startOpenSearch(run.lifetime, nodesCount);
  const peers = peer === undefined ? [] : [peer];
  const sites = [own, ...peers.map(siteOf)];
  const rows = loadsOf(run).flatMap((load) =>
    sites.map((site): Row => ({ load, site, rounds: [] })),
  );
  const measure = async ({ load, site }: Row, isWarmUp: boolean): Promise<Measured> => {
    if (site === own) return whileFrozen(peers, () => load.measure(site, isWarmUp));
    // Work that was overdue after the freeze must not count for OpenSearch.
    for (const one of peers) await untilIdle(one, thawMsMax);
    return load.measure(site, isWarmUp);
  };
  run.say("warm-up");
  for (const row of rows) await measure(row, true);
  for (let round = 1; round <= run.rounds; round += 1) {
    run.say(`round ${String(round)} of ${String(run.rounds)}`);
    for (const row of rows) row.rounds.push(await measure(row, false));
  }
  const ownRows = rows.filter(({ site }) => site === own);
  return {
    lines: [
      "from the request that creates an index until all its copies are started; " +
        "requests are sent to the three data nodes in turn; medians of the rounds",
      "",
      ...tableOf(rows),
    ],
    verdicts: ownRows.flatMap((row) => judge(row, peerOf(row, rows))),
    figures: ownRows.flatMap(figuresOf),
  };
}

function siteOf(peer: System): Site {
  return {
    name: peer.name,
    urls: peer.nodes.map(({ url }) => url),
    processorTime: () => ({ mastersMs: 0, dataNodesMs: processorMsOf(peer) }),
    cancelledCount: () => Promise.resolve(0),
  };
}

function loadsOf({ isQuick, giveTurn }: Run): readonly Load[] {
  // With few requests, one garbage collection would outweigh the difference between two builds.
  const singlyCount = giveTurn === undefined ? 12 : 36;
  const together = isQuick ? quickIndicesCount : indicesCount;
  const singly = (
    title: string,
    shards: number,
    replicas: number,
    endsWithDocument = false,
  ): Pick<Load, "title" | "measure"> => ({
    title,
    measure: (site, isWarmUp) => {
      const requestsCount = isQuick || isWarmUp ? 6 : singlyCount;
      return createSingly(site, { title, shards, replicas, requestsCount, endsWithDocument });
    },
  });
  return [
    { ...singly("1 shard", 1, 0), ratioMin: 12 },
    { ...singly("1 shard with its replica", 1, 1), ratioMin: 20 },
    singly("  until its first document is acknowledged", 1, 1, true),
    { ...singly("10 shards with their replicas", 10, 1), ratioMin: 30 },
    {
      title: `${String(together)} indices with a replica, 16 clients`,
      measure: (site, isWarmUp) => createTogether(site, isWarmUp ? quickIndicesCount : together),
      ratioMin: 30,
    },
  ];
}

function figuresOf(row: Row): readonly Figure[] {
  const name = row.load.title.trim();
  const times = row.rounds.map(({ processorTime }) => processorTime);
  return [
    { name: `${name}, ms`, values: row.rounds.map(({ tookMs }) => median(tookMs)) },
    { name: `${name}, masters CPU ms`, values: times.map(({ mastersMs }) => mastersMs) },
    { name: `${name}, data nodes CPU ms`, values: times.map((one) => one.dataNodesMs) },
  ];
}

function peerOf(row: Row, rows: readonly Row[]): Row | undefined {
  return rows.find(({ load, site }) => load === row.load && site !== row.site);
}

function judge(row: Row, peer: Row | undefined): readonly Verdict[] {
  const { title, ratioMin } = row.load;
  if (ratioMin === undefined) return [];
  const bar = `${title}: OpenSearch takes >= ${String(ratioMin)} x as long`;
  if (peer === undefined) return [{ bar, measured: "OPENSEARCH_PROGRAM is not set", met: false }];
  const times = timesAsLong(peer, row);
  return [{ bar, measured: ratio(times, 1), met: times >= ratioMin }];
}

function medianMs({ rounds }: Row): number {
  return median(rounds.map(({ tookMs }) => median(tookMs)));
}

/** Median of the ratios of the rounds. */
function timesAsLong(slow: Row, fast: Row): number {
  const ratios = slow.rounds.map(({ tookMs }, round) => {
    const other = assertDefined(fast.rounds[round], "both have the same rounds");
    return median(tookMs) / median(other.tookMs);
  });
  return median(ratios);
}

function tableOf(rows: readonly Row[]): readonly string[] {
  const head = [
    "new indices",
    "cluster",
    "p50 ms",
    "p90 ms",
    "masters CPU ms",
    "data nodes CPU ms",
    "cancelled",
  ];
  return [
    ...formatTable(
      head,
      rows.map((row) => cellsOf(row)),
    ),
    "CPU: processor time for one index; cancelled: copies, such as empty replicas that were late",
  ];
}

function cellsOf(row: Row): readonly string[] {
  const { load, site, rounds } = row;
  const all = rounds.flatMap(({ tookMs }) => tookMs);
  const times = rounds.map(({ processorTime }) => processorTime);
  const cancelled = rounds.reduce((sum, { cancelledCount }) => sum + cancelledCount, 0);
  return [
    load.title,
    site.name,
    ...[formatMs(medianMs(row)), formatMs(percentile(all, 90))],
    formatMs(median(times.map(({ mastersMs }) => mastersMs))),
    formatMs(median(times.map(({ dataNodesMs }) => dataNodesMs))),
    String(cancelled),
  ];
}
