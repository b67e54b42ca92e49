/**
 * Compares this build with another one, the baseline. In a turn, both builds start new processes
 * and run several rounds of the same benchmark, alternating at each call of `giveTurn`. Each round
 * gives one ratio for each figure, and the median of these ratios counts.
 */
import { assertDefined } from "../../src/common/base/assert.js";
import { benchRead, benchWrite, type Run } from "./compare.js";
import { benchFailover } from "./failover.js";
import { Lifetime } from "./lifetime.js";
import { benchOrders } from "./orders.js";
import { benchReady } from "./ready/ready.js";
import { formatTable, type Figure, type Part } from "./report.js";
import { benchSearchReads } from "./search-reads.js";
import { marginOfMedian, median } from "./statistics.js";
import { Turns } from "./turns.js";

type Benchmark = (run: Run) => Promise<Part>;

/** Figures of one turn: of this build, and of the baseline. */
interface Turn {
  readonly own: readonly Figure[];
  readonly baseline: readonly Figure[];
}

/** Default number of turns. Two processes of one build can differ in speed for their whole life. */
export const baselineTurnsCount = 8;

/** Rounds in each turn. Other benchmarks have one. */
const turnRounds = new Map<Benchmark, number>([
  [benchWrite, 3],
  [benchRead, 2],
  [benchReady, 5],
  [benchOrders, 4],
  [benchFailover, 20],
]);

/** These measure code that is already optimized. The others measure starts or memory. */
const warmBenchmarks: readonly Benchmark[] = [
  benchSearchReads,
  benchWrite,
  benchRead,
  benchReady,
  benchOrders,
];

/** Runs `run.rounds` turns of the benchmark with this build and with the one in `folder`. */
export async function compareWithBaseline(
  benchmark: Benchmark,
  run: Run,
  folder: string,
): Promise<Part> {
  const turns: Turn[] = [];
  for (let turn = 1; turn <= run.rounds; turn += 1) {
    // Two successive turns have the same random order, with the builds swapped.
    const order = new Turns(Math.ceil(turn / 2));
    const measure = (build: string | undefined): Promise<readonly Figure[]> => {
      const who = build === undefined ? "this build" : "baseline";
      const say = (text: string): void => {
        run.say(`turn ${String(turn)} of ${String(run.rounds)}, ${who}: ${text}`);
      };
      const rounds = turnRounds.get(benchmark) ?? 1;
      const isReducerOff = warmBenchmarks.includes(benchmark);
      return order.run((giveTurn) =>
        figuresOf(benchmark, { ...run, rounds, build, isReducerOff, say, giveTurn }),
      );
    };
    // The build that starts second may find a warmer machine.
    const early = turn % 2 === 1 ? measure(undefined) : undefined;
    const other = measure(folder);
    const both = [early ?? measure(undefined), other] as const;
    // If one build fails, the other must still stop its processes.
    await Promise.allSettled(both);
    const [own, figures] = await Promise.all(both);
    turns.push({ own, baseline: figures });
  }
  return {
    lines: [
      `this build beside that in ${folder}; medians of ${String(run.rounds)} turns; ` +
        "a ratio above 1 means that this build is better",
      "",
      ...tableOf(turns),
    ],
    verdicts: [],
  };
}

async function figuresOf(benchmark: Benchmark, run: Run): Promise<readonly Figure[]> {
  const lifetime = new Lifetime();
  run.lifetime.add({
    close: () => lifetime.close(),
    killNow: () => {
      lifetime.killNow();
    },
  });
  try {
    const { figures } = await benchmark({ ...run, lifetime });
    if (figures === undefined) throw new Error("this benchmark has no figures to compare");
    return figures;
  } finally {
    await lifetime.close();
  }
}

function tableOf(turns: readonly Turn[]): readonly string[] {
  const names = assertDefined(turns[0], "there is a turn").own.map(({ name }) => name);
  const rows = names.map((name) => {
    const pairs = turns.map(({ own, baseline }) => {
      return [figure(own, name), figure(baseline, name)] as const;
    });
    const ratios = pairs.map(([mine, other]) => timesBetter(mine, other));
    const ofTurns = ratios.map(median);
    const medianOf = (side: 0 | 1): string => {
      return formatFigure(median(pairs.flatMap((pair) => pair[side].values)));
    };
    return [
      name,
      ...[medianOf(0), medianOf(1)],
      ...[median(ratios.flat()), Math.min(...ofTurns), Math.max(...ofTurns)].map((one) =>
        one.toFixed(3),
      ),
      turns.length > 1 ? marginOfMedian(ofTurns).toFixed(3) : "",
    ];
  });
  return formatTable(["", "this build", "baseline", "ratio", "lowest", "highest", "margin"], rows);
}

function figure(figures: readonly Figure[], name: string): Figure {
  const found = figures.find((one) => one.name === name);
  return assertDefined(found, `both builds have the figure ${name}`);
}

/** One ratio for each round. */
function timesBetter(own: Figure, baseline: Figure): readonly number[] {
  return own.values.map((value, round) => {
    const other = assertDefined(baseline.values[round], "both builds have the same rounds");
    return own.isRate === true ? value / other : other / value;
  });
}

function formatFigure(value: number): string {
  return value >= 100 ? value.toFixed(0) : value.toPrecision(3);
}
