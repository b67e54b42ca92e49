/** The tokenizers `pattern`, `simple_pattern` and `simple_pattern_split`. */
import { ownValue } from "../../../common/base/own-value.js";
import type { CharacterSet } from "../patterns/character-sets.js";
import { javaFinderOf } from "../patterns/java-finder.js";
import { type MatchFinder, regexpFinderOf } from "../patterns/match-finder.js";
import { preview, RequestError } from "../request-error.js";
import { rangesOf, wellFormed } from "./code-points.js";
import type { Split, Tokenizer } from "./components.js";
import type { Definition } from "./definition.js";
import { patternsPerIndexMax } from "./limits.js";
import * as tables from "./unicode-tables.js";

/** `MULTILINE` affects only anchors, which are unsupported. */
const knownFlags = ["CASE_INSENSITIVE", "DOTALL", "MULTILINE"];

/** Many analyzers can share a pattern, and `_analyze` builds its tokenizer for each filter. */
const finders = new Map<string, MatchFinder | RequestError>();

export function simplePatternTokenizer(definition: Definition, type: string): Tokenizer {
  const source = definition.text("pattern") ?? "";
  const find = finderFor(`lucene ${source}`, () => regexpFinderOf(source));
  if (find instanceof RequestError) {
    throw definition.unsupported(`the invalid or too complex pattern [${preview(source)}]`);
  }
  const split = type === "simple_pattern" ? matchesOf(find) : gapsOf(find, false);
  return { id: `${type} ${JSON.stringify(source)}`, split, dependsOnCase: true };
}

/** @param keepsMatches True if the matches are the words, and false if they separate words. */
export function javaPatternTokenizer(definition: Definition, keepsMatches: boolean): Tokenizer {
  const source = definition.text("pattern") ?? String.raw`\W+`;
  const flags = (definition.text("flags") ?? "").toUpperCase().split("|");
  const unknown = flags.find((flag) => flag !== "" && !knownFlags.includes(flag));
  if (unknown !== undefined) throw definition.unsupportedValue("flags", unknown);
  const [ignoresCase, dotMatchesAll] = [
    flags.includes("CASE_INSENSITIVE"),
    flags.includes("DOTALL"),
  ];
  const key = JSON.stringify([source, ignoresCase, dotMatchesAll]);
  const find = finderFor(key, () =>
    javaFinderOf(source, { ignoresCase, dotMatchesAll, categoryOf }),
  );
  if (find instanceof RequestError) {
    const isSyntax = find.type === "illegal_argument_exception";
    const part = isSyntax ? `${find.message} in the pattern` : "the too complex pattern";
    throw definition.unsupported(`${part} [${preview(source)}]`);
  }
  const split = keepsMatches ? matchesOf(find) : gapsOf(find, true);
  return { id: `pattern ${keepsMatches} ${key}`, split, dependsOnCase: true };
}

function categoryOf(name: string): CharacterSet | undefined {
  const { letters: L, digits: Nd, punctuation: P, symbols: S, separators: Z } = tables;
  const table = ownValue<string>({ L, Nd, P, S, Z }, name);
  return table === undefined ? undefined : rangesOf(table);
}

function finderFor(key: string, create: () => MatchFinder): MatchFinder | RequestError {
  let result = finders.get(key);
  if (result !== undefined) return result;
  try {
    result = create();
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    result = error;
  }
  if (finders.size >= 2 * patternsPerIndexMax) finders.clear();
  finders.set(key, result);
  return result;
}

function matchesOf(find: MatchFinder): Split {
  return (given, onWord) => {
    const text = wellFormed(given);
    let position = 0;
    find(text, (start, end) => {
      if (end > start) onWord(text.slice(start, end), position++, start, end);
    });
    return position;
  };
}

function gapsOf(find: MatchFinder, splitsAtEmptyMatches: boolean): Split {
  return (given, onWord) => {
    const text = wellFormed(given);
    let [position, gapStart] = [0, 0];
    const onMatch = (start: number, end: number): void => {
      if (start > gapStart) onWord(text.slice(gapStart, start), position++, gapStart, start);
      gapStart = end;
    };
    find(text, (start, end) => {
      if (end > start || splitsAtEmptyMatches) onMatch(start, end);
    });
    onMatch(text.length, text.length);
    return position;
  };
}
