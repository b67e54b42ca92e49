/** Draws the bars of the histogram with uPlot. Its x axis counts bars. */
import type { RefObject } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type uPlot from "uplot";

import { chartStyleOf, showChart } from "../../../common/page/chart.js";
import type { Summary } from "../loads.js";
import { levels } from "../model/levels.js";
import { timeText } from "../model/times.js";
import { useLoad } from "../use-load.js";

export interface Plot {
  /** Returns the position of the nearest bar. */
  readonly barAt: (clientX: number) => number;
  readonly select: (positions: readonly number[] | undefined) => void;
}

const heightPx = 130;
const dayMs = 86_400_000;

export function usePlot(box: RefObject<HTMLElement | null>, summary: Summary | undefined): Plot {
  const plot = useRef<uPlot>(undefined);
  // The start of this library would delay the first lines.
  const { value: library } = useLoad(summary && "uplot", () => import("uplot"));
  useLayoutEffect(() => {
    const element = box.current;
    if (!element || !library || !summary || summary.bars.length === 0) return undefined;
    const { default: Chart } = library;
    const create = (): uPlot =>
      new Chart(optionsOf(summary, element, Chart), dataOf(summary), element);
    return showChart(element, plot, create);
  }, [summary, library]);
  const count = summary?.bars.length ?? 0;
  const area = (): DOMRect => plot.current?.over.getBoundingClientRect() ?? new DOMRect(0, 0, 1, 1);
  return {
    barAt: (clientX) => {
      const { left, width } = area();
      return Math.max(0, Math.min(count - 1, Math.floor(((clientX - left) / width) * count)));
    },
    select: (positions) => {
      const { width, height } = area();
      const [first, last] = positions ? [Math.min(...positions), Math.max(...positions)] : [0, -1];
      const barPx = width / count;
      plot.current?.setSelect(
        { left: first * barPx, width: (last - first + 1) * barPx, top: 0, height },
        false,
      );
    },
  };
}

/** Each series includes the lower ones, which are drawn over it. Errors are at the bottom. */
function dataOf({ bars }: Summary): uPlot.AlignedData {
  const sums = levels.map((_, at) =>
    bars.map(({ counts }) =>
      levels.slice(0, at + 1).reduce((sum, level) => sum + counts[level], 0),
    ),
  );
  return [bars.map((_, at) => at + 0.5), ...sums.reverse()];
}

function optionsOf(
  summary: Summary,
  element: HTMLElement,
  { paths: builders }: typeof uPlot,
): uPlot.Options {
  const { colour, axis } = chartStyleOf(element);
  const compact = new Intl.NumberFormat("en-US", { notation: "compact" });
  const paths = builders.bars?.({ size: [0.9, Infinity] });
  return {
    width: element.clientWidth,
    height: heightPx,
    padding: [8, 24, 0, 0],
    legend: { show: false },
    cursor: { x: false, y: false, points: { show: false }, drag: { x: false, y: false } },
    scales: {
      x: { time: false, range: [0, summary.bars.length] },
      y: { range: (_plot, _min, max) => [0, Math.max(2, max)] },
    },
    axes: [
      {
        ...axis,
        size: 24,
        grid: { show: false },
        splits: () => labelledBarsOf(summary, element.clientWidth),
        values: (_plot, splits) => splits.map((at) => labelOf(summary, at)),
      },
      {
        ...axis,
        size: 44,
        incrs: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].flatMap((power) =>
          [1, 2, 5].map((one) => one * 10 ** power),
        ),
        values: (_plot, splits) => splits.map((one) => compact.format(one)),
      },
    ],
    series: [
      {},
      ...levels.toReversed().map((level) => ({
        fill: colour(`--${level}-bar`),
        width: 0,
        points: { show: false },
        ...(paths && { paths }),
      })),
    ],
  };
}

/** Selects bars that begin at round times, and leaves space between their labels. */
function labelledBarsOf({ bars, intervalMs, search }: Summary, widthPx: number): number[] {
  const least = (bars.length * 100) / widthPx;
  const step = [1, 2, 6, 12, 30, 60].find((one) => one >= least) ?? 60;
  return bars.flatMap(({ fromMs }, at) => {
    const shownMs = Date.parse(`${timeText(fromMs, search.utc).replace(" ", "T")}Z`);
    const isWhole = at > 0 || shownMs % intervalMs === 0;
    return isWhole && Math.floor(shownMs / intervalMs) % step === 0 ? [at] : [];
  });
}

function labelOf({ bars, intervalMs, search }: Summary, at: number): string {
  const text = timeText(bars[at]?.fromMs ?? 0, search.utc);
  if (intervalMs >= dayMs) return text.slice(0, 10);
  if (bars.length * intervalMs > dayMs) return text.slice(5, 16);
  return text.slice(11, intervalMs >= 60_000 ? 16 : intervalMs >= 1000 ? 19 : 23);
}
