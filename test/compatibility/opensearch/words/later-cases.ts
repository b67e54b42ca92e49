/** Analyzers with character filters, patterns, paths, shingles and languages, and texts for them. */
export type Options = Readonly<Record<string, string | number | boolean | readonly string[]>>;
export type Definitions = Readonly<Record<string, Options>>;

const charFilter: Definitions = {
  some_tags: { type: "html_strip", escaped_tags: ["b", "BR"] },
  signs: {
    type: "mapping",
    mappings: ["&=> and ", "ß => ss", "ing=>", "in=>1", String.raw`:=>\u0020colon\t`, ",=>;"],
  },
};
const tokenizer: Definitions = {
  code: { type: "simple_pattern_split", pattern: "[^a-zA-Z0-9]" },
  numbers: { type: "simple_pattern", pattern: String.raw`[0-9]{1,3}|[0-9]+\.[0-9]|[A-Z]` },
  first_choice: {
    type: "pattern",
    pattern: "(?:a|at)i?|<.+?>",
    group: 0,
    flags: "CASE_INSENSITIVE",
  },
  non_letters: { type: "pattern", pattern: String.raw`[^\p{L}\d]+` },
  path_ends: { type: "PathHierarchy", reverse: true, skip: 1, delimiter: "?", replacement: "$" },
  path_starts: { type: "path_hierarchy", skip: 2, delimiter: "?", buffer_size: 16 },
  groups: {
    type: "char_group",
    tokenize_on_chars: ["whitespace", "symbol", "-", String.raw`\u0061`],
  },
};
const filter: Definitions = {
  only_shingles: {
    type: "shingle",
    token_separator: "",
    output_unigrams: false,
    output_unigrams_if_no_shingles: true,
  },
  long_shingles: { type: "shingle", min_shingle_size: 3, max_shingle_size: 4, filler_token: "?" },
  unique_stems: { type: "unique", only_on_same_position: true },
  medium: { type: "length", min: 2, max: 6 },
  articles: { type: "elision", articles: ["l", "JOE"], articles_case: true },
  marked: { type: "keyword_marker", keywords: ["Running"], ignore_case: true },
  german_stops: { type: "stop", stopwords: ["_german_", "_russian_"], ignore_case: true },
};
const chains = [
  ..."shingle stop,shingle stop,only_shingles stop,long_shingles unique stop,unique".split(" "),
  ..."cjk_width elision articles medium truncate reverse german_stops marked,porter_stem".split(
    " ",
  ),
  "keyword_repeat,porter_stem,unique_stems",
  "keyword_repeat,snowball,remove_duplicates",
];

/** These analyzers differ from OpenSearch's in their stemmers or stop words. */
export const differingLanguages: readonly string[] =
  "arabic czech dutch finnish french german hungarian italian portuguese romanian spanish turkish".split(
    " ",
  );
export const equalLanguages: readonly string[] =
  "armenian basque catalan danish irish norwegian russian swedish".split(" ");

const analyzer: Definitions = Object.fromEntries<Options>([
  ...["uax_url_email", "pattern", ...Object.keys(tokenizer)].map(
    (name) => [`split_by_${name}`, { tokenizer: name, filter: ["lowercase"] }] as const,
  ),
  ...chains.map(
    (chain) =>
      [
        `with_${chain.replaceAll(",", "_")}`,
        { tokenizer: "standard", filter: chain.split(",") },
      ] as const,
  ),
  ["stripped", { char_filter: ["html_strip"], tokenizer: "whitespace" }],
  ["mapped", { char_filter: ["some_tags", "signs"], tokenizer: "standard", filter: ["shingle"] }],
  ["own_pattern", { type: "pattern", pattern: String.raw`\s*[,.]\s*`, lowercase: false }],
  ["own_russian", { type: "russian", stopwords: ["зелёные"], stem_exclusion: ["книги"] }],
]);

export const laterAnalysis: Readonly<
  Record<"analyzer" | "char_filter" | "tokenizer" | "filter", Definitions>
> = { analyzer, char_filter: charFilter, tokenizer, filter };
export const laterAnalyzerNames: readonly string[] = [
  "pattern",
  ...equalLanguages,
  ...differingLanguages,
  ...Object.keys(analyzer),
];

/** Random sequences of these pieces are valid HTML. */
export const markupPieces: readonly string[] =
  `a|the |dogs |L'été |ｶﾞＡ|<b>|</b>|<p class="x>y">|</P >|<br/>|&amp;|&nbsp;|&#65;|&#x1F600;|&eacute;| & |
<!-- c -->|<script>a<b</script>|<style type='x'>p{}</STYLE>|<![CDATA[x<b>]]>|<?xml a?>|<!DOCTYPE html>`.split(
    "|",
  );
export const addressPieces: readonly string[] =
  `a|b|.|.com|.de|.zz|-|_|@|/|http://|ftp://|:|80|?|#|=|,|(|é|1.2.3.4|%20|x.org`.split("|");
