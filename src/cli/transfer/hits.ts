/** Parses a search response, but keeps each source as the text that was stored. */
import { commentEnd } from "../../common/base/json-values.js";

export interface Hit {
  readonly _id: string;
  readonly _routing?: string;
  /** JSON in one line. */
  readonly _source?: string;
  readonly sort: readonly unknown[];
}

export interface SearchResponse {
  readonly timed_out: boolean;
  readonly _shards: { readonly total: number; readonly successful: number };
  readonly hits: { readonly hits: readonly Hit[] };
}

export function parseHits(text: string): SearchResponse {
  // Inside a string, the quotes would be escaped.
  const sourceKey = /[{,]\s*"_source"\s*:/g;
  let quoted = "";
  let copiedUntil = 0;
  while (sourceKey.test(text)) {
    const { line, end } = objectAt(text, sourceKey.lastIndex);
    quoted += text.slice(copiedUntil, sourceKey.lastIndex) + JSON.stringify(line);
    copiedUntil = end;
    sourceKey.lastIndex = end;
  }
  return JSON.parse(quoted + text.slice(copiedUntil)) as SearchResponse;
}

/** Omits line breaks and comments, which OpenSearch stores with a source. */
function objectAt(text: string, start: number): { readonly line: string; readonly end: number } {
  let line = "";
  let copiedUntil = start;
  let depth = 0;
  let at = start;
  for (; at < text.length; at++) {
    const character = text[at];
    if (character === '"') at = closingQuote(text, at);
    else if (character === "{") depth++;
    else if (character === "}" && --depth === 0) break;
    else if (character === "/" || character === "\n" || character === "\r") {
      line += text.slice(copiedUntil, at);
      copiedUntil = commentEnd(text, at) ?? at + 1;
      at = copiedUntil - 1;
    }
  }
  return { line: (line + text.slice(copiedUntil, at + 1)).trim(), end: at + 1 };
}

function closingQuote(text: string, start: number): number {
  let at = start + 1;
  while (at < text.length && text[at] !== '"') at += text[at] === "\\" ? 2 : 1;
  return at;
}
