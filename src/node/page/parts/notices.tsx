/** Names everything that the list of lines lacks. */
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";

import { loadAllTimes, loadUnlisted } from "../loads.js";
import { isDate, unknownFields } from "../model/fields.js";
import { keepsDigits } from "../model/json.js";
import type { Search } from "../model/search.js";
import { countText, oneLine } from "../model/text.js";
import { shortTimeText, timesOf } from "../model/times.js";
import { useLoad } from "../use-load.js";
import type { Results } from "../use-search.js";
import { useView } from "../use-view.js";
import { Problem } from "./problem.js";
import { syntaxErrorOf } from "./query-box.js";

export function Notices({ results }: { readonly results: Results }): JSX.Element {
  const { types, search, page, summary } = results;
  const { ignored } = useView();
  const isComplete = page.value !== undefined && page.value.gap === undefined;
  const timeProblem = search && timeProblemOf(search);
  const texts = [
    ignored.length > 0 &&
      `The address is damaged, so this search ignores its part ${ignored.join(" and ")}. Copy the whole address again.`,
    types.value?.isGuessed === true &&
      "No master has sent the mapping in time, so the fields are those of some hits. Searches still work.",
    timeProblem ?? false,
    page.value?.lacksLateLines === true &&
      `The last minute has over ${countText(page.value.lines.length, "line")}, so this list can lack late ones. Scroll to load them, or add a filter.`,
    !keepsDigits && "This browser rounds numbers with more than 15 digits. Use a newer one.",
  ];
  return (
    <>
      {texts.map(
        (text) =>
          text !== false && (
            <p key={text} class="notice">
              {text}
            </p>
          ),
      )}
      <FirstProblem results={results} />
      {isComplete && !timeProblem && summary.value?.search.range !== undefined && (
        <OutsideRange search={summary.value.search} isEmpty={page.value.lines.length === 0} />
      )}
    </>
  );
}

function timeProblemOf({ fields: { all, time }, range }: Search): string | undefined {
  if (time === undefined || range === undefined) return undefined;
  const field = all.get(time);
  if (field === undefined || !isDate(field))
    return `The field ${time} is not a date. Choose another order above.`;
  if (range.toMs <= range.fromMs)
    return "The time ends before it starts. Choose another one above.";
  if (field.types.length === 1) return undefined;
  return `The time has the types ${field.types.join(" and ")} in these indices, so the order can be wrong. Search them separately.`;
}

function noMatchTextOf({ fields, q, filters }: Search): string {
  const unknown = unknownFields(fields, q, filters);
  if (unknown.length > 0) return `The mapping has no field ${oneLine(unknown.join(" or "))}.`;
  if (filters.length > 0)
    return "Remove a filter. None finds a value that is longer than the mapping allows.";
  if (q.trim() === "") return "No line has arrived yet.";
  const advice = "Change or remove a word.";
  return q.includes("*") ? `${advice} A pattern with * finds no numbers or addresses.` : advice;
}

function FirstProblem({
  results: { types, page, summary },
}: {
  readonly results: Results;
}): JSX.Element | undefined {
  const failure = types.failure ?? page.failure;
  if (failure !== undefined)
    return syntaxErrorOf(failure) ? undefined : (
      <Problem failure={failure} effect="The search has failed." />
    );
  if (page.value?.gap) return <Problem failure={page.value.gap} effect="Lines are missing." />;
  const ofCounts = summary.failure ?? summary.value?.gap;
  return ofCounts && <Problem failure={ofCounts} effect="The counts are incomplete." />;
}

function OutsideRange(props: { readonly search: Search; readonly isEmpty: boolean }): JSX.Element {
  const { search, isEmpty } = props;
  const { view, change } = useView();
  // These counts do not depend on the range, which changes with each round of following.
  const whole = useMemo(() => search, [search.fields, search.q, JSON.stringify(search.filters)]);
  const unlisted = useLoad(whole, loadUnlisted);
  const all = useLoad(isEmpty ? whole : undefined, loadAllTimes);
  const failure = all.failure ?? unlisted.failure;
  const other = all.isBusy ? undefined : all.value;
  return (
    <div aria-busy={all.isBusy || unlisted.isBusy}>
      {failure && <Problem failure={failure} effect="Matches outside this time are unknown." />}
      {other?.total === 0 && (
        <p class="notice">No line matches at any time. {noMatchTextOf(search)}</p>
      )}
      {other !== undefined && other.total > 0 && (
        <p class="notice">
          No line matches in this time. Other times have{" "}
          {countText(other.total, "match", "matches")}, the newest at{" "}
          {shortTimeText(other.range.toMs - 1, search.utc)}.{" "}
          <button
            type="button"
            onClick={() => {
              change({ ...timesOf(other.range), around: undefined, follow: false });
            }}
          >
            Show all times
          </button>
        </p>
      )}
      {!unlisted.isBusy && unlisted.value && (
        <Unlisted {...unlisted.value} endsNow={view.to === "now"} />
      )}
    </div>
  );
}

function Unlisted(props: {
  readonly timelessCount: number;
  readonly futureCount: number;
  readonly endsNow: boolean;
}): JSX.Element {
  const { timelessCount, futureCount, endsNow } = props;
  const { change } = useView();
  return (
    <>
      {timelessCount > 0 && (
        <p class="notice">
          This list omits {countText(timelessCount, "match", "matches")} without a time.{" "}
          <button
            type="button"
            onClick={() => {
              change({ time: "_score", follow: false });
            }}
          >
            List all by relevance
          </button>
        </p>
      )}
      {endsNow && futureCount > 0 && (
        <p class="notice">
          This list omits {countText(futureCount, "match", "matches")} with a time in the future.
          Type a later end, and check the clocks and time zones of the hosts.
        </p>
      )}
    </>
  );
}
