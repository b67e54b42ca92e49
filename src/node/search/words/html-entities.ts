/** Decodes the character references of HTML 4. */
import { characterEntitiesHtml4 } from "character-entities-html4";
import { lazy } from "./code-points.js";

const named = lazy(
  () =>
    new Map(
      Object.entries({
        ...characterEntitiesHtml4,
        // OpenSearch also decodes these names, and turns a no-break space into a plain one.
        ...{ apos: "'", AMP: "&", COPY: "©", GT: ">", LT: "<", QUOT: '"', REG: "®", nbsp: " " },
      }),
    ),
);

/** Only the end of the text can replace the semicolon. */
const reference = /&(?:#(\d{1,7})|#[xX]([\da-fA-F]{1,6})|([a-zA-Z\d]{2,8}))(?:;|$)/y;

export interface Entity {
  readonly text: string;
  readonly end: number;
}

export function entityAt(html: string, start: number): Entity | undefined {
  const first = referenceAt(html, start);
  if (first === undefined || !/^[\ud800-\udfff]$/.test(first.text)) return first;
  const second = referenceAt(html, first.end);
  const text = first.text + (second?.text ?? "");
  const isPair = second !== undefined && (text.codePointAt(0) ?? 0) > 0xffff;
  return isPair ? { text, end: second.end } : { text: "\ufffd", end: first.end };
}

function referenceAt(html: string, start: number): Entity | undefined {
  reference.lastIndex = start;
  const [whole, decimal, hex = "", name] = reference.exec(html) ?? [];
  if (whole === undefined) return undefined;
  const code = decimal === undefined ? parseInt(hex, 16) : Number(decimal);
  const text = code <= 0x10ffff ? String.fromCodePoint(code) : named().get(name ?? "");
  return text === undefined ? undefined : { text, end: start + whole.length };
}
