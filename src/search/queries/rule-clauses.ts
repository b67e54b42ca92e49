/** Builds the clauses for one column, according to the type of its field. */
import { type Key, keyOfText, type KeyRange, keysWithStart } from "../fields/keys.js";
import { type Rule, textOf } from "../fields/rule.js";
import type { Scalar } from "../fields/scalars.js";
import { clausesMax } from "../limits.js";
import type { Analyzer } from "../words/analyzers.js";
import {
  atLeast,
  boolOf,
  type Bounds,
  type MatchOptions,
  none,
  type RangeOptions,
} from "./clause.js";
import { keysOfBounds, keysOfTerm, MisfitError, plainKeyOf } from "./key-ranges.js";
import type { Clause, Word } from "./leaves.js";
import { fieldError, shouldCountOf, tooManyClauses } from "./syntax.js";
import type { QueryContext } from "./targets.js";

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
  terms(terms: readonly Scalar[]): Clause {
    const { rule } = this;
    const ranges = terms.map((term) => keysOfTerm(rule, this.#stored(term), this.#context));
    const key = ranges.length === 1 ? ranges[0]?.from : undefined;
    if (key === undefined) return this.#keys(ranges);
    if (rule.kind === "text") return this.#words([{ keys: [key], position: 0 }]);
    const isScored = rule.type === "keyword" || rule.type === "boolean" || rule.kind === "flat";
    if (!isScored) return this.#scored(this.#keys(ranges));
    return this.#scored({ is: "keyword", column: rule, key: this.#keyStart + key });
  }

  match(text: Scalar, options: MatchOptions): Clause {
    const { analyzers, name, type } = this.rule;
    const isPhrase = options.mode === "phrase";
    if (analyzers === undefined) {
      if (isPhrase || this.#option("split_queries_on_whitespace") !== "true")
        return this.terms([text]);
      const parts = String(text)
        .split(/\s+/, clausesMax + 2)
        .filter((part) => part !== "");
      return combined(
        parts.map((part) => this.terms([part])),
        options,
      );
    }
    const words = wordsOf(String(text), isPhrase ? analyzers.phrase : analyzers.search);
    if (!isPhrase || words.length < 2)
      return combined(
        words.map((word) => this.#words([word])),
        options,
      );
    if (type === "text" && /^(docs|freqs)$/.test(this.#option("index_options") ?? "")) {
      throw fieldError(`a phrase needs positions, which [index_options] omits for [${name}]`);
    }
    return this.#words(words);
  }

  range(bounds: Bounds, options: RangeOptions): Clause {
    return this.#keys([
      keysOfBounds(this.rule, bounds, { ...options, nowMs: this.#context.nowMs }),
    ]);
  }

  prefix(start: string): Clause {
    const { kind, name, type } = this.rule;
    if (kind === "text" || kind === "keyword" || kind === "flat") {
      return this.#keys([keysWithStart(plainKeyOf(this.rule, this.#stored(start)))]);
    }
    const error = fieldError(`[prefix] needs a keyword or text field, but [${name}] is [${type}]`);
    throw new MisfitError(error.type, error.message);
  }

  #keys(given: readonly KeyRange[]): Clause {
    const { rule } = this;
    const includes = (key: Key): boolean => given.some(({ from, to }) => key >= from && key < to);
    if (rule.type === "constant_keyword") {
      return includes(keyOfText(textOf(rule.json["value"]) ?? "")) ? { is: "all" } : none;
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

  #words(words: readonly Word[]): Clause {
    const usesLengths = this.#option("norms") !== "false";
    const hasRepeats = words.length > 1 && this.rule.analyzers?.index.repeatsGrams === true;
    return this.#scored({ is: "words", column: this.rule, words, usesLengths, hasRepeats });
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

function wordsOf(text: string, analyzer: Analyzer): Word[] {
  const words: { keys: Key[]; position: number }[] = [];
  let count = 0;
  analyzer.analyze(text, (word, position) => {
    if (++count > clausesMax) throw tooManyClauses();
    const last = words.at(-1);
    if (last?.position === position) last.keys.push(keyOfText(word));
    else words.push({ keys: [keyOfText(word)], position });
  });
  return words;
}

function combined(
  clauses: readonly Clause[],
  { mode, minimumShouldMatch: given }: MatchOptions,
): Clause {
  if (clauses.length < 2) return clauses[0] ?? none;
  const count = given === undefined ? 0 : shouldCountOf(given, mode === "any" ? clauses.length : 0);
  if (mode === "any") return atLeast(Math.max(1, count), clauses);
  return count > 0 ? none : boolOf({ must: clauses });
}
