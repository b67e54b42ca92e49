/** Checks and splits Java's date patterns, such as `yyyy-MM-dd['T'HH]`. */

export type PatternPart =
  | { readonly kind: "field"; readonly letter: string; readonly count: number }
  | { readonly kind: "literal"; readonly text: string }
  | { readonly kind: "optionalStart" | "optionalEnd" };

/** Maximum number of repetitions of each letter. `p` pads the next field to any width. */
const countsMax: ReadonlyMap<string, number> = new Map(
  Object.entries({
    aFW: 1,
    dhHkKmswV: 2,
    D: 3,
    Ovz: 4,
    BcEeGLMQqXxZ: 5,
    S: 9,
    AgNnuy: 19,
    pY: Infinity,
  }).flatMap(([letters, max]) => letters.split("").map((letter) => [letter, max] as const)),
);

/** Returns Java's message for an invalid pattern, because OpenSearch returns it. */
export function patternProblem(pattern: string): string | undefined {
  let level = 0;
  for (let start = 0; start < pattern.length;) {
    const first = pattern.charAt(start);
    const end = endOfPart(pattern, start);
    if (end === undefined) return `Pattern ends with an incomplete string literal: ${pattern}`;
    const problem = isLetter(first) ? countProblem(first, end - start) : undefined;
    if (problem !== undefined) return problem;
    if (first === "p" && !isLetter(pattern.charAt(end))) {
      return `Pad letter 'p' must be followed by valid pad pattern: ${pattern}`;
    }
    if (first === "{" || first === "}" || first === "#") {
      return `Pattern includes reserved character: '${first}'`;
    }
    if (first === "[") level += 1;
    if (first === "]") level -= 1;
    if (level < 0) return "Pattern invalid as it contains ] without previous [";
    start = end;
  }
  return undefined;
}

/** The pattern must be valid. */
export function patternParts(pattern: string): readonly PatternPart[] {
  const parts: PatternPart[] = [];
  for (let start = 0; start < pattern.length;) {
    const end = endOfPart(pattern, start) ?? pattern.length;
    parts.push(partOf(pattern.slice(start, end)));
    start = end;
  }
  return parts;
}

function isLetter(character: string): boolean {
  return (character >= "a" && character <= "z") || (character >= "A" && character <= "Z");
}

/** Returns undefined for a quoted text without an end. */
function endOfPart(pattern: string, start: number): number | undefined {
  const first = pattern.charAt(start);
  let end = start + 1;
  if (isLetter(first)) while (pattern[end] === first) end += 1;
  if (first !== "'") return end;
  for (;;) {
    const quote = pattern.indexOf("'", end);
    if (quote < 0) return undefined;
    if (pattern[quote + 1] !== "'") return quote + 1;
    end = quote + 2;
  }
}

function partOf(text: string): PatternPart {
  const first = text.charAt(0);
  if (isLetter(first)) return { kind: "field", letter: first, count: text.length };
  if (first === "[") return { kind: "optionalStart" };
  if (first === "]") return { kind: "optionalEnd" };
  if (first !== "'") return { kind: "literal", text };
  return { kind: "literal", text: text.slice(1, -1).replaceAll("''", "'") || "'" };
}

function countProblem(letter: string, count: number): string | undefined {
  const max = countsMax.get(letter);
  if (max === undefined) return `Unknown pattern letter: ${letter}`;
  if (letter === "V" && count !== 2) return "Pattern letter count must be 2: V";
  if (letter === "c" && count === 2) return 'Invalid pattern "cc"';
  if ((count === 2 || count === 3 || count > max) && "BOv".includes(letter)) {
    if (letter === "O") return "Pattern letter count must be 1 or 4: O";
    return `Wrong number of pattern letters: ${letter}`;
  }
  if (count <= max) return undefined;
  if (max < 9) return `Too many pattern letters: ${letter}`;
  const range =
    letter === "S" ? "Minimum width must be from 0" : "The minimum width must be from 1";
  return `${range} to ${String(max)} inclusive but was ${String(count)}`;
}
