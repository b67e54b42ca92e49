/** Builds the clauses for one column, according to the type of its field. */
import { globOf } from "../../../common/base/glob.js";
import { type Key, keyOfText, type KeyRange, keysWithStart, textOfKey } from "../fields/keys.js";
import { type Rule, textOf } from "../fields/rule.js";
import type { Scalar } from "../fields/scalars.js";
import { clausesMax, keywordBytesMax } from "../limits.js";
import { similarWordsOf } from "../patterns/similar-words.js";
import { invalidValue, preview } from "../request-error.js";
import type { Analyzer } from "../words/analyzers.js";
import { atLeast, boolOf, type Bounds, none, noWords } from "./clause.js";
import type { Fuzziness, MatchOptions, Normalization } from "./clause.js";
import type { RangeOptions, TermPattern } from "./clause.js";
import { keysOfBounds, keysOfTerm, MisfitError, plainKeyOf } from "./key-ranges.js";
import type { Clause, Peers, Word, WordsLeaf } from "./leaves.js";
import { fieldError, shouldCountOf, tooManyClauses, UnsuitedFieldError } from "./syntax.js";
import type { QueryContext } from "./targets.js";
import { normalizedPattern, type TermPatterns } from "./term-patterns.js";

export class RuleClauses {
  readonly rule: Rule;
  readonly #context: QueryContext;
  readonly #keyStart: Key;

  constructor(rule: Rule, context: QueryContext, keyStart: Key = "") {
    this.rule = rule;
    this.#context = context;
    this.#keyStart = keyStart;
  }

  /** Only a single term has a score. */
  terms(terms: readonly Scalar[], peers?: Peers): Clause {
    const { rule } = this;
    if (rule.name === "_index") {
      return this.#constant((name) => terms.some((term) => globOf(String(term))(name)));
    }
    const ranges = terms.map((term) => keysOfTerm(rule, this.#stored(term), this.#context));
    const key = ranges.length === 1 ? ranges[0]?.from : undefined;
    if (key === undefined) return this.#keys(ranges);
    if (rule.kind === "text") return this.word({ keys: [key], position: 0 }, peers);
    const isScored = rule.type === "keyword" || rule.type === "boolean" || rule.kind === "flat";
    if (!isScored) return this.#scored(this.#keys(ranges));
    return this.#scored({ is: "keyword", column: rule, key: this.#keyStart + key, peers });
  }

  match(text: Scalar, options: MatchOptions, peers?: Peers): Clause {
    const analyzer = this.analyzerFor(options);
    if (analyzer === undefined) return this.#matchWhole(text, options, peers);
    const words = wordsOf(String(text), analyzer);
    if (options.mode === "phrase") return this.#phrase(words, options);
    const isOpen = options.hasStar === true || words.at(-1)?.end === String(text).length;
    const clauses = words.map((word, at) => {
      // As in OpenSearch, n-grams at one position are not fuzzy.
      const own = word.keys.length > 1 ? { ...options, fuzziness: undefined } : options;
      const inexact = word.keys.flatMap(
        (key) => this.#inexact(textOfKey(key), own, at === words.length - 1 && isOpen) ?? [],
      );
      return inexact.length > 1 ? atLeast(1, inexact) : (inexact[0] ?? this.word(word));
    });
    return combined(clauses, options);
  }

  word(word: Word, peers?: Peers): Clause {
    if (this.rule.kind !== "text") return this.terms(word.keys.map(textOfKey), peers);
    return this.#scored({ ...this.#wordsLeaf([word]), peers });
  }

  /** Returns undefined if a text is compared as a whole. */
  analyzerFor({ analyzer: name, mode }: Partial<MatchOptions>): Analyzer | undefined {
    if (name === undefined) return this.rule.analyzers?.[mode === "phrase" ? "phrase" : "search"];
    const analyzer = this.#context.mapping.analyzers.analyzer(name);
    if (!("problem" in analyzer)) return analyzer;
    throw fieldError(
      `analyzer [${preview(name)}] not found: searches do not support ${preview(analyzer.problem)}`,
    );
  }

  /** Converts the characters of a text like those of the stored keys, without splitting it. */
  normalized(text: string, normalization?: Normalization): string {
    const analyzer = normalization && this.analyzerFor(normalization);
    if (analyzer === undefined || this.rule.kind !== "text")
      return this.rule.normalizer?.normalize(text) ?? text;
    if (analyzer.signature !== this.#context.mapping.legacySignature)
      return analyzer.normalize?.(text) ?? text;
    return String(this.#stored(text.toLowerCase()));
  }

  range(bounds: Bounds, options: RangeOptions): Clause {
    return this.#keys([
      keysOfBounds(this.rule, bounds, { ...options, nowMs: this.#context.nowMs }),
    ]);
  }

  prefix(start: string): Clause {
    this.#requireStrings("prefix");
    return this.#keys([keysWithStart(plainKeyOf(this.rule, this.#stored(start)))]);
  }

  pattern(given: TermPattern, patterns: TermPatterns, normalization?: Normalization): Clause {
    if (given.type === "term" && !this.#hasStrings()) return this.terms([given.text]);
    this.#requireStrings(given.type);
    requireShort(given.type, given.text);
    const pattern = normalizedPattern(given, (text) => this.normalized(text, normalization));
    if (pattern.type === "prefix" && pattern.ignoresCase !== true) return this.prefix(pattern.text);
    const { start, matches, asciiTest, letters, digest } = patterns.compile(pattern);
    if (this.rule.type === "constant_keyword") return this.#constant(matches);
    const keyStart = this.#keyStart;
    return {
      is: "pattern",
      column: this.rule,
      digest: digest + keyStart,
      letters,
      asciiTest: keyStart === "" ? asciiTest : undefined,
      range: keysWithStart(keyStart + keyOfText(start)),
      accepts: (key) => key.startsWith(keyStart) && matches(textOfKey(key.slice(keyStart.length))),
    };
  }

  /** The text must be normalized. */
  fuzzy(text: string, { editLengths, expansionsMax, ...options }: Fuzziness): Clause {
    this.#requireStrings("fuzzy");
    requireShort("fuzzy", text);
    const { length } = Array.from(text);
    const editsMax = editLengths.filter((min) => length >= min).length;
    if (editsMax === 0) return this.terms([text]);
    const similar = similarWordsOf(text, { ...options, editsMax });
    if (this.rule.type === "constant_keyword")
      return this.#constant((value) => similar.similarityOf(value) !== undefined);
    const keyStart = this.#keyStart;
    const similarityOf = (key: Key): number | undefined =>
      similar.similarityOf(textOfKey(key.slice(keyStart.length)));
    return this.#scored({
      is: "fuzzy",
      column: this.rule,
      range: keysWithStart(keyStart + keyOfText(similar.start)),
      accepts: (key) => key.startsWith(keyStart) && similarityOf(key) !== undefined,
      similarityOf,
      excludedStartOf(key) {
        const start = similar.excludedStartOf(textOfKey(key.slice(keyStart.length)));
        return start && keyStart + keyOfText(start);
      },
      expansionsMax,
      usesLengths: this.#option("norms") !== "false",
    });
  }

  #matchWhole(text: Scalar, options: MatchOptions, peers: Peers | undefined): Clause {
    const isPhrase = options.mode === "phrase";
    if (isPhrase && options.completionsMax !== undefined) this.#requirePositions();
    const isSplit = !isPhrase && this.#option("split_queries_on_whitespace") === "true";
    const parts = isSplit
      ? String(text)
          .split(/\s+/, clausesMax + 2)
          .filter((part) => part !== "")
      : [text];
    if (parts.length > clausesMax) throw tooManyClauses();
    const clauses = parts.map(
      (part, at) =>
        this.#inexact(String(part), options, at === parts.length - 1) ?? this.terms([part], peers),
    );
    return combined(clauses, options);
  }

  /** Returns undefined for a word that must match exactly. */
  #inexact(word: string, options: MatchOptions, isLast: boolean): Clause | undefined {
    if (isLast && options.completionsMax !== undefined && this.#hasStrings())
      return this.prefix(word);
    return options.fuzziness && this.fuzzy(this.normalized(word), options.fuzziness);
  }

  #phrase(words: readonly Word[], { slop, completionsMax }: MatchOptions): Clause {
    const last = words.at(-1);
    if (last === undefined) return noWords;
    if (words.length === 1 && completionsMax === undefined) return this.word(last);
    if (words.length > 1 || this.rule.kind !== "text") this.#requirePositions();
    const phrase = { ...this.#wordsLeaf(words), slop: words.length > 1 ? slop : 0 };
    if (completionsMax === undefined) return this.#scored(phrase);
    return this.#scored({
      is: "phrasePrefix",
      column: this.rule,
      accepts: (key) => last.keys.some((start) => key.startsWith(start)),
      phrase,
      expansionsMax: completionsMax,
    });
  }

  #requirePositions(): void {
    const { kind, name, type } = this.rule;
    if (kind !== "text") throw this.#misfit("this phrase needs a text field");
    if (type === "text" && /^(docs|freqs)$/.test(this.#option("index_options") ?? "")) {
      throw new UnsuitedFieldError(
        `a phrase needs positions, which [index_options] omits for [${name}]`,
      );
    }
  }

  #hasStrings(): boolean {
    return ["text", "keyword", "flat"].includes(this.rule.kind);
  }

  #requireStrings(query: string): void {
    if (!this.#hasStrings()) throw this.#misfit(`[${query}] needs a keyword or text field`);
  }

  #misfit(need: string): MisfitError {
    const { name, type } = this.rule;
    return new MisfitError("query_shard_exception", `${need}, but [${name}] is [${type}]`);
  }

  /** For a field that has the same value in all documents. */
  #constant(matches: (value: string) => boolean): Clause {
    return matches(textOf(this.rule.json["value"]) ?? "") ? { is: "all" } : none;
  }

  #keys(given: readonly KeyRange[]): Clause {
    const { rule } = this;
    const includes = (key: Key): boolean => given.some(({ from, to }) => key >= from && key < to);
    if (rule.type === "constant_keyword") {
      return this.#constant((value) => includes(keyOfText(value)));
    }
    if (rule.kind === "boolean") {
      // As in OpenSearch, a query for one of the two values has the score of that term.
      const values = [false, true].filter((value) =>
        includes(keysOfTerm(rule, value, this.#context).from),
      );
      if (values.length === 1) return this.terms(values);
    }
    const ranges = given.map(({ from, to }) => ({
      from: this.#keyStart + from,
      to: this.#keyStart + to,
    }));
    return ranges.length === 0 ? none : { is: "keys", column: rule, ranges };
  }

  #wordsLeaf(words: readonly Word[]): WordsLeaf {
    const usesLengths = this.#option("norms") !== "false";
    const hasRepeats = words.length > 1 && this.rule.analyzers?.index.repeatsGrams === true;
    return { is: "words", column: this.rule, words, usesLengths, hasRepeats };
  }

  #scored(leaf: Clause): Clause {
    const isConstant =
      this.rule.type === "match_only_text" || this.#option("similarity") === "boolean";
    const clause: Clause = isConstant ? { is: "constant", clause: leaf } : leaf;
    const boost = Number(this.#option("boost") ?? 1);
    return boost === 1 || !(boost >= 0) ? clause : { is: "boosted", clause, boost };
  }

  /** Format 1 ignored these options, and a conversion must not change the hits. */
  #option(name: string): string | undefined {
    return this.#context.mapping.isConverted ? undefined : textOf(this.rule.json[name]);
  }

  /** The words of release 0.6 also fold some lower-case letters, such as a final sigma. */
  #stored(term: Scalar): Scalar {
    const analyzer = this.rule.analyzers?.index;
    const text = String(term);
    if (
      analyzer?.signature !== this.#context.mapping.legacySignature ||
      text !== text.toLowerCase()
    )
      return term;
    let stored = text;
    analyzer.analyze(text, (word, _, start, end) => {
      if (end - start === text.length) stored = word;
    });
    return stored;
  }
}

function requireShort(query: string, { length }: string): void {
  if (length <= keywordBytesMax) return;
  throw invalidValue(`[${query}] has more than ${keywordBytesMax} characters; shorten its value`);
}

export function wordsOf(text: string, analyzer: Analyzer): (Word & { readonly end: number })[] {
  const words: { keys: Key[]; position: number; end: number }[] = [];
  let count = 0;
  analyzer.analyze(text, (word, position, _, end) => {
    if (++count > clausesMax) throw tooManyClauses();
    const last = words.at(-1);
    if (last?.position === position) last.keys.push(keyOfText(word));
    else words.push({ keys: [keyOfText(word)], position, end });
  });
  return words;
}

/** Joins the clauses for the words of one text. */
export function combined(
  clauses: readonly Clause[],
  { mode, minimumShouldMatch: given }: MatchOptions,
): Clause {
  if (clauses.length < 2) return clauses[0] ?? noWords;
  const count = given === undefined ? 0 : shouldCountOf(given, mode === "any" ? clauses.length : 0);
  if (mode === "any") return atLeast(Math.max(1, count), clauses);
  return count > 0 ? none : boolOf({ must: clauses });
}
