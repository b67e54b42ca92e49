/**
 * Measures how readers slow down writers: writes to a master with 1,000 data nodes and 100,000
 * copies, alternately alone and while lists, tables, the whole state and the dashboard are read.
 */
import { ratio } from "../bars.js";
import type { Run } from "../compare.js";
import { forgetPeak, residentOf } from "../resident-memory.js";
import { formatMs, formatTable, type Part } from "../report.js";
import { median, percentile } from "../statistics.js";
import { startDaemon, told, type Daemon, type LoopReport } from "./daemon.js";
import { measurePages } from "./pages.js";
import type { Served } from "./users.js";

const nodesCount = 1_000;
const quickNodesCount = 100;
const roundMs = 12_000;
const quickRoundMs = 4_000;
const roundsMax = 6;
const memoryGrowthMibMax = 256;

interface Round {
  readonly writesMs: readonly number[];
  readonly loop: LoopReport;
}

/** `npm run bench -- surfaces`. */
export async function benchSurfaces(run: Run): Promise<Part> {
  const count = run.isQuick ? quickNodesCount : nodesCount;
  const daemon = await startDaemon(run, count);
  const lastsMs = run.isQuick ? quickRoundMs : roundMs;
  run.say("warming up");
  await measure(daemon, quickRoundMs);
  await whileUsed(daemon, () => measure(daemon, quickRoundMs));
  forgetPeak(daemon.pid);
  const { nowMib: beforeMib } = residentOf(daemon.pid);
  const alone: Round[] = [];
  const used: Round[] = [];
  const served: Record<string, Served>[] = [];
  for (let round = 0; round < Math.min(run.rounds, roundsMax); round += 1) {
    run.say(`round ${String(round + 1)}`);
    const quiet = await measure(daemon, lastsMs);
    const [busy, answers] = await whileUsed(daemon, () => measure(daemon, lastsMs));
    const [refusal] = Object.values(answers).flatMap(({ refusals }) => refusals);
    if (refusal !== undefined) throw new Error(`a read failed: ${refusal}`);
    alone.push(quiet);
    used.push(busy);
    served.push(answers);
    run.say(`  p99 ${formatMs(p99([quiet]))} ms alone, ${formatMs(p99([busy]))} ms in use`);
  }
  const { peakMib } = residentOf(daemon.pid);
  const pages = await measurePages(run, daemon.httpUrl);
  // Six of a round's writes decide its p99, so those of all rounds are taken together. The two
  // kinds of rounds alternate, so that changes in machine load affect both equally.
  const times = p99(used) / p99(alone);
  const delayMs = median(used.map(({ loop }) => loop.delayMs));
  return {
    lines: [
      `${String(count)} data nodes with 100 copies each, one master, its data in memory; a write every 20 ms; ` +
        "writes of all rounds together, and medians of the rounds for the loop",
      "",
      ...formatTable(
        ["", "write p50 ms", "p99 ms", "loop p99.9 ms", "longest ms", "longest turn, CPU ms"],
        [rowOf("writes alone", alone), rowOf("everything in use", used)],
      ),
      "",
      ...formatTable(["read meanwhile", "answers", "MiB", "longest ms"], rowsOf(served)),
      ...pages.lines,
    ],
    verdicts: [
      {
        bar: "writes while everything is in use: p99 <= 2 x that of writes alone",
        measured: ratio(times, 1),
        met: times <= 2,
      },
      {
        bar: "  delay of the master's main loop: p99.9 < 20 ms",
        measured: `${formatMs(delayMs)} ms`,
        met: delayMs < 20,
      },
      {
        bar: `  its memory grows by < ${String(memoryGrowthMibMax)} MiB`,
        measured: `${(peakMib - beforeMib).toFixed(0)} MiB, to ${peakMib.toFixed(0)} MiB at most`,
        met: peakMib - beforeMib < memoryGrowthMibMax,
      },
      ...pages.verdicts,
    ],
  };
}

async function measure({ loop, writer }: Daemon, lastsMs: number): Promise<Round> {
  await loop();
  const written = told<readonly number[]>(writer);
  writer.send(lastsMs);
  const writesMs = await written;
  return { writesMs, loop: await loop() };
}

async function whileUsed<T>(
  { users }: Daemon,
  work: () => Promise<T>,
): Promise<readonly [T, Record<string, Served>]> {
  const begun = told(users);
  users.send("begin");
  await begun;
  const result = await work();
  const answer = told<Record<string, Served>>(users);
  users.send("end");
  return [result, await answer];
}

function p99(rounds: readonly Round[]): number {
  return percentile(writesOf(rounds), 99);
}

function writesOf(rounds: readonly Round[]): readonly number[] {
  return rounds.flatMap(({ writesMs }) => writesMs);
}

function rowOf(name: string, rounds: readonly Round[]): readonly string[] {
  const of = (figure: (round: Round) => number): string => formatMs(median(rounds.map(figure)));
  return [
    name,
    ...[formatMs(percentile(writesOf(rounds), 50)), formatMs(p99(rounds))],
    ...[of(({ loop }) => loop.delayMs), of(({ loop }) => loop.longestMs)],
    of(({ loop }) => Math.max(...loop.turnsMs)),
  ];
}

function rowsOf(
  rounds: readonly Readonly<Record<string, Served>>[],
): readonly (readonly string[])[] {
  const names = new Set(rounds.flatMap((round) => Object.keys(round)));
  return [...names].map((name) => {
    const all = rounds.flatMap((round) => round[name] ?? []);
    const sum = (figure: (one: Served) => number): number =>
      all.reduce((total, one) => total + figure(one), 0);
    return [
      ...[name, String(sum(({ answersCount }) => answersCount))],
      (sum(({ bytes }) => bytes) / 2 ** 20).toFixed(0),
      Math.max(...all.map(({ longestMs }) => longestMs)).toFixed(0),
    ];
  });
}
