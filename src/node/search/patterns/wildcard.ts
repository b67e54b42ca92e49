/** Patterns with `*` for any text and `?` for one character. A backslash escapes a character. */
import { compiled, type PatternOptions, type TextPattern } from "./automaton.js";

/** @throws RequestError if the pattern is too complex */
export function wildcardPatternOf(source: string, options: PatternOptions = {}): TextPattern {
  return compiled(source, options, (expressions) => {
    const parts = Array.from(source.matchAll(/\*+|\\?(.)/gsu), ([part, character]) => {
      if (character === undefined) return expressions.anyText;
      return part === "?" ? expressions.anyCharacter : expressions.character(character);
    });
    return expressions.sequence(parts);
  });
}
