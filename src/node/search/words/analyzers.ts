/**
 * The analyzers and normalizers of an index. Their words are stored, so a part that changes its
 * output must also change its `id`.
 */
import { builtInChain, legacyAnalyzerName } from "./built-in-analyzers.js";
import { charFilterOf } from "./char-filters.js";
import { wellFormed } from "./code-points.js";
import type { Chain, CharFilter, Filter, OnWord } from "./components.js";
import { Definition, UnsupportedError } from "./definition.js";
import { filterOf, lowerCaseFilter } from "./filters.js";
import {
  analyzerUnitsPerUnitMax,
  charFiltersPerAnalyzerMax,
  filtersPerAnalyzerMax,
} from "./limits.js";
import { normalizerUnitsPerUnitMax, patternsPerIndexMax } from "./limits.js";
import { filtered, normalizationOf, type OutputSize, outputSizeOf, splitOf } from "./pipeline.js";
import { elidedArticles } from "./spellings.js";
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
  /** Returns the size that the limits for n-grams count. */
  readonly sizeOf?: (text: string) => OutputSize;
  /** Applies the character filters, if there are any. */
  readonly filterText?: (text: string) => string;
  /** True if equal words can be at one position. */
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
  /** A noun phrase, such as "the tokenizer [thai] of the analyzer [x]". */
  readonly problem: string;
}

type Kind = "analyzer" | "normalizer" | "char_filter" | "tokenizer" | "filter";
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
  ["filter.truncate", Object.entries({ type: "truncate", length: "10" })],
  [
    "filter.elision",
    Object.entries({
      type: "elision",
      articles: elidedArticles.french.replaceAll(" ", ","),
      articles_case: "true",
    }),
  ],
]);

export class Analyzers {
  /** The keys have the form `filter.NAME`. */
  readonly #defined = new Map<string, Options>();
  readonly #patterns = new Set<string>();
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
      if (option === "pattern" && /^(tokenizer|analyzer)\./.test(owner)) this.#patterns.add(value);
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
        const charFilters = isCustom ? this.#charFilters(definition, "analyzer") : [];
        return analyzerOf(charFilters, chain, positionGap);
      }),
    );
  }

  normalizer(name: string): Normalizer | Unsupported {
    return cached(this.#normalizers, name, () =>
      this.#build("normalizer", name, undefined, (type, definition): Normalizer => {
        if (type !== "custom") throw definition.unsupportedValue("type", type);
        const charFilters = this.#charFilters(definition, "normalizer");
        const filters = this.#filters(definition, (filter) => filter.normalize !== undefined);
        const normalize = normalizationOf(charFilters, filters);
        return {
          signature: signatureOf([{ id: "normalizer" }, ...charFilters, ...filters]),
          normalize: (text) => normalize(wellFormed(text)),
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
    if (
      this.#patterns.size > patternsPerIndexMax &&
      options.some(([option]) => option === "pattern")
    ) {
      throw definition.unsupported(
        `the pattern, in an index with more than ${patternsPerIndexMax},`,
      );
    }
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

  #charFilters(definition: Definition, owner: "analyzer" | "normalizer"): readonly CharFilter[] {
    const names = definition.list("char_filter") ?? [];
    if (names.length > charFiltersPerAnalyzerMax) {
      throw definition.unsupported(`the char_filters after the first ${charFiltersPerAnalyzerMax}`);
    }
    const growthMax = owner === "analyzer" ? analyzerUnitsPerUnitMax : normalizerUnitsPerUnitMax;
    let growth = 1;
    return names.map((name) => {
      const filter = this.#build("char_filter", name, definition, charFilterOf);
      const label = `the char_filter [${name}]`;
      if (owner === "normalizer" && !filter.normalizes) throw definition.unsupported(label);
      growth *= filter.growth;
      if (growth <= growthMax) return filter;
      throw definition.unsupported(`replacements over ${growthMax} times as long in ${label}`);
    });
  }

  #filters(definition: Definition, isAllowed: (filter: Filter) => boolean): readonly Filter[] {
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

function analyzerOf(
  charFilters: readonly CharFilter[],
  chain: Chain,
  positionGap: number,
): Analyzer {
  const [tokenizer, ...filters] = chain;
  const repeatsGrams =
    filters.some((one) => one.makesGrams) || chain.some((one) => one.resizes === "up");
  const normalizing = tokenizer.id === "lowercase" ? [lowerCaseFilter, ...filters] : filters;
  return {
    signature: signatureOf([...charFilters, ...chain]),
    analyze: splitOf(charFilters, chain),
    normalize: normalizationOf(charFilters, normalizing),
    positionGap,
    makesGrams:
      repeatsGrams || tokenizer.makesGrams === true || charFilters.some((one) => one.growth > 1),
    sizeOf: (text) => outputSizeOf(charFilters, chain, text),
    ...(charFilters.length > 0 && { filterText: (text) => filtered(charFilters, text).text }),
    repeatsGrams,
    hasStandardWords: tokenizer.id.startsWith("standard "),
  };
}

/** Returns the 64-bit FNV-1a hash of the IDs. */
function signatureOf(parts: readonly { readonly id: string }[]): string {
  let hash = 0xcbf29ce484222325n;
  for (const character of parts.map(({ id }) => id).join("\n")) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(character.codePointAt(0) ?? 0)) * 0x100000001b3n);
  }
  return hash.toString(36);
}
