/** Makes the text of a document safe to read. */
import { unicodeEscape, withThousands } from "../../../common/base/text.js";

/** The random part prevents a document from having such a mark. */
const unique = Math.random().toString(36).slice(2);
export const marks: { readonly start: string; readonly end: string } = {
  start: `\uE000${unique}\uE001`,
  end: `\uE001${unique}\uE000`,
};

const escape = String.fromCharCode(0x1b);
/** rsyslog writes the character ESC as `#033`. A highlight can begin within a code. */
const terminalCodes = new RegExp(
  [
    String.raw`(?:${escape}|#033)\[(?:[\d;:?]|${marks.start})*[A-Za-z]`,
    String.raw`${escape}\(B`,
    String.raw`${escape}\][^\x07${escape}]*(?:\x07|${escape}\\)`,
  ].join("|"),
  "g",
);
/** Control characters, and those that change the direction of the following text. */
const invisible = /(?![\n\t])[\p{Cc}\u202A-\u202E\u2066-\u2069]/gu;

/** Removes the colours of terminals, and writes invisible characters as escapes. */
export function readable(text: string): string {
  return text.replace(terminalCodes, "").replaceAll("\r\n", "\n").replace(invisible, unicodeEscape);
}

/** Returns at most `lengthMax` characters in parts, of which each second one is a match. */
export function partsOf(marked: string, lengthMax: number): { parts: string[]; cutCount: number } {
  const parts: string[] = [];
  let leftCount = lengthMax;
  const marksOf = (code: string): string => marks.start.repeat(code.split(marks.start).length - 1);
  const plain = marked.replaceAll(marks.end, marks.start).replace(terminalCodes, marksOf);
  for (const part of plain.split(marks.start)) {
    if (leftCount > 0) parts.push(readable(part.slice(0, leftCount)));
    leftCount -= part.length;
  }
  return { parts, cutCount: Math.max(0, -leftCount) };
}

/** For labels and lists. */
export function oneLine(text: string): string {
  const shown = readable(text.slice(0, 120)).replaceAll("\n", " ");
  return text === "" ? '""' : `${shown}${text.length > 120 ? "…" : ""}`;
}

export function countText(count: number, one = "", many: string = `${one}s`): string {
  const digits = withThousands(count);
  return one === "" ? digits : `${digits} ${count === 1 ? one : many}`;
}

/** Never rounds to 0 % or 100 %. */
export function percentText(share: number): string {
  if (share > 0 && share < 0.005) return "<1 %";
  return share >= 0.995 && share < 1 ? ">99 %" : `${Math.round(100 * share)} %`;
}
