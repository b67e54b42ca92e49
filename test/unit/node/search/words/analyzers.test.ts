import { describe, expect, it } from "vitest";
import { Analyzers, legacyAnalyzerName } from "../../../../../src/node/search/words/analyzers.js";
import {
  gramsPerTextMax,
  gramUnitsPerTextMax,
} from "../../../../../src/node/search/words/limits.js";
import {
  analyzerNames,
  analyzerOf,
  wordsOf,
} from "../../../../compatibility/opensearch/words/cases.js";

/** @param settings Pairs such as `analyzer.x.type=stop`, separated by spaces. */
function analyzersOf(settings: string): Analyzers {
  const pairs = settings.split(" ").map((pair) => pair.split(/=(?!>)/));
  return new Analyzers(
    Object.fromEntries(pairs.map(([key = "", value = ""]) => [`index.analysis.${key}`, value])),
  );
}

const custom = "analyzer.x.tokenizer=standard";
const withFilter = `${custom} analyzer.x.filter=f, filter.f.type`;
const withTokenizer = "analyzer.x.tokenizer=t tokenizer.t.type";
const withMapping = `${custom} analyzer.x.char_filter=c, char_filter.c.type=mapping char_filter.c.mappings`;

describe("an analyzer", () => {
  it("keeps addresses and flags whole, and separates scripts", () => {
    const words = wordsOf("standard", "From 10.1.2.3: USBメモリ ☕🇩🇪🇪🇸").map(([word]) => word);
    expect(words).toEqual(["from", "10.1.2.3", "usb", "メモリ", "☕", "🇩🇪", "🇪🇸"]);
  });

  it("counts the positions of removed words", () => {
    expect(wordsOf("english", "The dogs of the")).toEqual([["dog", 1, 4, 8]]);
    expect(analyzerOf("english").analyze("The dogs of the", () => undefined)).toBe(4);
  });

  it("gives well-formed words for unpaired surrogates", () => {
    const words = [legacyAnalyzerName, ...analyzerNames].flatMap((name) =>
      wordsOf(name, "\udc00a\ud800 abc𐐀𐐀ing \ud83d"),
    );
    expect(words.filter(([word]) => !word.isWellFormed())).toEqual([]);
  });

  it("uses the default of the index for searches", () => {
    const analyzers = analyzersOf("analyzer.default.type=english");
    expect(
      ["default", "default_search", "english"].filter((name) => analyzers.isDefined(name)),
    ).toEqual(["default"]);
    expect(analyzers.analyzer("default_search")).toMatchObject({
      signature: analyzerOf("english").signature,
    });
    expect(analyzerOf("default_search").signature).toBe(analyzerOf("standard").signature);
  });

  it("has a gap of 100 positions unless its definition sets one", () => {
    const analyzers = analyzersOf(`${custom} analyzer.x.position_increment_gap=0`);
    expect(analyzers.analyzer("x")).toMatchObject({ positionGap: 0 });
    expect(analyzers.analyzer("standard")).toMatchObject({ positionGap: 100 });
  });

  it.each([
    ["the option [type: thai]", "analyzer.x.type=thai"],
    ["the missing tokenizer", "analyzer.x.type=custom"],
    ["the tokenizer [classic]", "analyzer.x.tokenizer=classic"],
    ["the char_filter [pattern_replace]", `${custom} analyzer.x.char_filter=pattern_replace,`],
    ["the filter [kstem]", `${custom} analyzer.x.filter=kstem,`],
    ["the filter [word_delimiter]", `${custom} analyzer.x.filter=word_delimiter,`],
    ["the option [type: synonym] of the filter [f]", `${withFilter}=synonym`],
    ["the option [group: 1] of the tokenizer [t]", `${withTokenizer}=pattern tokenizer.t.group=1`],
    ["the option [flags: COMMENTS]", "analyzer.x.type=pattern analyzer.x.flags=COMMENTS"],
    ["the anchor [^] in the pattern [^a]", "analyzer.x.type=pattern analyzer.x.pattern=^a"],
    ["the option [mappings_path] of the char_filter [c]", `${withMapping}_path=a`],
    ["the invalid rule [a] of the char_filter [c]", `${withMapping}=a,`],
    [
      "replacements over 128 times as long in the char_filter [c]",
      `${withMapping}=a=>${"b".repeat(129)},`,
    ],
    ["the filter [constructor]", `${custom} analyzer.x.filter=constructor,`],
    ["the second n-gram step", `${custom} analyzer.x.filter=ngram,edge_ngram,`],
    ["the filters after the first 16", `${custom} analyzer.x.filter=${"trim,".repeat(17)}`],
    ["the option [stopwords: _thai_]", "analyzer.x.type=stop analyzer.x.stopwords=_thai_"],
    ["the option [stopwords_path]", "analyzer.x.type=stop analyzer.x.stopwords_path=a"],
    ["the option [language] of the filter [f]", `${withFilter}=lowercase filter.f.language=greek`],
    [
      "the option [language: lovins] of the filter [f]",
      `${withFilter}=stemmer filter.f.name=lovins`,
    ],
    ["the option [side: back] of the filter [f]", `${withFilter}=edge_ngram filter.f.side=back`],
    ["the option [min_gram: 0] of the filter [f]", `${withFilter}=ngram filter.f.min_gram=0`],
  ])("reports %s as unsupported", (part, settings) => {
    expect(analyzersOf(settings).analyzer("x")).toEqual({ problem: `${part} of the analyzer [x]` });
  });
});

describe("a long text", () => {
  function totalsOf(settings: string, text: string): { count: number; units: number } {
    const analyzer = analyzersOf(settings).analyzer("x");
    if ("problem" in analyzer) throw new Error(analyzer.problem);
    const totals = { count: 0, units: 0 };
    analyzer.analyze(text, (word) => {
      totals.count += 1;
      totals.units += word.length;
    });
    return totals;
  }

  // With quadratic time, each text would take minutes.
  it("is split in linear time if many characters could begin a word", () => {
    const settings = "analyzer.x.type=standard analyzer.x.max_token_length=200000";
    const counts = ["_", "\u200d", "_\u200d", "_\u0e31"].map(
      (run) => totalsOf(settings, run.repeat(500_000)).count,
    );
    expect(counts).toEqual([0, 0, 0, 500_000]);
    expect(totalsOf(settings, `${"_".repeat(500_000)}a`)).toEqual({ count: 1, units: 200_000 });
  });

  it.each([
    ["analyzer.x.tokenizer=path_hierarchy", "/a"],
    [`${custom} analyzer.x.filter=${"shingle,".repeat(6)}`, "abcdefgh "],
    [`${custom} analyzer.x.filter=${"keyword_repeat,".repeat(8)}`, "a "],
    [`${withMapping}=a=>${"b".repeat(128)},`, "aaaaaaaa"],
  ])("gives limited output with %s", (settings, run) => {
    const { count, units } = totalsOf(settings, run.repeat(30_000));
    expect(count).toBeLessThanOrEqual(gramsPerTextMax);
    expect(units).toBeLessThanOrEqual(gramUnitsPerTextMax);
  });

  it.each(['<a x="<a " x="', "<!", "<?", "<a ", "<script><!--", "&#1"])(
    "of %s is stripped in linear time",
    (run) => {
      const settings = "analyzer.x.tokenizer=keyword analyzer.x.char_filter=html_strip,";
      expect(totalsOf(settings, run.repeat(100_000)).count).toBe(1);
    },
  );

  it.each(["a-", "_", "+", "http://", '"a".'])(
    "of %s is searched for addresses in linear time",
    (run) => {
      const settings = `${withTokenizer}=uax_url_email tokenizer.t.max_token_length=1000000`;
      expect(totalsOf(settings, `${run.repeat(50_000)}@ a`).count).toBeGreaterThan(0);
    },
  );

  it("gives a limited number and total length of n-grams", () => {
    const settings = "analyzer.x.tokenizer=t tokenizer.t.type=ngram";
    const text = "a".repeat(1_000_000);
    expect(totalsOf(settings, text).count).toBe(gramsPerTextMax);
    expect(totalsOf(`${settings} tokenizer.t.max_gram=999999`, text).units).toBeLessThanOrEqual(
      gramUnitsPerTextMax,
    );
  });
});

describe("a normalizer", () => {
  const analyzers = analyzersOf(
    "normalizer.x.filter=trim,asciifolding,lowercase, normalizer.y.filter=stop,",
  );

  it.each([
    ["lowercase", " é iσ\ufffd"],
    ["x", "e iσ\ufffd"],
  ])("%s applies its filters to the whole text", (name, expected) => {
    const normalizer = analyzers.normalizer(name);
    expect("normalize" in normalizer && normalizer.normalize(" É İΣ\ud800")).toBe(expected);
  });

  it("applies a mapping, but does not strip HTML", () => {
    const own = analyzersOf(
      "normalizer.x.char_filter=c, normalizer.x.filter=cjk_width,elision, char_filter.c.type=mapping " +
        "char_filter.c.mappings=-=>, normalizer.y.char_filter=html_strip,",
    );
    const normalizer = own.normalizer("x");
    expect("normalize" in normalizer && normalizer.normalize("l'Ａ-1")).toBe("A1");
    expect(own.normalizer("y")).toEqual({
      problem: "the char_filter [html_strip] of the normalizer [y]",
    });
  });

  it("is unsupported if it is unknown or could remove the text", () => {
    expect(analyzers.normalizer("y")).toEqual({
      problem: "the filter [stop] of the normalizer [y]",
    });
    expect(analyzers.normalizer("z")).toEqual({ problem: "the normalizer [z]" });
  });
});
