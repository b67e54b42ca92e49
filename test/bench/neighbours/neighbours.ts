/** `npm run bench -- neighbours`: a quiet index alone, and beside each bad neighbour on its node. */
import { setTimeout as sleep } from "node:timers/promises";

import { plannedMemoryBytes } from "../../../src/node/server/limits.js";
import { ratio, type Verdict } from "../bars.js";
import type { Run } from "../compare.js";
import { formatTable, type Part } from "../report.js";
import { percentile } from "../statistics.js";
import { badNeighbours, type Client } from "./bad-neighbours.js";
import { compareKeyCost } from "./key-cost.js";
import { LoneNode } from "./lone-node.js";
import { QuietIndex, type QuietTimes } from "./quiet-index.js";

const ratioMax = 5;
/** A 99th percentile below this time meets its target with any ratio. */
const harmlessMs = 250;
const memoryMibMax = plannedMemoryBytes / 2 ** 20;
const retryMs = 100;
const keyCost = "key-cost";

interface Case extends QuietTimes {
  readonly name: string;
  readonly peakMib: number;
  /** The neighbour's requests. Those that still run at the end count in neither. */
  readonly served: { count: number; readonly failures: string[] };
}

/** `--only` has names of cases, separated by commas. `--seconds` is the length of each case. */
export async function benchNeighbours(run: Run): Promise<Part> {
  const known = [...Object.keys(badNeighbours), keyCost];
  const names = run.only?.split(",") ?? known;
  if (!names.every((name) => known.includes(name))) {
    throw new Error(`--only ${run.only} is not valid for this benchmark; use ${known.join(", ")}`);
  }
  const neighbours = names.filter((name) => name !== keyCost);
  const parts: Part[] = [];
  if (neighbours.length > 0) parts.push(await compareNeighbours(run, neighbours));
  if (names.includes(keyCost)) parts.push(await compareKeyCost(run));
  return {
    lines: parts.flatMap(({ lines }) => ["", ...lines]),
    verdicts: parts.flatMap(({ verdicts }) => verdicts),
  };
}

async function compareNeighbours(run: Run, names: readonly string[]): Promise<Part> {
  const alone = await measure(run, "alone");
  const others: Case[] = [];
  for (const name of names) others.push(await measure(run, name));
  const all = [alone, ...others];
  const head = ["quiet index", "write p50", "p99", "max", "search p50", "p99", "max", "failed"];
  return {
    lines: [
      ...formatTable([...head, "peak MiB", "neighbour: served", "failed"], all.map(rowOf)),
      ...all.flatMap(({ name, failures, served }) => [
        ...failures.slice(0, 1).map((text) => `${name}, quiet index: ${text.slice(0, 400)}`),
        ...served.failures.slice(0, 1).map((text) => `${name}, neighbour: ${text.slice(0, 400)}`),
      ]),
    ],
    verdicts: [
      ...safetyVerdicts(alone),
      ...others.flatMap((one) => [
        timeVerdict(`${one.name}: writes`, one.writesMs, alone.writesMs),
        timeVerdict(`${one.name}: searches`, one.searchesMs, alone.searchesMs),
        ...safetyVerdicts(one),
        loadVerdict(one),
      ]),
    ],
  };
}

function measure(run: Run, name: string): Promise<Case> {
  const { seconds = run.isQuick ? 10 : 60 } = run;
  return LoneNode.during(run.lifetime, async (node) => {
    run.say(`${name}: preparing`);
    const clients = (await badNeighbours[name]?.(node, seconds)) ?? [];
    await node.untilIdle(700);
    const quiet = new QuietIndex(node);
    await quiet.prepare();
    run.say(`${name}: measuring for ${seconds} s`);
    const served: Case["served"] = { count: 0, failures: [] };
    const end = new AbortController();
    // Their last requests end when the node is killed.
    for (const client of clients) repeat(client, served, end.signal).catch(() => undefined);
    const times = await quiet.run(seconds * 1000);
    end.abort();
    return { name, ...times, peakMib: node.peakMib, served };
  });
}

/** A node may reject the requests of a neighbour, so their failures do not end the run. */
async function repeat(client: Client, served: Case["served"], end: AbortSignal): Promise<void> {
  for (let number = 0; ; number++) {
    const failure = await client(number).then(() => undefined, String);
    if (end.aborted) return;
    if (failure === undefined) served.count++;
    else {
      served.failures.push(failure);
      await sleep(retryMs);
    }
  }
}

function rowOf({ name, writesMs, searchesMs, failures, peakMib, served }: Case): string[] {
  const times = [writesMs, searchesMs].flatMap((all) =>
    [50, 99, 100].map((percent) => `${percentile(all, percent).toFixed(0)} ms`),
  );
  const counts = [failures.length, peakMib, served.count, served.failures.length];
  return [name, ...times, ...counts.map((count) => count.toFixed(0))];
}

function timeVerdict(
  title: string,
  timesMs: readonly number[],
  aloneMs: readonly number[],
): Verdict {
  const [p99Ms, aloneP99Ms] = [percentile(timesMs, 99), percentile(aloneMs, 99)];
  return {
    bar: `${title}, p99: <= ${ratioMax} x alone, or < ${harmlessMs} ms`,
    measured: `${p99Ms.toFixed(0)} ms, ${ratio(p99Ms, aloneP99Ms)}`,
    met: p99Ms <= ratioMax * aloneP99Ms || p99Ms < harmlessMs,
  };
}

function safetyVerdicts({ name, failures, peakMib }: Case): Verdict[] {
  return [
    {
      bar: `${name}: no request of the quiet index fails`,
      measured: `${failures.length} failed`,
      met: failures.length === 0,
    },
    {
      bar: `${name}: peak memory < ${memoryMibMax} MiB`,
      measured: `${peakMib.toFixed(0)} MiB`,
      met: peakMib < memoryMibMax,
    },
  ];
}

/** An invalid request costs the node nothing, so it would make the case too easy. */
function loadVerdict({ name, served }: Case): Verdict {
  const { length } = served.failures.filter((text) => /returned 40[04]|"status":400/.test(text));
  return {
    bar: `${name}: the neighbour's requests are valid`,
    measured: `${length} invalid`,
    met: length === 0,
  };
}
