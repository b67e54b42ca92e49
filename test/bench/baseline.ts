/**
 * Compares this build with another one, the baseline: both run the same benchmark by turns, each
 * time with new processes. The ratio of each figure is taken in each turn, and the median counts.
 * Benchmarks that call `giveTurn` keep both clusters running and alternate after each load, because
 * the speed of a shared machine changes within seconds.
 */
import { assertDefined } from "../../src/base/assert.js";
import type { Run } from "./compare.js";
import { Lifetime } from "./lifetime.js";
import { formatTable, type Figure, type Part } from "./report.js";
import { median } from "./statistics.js";
import { Turns } from "./turns.js";

type Benchmark = (run: Run) => Promise<Part>;

/** Figures of one turn: of this build, and of the baseline. */
interface Turn {
  readonly own: readonly Figure[];
  readonly baseline: readonly Figure[];
}

/** Runs the benchmark `run.rounds` times with each build, with `turnRounds` rounds each time. */
export async function compareWithBaseline(
  benchmark: Benchmark,
  run: Run,
  baseline: { readonly folder: string; readonly turnRounds: number },
): Promise<Part> {
  const turns: Turn[] = [];
  for (let turn = 1; turn <= run.rounds; turn += 1) {
    const order = new Turns();
    const measure = (build: string | undefined): Promise<readonly Figure[]> => {
      const who = build === undefined ? "this build" : "baseline";
      const say = (text: string): void => {
        run.say(`turn ${String(turn)} of ${String(run.rounds)}, ${who}: ${text}`);
      };
      const rounds = baseline.turnRounds;
      return order.run((giveTurn) =>
        figuresOf(benchmark, { ...run, rounds, build, say, giveTurn }),
      );
    };
    // The build that runs second may find a warmer machine.
    const early = turn % 2 === 1 ? measure(undefined) : undefined;
    const other = measure(baseline.folder);
    const [own, figures] = await Promise.all([early ?? measure(undefined), other]);
    turns.push({ own, baseline: figures });
  }
  return {
    lines: [
      `this build beside that in ${baseline.folder}; medians of ${String(run.rounds)} turns; ` +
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
    const medianOf = (side: 0 | 1): string => {
      return formatFigure(median(pairs.map((pair) => pair[side].value)));
    };
    return [
      name,
      ...[medianOf(0), medianOf(1)],
      ...[median(ratios), Math.min(...ratios), Math.max(...ratios)].map((one) => one.toFixed(3)),
    ];
  });
  return formatTable(["", "this build", "baseline", "ratio", "lowest", "highest"], rows);
}

function figure(figures: readonly Figure[], name: string): Figure {
  const found = figures.find((one) => one.name === name);
  return assertDefined(found, `both builds have the figure ${name}`);
}

function timesBetter(own: Figure, baseline: Figure): number {
  return own.isRate === true ? own.value / baseline.value : baseline.value / own.value;
}

function formatFigure(value: number): string {
  return value >= 100 ? value.toFixed(0) : value.toPrecision(3);
}
