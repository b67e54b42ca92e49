/** The number of lines over time, stacked by level. A drag or the arrow keys select a range. */
import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { timeValueText } from "../../../common/base/text.js";
import type { Bar, Summary } from "../loads.js";
import { levels } from "../model/levels.js";
import { countText } from "../model/text.js";
import { type Range, shortTimeText, timesOf } from "../model/times.js";
import { useView } from "../use-view.js";
import { type Plot, usePlot } from "./plot.js";

/** Positions of two bars. */
type Span = readonly [start: number, end: number];

const help = "Drag over the bars to narrow the time, or use the arrow keys, Shift and Enter.";

export function Histogram({ summary }: { readonly summary: Summary | undefined }): JSX.Element {
  const { view, change } = useView();
  const box = useRef<HTMLDivElement>(null);
  const plot = usePlot(box, summary);
  const [span, setSpan] = useState<Span>();
  const isDragging = useRef(false);
  const { bars = [], search } = summary ?? {};
  const selected = span ? bars.slice(Math.min(...span), Math.max(...span) + 1) : [];
  useLayoutEffect(() => {
    plot.select(span);
  });

  const narrow = (): void => {
    const range = rangeOf(selected);
    setSpan(undefined);
    if (range === undefined || search?.range === undefined) return;
    const { from, to } = timesOf(search.range);
    change({ ...timesOf(range), around: view.around ?? [from, to], follow: false });
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const last = bars.length - 1;
    const [start, end] = span ?? [last, last + 1];
    const target = { ArrowLeft: end - 1, ArrowRight: end + 1, Home: 0, End: last }[event.key];
    const next = Math.max(0, Math.min(last, target ?? 0));
    if (target !== undefined) setSpan([event.shiftKey ? start : next, next]);
    else if (event.key === "Enter") narrow();
    else return;
    event.preventDefault();
  };
  return (
    <figure class="histogram">
      <div
        ref={box}
        class="chart"
        role="application"
        aria-label={`Lines over time. ${help}`}
        tabIndex={0}
        onKeyDown={onKeyDown}
        onBlur={() => {
          setSpan(undefined);
        }}
        {...pointerHandlers(plot, isDragging, { span, setSpan, narrow })}
      />
      <figcaption>
        <span aria-live={view.follow ? "off" : "polite"}>
          {summary && <Legend summary={summary} selected={selected} />}
        </span>
        <span class="quiet">{help}</span>
      </figcaption>
    </figure>
  );
}

function pointerHandlers(
  plot: Plot,
  isDragging: { current: boolean },
  actions: {
    span: Span | undefined;
    setSpan: (span: Span | undefined) => void;
    narrow: () => void;
  },
): JSX.IntrinsicElements["div"] {
  const { span, setSpan, narrow } = actions;
  const move = ({ clientX }: PointerEvent): void => {
    const at = plot.barAt(clientX);
    setSpan([isDragging.current && span ? span[0] : at, at]);
  };
  const end = (): void => {
    isDragging.current = false;
    setSpan(undefined);
  };
  return {
    onPointerDown: (event) => {
      if (event.button !== 0) return;
      move(event);
      event.currentTarget.setPointerCapture(event.pointerId);
      isDragging.current = true;
    },
    onPointerMove: move,
    onPointerUp: () => {
      if (isDragging.current) narrow();
      end();
    },
    onPointerLeave: end,
  };
}

function rangeOf(bars: readonly Bar[]): Range | undefined {
  const [first, last] = [bars[0], bars.at(-1)];
  return first && last && { fromMs: first.fromMs, toMs: last.toMs };
}

function Legend({
  summary,
  selected,
}: {
  readonly summary: Summary;
  readonly selected: readonly Bar[];
}): JSX.Element {
  const {
    search: { utc, fields },
    bars,
    intervalMs,
  } = summary;
  const range = rangeOf(selected);
  const counted = range ? selected : bars;
  const hasLevels = fields.levels.length > 0;
  return (
    <>
      {(hasLevels ? levels : (["other"] as const)).map((level) => (
        <span key={level} class={`swatch ${level}`}>
          {countText(
            counted.reduce((sum, { counts }) => sum + counts[level], 0),
            hasLevels ? level : "line",
            hasLevels && level === "other" ? level : undefined,
          )}
        </span>
      ))}
      <span class="quiet">
        {range
          ? `${shortTimeText(range.fromMs, utc)} to ${shortTimeText(range.toMs, utc)}`
          : `one bar is ${timeValueText(intervalMs)}`}
      </span>
    </>
  );
}
