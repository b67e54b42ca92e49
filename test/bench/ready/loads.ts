/**
 * Creates indices through the REST API and measures the time until they are ready. Each load
 * deletes its indices at the end.
 */
import { setTimeout as pause } from "node:timers/promises";

import { assertDefined } from "../../../src/common/base/assert.js";
import { pauseTogether } from "../turns.js";
import { callHttp } from "./http-calls.js";
import type { ProcessorTime, Site } from "./site.js";

/** Indices that are created one after the other. */
export interface SingleLoad {
  readonly title: string;
  readonly shards: number;
  readonly replicas: number;
  readonly requestsCount: number;
  /** True if the time ends with the first document instead of the last copy. */
  readonly endsWithDocument?: boolean;
}

/** One load on one cluster. */
export interface Measured {
  /** One for each index, or one for all indices that were created together. */
  readonly tookMs: readonly number[];
  /** For one index. */
  readonly processorTime: ProcessorTime;
  readonly cancelledCount: number;
}

const clientsCount = 16;
const remainingWorkMs = 100;
const settleMs = 300;
const settlesCountMax = 30;
/** Processor time that idle data nodes use at most in `settleMs`. */
const quietMs = 20;
let sequence = 0;

/** Creates indices one after the other, through each address in turn. */
export function createSingly(site: Site, load: SingleLoad): Promise<Measured> {
  return measured(site, load.requestsCount, async (prefix) => {
    const tookMs: number[] = [];
    for (let i = 0; i < load.requestsCount; i += 1) {
      await site.giveTurn?.();
      const name = `${prefix}-${String(i)}`;
      const startMs = performance.now();
      await create(site, name, { ...load, wait: "all", turn: i });
      if (load.endsWithDocument === true) {
        await callHttp("PUT", `${addressOf(site, i)}/${name}/_doc/1`, { title: "first" });
      }
      tookMs.push(performance.now() - startMs);
    }
    return tookMs;
  });
}

/** 16 clients create indices of one shard with a replica; the time ends when all are green. */
export function createTogether(site: Site, indicesCount: number): Promise<Measured> {
  return measured(site, indicesCount, async (prefix) => {
    let nextNumber = 0;
    const client = async (): Promise<void> => {
      while (nextNumber < indicesCount) {
        const turn = nextNumber;
        nextNumber += 1;
        const name = `${prefix}-${String(turn)}`;
        await create(site, name, { shards: 1, replicas: 1, wait: "0", turn });
      }
    };
    const startMs = performance.now();
    await Promise.all(Array.from({ length: clientsCount }, client));
    await waitForGreen(site);
    return [performance.now() - startMs];
  });
}

async function measured(
  site: Site,
  indicesCount: number,
  load: (prefix: string) => Promise<readonly number[]>,
): Promise<Measured> {
  sequence += 1;
  const prefix = `ready-${String(sequence)}`;
  await site.cancelledCount();
  await site.giveTurn?.();
  const before = site.processorTime();
  const tookMs = await load(prefix);
  // The other build finishes its load, and both finish the work after their last response.
  await site.giveTurn?.();
  if (site.giveTurn !== undefined) await pauseTogether(site.giveTurn, pause(remainingWorkMs));
  const after = site.processorTime();
  const cancelledCount = await site.cancelledCount();
  await site.giveTurn?.();
  await callHttp("DELETE", `${addressOf(site, 0)}/${prefix}-*`);
  await pauseTogether(site.giveTurn, untilQuiet(site));
  return { tookMs, processorTime: perIndex(before, after, indicesCount), cancelledCount };
}

/** Data nodes delete the files after the response, which would slow down the next load. */
async function untilQuiet(site: Site): Promise<void> {
  const usedMs = (): number => site.processorTime().dataNodesMs;
  for (let count = 0; count < settlesCountMax; count += 1) {
    const beforeMs = usedMs();
    await pause(settleMs);
    if (usedMs() - beforeMs < quietMs) return;
  }
}

async function create(
  site: Site,
  name: string,
  index: {
    readonly shards: number;
    readonly replicas: number;
    readonly wait: string;
    readonly turn: number;
  },
): Promise<void> {
  const settings = { number_of_shards: index.shards, number_of_replicas: index.replicas };
  const url = `${addressOf(site, index.turn)}/${name}?wait_for_active_shards=${index.wait}`;
  const answer = JSON.parse(await callHttp("PUT", url, { settings })) as Created;
  if (index.wait === "all" && !answer.shards_acknowledged) {
    throw new Error(`${site.name}: the copies of ${name} did not start in time`);
  }
}

interface Created {
  readonly shards_acknowledged: boolean;
}

async function waitForGreen(site: Site): Promise<void> {
  const path = "/_cluster/health?wait_for_status=green&timeout=120s";
  const answer = JSON.parse(await callHttp("GET", `${addressOf(site, 0)}${path}`)) as Health;
  if (answer.timed_out) throw new Error(`${site.name}: the indices did not become green in time`);
}

interface Health {
  readonly timed_out: boolean;
}

function addressOf({ urls }: Site, turn: number): string {
  return assertDefined(urls[turn % urls.length], "a cluster has an address");
}

function perIndex(
  before: ProcessorTime,
  after: ProcessorTime,
  indicesCount: number,
): ProcessorTime {
  return {
    mastersMs: (after.mastersMs - before.mastersMs) / indicesCount,
    dataNodesMs: (after.dataNodesMs - before.dataNodesMs) / indicesCount,
  };
}
