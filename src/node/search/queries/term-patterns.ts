/** Compiles the patterns of one query. They share a budget, and each is compiled once. */
import { digestOf } from "../fields/index-rules.js";
import type { TextPattern } from "../patterns/automaton.js";
import { regexpPatternOf } from "../patterns/regexp.js";
import { wildcardPatternOf } from "../patterns/wildcard.js";
import type { TermPattern } from "./clause.js";

export interface CompiledPattern extends TextPattern {
  readonly digest: string;
}

export class TermPatterns {
  readonly #budget = { stepsCount: 0 };
  readonly #known = new Map<string, CompiledPattern>();

  /** @throws RequestError */
  compile(pattern: TermPattern): CompiledPattern {
    const digest = digestOf(JSON.stringify(pattern));
    const compiled = this.#known.get(digest) ?? { ...this.#build(pattern), digest };
    this.#known.set(digest, compiled);
    return compiled;
  }

  #build({ type, text, ...rest }: TermPattern): TextPattern {
    const options = { ...rest, budget: this.#budget };
    if (type === "regexp") return regexpPatternOf(text, options);
    if (type === "wildcard") return wildcardPatternOf(text, options);
    const folded = rest.ignoresCase === true ? asciiLowerCase : String;
    const wanted = folded(text);
    const matches = (found: string): boolean =>
      (type === "prefix" || found.length === wanted.length) &&
      folded(found.slice(0, wanted.length)) === wanted;
    return { start: /^[^a-zA-Z]*/.exec(text)?.[0] ?? "", matches };
  }
}

function asciiLowerCase(text: string): string {
  return text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}

/** Changes only the plain characters, so that `\D` keeps its meaning. */
export function normalizedPattern(
  pattern: TermPattern,
  normalize: (text: string) => string,
): TermPattern {
  const { type, text } = pattern;
  if (type === "term" || type === "prefix") return { ...pattern, text: normalize(text) };
  const change = (part: string): string => (part.startsWith("\\") ? part : normalize(part));
  return { ...pattern, text: text.replace(/\\.|[^\\*?]+/gs, change) };
}
