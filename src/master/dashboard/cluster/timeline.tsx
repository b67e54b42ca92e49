/** The timeline of the whole cluster, and the history of one node or index. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useId, useState } from "preact/hooks";

import type { Timeline, TimelineKind, TimelineRow } from "../../api/dashboard/responses.js";
import { linkTo, withQuery } from "../address.js";
import { timeText, readable } from "../format.js";
import { Choice, Find, usePages } from "../parts/paging.js";
import { Section } from "../parts/section.js";
import { type Column, PagedTable } from "../parts/table.js";
import { IndexLink, NodeLink, When } from "../parts/widgets.js";

type Filter = TimelineKind | "";

const filters: Readonly<Record<Filter, string>> = {
  "": "all events",
  leader: "leaders",
  master: "masters",
  node: "data nodes",
  setting: "settings",
  index: "indices",
  copy: "copies",
};

const columns: readonly Column<TimelineRow>[] = [
  { head: "Time", cell: ({ atMs }, nowMs) => <When atMs={atMs} nowMs={nowMs} /> },
  {
    head: "Event",
    cell: (row) => (
      <span class={`event ${row.kind}-event`}>
        {subjectOf(row)} {readable(row.text)}
        {row.origin !== "" && <span class="quiet"> · by {row.origin}</span>}
      </span>
    ),
  },
];

function subjectOf({ kind, subject }: TimelineRow): ComponentChildren {
  if (subject === "") return kind === "copy" ? "" : "The cluster";
  switch (kind) {
    case "leader":
    case "master":
      return ["Master ", <b>{subject}</b>];
    case "node":
      return ["Node ", <NodeLink nodeId={subject} />];
    case "setting":
      return ["Setting ", <b>{subject}</b>];
    case "index":
      return ["Index ", <IndexLink name={subject} />];
    case "copy":
      return [<IndexLink name={subject} />, ":"];
  }
}

/** The address follows the filters, so that it can be shared. */
export function TimelinePage({ query }: { readonly query: URLSearchParams }): JSX.Element {
  const givenKind = query.get("kind") ?? "";
  const [kind, setKind] = useState(Object.hasOwn(filters, givenKind) ? (givenKind as Filter) : "");
  const [find, setFind] = useState(query.get("find") ?? "");
  const [minute, setMinute] = useState(() => minuteOf(query.get("until") ?? ""));
  const untilMs = endOfMinute(minute);
  const parameters = { kind, find, until: untilMs ?? "" };
  const address = withQuery(linkTo("timeline"), parameters);
  useEffect(() => {
    history.replaceState(null, "", address);
  }, [address]);
  const live = usePages<Timeline>("timeline", parameters);
  const sinceMs = live.value?.journalSinceMs ?? null;
  return (
    <Section id="timeline" title="Timeline" command="events" live={live}>
      <div class="fields">
        <MinuteField value={minute} untilMs={untilMs} onInput={setMinute} />
        <Choice label="Show" value={kind} choices={filters} onChoose={setKind} />
        <Find label="Find text" value={find} onFind={setFind} />
      </div>
      <PagedTable
        caption="Events, newest first"
        live={live}
        columns={columns}
        empty="No event matches."
      />
      {sinceMs !== null && (
        <p class="quiet">
          The masters remember elections and the changes of masters, nodes and indices from{" "}
          {timeText(sinceMs)} at the earliest. Old events of each kind are dropped.
        </p>
      )}
    </Section>
  );
}

function MinuteField(props: {
  readonly value: string;
  readonly untilMs: number | undefined;
  readonly onInput: (text: string) => void;
}): JSX.Element {
  const { value, untilMs } = props;
  const id = useId();
  const isInvalid = value.trim() !== "" && untilMs === undefined;
  return (
    <span class="field">
      <label for={id}>Go back to</label>
      <input
        id={id}
        value={value}
        placeholder="03:12"
        autocomplete="off"
        aria-invalid={isInvalid}
        aria-describedby={`${id}-hint`}
        onInput={(event) => {
          props.onInput(event.currentTarget.value);
        }}
      />
      <small id={`${id}-hint`}>
        {isInvalid && "use HH:MM or YYYY-MM-DD HH:MM"}
        {untilMs !== undefined && `up to ${timeText(untilMs)}`}
      </small>
    </span>
  );
}

/** Converts the parameter `until`, in milliseconds since the Unix epoch, to text for the field. */
function minuteOf(until: string): string {
  return /^\d{1,13}$/.test(until) ? timeText(Number(until)).slice(0, -":SS".length) : "";
}

/** Returns the last millisecond of a minute. Without a date, it is the last such minute so far. */
function endOfMinute(text: string): number | undefined {
  const [, date, hour, minute] =
    /^(?:(\d{4}-\d\d-\d\d)[ T])?(\d\d?):(\d\d)(?::\d\d)?$/.exec(text.trim()) ?? [];
  if (hour === undefined || minute === undefined) return undefined;
  const today = timeText(Date.now()).slice(0, "YYYY-MM-DD".length);
  const start = new Date(`${date ?? today}T${hour.padStart(2, "0")}:${minute}`);
  if (date === undefined && start.getTime() > Date.now()) start.setDate(start.getDate() - 1);
  return start.getTime() >= 0 ? start.getTime() + 59_999 : undefined;
}

export function HistorySection(props: {
  readonly subject: { readonly node: string } | { readonly index: string };
  readonly command: string;
}): JSX.Element {
  const live = usePages<Timeline>("timeline", props.subject);
  return (
    <Section id="history" title="History" command={props.command} live={live}>
      <PagedTable
        caption="Events, newest first"
        live={live}
        columns={columns}
        empty="There are no recorded events."
      />
    </Section>
  );
}
