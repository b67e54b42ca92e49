/** The number of matches, and the buttons that follow, wrap and share the lines. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";

import type { Summary } from "../loads.js";
import type { Search } from "../model/search.js";
import { countText } from "../model/text.js";
import { shortTimeText } from "../model/times.js";
import { firstView } from "../model/view.js";
import type { Loaded } from "../use-load.js";
import { useView } from "../use-view.js";
import { Share } from "./share.js";

export function Toolbar(props: {
  readonly search: Search;
  readonly summary: Loaded<Summary>;
}): JSX.Element {
  const { search, summary } = props;
  const { view, change } = useView();
  const [isSharing, setSharing] = useState(false);
  const follow = (): void => {
    const from = view.to === "now" ? view.from : firstView.from;
    change(view.follow ? { follow: false } : { follow: true, from, to: "now", around: undefined });
  };
  const shown = summary.isBusy && !view.follow ? undefined : summary.value;
  return (
    <>
      <div class="toolbar">
        <p role="status" aria-live={view.follow ? "off" : "polite"}>
          {shown === undefined ? summary.isBusy && "Counting …" : <Total summary={shown} />}
        </p>
        {(search.range !== undefined || view.follow) && (
          <button type="button" aria-pressed={view.follow} onClick={follow}>
            Follow
          </button>
        )}
        <button
          type="button"
          class="wrap"
          aria-pressed={view.wrap}
          onClick={() => {
            change({ wrap: !view.wrap }, "replace");
          }}
        >
          Wrap
        </button>
        <button
          type="button"
          aria-expanded={isSharing}
          onClick={() => {
            setSharing(!isSharing);
          }}
        >
          Share
        </button>
      </div>
      {isSharing && <Share search={search} />}
    </>
  );
}

function Total({ summary: { total, gap, search } }: { readonly summary: Summary }): JSX.Element {
  const { range, utc } = search;
  return (
    <>
      <b>
        {gap && "At least "}
        {countText(total, range ? "line" : "document")}
      </b>{" "}
      <span class="quiet">
        {range
          ? `from ${shortTimeText(range.fromMs, utc).slice(0, 19)} to ${shortTimeText(range.toMs, utc).slice(0, 19)}, ${utc ? "UTC" : "local time"}`
          : "by relevance, without a field for the time"}
      </span>
    </>
  );
}
