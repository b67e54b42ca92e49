/** Finds the word of a query string that the person is typing, and writes its completions. */

export interface TypedWord {
  /** Position of the text that a completion replaces. It ends at the caret. */
  readonly start: number;
  /** Only if the word is a value. */
  readonly field: string | undefined;
  readonly prefix: string;
}

const name = String.raw`(?:\\.|[^\s\\:()"])`;
const value = String.raw`"(?:\\.|[^\\"])*|[^\s()"]*`;
const lastWord = new RegExp(
  String.raw`(?:^|[\s(])[-+!]?(?:(${name}+):(${value})|(${name}*))$`,
  "d",
);

/** @param before The query string up to the caret. */
export function typedWordOf(before: string): TypedWord | undefined {
  const match = before.length > 2000 ? null : lastWord.exec(before);
  if (match === null) return undefined;
  const [, field, typedValue, typedName] = match;
  const text = typedValue ?? typedName ?? "";
  const start = before.length - text.length;
  const isInPhrase = before.slice(0, start).replaceAll(/\\./g, "").split('"').length % 2 === 0;
  if (isInPhrase) return undefined;
  return { start, field: field && unescaped(field), prefix: unescaped(text.replace(/^"/, "")) };
}

function unescaped(text: string): string {
  return text.replaceAll(/\\(.)/gs, "$1");
}

export function fieldCompletion(field: string): string {
  return `${field.replaceAll(/[\s+\-=&|<>!(){}[\]^"~*?:\\/]/g, "\\$&")}:`;
}

export function valueCompletion(text: string): string {
  return /^\d+$|^[a-z]+$/.test(text) ? `${text} ` : `"${text.replaceAll(/["\\]/g, "\\$&")}" `;
}

/** Returns a regular expression of Lucene that matches the prefix in both cases. */
export function prefixPattern(prefix: string): string {
  const parts = Array.from(prefix.slice(0, 100), (letter) => {
    if (/[a-z]/i.test(letter)) return `[${letter.toLowerCase()}${letter.toUpperCase()}]`;
    return /[ -/:-@[-`{-~]/.test(letter) ? `\\${letter}` : letter;
  });
  return `${parts.join("")}.*`;
}
