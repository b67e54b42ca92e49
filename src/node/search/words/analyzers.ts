/**
 * The analyzers and normalizers of an index. Their words are stored, so a part that changes its
 * output must also change its `id`.
 */
import { builtInChain, type Chain, legacyAnalyzerName } from "./built-in-analyzers.js";
import { isAscii, wellFormed } from "./code-points.js";
import type { Filter, OnWord, Split } from "./components.js";
import { Definition, UnsupportedError } from "./definition.js";
import { filterOf, lowerCaseFilter } from "./filters.js";
import { filtersPerAnalyzerMax } from "./limits.js";
import { tokenizerOf } from "./tokenizers.js";

export { legacyAnalyzerName, type OnWord };

export interface Analyzer {
  /** Equal signatures give equal words in all releases. It does not cover `positionGap`. */
  readonly signature: string;
  /**
   * Positions start at 0 and never decrease, and words can share one. Words are well-formed
   * Unicode, and can be empty. Returns the number of positions used, including those of removed
   * words. Never throws.
   */
  analyze(text: string, onWord: OnWord): number;
  /** Applies only the steps that change single characters. Patterns in queries need that. */
  readonly normalize?: (text: string) => string;
  /** Number of unused positions between the values of an array. */
  readonly positionGap: number;
  /** True if the words can be much larger than the text. */
  readonly makesGrams?: boolean;
  /** True if a filter can put equal n-grams at one position. */
  readonly repeatsGrams?: boolean;
  /** True if a column keeps only the first occurrence of a word in a document. */
  readonly countsOnce?: boolean;
  /** True if the tokenizer is `standard`. */
  readonly hasStandardWords?: boolean;
}

export interface Normalizer {
  readonly signature: string;
  normalize(text: string): string;
}

export interface Unsupported {
  /** A noun phrase, such as "the tokenizer [pattern] of the analyzer [x]". */
  readonly problem: string;
}

type Kind = "analyzer" | "normalizer" | "tokenizer" | "filter";
type Options = (readonly [name: string, value: string])[];

const positionGapDefault = 100;
/** Queries can name any analyzer, so the cache needs limits. */
const cachedCountMax = 1_000;
const cachedNameLengthMax = 1_000;

/** Built-in names that differ from the type of the same name with its default options. */
const presets: ReadonlyMap<string, Options> = new Map([
  ["normalizer.lowercase", Object.entries({ filter: "lowercase" })],
  ["normalizer.default", []],
  ["filter.edge_ngram", Object.entries({ type: "edge_ngram", max_gram: "1" })],
]);

export class Analyzers {
  /** The keys have the form `filter.NAME`. */
  readonly #defined = new Map<string, Options>();
  readonly #analyzers = new Map<string, Analyzer | Unsupported>();
  readonly #normalizers = new Map<string, Normalizer | Unsupported>();

  /** @param settings Flat index settings, such as `index.analysis.analyzer.x.type`. */
  constructor(settings: Readonly<Record<string, string>>) {
    for (const [key, value] of Object.entries(settings)) {
      const [, owner, option] = /^index\.analysis\.([^.]+\.[^.]+)\.(.+)$/s.exec(key) ?? [];
      if (owner === undefined || option === undefined) continue;
      const options = this.#defined.get(owner) ?? [];
      options.push([option, value]);
      this.#defined.set(owner, options);
    }
  }

  /** True if the settings define this analyzer. */
  isDefined(name: string): boolean {
    return this.#defined.has(`analyzer.${name}`);
  }

  /** Without a definition, `default_search` is `default`, and `default` is `standard`. */
  analyzer(name: string): Analyzer | Unsupported {
    if (name === "default_search" && !this.isDefined(name)) return this.analyzer("default");
    return cached(this.#analyzers, name, () =>
      this.#build("analyzer", name, undefined, (type, definition) => {
        const isCustom = type === "custom";
        const chain = isCustom ? this.#customChain(definition) : builtInChain(type, definition);
        const positionGap = isCustom
          ? definition.integer("position_increment_gap", positionGapDefault, 0)
          : positionGapDefault;
        const makesGrams = chain.some((part) => part.makesGrams);
        const repeatsGrams = chain.slice(1).some((filter) => filter.makesGrams);
        const signature = signatureOf(chain);
        const hasStandardWords = chain[0].id.startsWith("standard ");
        const steps = { analyze: splitOf(chain), normalize: normalizationOf(chain) };
        return { signature, ...steps, positionGap, makesGrams, repeatsGrams, hasStandardWords };
      }),
    );
  }

  normalizer(name: string): Normalizer | Unsupported {
    return cached(this.#normalizers, name, () =>
      this.#build("normalizer", name, undefined, (type, definition): Normalizer => {
        if (type !== "custom") throw definition.unsupportedValue("type", type);
        const filters = this.#filters(definition, (filter) => filter.normalize !== undefined);
        const steps = filters.flatMap((filter) => filter.normalize ?? []);
        return {
          signature: signatureOf([{ id: "normalizer" }, ...filters]),
          normalize: (text) => steps.reduce((result, step) => step(result), wellFormed(text)),
        };
      }),
    );
  }

  #build<T>(
    kind: Kind,
    name: string,
    owner: Definition | undefined,
    create: (type: string, definition: Definition) => T,
  ): T {
    const [key, label] = [`${kind}.${name}`, `the ${kind} [${name}]`];
    const options = this.#defined.get(key) ?? presets.get(key) ?? [["type", name]];
    const definition = new Definition(owner?.labelOf(label) ?? label, options);
    const created = create(definition.text("type") ?? "custom", definition);
    definition.requireAllRead();
    return created;
  }

  #customChain(definition: Definition): Chain {
    const name = definition.text("tokenizer");
    if (name === undefined) throw definition.unsupported("the missing tokenizer");
    const chain: Chain = [
      this.#build("tokenizer", name, definition, tokenizerOf),
      ...this.#filters(definition, () => true),
    ];
    if (chain.filter((part) => part.makesGrams).length > 1) {
      throw definition.unsupported("the second n-gram step");
    }
    return chain;
  }

  #filters(definition: Definition, isAllowed: (filter: Filter) => boolean): readonly Filter[] {
    const [charFilter] = definition.list("char_filter") ?? [];
    if (charFilter !== undefined) throw definition.unsupported(`the char_filter [${charFilter}]`);
    const names = definition.list("filter") ?? [];
    if (names.length > filtersPerAnalyzerMax) {
      throw definition.unsupported(`the filters after the first ${filtersPerAnalyzerMax}`);
    }
    return names.map((name) => {
      const filter = this.#build("filter", name, definition, filterOf);
      if (!isAllowed(filter)) throw definition.unsupported(`the filter [${name}]`);
      return filter;
    });
  }
}

function cached<T>(
  cache: Map<string, T | Unsupported>,
  name: string,
  create: () => T,
): T | Unsupported {
  const known = cache.get(name);
  if (known !== undefined) return known;
  let result: T | Unsupported;
  try {
    result = create();
  } catch (error) {
    if (!(error instanceof UnsupportedError)) throw error;
    result = { problem: error.message };
  }
  if (cache.size >= cachedCountMax) cache.clear();
  if (name.length <= cachedNameLengthMax) cache.set(name, result);
  return result;
}

function normalizationOf([tokenizer, ...filters]: Chain): (text: string) => string {
  const steps = tokenizer.id === "lowercase" ? [lowerCaseFilter, ...filters] : filters;
  return (text) => steps.reduce((result, step) => step.normalize?.(result) ?? result, text);
}

function splitOf([tokenizer, ...filters]: Chain): Split {
  const { split } = tokenizer;
  const through = (used: readonly Filter[]): Split => {
    if (used.length === 0) return split;
    return (text, onWord) =>
      split(
        text,
        used.reduceRight((next, filter) => filter.before(next), onWord),
      );
  };
  const general = through(filters);
  // Only `custom_token_chars` can make the boundaries of words depend on case.
  if (filters[0] !== lowerCaseFilter || tokenizer.makesGrams) return general;
  // Converting an ASCII text at once is much faster than converting each word.
  const lowered = through(filters.slice(1));
  return (text, onWord) =>
    isAscii(text) ? lowered(text.toLowerCase(), onWord) : general(text, onWord);
}

/** Returns the 64-bit FNV-1a hash of the IDs. */
function signatureOf(parts: readonly { readonly id: string }[]): string {
  let hash = 0xcbf29ce484222325n;
  for (const character of parts.map(({ id }) => id).join("\n")) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(character.codePointAt(0) ?? 0)) * 0x100000001b3n);
  }
  return hash.toString(36);
}
