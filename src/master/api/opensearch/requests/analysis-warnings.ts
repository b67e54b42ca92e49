/**
 * Finds tokenizers and filters that an analyzer or normalizer uses without a definition. OpenSearch
 * rejects them. A master only warns, because it does not know the plugins of the data nodes.
 */
import { listOf } from "../../../../common/model/setting-values.js";

type Settings = Readonly<Record<string, string>>;

/** The names in OpenSearch 2.19 without plugins. */
const builtIn: ReadonlySet<string> = new Set(
  Object.entries({
    tokenizer: `PathHierarchy char_group classic edgeNGram edge_ngram keyword letter lowercase nGram ngram
    path_hierarchy pattern simple_pattern simple_pattern_split standard thai uax_url_email
    whitespace`,
    filter: `apostrophe arabic_normalization arabic_stem asciifolding bengali_normalization
    brazilian_stem cjk_bigram cjk_width classic common_grams concatenate_graph condition
    czech_stem decimal_digit delimited_payload delimited_term_freq dictionary_decompounder
    dutch_stem edgeNGram edge_ngram elision fingerprint flatten_graph french_stem
    german_normalization german_stem hindi_normalization hunspell hyphenation_decompounder
    indic_normalization keep keep_types keyword_marker keyword_repeat kstem length limit
    lowercase min_hash multiplexer nGram ngram pattern_capture pattern_replace
    persian_normalization persian_stem porter_stem predicate_token_filter remove_duplicates
    reverse russian_stem scandinavian_folding scandinavian_normalization serbian_normalization
    shingle snowball sorani_normalization standard stemmer stemmer_override stop synonym
    synonym_graph trim truncate type_as_payload unique uppercase word_delimiter
    word_delimiter_graph`,
    char_filter: `html_strip mapping pattern_replace`,
  }).flatMap(([kind, names]) => names.split(/\s+/).map((name) => `${kind}.${name}`)),
);
const pluginName = /^(?:icu|ik|ja|jieba|kuromoji|nori|phonetic|polish|smartcn)(?:_|$)/;
const reference = /^index\.analysis\.(?:analyzer|normalizer)\..+\.(tokenizer|filter|char_filter)$/;
const listedNamesMax = 10;

/** Checks the references in `own`. `all` also contains the settings from templates. */
export function analysisWarnings(own: Settings, all: Settings): readonly string[] {
  const defined = new Set(
    Object.keys(all).flatMap((key) => /^index\.analysis\.(.+)\.type$/.exec(key)?.[1] ?? []),
  );
  const missing = new Set<string>();
  for (const [key, value] of Object.entries(own)) {
    const [, kind] = reference.exec(key) ?? [];
    if (kind === undefined) continue;
    for (const name of listOf(value)) {
      const path = `${kind}.${name}`;
      if (builtIn.has(path) || defined.has(path) || pluginName.test(name)) continue;
      missing.add(`${kind} [${name}]`);
      if (missing.size === listedNamesMax) return [warningFor(missing)];
    }
  }
  return missing.size === 0 ? [] : [warningFor(missing)];
}

function warningFor(missing: ReadonlySet<string>): string {
  const names = [...missing].join(", ");
  return `no definition of ${names}; unless a plugin provides it, define it in [index.analysis]`;
}
