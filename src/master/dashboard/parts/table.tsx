/** Tables. On a narrow screen, each row becomes a block of labelled values (see style.css). */
import type { ComponentChildren, JSX } from "preact";

import type { NamedValue, Page } from "../../api/dashboard/responses.js";
import { type Paged, Pager } from "./paging.js";

export interface Column<Row> {
  readonly head: string;
  readonly isNumber?: boolean;
  /** `nowMs` is the time of the master when it sent the rows. */
  readonly cell: (row: Row, nowMs: number) => ComponentChildren;
}

/** The first column names the row. */
export function Table<Row>(props: {
  readonly caption: string;
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  readonly nowMs?: number;
}): JSX.Element {
  const { caption, columns, rows, nowMs = 0 } = props;
  const classOf = ({ isNumber }: Column<Row>): string => (isNumber === true ? "number" : "");
  const [first, ...others] = columns;
  return (
    <table class="rows">
      <caption class="unseen">{caption}</caption>
      <thead>
        <tr>
          {columns.map((column) => (
            <th key={column.head} scope="col" class={classOf(column)}>
              {column.head}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row, position) => (
          <tr key={position}>
            <th scope="row">{first?.cell(row, nowMs)}</th>
            {others.map((column) => (
              <td key={column.head} class={classOf(column)} data-head={column.head}>
                <div>{column.cell(row, nowMs)}</div>
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export function PagedTable<Row>(props: {
  readonly caption: string;
  readonly columns: readonly Column<Row>[];
  readonly live: Paged<Page<Row>>;
  /** Replaces the table if the list has no rows. */
  readonly empty: string;
}): JSX.Element | null {
  const { caption, columns, live, empty } = props;
  const { value: page, turnTo } = live;
  if (page === undefined) return null;
  if (page.count === 0) return <p class="quiet">{empty}</p>;
  return (
    <>
      <Table caption={caption} columns={columns} rows={page.rows} nowMs={page.nowMs} />
      <Pager of={caption} page={page} onTurn={turnTo} />
    </>
  );
}

export function ValueTable(props: {
  readonly caption: string;
  readonly heads: readonly [name: string, value: string];
  readonly rows: readonly NamedValue[];
}): JSX.Element {
  const columns: Column<NamedValue>[] = [
    { head: props.heads[0], cell: ({ name }) => name },
    { head: props.heads[1], cell: ({ value }) => value || "–" },
  ];
  return <Table caption={props.caption} columns={columns} rows={props.rows} />;
}
