/**
 * Dashboard section with charts of latency and throughput. The master has measurements of the last
 * half hour. The load of data nodes is only recorded while the page is open.
 */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";

import { chartStyleOf, showChart } from "../../../common/page/chart.js";
import type { LatencyHistory, LatencySample, NodeTotals } from "../../api/dashboard/responses.js";
import { number, timeText } from "../format.js";
import { useList } from "../live.js";
import { Section } from "../parts/section.js";

const intervalMs = 5_000;
const loadSamplesMax = 1_000;

interface LoadSample {
  readonly atMs: number;
  readonly search: number | null;
  readonly indexing: number | null;
}

export function LatencySection({ totals }: { readonly totals: NodeTotals }): JSX.Element {
  const live = useList<LatencyHistory>("latency", intervalMs);
  const load = useLoadHistory(totals, live.value?.nowMs);
  const by = live.value?.measuredBy ?? "";
  const samples = live.value?.samples ?? [];
  const timesMs = samples.map((sample) => sample.atMs);
  const values = (of: (sample: LatencySample) => number | null): (number | null)[] =>
    samples.map(of);
  return (
    <Section id="latency" title="Latency and throughput" command="api get /metrics" live={live}>
      <p class="quiet">
        Measured by {by === "" ? "this master" : by}, every 5 seconds, for up to half an hour.
      </p>
      <div class="charts">
        <Chart
          unit=" ms"
          title="Response time"
          timesMs={timesMs}
          first={["a linearizable read", values((one) => one.readMs)]}
          second={["99th percentile of calls", values((one) => one.callP99Ms)]}
        />
        <Chart
          unit=" ms"
          title="Commit time"
          timesMs={timesMs}
          first={["median", values((one) => one.commitMedianMs)]}
          second={["99th percentile", values((one) => one.commitP99Ms)]}
        />
        <Chart
          unit="/s"
          title="Calls and changes"
          timesMs={timesMs}
          first={["calls", values((one) => one.callsPerSec)]}
          second={["cluster state changes", values((one) => one.changesPerSec)]}
        />
        <Chart
          unit="/s"
          title="Load of the data nodes"
          timesMs={load.map((one) => one.atMs)}
          first={["searches", load.map((one) => one.search)]}
          second={["documents indexed", load.map((one) => one.indexing)]}
        />
      </div>
    </Section>
  );
}

/** Records the totals of all data nodes with each response of the master. */
function useLoadHistory(totals: NodeTotals, nowMs: number | undefined): readonly LoadSample[] {
  const [load, setLoad] = useState<readonly LoadSample[]>([]);
  useEffect(() => {
    if (nowMs === undefined) return;
    const { searchPerSec: search, indexingPerSec: indexing } = totals;
    setLoad((before) => [...before, { atMs: nowMs, search, indexing }].slice(-loadSamplesMax));
  }, [nowMs]);
  return load;
}

/** A value is null if nothing was measured. */
type Line = readonly [name: string, values: readonly (number | null)[]];

interface ChartProps {
  readonly title: string;
  readonly unit: " ms" | "/s";
  /** Wall-clock time in milliseconds, ascending. */
  readonly timesMs: readonly number[];
  readonly first: Line;
  /** Drawn with dashes. */
  readonly second: Line;
}

function summaryOf([name, values]: Line, unit: ChartProps["unit"]): string {
  const known = values.filter((value) => value !== null);
  const last = known.at(-1);
  if (last === undefined) return "no recent measurements";
  const what = unit === "/s" ? `${name} a second` : `ms for ${name}`;
  return `now ${number(last)} ${what}, at most ${number(Math.max(...known))}`;
}

const heightPx = 150;

function Chart({ title, unit, timesMs, first, second }: ChartProps): JSX.Element {
  const lines = [first, second];
  const container = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  const names = lines.map(([name]) => name).join();
  useEffect(() => {
    const element = container.current;
    if (element === null) return undefined;
    const empty: uPlot.AlignedData = [[], ...lines.map(() => [])];
    return showChart(
      element,
      plot,
      (data = empty) => new uPlot(optionsOf(lines, unit, element), data, element),
    );
  }, [names, unit]);
  useEffect(() => {
    // The time axis needs at least two points.
    if (timesMs.length < 2) return;
    const data = [timesMs.map((ms) => ms / 1_000), ...lines.map(([, values]) => [...values])];
    plot.current?.setData(data as uPlot.AlignedData);
  }, [timesMs, first, second]);
  return (
    <figure>
      <figcaption>
        <b>{title}</b> {summaryOf(first, unit)}
      </figcaption>
      <div ref={container} class="chart" aria-hidden="true" />
    </figure>
  );
}

function optionsOf(lines: readonly Line[], unit: string, element: HTMLElement): uPlot.Options {
  const { colour, axis } = chartStyleOf(element);
  return {
    width: element.clientWidth,
    height: heightPx,
    cursor: { drag: { x: false, y: false }, y: false },
    scales: { y: { range: (_plot, _min, max) => [0, Math.max(1, (max || 0) * 1.1)] } },
    axes: [
      { ...axis, space: 70, values: (_plot, splits) => splits.map(timeOf) },
      {
        ...axis,
        size: 56,
        values: (_plot, splits) => splits.map((one) => `${String(one)}${unit}`),
      },
    ],
    series: [
      {
        label: "Time",
        value: (_plot, seconds: number | null) =>
          seconds === null ? "–" : timeText(seconds * 1_000),
      },
      ...lines.map(([name], position): uPlot.Series => ({
        label: name,
        stroke: colour(position > 0 ? "--second" : "--accent"),
        width: 1.5,
        points: { size: 4 },
        value: (_plot, value: number | null) =>
          value === null ? "–" : `${value.toFixed(1)}${unit}`,
        ...(position > 0 && { dash: [5, 4] }),
      })),
    ],
  };
}

/** An axis has no space for the date. */
function timeOf(seconds: number): string {
  return timeText(seconds * 1_000).slice("YYYY-MM-DD ".length);
}
