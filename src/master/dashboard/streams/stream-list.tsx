/** The page that shows each data stream as a row of its indices over time. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";

import type { StreamBar, StreamList, StreamRow } from "../../api/dashboard/responses.js";
import { commandFor } from "../../../common/base/text.js";
import { linkTo } from "../address.js";
import { bytes, counted, number, timeText } from "../format.js";
import { Find, Pager, usePages } from "../parts/paging.js";
import { Section } from "../parts/section.js";
import { Actions, SearchLink, Status, When } from "../parts/widgets.js";
import { NextSteps, PlanProblem } from "./plans.js";
import { Command } from "../../../common/page/command.js";

/** Number of colours for states in streams.css. */
const shadesCount = 4;

interface Props {
  readonly stream: StreamRow;
  readonly nowMs: number;
}

export function StreamsPage(): JSX.Element {
  const [find, setFind] = useState("");
  const live = usePages<StreamList>("streams", { find });
  const { value: page } = live;
  return (
    <Section id="streams" title="Data streams" command="stream list" live={live}>
      <div class="fields">
        <Find label="Find stream" value={find} onFind={setFind} />
      </div>
      {page?.count === 0 && <NoStreams isFiltered={find !== ""} />}
      {page !== undefined && page.count > 0 && (
        <>
          <PlanProblem problem={page.problem} />
          {page.rows.map((stream) => (
            <Stream
              key={stream.name}
              stream={stream}
              nowMs={page.nowMs}
              searchPage={page.searchPage}
            />
          ))}
          <Pager of="Data streams" page={page} onTurn={live.turnTo} />
        </>
      )}
    </Section>
  );
}

function NoStreams({ isFiltered }: { readonly isFiltered: boolean }): JSX.Element {
  if (isFiltered) return <p class="quiet">No stream has this text in its name.</p>;
  return (
    <>
      <p class="quiet">There is no data stream yet.</p>
      <Actions actions={[["Create one", "stream create logs --rollover 1d --keep 30d"]]} />
    </>
  );
}

function Stream({
  stream,
  nowMs,
  searchPage,
}: Props & Pick<StreamList, "searchPage">): JSX.Element {
  const { name, health, policy, indicesCount, docsCount, totalBytes, plans } = stream;
  const facts = [
    counted(indicesCount, "index", "indices"),
    ...(docsCount === null ? [] : [counted(docsCount, "document"), bytes(totalBytes)]),
    policy === "" ? "no policy" : `policy ${policy}`,
  ];
  return (
    <article class="stream">
      <header>
        <h3>{name}</h3>
        <Status health={health} text={health} />
        <span class="quiet">{facts.join(", ")}</span>
        <SearchLink page={searchPage} name={name} />
        <Command line={commandFor("stream show", name)} />
      </header>
      <Bars stream={stream} nowMs={nowMs} />
      {plans.length > 0 && <NextSteps stream={name} plans={plans} nowMs={nowMs} />}
    </article>
  );
}

/** The caption has the same facts as text. Keyboards reach each index through the list of indices. */
function Bars({ stream: { bars, indicesCount }, nowMs }: Props): JSX.Element {
  const startMs = Math.min(nowMs, ...bars.map(({ fromMs }) => fromMs));
  const percentAt = (atMs: number): number =>
    (100 * (Math.min(atMs, nowMs) - startMs)) / Math.max(1, nowMs - startMs);
  const newestFirst = [...new Set(bars.map(({ state }) => state).reverse())];
  const shadeOf = (state: string): string => `shade-${newestFirst.indexOf(state) % shadesCount}`;
  return (
    <figure>
      <svg aria-hidden="true">
        {bars.map((bar) => {
          // The minimum width keeps a new write index visible.
          const left = Math.min(99.5, percentAt(bar.fromMs));
          const width = Math.max(0.5, percentAt(bar.untilMs ?? nowMs) - left);
          return (
            <a key={bar.name} href={linkTo("indices", bar.name)} tabindex={-1}>
              <title>{barText(bar)}</title>
              <rect class={shadeOf(bar.state)} x={`${left}%`} width={`${width}%`} height="100%" />
            </a>
          );
        })}
      </svg>
      <figcaption class="quiet">
        <When atMs={startMs} nowMs={nowMs} />
        <span>now</span>
        <span class="states">
          {indicesCount > bars.length && <span>the newest {number(bars.length)}:</span>}
          {newestFirst.toReversed().map((state) => (
            <span key={state} class={shadeOf(state)}>
              {number(bars.filter((bar) => bar.state === state).length)} {state}
            </span>
          ))}
        </span>
      </figcaption>
    </figure>
  );
}

function barText({ name, state, fromMs, untilMs }: StreamBar): string {
  const end = untilMs === null ? "now" : timeText(untilMs);
  return `${name}, ${state}: writes from ${timeText(fromMs)} until ${end}`;
}
