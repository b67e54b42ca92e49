/** Text of the reports: plain tables and verdict lines. Pure; printing is the caller's. */
import type { Verdict } from "./bars.js";

/** A measured quantity that can be compared with that of another build. */
export interface Figure {
  readonly name: string;
  /** One positive value for each round. */
  readonly values: readonly number[];
  /** True if more is better. */
  readonly isRate?: boolean;
}

/** The result of one benchmark: readable text, its bars, and machine-readable values. */
export interface Part {
  readonly lines: readonly string[];
  readonly verdicts: readonly Verdict[];
  /** Undefined if the benchmark cannot run another build. */
  readonly figures?: readonly Figure[];
}

/** Bars as a table: each with its figure, and whether it is met. */
export function formatVerdicts(verdicts: readonly Verdict[]): readonly string[] {
  return formatTable(
    ["bar", "measured", ""],
    verdicts.map(({ bar, measured, met }) => [bar, measured, formatMet(met)]),
  );
}

/**
 * A table with columns as wide as their widest cell; the first column is left-aligned, all others
 * right-aligned. Rows may be shorter than the head.
 */
export function formatTable(
  head: readonly string[],
  rows: readonly (readonly string[])[],
): readonly string[] {
  const widths = head.map((title, column) =>
    Math.max(title.length, ...rows.map((row) => row[column]?.length ?? 0)),
  );
  const line = (cells: readonly string[]): string =>
    widths
      .map((width, column) => {
        const cell = cells[column] ?? "";
        return column === 0 ? cell.padEnd(width) : cell.padStart(width);
      })
      .join("  ")
      .trimEnd();
  return [line(head), widths.map((width) => "-".repeat(width)).join("  "), ...rows.map(line)];
}

function formatMet(met: boolean | undefined): string {
  if (met === undefined) return "";
  return met ? "met" : "NOT MET";
}

/** Milliseconds with two digits behind the point. */
export function formatMs(ms: number): string {
  return ms.toFixed(2);
}
