/** Chooses the time range, the time zone, and the field that has the time. */
import type { JSX } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";

import { timeZoneText } from "../../../common/page/time-zone.js";
import { nowMs } from "../api.js";
import { type Fields, isDate } from "../model/fields.js";
import { oneLine } from "../model/text.js";
import { readTyped, resolved, shortTimeText } from "../model/times.js";
import { useView } from "../use-view.js";
import { useDraft } from "./use-draft.js";
import { useSubmit } from "./use-submit.js";

type Option = readonly [value: string, label: string];

const presets: readonly Option[] = [
  ["now-5m", "Last 5 minutes"],
  ["now-15m", "Last 15 minutes"],
  ["now-1h", "Last hour"],
  ["now-6h", "Last 6 hours"],
  ["now-24h", "Last 24 hours"],
  ["now-7d", "Last 7 days"],
  ["now-30d", "Last 30 days"],
];

export function TimeBox({ fields }: { readonly fields: Fields }): JSX.Element | false {
  const { view, change } = useView();
  const dates = [...fields.all.values()].filter(isDate).map(({ name }) => name);
  const orders = dates.map((name): Option => [name, `By ${oneLine(name)}`]);
  const hasChoice = dates.length > (fields.time === undefined ? 0 : 1) || view.time !== "";
  return (
    (fields.time !== undefined || hasChoice) && (
      <div class="times">
        {fields.time !== undefined && <RangeBox />}
        {hasChoice && (
          <Choice
            label="Order"
            value={fields.time ?? "_score"}
            options={[...orders, ["_score", "By relevance"]]}
            onChoose={(time) => {
              change({ time, follow: false });
            }}
          />
        )}
      </div>
    )
  );
}

function RangeBox(): JSX.Element {
  const { view, change } = useView();
  const shown = (time: string): string =>
    time.startsWith("now") ? time : shortTimeText(Date.parse(time), view.utc);
  const [from, setFrom] = useDraft(shown(view.from));
  const [to, setTo] = useDraft(shown(view.to));
  const [problem, setProblem] = useState("");
  useLayoutEffect(() => {
    setProblem("");
  }, [view.from, view.to]);
  const isEdited = from !== shown(view.from) || to !== shown(view.to);
  // A local time can mean two moments, so an unchanged text keeps its moment.
  const typed = (text: string, time: string): string => (text === shown(time) ? time : text.trim());
  const apply = useSubmit(() => {
    if (!isEdited) return {};
    const times = readTyped(
      { from: typed(from, view.from), to: typed(to, view.to) },
      nowMs(),
      view.utc,
    );
    setProblem(typeof times === "string" ? times : "");
    return typeof times === "string"
      ? undefined
      : { ...times, around: undefined, follow: view.follow && times.to === "now" };
  });
  const preset = view.to === "now" ? presets.find(([time]) => time === view.from) : undefined;
  return (
    <>
      <Choice
        label="Time range"
        value={preset?.[0] ?? ""}
        options={preset ? presets : [["", "Chosen times"], ...presets]}
        onChoose={(time) => {
          change({ from: time, to: "now", around: undefined });
        }}
      />
      <TimeInput label="From" text={from} onText={setFrom} onEnter={apply} />
      <TimeInput label="To" text={to} onText={setTo} onEnter={apply} />
      {isEdited && (
        <button type="button" class="primary" onClick={apply}>
          Apply
        </button>
      )}
      <Choice
        label="Time zone"
        value={view.utc ? "utc" : "local"}
        options={[
          ["local", `Local time (${timeZoneText(resolved(view.to, nowMs()))})`],
          ["utc", "UTC"],
        ]}
        onChoose={(zone) => {
          change({ utc: zone === "utc" });
        }}
      />
      {problem !== "" && (
        <span class="failure" role="alert">
          {problem}
        </span>
      )}
    </>
  );
}

function TimeInput(props: {
  readonly label: string;
  readonly text: string;
  readonly onText: (text: string) => void;
  readonly onEnter: () => void;
}): JSX.Element {
  return (
    <label>
      <span class="quiet">{props.label}</span>
      <input
        value={props.text}
        spellcheck={false}
        onInput={(event) => {
          props.onText(event.currentTarget.value);
        }}
        onKeyDown={({ key }) => {
          if (key === "Enter") props.onEnter();
        }}
      />
    </label>
  );
}

function Choice(props: {
  readonly label: string;
  readonly value: string;
  readonly options: readonly Option[];
  readonly onChoose: (value: string) => void;
}): JSX.Element {
  return (
    <select
      aria-label={props.label}
      value={props.value}
      onChange={(event) => {
        props.onChoose(event.currentTarget.value);
      }}
    >
      {props.options.map(([value, label]) => (
        <option key={value} value={value}>
          {label}
        </option>
      ))}
    </select>
  );
}
