/**
 * Builds the routes of `/_cat` tables from column definitions. A table is plain text for people, or
 * a format such as JSON for programs. It can be long, so its rows are created while it is sent.
 */
import type { Clock } from "../../../../common/base/clock.js";
import { MasterError } from "../../../../common/base/errors.js";
import { globOf } from "../../../../common/base/glob.js";
import { compareStrings, sortSteps } from "../../../../common/base/sorted.js";
import { mapSteps, type Steps } from "../../../../common/base/steps.js";
import { rowsPerRunCount, sortedRowsMax } from "../../limits.js";
import { RestError } from "../../../../common/rest/errors.js";
import { durationText, sizeText, sizeUnits, timeUnits } from "../../../../common/rest/units.js";
import { LazyJson, TextRun, type Member } from "../../../../common/rest/lazy-json.js";
import { flagOf, type Query } from "../../../../common/rest/parameters.js";
import {
  PlainText,
  readRoute,
  type ApiRoute,
  type HttpDeps,
  type ReadRequest,
} from "../../rest/route.js";
import { described, listOf, mapOf, orNull, text, type ResponseBody } from "../../rest/schema.js";

/** A cell that sorts by `value` and shows `text`, such as a percentage with two decimals. */
export class Figure {
  readonly value: number;
  readonly text: string;

  constructor(value: number, text: string) {
    this.value = value;
    this.text = text;
  }
}

/** Null if the value is unknown. */
export type Cell = string | number | Quantity | Figure | null;

export type Row = Readonly<Record<string, Cell>>;

/**
 * Generates the rows, possibly more than once for one response. An undefined item is not a row, but
 * a point at which other work can run.
 */
export type Rows<T = Row> = () => Iterable<T | undefined>;

/**
 * A column for rows of type `T`. `cellOf` is called only if the response shows the column or sorts
 * by it.
 */
export interface Column<T> {
  readonly name: string;
  readonly aliases: readonly string[];
  readonly description: string;
  readonly isRightAligned: boolean;
  /**
   * True for a column that OpenSearch does not have. Plain text has it only if the client names
   * it: patterns do not match it, and `help` does not list it.
   */
  readonly isExtra?: true;
  /** Name in an earlier release. Clients can request it, but `help` does not list it. */
  readonly formerName?: string;
  readonly cellOf: (row: T) => Cell | undefined;
}

/**
 * `text` has the form `name alias alias: description`. Without `cellOf`, the cell is `row[name]`.
 */
export function left<T>(text: string, cellOf?: Column<T>["cellOf"]): Column<T> {
  const end = text.includes(": ") ? text.indexOf(": ") : text.length;
  const [name = "", ...aliases] = text.slice(0, end).split(" ");
  return {
    name,
    aliases,
    description: text.slice(end + 2),
    isRightAligned: false,
    cellOf: cellOf ?? ((row) => (row as Row)[name]),
  };
}

export function right<T>(text: string, cellOf?: Column<T>["cellOf"]): Column<T> {
  return { ...left(text, cellOf), isRightAligned: true };
}

export interface Table<T = Row> {
  readonly paths: readonly string[];
  readonly summary: string;
  /** Query parameters besides those of every table. */
  readonly parameters?: readonly string[];
  /** A string is shorthand for `left(string)`. */
  readonly columns: readonly (string | Column<T>)[];
  /** Default: all columns except `hiddenColumns`, which are only shown on request. */
  readonly defaultColumns?: readonly string[];
  readonly hiddenColumns?: readonly string[];
  readonly find: (request: ReadRequest, deps: HttpDeps) => Rows<T> | Promise<Rows<T>>;
}

export const tableResponse: ResponseBody = {
  name: "Table",
  schema: listOf(described(mapOf(orNull(text)), "A row, by column name")),
  isText: true,
};

/** `h` selects columns, `v` adds a header, `s` sorts, and `ts=false` hides the time columns. */
export const tableParameters: readonly string[] = [
  "h",
  "v",
  "s",
  "help",
  "bytes",
  "time",
  "ts",
  "pri",
  "size",
  "timeout",
];

export function tableRoute<T = Row>(table: Table<T>): ApiRoute {
  const { paths, summary, parameters = [] } = table;
  return readRoute({
    paths,
    summary,
    parameters: [...tableParameters, ...parameters],
    response: tableResponse,
    respond: async (request, deps) => ({ body: await tableBody(table, request, deps) }),
  });
}

export function listed<T>(rows: readonly T[]): Rows<T> {
  return () => rows;
}

/** With the parameter `help`, the body lists the columns. @throws MasterError or RestError */
export async function tableBody<T>(
  table: Omit<Table<T>, "paths" | "summary">,
  request: ReadRequest,
  deps: HttpDeps,
): Promise<PlainText | LazyJson> {
  const { query, format, slicer } = request;
  const known = table.columns.map((one) => (typeof one === "string" ? left<T>(one) : one));
  if (flagOf(query, "help")) return new PlainText(helpPieces(known));
  // Extra columns would shift the cells of plain text, which scripts read by position.
  const extras = format === undefined ? [] : known.filter(({ isExtra }) => isExtra === true);
  const usual = known
    .map(({ name }) => name)
    .filter((name) => !table.hiddenColumns?.includes(name));
  const defaults = [...(table.defaultColumns ?? usual), ...extras.map(({ name }) => name)];
  const columns = await slicer.runAll(shownColumns(known, defaults, query));
  const formatQuantity = quantityText(query);
  const { s: order = "" } = query;
  const keys = sortKeys(known, order);
  const found = await table.find(request, deps);
  const rows = keys.length === 0 ? found : await slicer.runAll(sortedRows(found(), keys));
  if (format !== undefined) return new LazyJson("[]", rowRuns(rows(), columns, formatQuantity));
  return new PlainText(textPieces(rows, columns, formatQuantity, flagOf(query, "v")));
}

function* helpPieces<T>(columns: readonly Column<T>[]): Generator<string, undefined> {
  const shown = columns.filter(({ isExtra }) => isExtra !== true);
  const lines = shown.map(({ name, aliases, description }) => {
    return [name, aliases.join(","), description] as const;
  });
  const widthOf = (at: 0 | 1): number => Math.max(...lines.map((line) => line[at].length));
  const [nameWidth, aliasesWidth] = [widthOf(0), widthOf(1)];
  for (const [name, aliases, description] of lines) {
    yield `${name.padEnd(nameWidth)} | ${aliases.padEnd(aliasesWidth)} | ${description}\n`;
  }
}

interface ShownColumn<T> {
  readonly column: Column<T>;
  readonly title: string;
}

const timeColumns: readonly string[] = ["epoch", "timestamp"];

function* shownColumns<T>(
  known: readonly Column<T>[],
  defaults: readonly string[],
  query: Query,
): Steps<readonly ShownColumn<T>[]> {
  const { h: requested } = query;
  const shown =
    requested === undefined
      ? titledColumns(known, defaults)
      : yield* requestedColumns(known, requested, flagOf(query, "pri"));
  const hasTime = query["ts"] !== "false";
  return hasTime ? shown : shown.filter(({ column }) => !timeColumns.includes(column.name));
}

function titledColumns<T>(
  known: readonly Column<T>[],
  titles: readonly string[],
): readonly ShownColumn<T>[] {
  return titles.flatMap((title) => {
    const column = columnOf(known, title);
    return column === undefined ? [] : [{ column, title }];
  });
}

/**
 * Ignores unknown columns, as OpenSearch does, because tools also request columns that only other
 * releases have. With `withPrimaries`, each column is followed by its variant for primaries, if it
 * has one: `store.size` by `pri.store.size`, for example.
 */
function* requestedColumns<T>(
  known: readonly Column<T>[],
  requested: string,
  withPrimaries: boolean,
): Steps<readonly ShownColumn<T>[]> {
  const titles = yield* mapSteps([...new Set(requested.split(","))], (given) => {
    const title = given.trim();
    if (!title.includes("*")) return [title];
    const matches = globOf(title);
    const found = known.filter(
      ({ name, aliases, isExtra }) => isExtra !== true && (matches(name) || aliases.some(matches)),
    );
    return found.map(({ name }) => name);
  });
  return titledColumns(known, [...new Set(titles.flat())]).flatMap(({ column, title }) => {
    const ofPrimaries = withPrimaries ? columnOf(known, `pri.${column.name}`) : undefined;
    const shown = { column, title };
    return ofPrimaries === undefined
      ? [shown]
      : [shown, { column: ofPrimaries, title: `pri.${title}` }];
  });
}

/** If several columns have the same alias, the last one counts, as in OpenSearch. */
function columnOf<T>(known: readonly Column<T>[], title: string): Column<T> | undefined {
  return (
    known.find(({ name, formerName }) => name === title || formerName === title) ??
    known.findLast(({ aliases }) => aliases.includes(title))
  );
}

function* sortedRows<T>(
  rows: Iterable<T | undefined>,
  keys: readonly SortKey<T>[],
): Generator<undefined, Rows<T>> {
  const sorted: T[] = [];
  for (const row of rows) {
    if (sorted.length >= sortedRowsMax) {
      const text = `tables with more than ${String(sortedRowsMax)} rows cannot be sorted`;
      throw new MasterError("invalid_argument", text);
    }
    if (row !== undefined) sorted.push(row);
    yield;
  }
  const ordered = yield* sortSteps(sorted, (a, b) => {
    for (const { cellOf, sign } of keys) {
      const order = compareCells(cellOf(a), cellOf(b));
      if (order !== 0) return sign * order;
    }
    return 0;
  });
  return () => ordered;
}

interface SortKey<T> {
  readonly cellOf: Column<T>["cellOf"];
  readonly sign: 1 | -1;
}

function sortKeys<T>(known: readonly Column<T>[], order: string): readonly SortKey<T>[] {
  const keys = order.split(",").filter((key) => key.trim() !== "");
  const all = [...new Set(keys.map((key) => key.trim()))].map((key): SortKey<T> => {
    const [, title = "", direction] = /^(.*?)(?::(asc|desc))?$/.exec(key) ?? [];
    const column = columnOf(known, title);
    if (column !== undefined) return { ...column, sign: direction === "desc" ? -1 : 1 };
    const names = known.map(({ name }) => name).join(", ");
    const text = `Unable to sort by unknown sort key \`${title}\`; use one of [${names}]`;
    // OpenSearch also responds with 500.
    throw new RestError(500, "unsupported_operation_exception", text);
  });
  // A later key for the same column cannot change the order.
  return all.filter((key, at) => all.findIndex(({ cellOf }) => cellOf === key.cellOf) === at);
}

/** Unknown values are lowest, as in OpenSearch. */
function compareCells(a: Cell | undefined, b: Cell | undefined): number {
  const [one, other] = [sortValueOf(a), sortValueOf(b)];
  if (one === undefined || other === undefined) {
    return Number(one !== undefined) - Number(other !== undefined);
  }
  if (typeof one === "number" && typeof other === "number") return one - other;
  if (typeof one === "string" && typeof other === "string") return compareStrings(one, other);
  return typeof one === "number" ? -1 : 1;
}

function sortValueOf(cell: Cell | undefined): number | string | undefined {
  if (cell === undefined || cell === null || cell === "") return undefined;
  return typeof cell === "object" ? cell.value : cell;
}

function textOf(cell: Cell | undefined, formatQuantity: QuantityText): string | null {
  if (cell === undefined || cell === null) return null;
  if (cell instanceof Figure) return cell.text;
  return cell instanceof Quantity ? formatQuantity(cell) : String(cell);
}

/**
 * Encodes rows in batches (each a `TextRun`), because encoding them one by one allocates much more
 * memory.
 */
function* rowRuns<T>(
  rows: Iterable<T | undefined>,
  columns: readonly ShownColumn<T>[],
  formatQuantity: QuantityText,
): Generator<TextRun | undefined, undefined> {
  let batch: object[] = [];
  for (const row of rows) {
    if (row === undefined) {
      yield undefined;
      continue;
    }
    const cells: Record<string, string | null> = {};
    for (const { column, title } of columns)
      cells[title] = textOf(column.cellOf(row), formatQuantity);
    batch.push(cells);
    if (batch.length < rowsPerRunCount) continue;
    yield runOf(batch);
    batch = [];
  }
  if (batch.length > 0) yield runOf(batch);
}

function runOf(rows: readonly object[]): TextRun {
  return new TextRun(membersOf(rows), () => JSON.stringify(rows).slice(1, -1));
}

function* membersOf(rows: readonly object[]): Generator<Member, undefined> {
  for (const row of rows) yield ["", row];
}

/**
 * Iterates twice instead of storing the rows: the first pass finds the width of each column, and
 * yields empty strings so that the caller can pause.
 */
function* textPieces<T>(
  rows: Rows<T>,
  shown: readonly ShownColumn<T>[],
  formatQuantity: QuantityText,
  withHeader: boolean,
): Generator<string, undefined> {
  const columns = shown.map(({ column, title }) => {
    return { ...column, title, width: withHeader ? title.length : 0 };
  });
  for (const row of rows()) {
    if (row !== undefined) {
      for (const column of columns) {
        const { length } = textOf(column.cellOf(row), formatQuantity) ?? "";
        if (length > column.width) column.width = length;
      }
    }
    yield "";
  }
  if (withHeader) yield lineOf(columns, ({ title }) => title);
  for (const row of rows()) {
    yield row === undefined
      ? ""
      : lineOf(columns, ({ cellOf }) => textOf(cellOf(row), formatQuantity));
  }
}

function lineOf<C extends { readonly width: number; readonly isRightAligned: boolean }>(
  columns: readonly C[],
  textOfCell: (column: C) => string | null,
): string {
  let line = "";
  for (const column of columns) {
    const text = textOfCell(column) ?? "";
    const { width, isRightAligned } = column;
    line += `${isRightAligned ? text.padStart(width) : text.padEnd(width)} `;
  }
  return `${line.trimEnd()}\n`;
}

/** A size or duration, whose unit the client can choose with the parameter `bytes` or `time`. */
export class Quantity {
  readonly kind: "bytes" | "ms";
  readonly value: number;

  constructor(kind: "bytes" | "ms", value: number) {
    this.kind = kind;
    this.value = value;
  }
}

type QuantityText = (quantity: Quantity) => string;

const byteUnits: typeof sizeUnits = [...sizeUnits, ["b", 1]];

/** If the query names no valid unit, each value uses the largest unit that does not exceed it. */
function quantityText({ bytes: byteUnit, time: durationUnit }: Query): QuantityText {
  // The first letter of a size unit is enough: `k` means `kb`.
  const bytes = byteUnits.find(([unit]) => unit === byteUnit || unit[0] === byteUnit)?.[1];
  const durationSize = timeUnits.find(([unit]) => unit === durationUnit)?.[1];
  return ({ kind, value }) => {
    const unit = kind === "bytes" ? bytes : durationSize;
    if (unit !== undefined) return String(Math.floor(value / unit));
    return kind === "bytes" ? sizeText(value) : durationText(value);
  };
}

/** Returns the cells `epoch` (seconds since 1970) and `timestamp` (UTC) for the current time. */
export function timeCells(clock: Clock): Row {
  const nowMs = clock.wallMs();
  return {
    epoch: Math.floor(nowMs / 1000),
    timestamp: new Date(nowMs).toISOString().slice(11, 19),
  };
}
