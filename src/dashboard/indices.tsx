/** Dashboard section that lists the indices, and shows the copies of the selected one. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";

import type {
  CopyCell,
  Health,
  IndexRow,
  Page,
  ShardColumn,
  ShardGrid,
} from "../api/dashboard/responses.js";
import { useList } from "./live.js";
import { Command, counted, Find, isLong, number, Pager, Section, Status, Table } from "./parts.js";

export function IndicesSection(): JSX.Element {
  const [find, setFind] = useState("");
  const [from, setFrom] = useState(0);
  const [chosen, setChosen] = useState("");
  const query = new URLSearchParams({ find, from: String(from) });
  const live = useList<Page<IndexRow>>(`indices?${query.toString()}`);
  const { value } = live;
  const hasFields = isLong(value) || find !== "";
  return (
    <Section id="shards" title="Indices and shards" command="index list" live={live}>
      {value?.count === 0 && find === "" && <p class="quiet">There is no index yet.</p>}
      {hasFields && (
        <div class="fields">
          <Find
            label="Find index"
            value={find}
            onFind={(text) => {
              setFind(text);
              setFrom(0);
            }}
          />
        </div>
      )}
      {value !== undefined && value.count > 0 && (
        <>
          <Table caption="Indices" heads={["Index", "Health", "#Copies", "Shards"]}>
            {value.rows.map((index) => (
              <IndexLine key={index.name} index={index} onChoose={setChosen} />
            ))}
          </Table>
          <Pager of="indices" page={value} onTurn={setFrom} />
          <SelectedIndex key={chosen} indexName={chosen} />
        </>
      )}
    </Section>
  );
}

function IndexLine(props: {
  readonly index: IndexRow;
  readonly onChoose: (name: string) => void;
}): JSX.Element {
  const { name, health, isOpen, activeCount, wantedCount, shards, shardsCount } = props.index;
  return (
    <tr>
      <th scope="row">
        <button
          type="button"
          class="link"
          aria-label={`Show the shards of ${name}`}
          onClick={() => {
            props.onChoose(name);
          }}
        >
          {name}
        </button>
      </th>
      <td>
        <Status health={health} />
        {!isOpen && " closed"}
      </td>
      <td class="number">
        {number(activeCount)} of {number(wantedCount)}
      </td>
      <td>
        <Strip letters={shards} shardsCount={shardsCount} />
      </td>
    </tr>
  );
}

const healths: Readonly<Record<string, Health>> = { g: "green", y: "yellow", r: "red" };
/** A worse status has a taller bar, so the meaning does not depend on the colour. */
const heights: Readonly<Record<string, number>> = { g: 4, y: 8, r: 14 };

/** Draws one bar per shard. `letters` has the health of each shard: `g`, `y` or `r`. */
function Strip(props: { readonly letters: string; readonly shardsCount: number }): JSX.Element {
  const { letters, shardsCount } = props;
  const runs = [...letters.matchAll(/(.)\1*/g)];
  const words = ["r", "y", "g"].flatMap((letter) => {
    const count = letters.split(letter).length - 1;
    return count === 0 ? [] : [`${number(count)} ${healths[letter] ?? ""}`];
  });
  const more = shardsCount > letters.length ? `, of the first ${number(letters.length)}` : "";
  return (
    <span class="strip">
      <svg width={letters.length * 6} height="14" aria-hidden="true">
        {runs.map((run) => {
          const [text, letter = ""] = run;
          const height = heights[letter] ?? 0;
          return Array.from(text, (_, position) => (
            <rect
              key={run.index + position}
              class={healths[letter] ?? ""}
              x={(run.index + position) * 6}
              y={14 - height}
              width="5"
              height={height}
            />
          ));
        })}
      </svg>
      <small>
        {counted(shardsCount, "shard")}: {words.join(", ")}
        {more}
      </small>
    </span>
  );
}

function SelectedIndex({ indexName }: { readonly indexName: string }): JSX.Element | null {
  const [from, setFrom] = useState(0);
  const query = new URLSearchParams({ index: indexName, from: String(from) });
  const live = useList<ShardGrid>(`shards?${query.toString()}`);
  const { value, failure } = live;
  if (failure !== undefined) return <p class="stale">{failure.message}</p>;
  if (value === undefined || value.indexName === "") return null;
  return (
    <div class="grid">
      <h3>Where the copies of {value.indexName} are</h3>
      <Grid grid={value} />
      <Pager of="shards" page={value} onTurn={setFrom} />
    </div>
  );
}

const unassignedRow = "not assigned";

/** Symbol for each state of a copy, and its text for screen readers and tooltips. */
const signs: Readonly<Record<CopyCell["state"], { sign: string; words: string }>> = {
  started: { sign: "", words: "" },
  recovering: { sign: "↓", words: ", recovering" },
  moving: { sign: "→", words: ", moving to " },
  unassigned: { sign: "✕", words: ", unassigned" },
};

/** Copies by node (rows) and shard (columns). */
function Grid({ grid }: { readonly grid: ShardGrid }): JSX.Element {
  const copies = grid.rows.flatMap((shard) => shard.copies);
  const names = new Set(copies.map(rowNameOf));
  const rows = [...names].sort((a, b) => rankOf(a) - rankOf(b) || (a < b ? -1 : 1));
  const heads = ["Node", ...grid.rows.map((shard) => `#${String(shard.number)}`)];
  const [first] = grid.rows;
  const exampleShard = grid.rows.find((shard) => shard.health !== "green") ?? first;
  return (
    <>
      <Table caption={`Copies of ${grid.indexName} by node and shard`} heads={heads}>
        {rows.map((name) => (
          <tr key={name}>
            <th scope="row">{name}</th>
            {grid.rows.map((shard) => (
              <td key={shard.number} class="cell">
                <Cell shard={shard} place={name} />
              </td>
            ))}
          </tr>
        ))}
      </Table>
      <p class="quiet">
        P primary, R replica; ↓ recovering, → moving away, ✕ unassigned. To explain an allocation:
        <br />
        <Command line={`shard explain ${grid.indexName} ${String(exampleShard?.number ?? 0)}`} />
      </p>
    </>
  );
}

function Cell(props: { readonly shard: ShardColumn; readonly place: string }): JSX.Element {
  const copies = props.shard.copies.filter((copy) => rowNameOf(copy) === props.place);
  return (
    <>
      {copies.map((copy, position) => {
        const { sign, words } = signs[copy.state];
        const text = `${copy.role}${words}${copy.state === "moving" ? copy.otherNodeId : ""}`;
        return (
          <span key={position} class={`copy ${copy.role} ${copy.state}`} title={text}>
            <span aria-hidden="true">
              {copy.role === "primary" ? "P" : "R"}
              {sign}
            </span>
            <span class="unseen">{text}</span>
          </span>
        );
      })}
    </>
  );
}

function rowNameOf({ state, nodeId }: CopyCell): string {
  return state === "unassigned" ? unassignedRow : nodeId;
}

function rankOf(place: string): number {
  return place === unassignedRow ? 1 : 0;
}
