/** Words and signatures are stored. If one of these tests fails, existing blocks become wrong. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { describe, expect, it } from "vitest";
import { legacyAnalyzerName } from "../../../../../src/node/search/words/analyzers.js";
import {
  analyzerNames,
  analyzerOf,
  digestOf,
  firstAnalyzerNames,
  recordedTextsOf,
  recordingUrl,
  wordsOf,
} from "../../../../compatibility/opensearch/words/cases.js";
import { laterAnalyzerNames } from "../../../../compatibility/opensearch/words/later-cases.js";

const root = new URL("../../../../../", import.meta.url);
const read = (path: string | URL): string => readFileSync(new URL(path, root), "utf8");
const rows = read(recordingUrl)
  .split("\n")
  .map((line) => line.split(" "));
const recorded = new Map(rows.map(([name, ...digests]) => [name, digests]));
/** Higher planes have no letters with a case. */
const twoPlanes = Array.from({ length: 0x20000 }, (_, code) => String.fromCodePoint(code)).join(
  " ",
);

describe("stored words", () => {
  it.each(analyzerNames)("of the analyzer %s equal the recording", (name) => {
    expect(recordedTextsOf(name).map((text) => digestOf(wordsOf(name, text)))).toEqual(
      recorded.get(name),
    );
  });

  it("are equal for equal signatures", () => {
    for (const names of Map.groupBy(analyzerNames, (name) => analyzerOf(name).signature).values()) {
      expect(new Set(names.map((name) => recorded.get(name)?.join())).size, names.join()).toBe(1);
    }
  });

  it("keep their signatures", () => {
    const signatures = [legacyAnalyzerName, ...firstAnalyzerNames].map(
      (name) => analyzerOf(name).signature,
    );
    expect(digestOf(signatures)).toMatchInlineSnapshot(`"cc83bc24"`);
    const later = laterAnalyzerNames.map((name) => analyzerOf(name).signature);
    expect(digestOf(later)).toMatchInlineSnapshot(`"b67c4612"`);
  });

  it("keep the class, the lower case and the ASCII form of each character", () => {
    const names = [legacyAnalyzerName, "standard", "simple", "trimmed"];
    expect(names.map((name) => digestOf(wordsOf(name, twoPlanes))).join()).toMatchInlineSnapshot(
      `"f5a6d7b5,a81dc0cc,6cc73b79,ac4d5819"`,
    );
  });

  it("come from an unchanged Snowball library", () => {
    expect(
      digestOf(read("node_modules/snowball-stemmers/snowball-stemmers.js")),
    ).toMatchInlineSnapshot(`"b0bc07f2"`);
  });

  it("come from unchanged lists of top-level domains and HTML entities", () => {
    const paths = ["tlds/index.json", "character-entities-html4/index.js"];
    expect(digestOf(paths.map((path) => read(`node_modules/${path}`)))).toMatchInlineSnapshot(
      `"9e8af0c4"`,
    );
  });

  it("come from the current output of npm run gen:words", () => {
    const options = { cwd: root, encoding: "utf8" } as const;
    const fresh = execFileSync(process.execPath, ["test/support/unicode-tables.mjs"], options);
    expect(read("src/node/search/words/unicode-tables.ts")).toBe(fresh);
  });
});

describe("the analyzer of release 0.6", () => {
  it("splits at all punctuation, and after 255 characters", () => {
    const words = wordsOf(legacyAnalyzerName, `10.1 It's A_b USBメモリ漢 ☕🇩🇪 ${"x".repeat(256)}`);
    expect(words.map(([word]) => word).join(" ")).toBe(
      `10 1 it s a_b usbメモリ 漢 🇩 🇪 ${"x".repeat(255)} x`,
    );
  });

  it("folds case like SQLite", () => {
    const words = wordsOf(legacyAnalyzerName, twoPlanes);
    const originals = words.map(([, , start, end]) => twoPlanes.slice(start, end));
    const database = new DatabaseSync(":memory:");
    database.exec(`
      CREATE VIRTUAL TABLE texts USING fts5(
        text, tokenize = "unicode61 remove_diacritics 0 categories 'L* M* N* P* S* C*'");
      CREATE VIRTUAL TABLE words USING fts5vocab(texts, instance)`);
    database.prepare("INSERT INTO texts VALUES (?)").run(`1x${originals.join(" 1x")}`);
    const stored = database.prepare("SELECT term FROM words ORDER BY offset").all();
    database.close();
    expect(words.filter(([word], at) => stored[at]?.["term"] !== `1x${word}`)).toEqual([]);
  });
});
