/** Formats numbers, sizes and times for the dashboard. A dash stands for an unknown value. */
import { bytesText, capitalized, timeValueText, withThousands } from "../../common/base/text.js";

export function number(value: number | null): string {
  if (value === null) return "–";
  if (value < 10) return String(Math.round(value * 10) / 10);
  return withThousands(Math.round(value));
}

export function counted(count: number, one: string, many: string = `${one}s`): string {
  return `${number(count)} ${count === 1 ? one : many}`;
}

export function copies(count: number): string {
  return counted(count, "copy", "copies");
}

export function bytes(value: number | null): string {
  return value === null ? "–" : bytesText(value, { amountText: number });
}

/** Formats a share from 0 to 1 as a percentage, such as `42 %`. */
export function percent(share: number): string {
  return `${String(Math.floor(100 * Math.min(1, Math.max(0, share))))} %`;
}

/** The only format of times: `2026-03-14 03:12:05`, in the time zone of the browser. */
export function timeText(atMs: number): string {
  const offsetMs = new Date(atMs).getTimezoneOffset() * 60_000;
  return new Date(atMs - offsetMs).toISOString().slice(0, 19).replace("T", " ");
}

/**
 * Converts the times in a text of the master to the format of the page, and the values of settings
 * such as `60000ms` to `1m`.
 */
export function readable(text: string): string {
  return text
    .replace(/\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g, (time) => {
      const atMs = Date.parse(time);
      return Number.isNaN(atMs) ? time : timeText(atMs);
    })
    .replace(/(?<=^|=)(\d+000)ms\b/g, (_, ms: string) => timeValueText(Number(ms)));
}

/** A first word with a digit is a name, such as `m3`, and keeps its case. */
export function sentences(texts: readonly string[]): string {
  return texts
    .map((text) => (/^\S*\d/.test(text) ? text : capitalized(text)))
    .map((text) => `${readable(text).replace(/\.$/, "")}.`)
    .join(" ");
}
