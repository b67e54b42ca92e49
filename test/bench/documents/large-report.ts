/** The figures of a large shard, and their bars. */
import type { Verdict } from "../bars.js";
import type { Run } from "../compare.js";
import { formatTable, type Part } from "../report.js";
import type { Values } from "./large-index.js";
import type { System } from "./systems.js";

/** From this size on, each ratio may be twice as high, and the rate of the load has a bar. */
const hugeCount = 10_000_000;
const lastRateShareMin = 0.7;

export function sumOf(slices: readonly Values[]): Values {
  return slices.reduce((sums, slice) => sums.map((sum, at) => sum + (slice[at] ?? 0)));
}

export class LargeReport {
  readonly #say: Run["say"];
  readonly #title: string;
  readonly #names: readonly string[];
  readonly #isHuge: boolean;
  readonly #rows: string[][] = [];
  readonly #verdicts: Verdict[] = [];

  constructor({ say }: Run, systems: readonly System[], title: string, documentsCount: number) {
    this.#say = say;
    this.#title = title;
    this.#names = systems.map(({ name }) => name);
    this.#isHuge = documentsCount >= hugeCount;
  }

  get part(): Part {
    return {
      lines: formatTable([this.#title, ...this.#names, "ratio"], this.#rows),
      verdicts: this.#verdicts,
    };
  }

  add(title: string, values: Values, ratioMax?: number): void {
    const ratio = ratioOf(values);
    const row = [
      title,
      ...this.#names.map((_, at) => values[at]?.toFixed(values[at] < 100 ? 2 : 0) ?? ""),
      Number.isNaN(ratio) ? "" : ratio.toFixed(2),
    ];
    this.#rows.push(row);
    this.#say(row.join("  "));
    if (ratioMax !== undefined) this.#judge(title, ratio, ratioMax);
  }

  addLoad(slices: readonly Values[]): void {
    const [first = [], last = []] = [slices[0], slices.at(-1)];
    this.add("load, s", sumOf(slices), 1.5);
    for (const [at, slice] of slices.entries()) this.add(`  tenth ${at + 1}`, slice);
    if (!this.#isHuge) return;
    const share = (first[0] ?? NaN) / (last[0] ?? NaN);
    const bar = `${this.#title}: the last tenth loads at least ${lastRateShareMin}x as fast as the first`;
    this.#verdicts.push({ bar, measured: `${share.toFixed(2)}x`, met: share >= lastRateShareMin });
  }

  addSearches(
    when: string,
    times: readonly [string, Values][],
    [meanMax, worstMax]: readonly [number, number],
  ): void {
    const logarithms = sumOf(times.map(([, values]) => values.map(Math.log)));
    this.add(
      `searches${when}, geometric mean in ms`,
      logarithms.map((sum) => Math.exp(sum / times.length)),
      meanMax,
    );
    for (const [name, values] of times) this.add(`  ${name}`, values);
    this.#judge(
      `the worst search${when}`,
      Math.max(...times.map(([, values]) => ratioOf(values))),
      worstMax,
    );
  }

  addRecovery(seconds: Values, [loadSeconds = NaN]: Values): void {
    this.add("full recovery with random IDs, s", seconds);
    const share = (seconds[0] ?? NaN) / loadSeconds;
    const bar = `${this.#title}: a full recovery takes at most the time of the load`;
    this.#verdicts.push({ bar, measured: `${share.toFixed(2)}x`, met: share <= 1 });
  }

  /** Adds a row whose bar is relative to another figure of quidditch-node. */
  addShare(title: string, values: Values, limit: { of: Values; name: string; max: number }): void {
    this.add(title, values);
    const share = (values[0] ?? NaN) / (limit.of[0] ?? NaN);
    const bar = `${this.#title}: ${title}: at most ${limit.max}x ${limit.name}`;
    this.#verdicts.push({ bar, measured: `${share.toPrecision(3)}x`, met: share <= limit.max });
  }

  /** Adds a row with a percentage that only quidditch-node has. */
  addPercent(title: string, percent: number, max: number): void {
    this.add(`${title}, %`, [percent]);
    const bar = `${this.#title}: ${title}: at most ${max} %`;
    this.#verdicts.push({ bar, measured: `${percent.toFixed(1)} %`, met: percent <= max });
  }

  #judge(title: string, ratio: number, target: number): void {
    const max = this.#isHuge ? 2 * target : target;
    const bar = `${this.#title}: ${title}: at most ${max}x OpenSearch's`;
    if (Number.isNaN(ratio)) this.#verdicts.push({ bar, measured: "OpenSearch did not run" });
    else this.#verdicts.push({ bar, measured: `${ratio.toFixed(2)}x`, met: ratio <= max });
  }
}

function ratioOf([own = NaN, other = NaN]: Values): number {
  return own / other;
}
