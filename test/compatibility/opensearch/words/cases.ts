/** Analyzers and texts for the comparison of words. */
import { createHash } from "node:crypto";
import { createRandom } from "../../../../src/common/base/random.js";
import { type Analyzer, Analyzers } from "../../../../src/node/search/words/analyzers.js";
import { snowballStemmers, stemmerOf } from "../../../../src/node/search/words/stemmers.js";
import {
  addressPieces,
  type Definitions,
  laterAnalysis,
  laterAnalyzerNames,
  markupPieces,
  type Options,
} from "./later-cases.js";

export type Word = readonly [word: string, position: number, start: number, end: number];

/** Each line has the name of an analyzer, and a digest of its words in each recorded text. */
export const recordingUrl: URL = new URL("digests.txt", import.meta.url);

function define(
  prefix: string,
  names: readonly string[],
  optionsOf: (name: string) => Options,
): Definitions {
  return Object.fromEntries(names.map((name) => [`${prefix}_${name}`, optionsOf(name)]));
}

const languages = [...snowballStemmers.keys()];
const stemmerNames = [...languages, "porter2", "possessive_english"].filter(stemmerOf);
const tokenizer: Definitions = {
  short: { type: "standard", max_token_length: 5 },
  short_runs: { type: "whitespace", max_token_length: 4 },
  grams: { type: "ngram", min_gram: 2, max_gram: 3, token_chars: ["letter", "digit"] },
  signs: { type: "ngram", token_chars: ["punctuation", "symbol", "whitespace"] },
  prefixes: {
    type: "edge_ngram",
    max_gram: 6,
    token_chars: ["letter", "custom"],
    custom_token_chars: "-_,",
  },
};
const filter: Definitions = {
  both_forms: { type: "asciifolding", preserve_original: true },
  stops: { type: "stop", stopwords: ["GET", "1,000", "_english_"], ignore_case: true },
  no_stops: { type: "stop", stopwords: [] },
  grams: { type: "ngram", min_gram: 3, max_gram: 4, preserve_original: true },
  prefixes: { type: "edge_ngram", min_gram: 2, max_gram: 5, token_chars: ["letter"] },
  default_prefixes: { type: "edge_ngram", preserve_original: true },
  ...define("snowball", languages, (name) => ({
    type: "snowball",
    language: name.charAt(0).toUpperCase() + name.slice(1),
  })),
  ...define("stemmer", stemmerNames, (language) => ({ type: "stemmer", language })),
};
const tokenizers = "standard keyword whitespace letter lowercase ngram edge_ngram".split(" ");
const filters = "lowercase asciifolding stop ngram edge_ngram porter_stem snowball stemmer".split(
  " ",
);
const analyzer: Definitions = {
  ...define("tokenizer", [...tokenizers, ...Object.keys(tokenizer)], (name) => ({
    tokenizer: name,
  })),
  ...define("filter", [...filters, ...Object.keys(filter)], (name) => ({
    tokenizer: "standard",
    filter: [name],
  })),
  trimmed: { tokenizer: "keyword", filter: ["trim", "asciifolding", "lowercase"] },
  chained: {
    type: "custom",
    tokenizer: "whitespace",
    filter: "lowercase, stop, both_forms, grams",
  },
  own_standard: { type: "standard", max_token_length: 9, stopwords: "_english_" },
  own_stop: { type: "stop", stopwords: ["Get", "the"], stopwords_case: true },
  own_english: { type: "english", stopwords: "_none_", stem_exclusion: ["running"] },
  own_snowball: { type: "snowball", language: "Spanish" },
};

export const analysis: Readonly<Record<string, Definitions>> = {
  analyzer: { ...analyzer, ...laterAnalysis.analyzer },
  char_filter: laterAnalysis.char_filter,
  tokenizer: { ...tokenizer, ...laterAnalysis.tokenizer },
  filter: { ...filter, ...laterAnalysis.filter },
};
export const firstAnalyzerNames: readonly string[] = [
  ..."standard simple whitespace keyword stop english snowball".split(" "),
  ...Object.keys(analyzer),
];
export const analyzerNames: readonly string[] = [...firstAnalyzerNames, ...laterAnalyzerNames];

/** Encodes a value as the masters do. */
function settingOf(value: Options[string]): string {
  if (typeof value !== "object") return String(value);
  return value.some((item) => item.includes(",")) ? JSON.stringify(value) : `${value.join(",")},`;
}

export function settingsOf(given: typeof analysis): Record<string, string> {
  const settings = Object.entries(given).flatMap(([kind, definitions]) =>
    Object.entries(definitions).flatMap(([name, options]) =>
      Object.entries(options).map(
        ([key, value]) => [`index.analysis.${kind}.${name}.${key}`, settingOf(value)] as const,
      ),
    ),
  );
  return Object.fromEntries(settings);
}

const analyzers = new Analyzers(settingsOf(analysis));

export function analyzerOf(name: string): Analyzer {
  const found = analyzers.analyzer(name);
  if ("problem" in found) throw new Error(found.problem);
  return found;
}

export function wordsOf(name: string, text: string): readonly Word[] {
  const words: Word[] = [];
  analyzerOf(name).analyze(text, (...word) => words.push(word));
  return words;
}

export function digestOf(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 8);
}

/** Characters of each class that the rules for words distinguish. */
const characters = Array.from(
  "aZé19٣_‿.:,;'\"’· \n#*-אבカーひ漢々한กัℹⓂ©™〰☕☝👩🏽🇩🇪🏴𐐀İΣ" +
    "\u0301\u00ad\u200d\u200d\u200d\ufe0e\ufe0f\ufe0f\u20e3\u{e0067}\u{e007f}\u00a0\u3099",
);
const syllables =
  `a e i o u y b l s t n r w ll at bl iz ed eed ing ies sses ational tion enci izer bli alli
  ousli ization ator alism iveness fulness biliti logi icate ative ical ness ance er ible ement
  ou ive 's`.split(/\s+/);

/** Each run uses only a few pieces, so that rare sequences occur. */
function randomRuns(pieces: readonly string[], lengthMax: number, seed: number): string {
  const random = createRandom(seed);
  const draw = (from: readonly string[], length: number): string[] =>
    Array.from({ length }, () => from[random.below(from.length)] ?? "");
  const run = (): string => draw(draw(pieces, 5), 1 + random.below(lengthMax)).join("");
  return Array.from({ length: 400 }, run).join(" ");
}

export function randomCharacters(seed: number): string {
  return randomRuns(characters, 14, seed);
}

export function randomEndings(seed: number): string {
  return randomRuns(syllables, 5, seed);
}

export function randomMarkup(seed: number): string {
  return randomRuns(markupPieces, 5, seed);
}

export function randomAddresses(seed: number): string {
  return randomRuns(addressPieces, 6, seed);
}

export function logLines(seed: number): string {
  const random = createRandom(seed);
  const lines = String.raw`10.%.%.% - - [15/Jan/2024:10:%:% +0000] "GET /v%/a_b.html?q=@&n=%,% HTTP/1.1"
    2024-01-15T10:%:%.%Z WARN [pool-%] o.e.Shard$Copy: can't open C:\Data\@.log (Shard.java:%)
    sshd[%]: user=@ from fe80::@:@ id=@-@-@ took %.%ms __init__ v%.%-rc.@ {"k":"@;%"}
`;
  return lines
    .repeat(20)
    .replace(/[%@]/g, (mark) =>
      mark === "%" ? String(random.below(256)) : random.below(65_536).toString(16),
    );
}

const commonTexts: readonly string[] = [
  "",
  " The dog's owners were running to THE stations, generously paying 1,000.50 for JOE’S ponies\t",
  `Die größeren Häuser. Les élèves naïfs chantaient. Los niños cantaban canciones. Le ragazze parlavano.
  As informações chegaram. De kinderen speelden. Flickorna sjöng. Bøkene forsvant. Pigerne løber.
  Taloissamme asutaan. A házakban laknak. Copiii cântau. Kitaplarımızdan İkisi. Etxeetan daude.
  Les cançons sonaven. Na bhfocal éifeachtach. Œuvre ﬁn Łódź Việt`,
  `Зелёные книги лежали. ΟΔΟΣ και δρόμοι. الكتب في المكتبات. דו"ח על ג'ירפה. किताबें यहाँ हैं।
  புத்தகங்கள் உள்ளன. หนังสืออยู่ที่นี่ 书在这里。USBメモリはここです 책이 있다 წიგნები գրքերը መጽሐፍ`,
  "☕ 🇩🇪🇪🇸🇫 👩🏽‍💻 👨‍👩‍👧 ❤️‍🔥 1️⃣ #⃣ ©️ ™",
  ["a", "_", "𐐀", "ก", "\u200d", "1.", "_ั"].map((one) => `${one.repeat(300)}x☕`).join(" "),
  logLines(0),
  randomCharacters(0),
  randomEndings(0),
];
const laterTexts = [...commonTexts, randomMarkup(0), randomAddresses(0)];

export function recordedTextsOf(name: string): readonly string[] {
  return laterAnalyzerNames.includes(name) ? laterTexts : commonTexts;
}
