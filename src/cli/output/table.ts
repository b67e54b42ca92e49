/** Formats tables, durations, sizes, times and names for the output of commands. */
import { bytesText, durationText } from "../../common/base/text.js";

/** A title alone is a column that is aligned to the left. */
export type Column = string | { readonly rightAligned: string };

export function right(title: string): Column {
  return { rightAligned: title };
}

export function renderTable(
  columns: readonly Column[],
  rows: readonly (readonly string[])[],
): string[] {
  const titles = columns.map((column) =>
    typeof column === "string" ? column : column.rightAligned,
  );
  const widths = titles.map((title, position) =>
    Math.max(title.length, ...rows.map((row) => (row[position] ?? "").length)),
  );
  return [titles, ...rows].map((row) =>
    columns
      .map((column, position) => {
        const cell = row[position] ?? "";
        const width = widths[position] ?? 0;
        return typeof column === "string" ? cell.padEnd(width) : cell.padStart(width);
      })
      .join("  ")
      .trimEnd(),
  );
}

/** Formats a duration: `40 ms`, `3.2 s`, `10 min`, `30 days`. */
export function span(ms: number): string {
  if (ms < 1_000) return `${String(Math.round(ms))} ms`;
  if (ms < 120_000) return `${String(Math.round(ms / 100) / 10)} s`;
  return durationText(ms);
}

export function sizeText(bytes: number): string {
  const amountText = (amount: number): string => String(Math.round(amount * 10) / 10);
  return bytesText(bytes, { amountText, largestUnit: "TiB" });
}

/** Replaces an empty cell with a dash, because scripts split rows at spaces to find a column. */
export function orDash(text: string): string {
  return text === "" ? "-" : text;
}

export function timeText(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+Z$/, "Z");
}

/** Formats the value of a protobuf enum: `NODE_STATUS_HEALTHY` becomes `healthy`. */
export function enumText(value: string, prefix: string): string {
  return value.replace(prefix, "").toLowerCase();
}

export interface WireShard {
  readonly index_name: string;
  readonly shard_id: number;
}

export function shardText({ index_name: name, shard_id: shard }: WireShard): string {
  return `[${name}][${String(shard)}]`;
}

export function copyText(copy: WireShard & { readonly slot: number }): string {
  return `${shardText(copy)}/${String(copy.slot)}`;
}

/** Formats `a, b and 3 more`. `count` includes the names that are not listed. */
export function firstNamesText(names: readonly string[], count: number): string {
  const othersCount = count - names.length;
  return `${names.join(", ")}${othersCount > 0 ? ` and ${String(othersCount)} more` : ""}`;
}
