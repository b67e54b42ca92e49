/** Splits a query string in the syntax of Lucene into tokens. */
import { preview, type RequestError } from "../../request-error.js";
import { fieldError } from "../syntax.js";

const wordCharacter = String.raw`(?:[^ \t\n\r\u3000!():^[\]"{}~\\/]|\\[^])`;
const quoted = String.raw`"(?:[^"\\]|\\[^])*"`;
const bound = String.raw`${quoted}(?=[\s\]}])|[^\s\]}]+`;

/** The first one that matches counts. The groups of a pattern are the parts of its token. */
const syntaxes = [
  ["bareSign", /([-+!])[ \t\n\r\u3000]/y],
  ["sign", /[-+!():]/y],
  ["quoted", new RegExp(quoted, "y")],
  ["regexp", /\/((?:[^/\\]|\\[^])*)\//y],
  ["range", new RegExp(String.raw`[[{]\s*(${bound})\s+TO\s+(${bound})\s*[\]}]`, "y")],
  ["boost", /\^(\d+(?:\.\d+)?)/y],
  ["tilde", new RegExp(`~(${wordCharacter}*)`, "y")],
  ["word", new RegExp(`${wordCharacter}+`, "y")],
] as const;

const signs = new Map(
  Object.entries({ AND: "AND", "&&": "AND", OR: "OR", "||": "OR", NOT: "-", "!": "-" }),
);

const problems = new Map(
  Object.entries({
    '"': "a phrase lacks its closing quote",
    "/": "a regular expression lacks its closing slash",
    "[": "expected a range such as [1 TO 5]",
    "{": "expected a range such as {1 TO 5}",
    "^": "expected a boost such as ^2",
  }),
);

export type TokenKind =
  | "bareSign"
  | "sign"
  | "quoted"
  | "regexp"
  | "range"
  | "boost"
  | "tilde"
  | "word"
  | "prefix"
  | "wildcard"
  | "end";

export interface Token {
  readonly kind: TokenKind;
  /** With its escapes. Of the signs with the same meaning, only `AND`, `OR` and `-` occur. */
  readonly text: string;
  readonly parts: readonly string[];
  readonly position: number;
}

/** @throws RequestError */
export function tokensOf(source: string): Token[] {
  const tokens: Token[] = [];
  for (let at = 0; at < source.length;) {
    if (" \t\n\r\u3000".includes(source.charAt(at))) {
      at++;
      continue;
    }
    const token = tokenAt(source, at);
    const sign = signs.get(token.text);
    tokens.push(sign === undefined ? token : { ...token, kind: "sign", text: sign });
    at += token.text.length;
  }
  return tokens;
}

function tokenAt(source: string, position: number): Token {
  for (const [kind, syntax] of syntaxes) {
    syntax.lastIndex = position;
    const [text, ...parts] = syntax.exec(source) ?? [];
    if (text === undefined) continue;
    return { kind: kind === "word" ? kindOfWord(text) : kind, text, parts, position };
  }
  const character = source.charAt(position);
  throw stringError(source, position, problems.get(character) ?? `unexpected [${character}]`);
}

function kindOfWord(text: string): TokenKind {
  const plain = text.replace(/\\./gs, "_");
  if (/^[^*?]+\*$/.test(plain)) return "prefix";
  return /[*?]/.test(plain) ? "wildcard" : "word";
}

export function unescaped(text: string): string {
  return text.replace(/\\(u[\da-fA-F]{4}|.)/gs, (_, rest: string) =>
    rest.length === 1 ? rest : String.fromCharCode(Number.parseInt(rest.slice(1), 16)),
  );
}

export function stringError(source: string, position: number, problem: string): RequestError {
  return fieldError(
    `Failed to parse query [${preview(source)}]: ${problem} at position ${position}; ` +
      "to search for a special character, put a backslash before it",
  );
}
