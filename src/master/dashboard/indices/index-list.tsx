/** The page that lists the indices, those with problems first. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";

import type { Health, IndexRow, Page } from "../../api/dashboard/responses.js";
import { bytes, counted, number } from "../format.js";
import { Find, usePages } from "../parts/paging.js";
import { Section } from "../parts/section.js";
import { type Column, PagedTable } from "../parts/table.js";
import { IndexLink, Status } from "../parts/widgets.js";

const columns: readonly Column<IndexRow>[] = [
  { head: "Index", cell: ({ name }) => <IndexLink name={name} /> },
  { head: "Health", cell: (index) => <IndexHealth index={index} /> },
  { head: "Copies", isNumber: true, cell: activeCopiesText },
  { head: "Documents", isNumber: true, cell: ({ docsCount }) => number(docsCount) },
  { head: "Size", isNumber: true, cell: ({ totalBytes }) => bytes(totalBytes) },
  { head: "Shards", cell: (index) => <Strip index={index} /> },
];

export function IndicesPage(): JSX.Element {
  const [find, setFind] = useState("");
  const live = usePages<Page<IndexRow>>("indices", { find });
  return (
    <Section id="indices" title="Indices" command="index list" live={live}>
      <div class="fields">
        <Find label="Find index" value={find} onFind={setFind} />
      </div>
      <PagedTable
        caption="Indices"
        live={live}
        columns={columns}
        empty={find === "" ? "There is no index yet." : "No index has this text in its name."}
      />
    </Section>
  );
}

export function IndexHealth({ index }: { readonly index: IndexRow }): JSX.Element {
  return (
    <Status health={index.health} text={index.isOpen ? index.health : `${index.health}, closed`} />
  );
}

export function activeCopiesText({ activeCount, wantedCount }: IndexRow): string {
  return `${number(activeCount)} of ${number(wantedCount)}`;
}

const healths: Readonly<Record<string, Health>> = { g: "green", y: "yellow", r: "red" };
/** A worse status has a taller bar, so the meaning does not depend on the colour. */
const heights: Readonly<Record<string, number>> = { g: 4, y: 8, r: 14 };

/** Draws one bar per shard. `letters` has the health of each shard: `g`, `y` or `r`. */
function Strip({ index }: { readonly index: IndexRow }): JSX.Element {
  const { shards: letters, shardsCount } = index;
  const words = ["r", "y", "g"].flatMap((letter) => {
    const count = letters.split(letter).length - 1;
    return count === 0 ? [] : [`${number(count)} ${healths[letter] ?? ""}`];
  });
  const more = shardsCount > letters.length ? `, of the first ${number(letters.length)}` : "";
  return (
    <span class="strip">
      <svg
        width={letters.length * 6}
        height="14"
        viewBox={`0 0 ${String(letters.length * 6)} 14`}
        preserveAspectRatio="none"
        aria-hidden="true"
      >
        {Array.from(letters, (letter, position) => {
          const height = heights[letter] ?? 0;
          return (
            <rect
              key={position}
              class={healths[letter] ?? ""}
              x={position * 6}
              y={14 - height}
              width="5"
              height={height}
            />
          );
        })}
      </svg>
      <small>
        {counted(shardsCount, "shard")}: {words.join(", ")}
        {more}
      </small>
    </span>
  );
}
