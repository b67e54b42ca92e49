/** Finds the words of a text that match the words and phrases of a query. */
import { type Key, keyAfter, keyOfText, type KeyRange } from "../fields/keys.js";
import type { ColumnName, Rule } from "../fields/rule.js";
import type { Clause, OutsideLeaf, WordsLeaf } from "../queries/leaves.js";
import { invalidValue } from "../request-error.js";
import type { OnWord } from "../words/analyzers.js";
import type { DetailsBudget } from "./details-budget.js";
import { matchedWordsMax } from "./limits.js";

/** In UTF-16 units. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

export interface Mark extends Span {
  readonly key: Key;
}

interface PhraseWord {
  readonly accepts: (key: Key) => boolean;
  readonly position: number;
}

/** A single word counts as a phrase, too. */
export interface Phrase {
  readonly column: ColumnName;
  /** Set if the column is a stand-in. True for the fields that it stands for. */
  readonly standsFor?: (field: ColumnName) => boolean;
  readonly words: readonly PhraseWord[];
  readonly slop: number;
}

interface Occurrence {
  readonly mark: Mark;
  readonly word: PhraseWord;
  /** The position at which an exact phrase with this occurrence would begin. */
  readonly origin: number;
}

/** As in OpenSearch, each clause outside `must_not` counts, even if the `bool` around it fails. */
export function phrasesOf(clause: Clause): Phrase[] {
  if (clause.is === "bool") {
    return [...clause.must, ...clause.filter, ...clause.should].flatMap(phrasesOf);
  }
  if (clause.is === "best") return clause.clauses.flatMap(phrasesOf);
  if (clause.is === "outside") return phrasesOf(clause.clause).map((one) => forPaths(one, clause));
  if ("clause" in clause) return phrasesOf(clause.clause);
  if (!("column" in clause) || !["text", "keyword"].includes(clause.column.kind)) return [];
  const single = (accepts: PhraseWord["accepts"]): Phrase[] => [
    { column: clause.column, words: [{ accepts, position: 0 }], slop: 0 },
  ];
  switch (clause.is) {
    case "words":
      return [phraseOf(clause)];
    case "phrasePrefix":
      return [phraseOf(clause.phrase, clause.accepts)];
    case "keyword":
      return single((key) => key === clause.key);
    case "keys":
      return single(acceptorOf(clause.ranges));
    case "pattern":
    case "fuzzy":
      return single(clause.accepts);
    case "present":
      return [];
  }
}

function forPaths(phrase: Phrase, { acceptsPath }: OutsideLeaf): Phrase {
  const end = /\..*/s.exec(phrase.column.name)?.[0] ?? "";
  const standsFor = ({ name, kind }: ColumnName): boolean =>
    kind === phrase.column.kind &&
    name.endsWith(end) &&
    acceptsPath(name.slice(0, name.length - end.length));
  return { ...phrase, standsFor };
}

function phraseOf(leaf: WordsLeaf, acceptsLast?: PhraseWord["accepts"]): Phrase {
  const words = leaf.words.map(({ keys, position }, at): PhraseWord => {
    const own = at === leaf.words.length - 1 ? acceptsLast : undefined;
    return { position, accepts: own ?? ((key) => keys.includes(key)) };
  });
  return { column: leaf.column, words, slop: leaf.slop ?? 0 };
}

/** The query `terms` can have thousands of ranges with one key each. */
function acceptorOf(ranges: readonly KeyRange[]): PhraseWord["accepts"] {
  const isSingle = ({ from, to }: KeyRange): boolean => to === keyAfter(from);
  const keys = new Set(ranges.filter(isSingle).map(({ from }) => from));
  const wide = ranges.filter((range) => !isSingle(range));
  return (key) => keys.has(key) || wide.some(({ from, to }) => key >= from && key < to);
}

/** Returns sorted marks that do not overlap. @throws RequestError */
export function marksOf(
  { text, rule, startMax }: { text: string; rule: Rule; startMax: number },
  phrases: readonly Phrase[],
  budget: DetailsBudget,
): Mark[] {
  const searches = phrases.map((phrase) => ({ phrase, found: new Array<Occurrence>() }));
  let count = 0;
  const onWord: OnWord = (given, position, start, end) => {
    if (start > startMax) return;
    const mark = { key: keyOfText(given), start, end };
    for (const { phrase, found } of searches) {
      budget.step();
      for (const word of phrase.words) {
        if (!word.accepts(mark.key)) continue;
        if (++count > matchedWordsMax) throw tooManyMatches(rule);
        found.push({ mark, word, origin: position - word.position });
      }
    }
  };
  if (rule.analyzers === undefined) onWord(text, 0, 0, text.length);
  else rule.analyzers.index.analyze(text, onWord);
  return joined(searches.flatMap(({ phrase, found }) => marksInPhrases(phrase, found)));
}

function tooManyMatches({ name }: Rule): Error {
  return invalidValue(
    `cannot highlight field [${name}]: more than ${matchedWordsMax} words match; ` +
      "set [max_analyzer_offset], or use a narrower query",
  );
}

/** Moves a window of `slop` positions over the origins, and keeps it if it has all words. */
function marksInPhrases({ words, slop }: Phrase, found: Occurrence[]): Mark[] {
  if (words.length === 1) return found.map(({ mark }) => mark);
  found.sort((one, other) => one.origin - other.origin);
  const [wordCounts, markCounts] = [new Map<object, number>(), new Map<object, number>()];
  const marks: Mark[] = [];
  let [first, firstUnmarked] = [0, 0];
  for (const [at, { mark, word, origin }] of found.entries()) {
    addCount(wordCounts, word, 1);
    addCount(markCounts, mark, 1);
    for (let old = found[first]; old && old.origin < origin - slop; old = found[++first]) {
      addCount(wordCounts, old.word, -1);
      addCount(markCounts, old.mark, -1);
    }
    // A word that the phrase repeats needs several occurrences.
    if (Math.min(wordCounts.size, markCounts.size) < words.length) continue;
    for (const one of found.slice(Math.max(first, firstUnmarked), at + 1)) marks.push(one.mark);
    firstUnmarked = at + 1;
  }
  return marks;
}

function addCount(counts: Map<object, number>, key: object, change: number): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}

function joined(marks: Mark[]): Mark[] {
  const result: Mark[] = [];
  for (const mark of marks.sort((one, other) => one.start - other.start)) {
    const last = result.at(-1);
    if (last === undefined || mark.start >= last.end) result.push(mark);
    else if (mark.end > last.end) result[result.length - 1] = { ...last, end: mark.end };
  }
  return result;
}
