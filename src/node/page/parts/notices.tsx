/** Names everything that the list of lines lacks. */
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";

import { loadAllTimes, loadTimelessCount } from "../loads.js";
import { keepsDigits } from "../model/json.js";
import type { Search } from "../model/search.js";
import { countText } from "../model/text.js";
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
  const timeTypes = search?.fields.all.get(search.fields.time ?? "")?.types ?? [];
  const texts = [
    ignored.length > 0 &&
      `The address is damaged, so this search ignores its part ${ignored.join(" and ")}. Copy the whole address again.`,
    types.value?.isGuessed === true &&
      "No master responds, so the fields are those of some hits. Searches still work.",
    timeTypes.length > 1 &&
      `The time has the types ${timeTypes.join(" and ")} in these indices, so the order can be wrong. Search them separately.`,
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
      {isComplete && summary.value?.search.range !== undefined && (
        <OutsideRange search={summary.value.search} isEmpty={page.value.lines.length === 0} />
      )}
    </>
  );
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
  const { change } = useView();
  // These counts do not depend on the range, which changes with each round of following.
  const whole = useMemo(() => search, [search.fields, search.q, JSON.stringify(search.filters)]);
  const timeless = useLoad(whole, loadTimelessCount);
  const all = useLoad(isEmpty ? whole : undefined, loadAllTimes);
  const failure = all.failure ?? timeless.failure;
  const other = all.isBusy ? undefined : all.value;
  return (
    <div aria-busy={all.isBusy || timeless.isBusy}>
      {failure && <Problem failure={failure} effect="Matches outside this time are unknown." />}
      {other?.total === 0 && (
        <p class="notice">No line matches at any time. Remove a word or a filter.</p>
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
      {!timeless.isBusy && (timeless.value ?? 0) > 0 && (
        <p class="notice">
          This list omits {countText(timeless.value ?? 0, "match", "matches")} without a time in{" "}
          {search.fields.time}.{" "}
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
    </div>
  );
}
