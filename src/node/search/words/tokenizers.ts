/** Builds tokenizers from their definitions. */
import { ownValue } from "../../../common/base/own-value.js";
import { categories, category, lowerCase, unitsOf, wellFormed } from "./code-points.js";
import type { Split, Tokenizer } from "./components.js";
import { type Definition, unescaped } from "./definition.js";
import { Grams, gramSizesOf } from "./grams.js";
import { wordLengthDefault, wordLengthMax } from "./limits.js";
import { pathTokenizer } from "./path-tokenizer.js";
import { javaPatternTokenizer, simplePatternTokenizer } from "./pattern-tokenizers.js";
import { addressTokenizer, standardTokenizer } from "./standard-tokenizer.js";

const builders: Readonly<Record<string, (definition: Definition, type: string) => Tokenizer>> = {
  char_group: charGroupTokenizer,
  edge_ngram: gramTokenizer,
  keyword(definition) {
    // This option does not affect the words.
    definition.text("buffer_size");
    return keywordTokenizer;
  },
  letter: letterTokenizer,
  lowercase: lowerCaseTokenizer,
  ngram: gramTokenizer,
  path_hierarchy: pathTokenizer,
  PathHierarchy: pathTokenizer,
  pattern: (definition) =>
    javaPatternTokenizer(definition, definition.choice("group", "-1", "0") === "0"),
  simple_pattern: simplePatternTokenizer,
  simple_pattern_split: simplePatternTokenizer,
  standard: (definition) => standardTokenizer(lengthMaxOf(definition)),
  uax_url_email: (definition) => addressTokenizer(lengthMaxOf(definition)),
  whitespace: (definition) => whitespaceTokenizer(lengthMaxOf(definition)),
};

/** @throws UnsupportedError */
export function tokenizerOf(type: string, definition: Definition): Tokenizer {
  const build = ownValue(builders, type);
  if (build === undefined) throw definition.unsupportedValue("type", type);
  return build(definition, type);
}

function lengthMaxOf(definition: Definition): number {
  return definition.integer("max_token_length", wordLengthDefault, 1, wordLengthMax);
}

const keywordTokenizer: Tokenizer = {
  id: "keyword",
  split(text, onWord) {
    onWord(wellFormed(text), 0, 0, text.length);
    return 1;
  },
};

export function whitespaceTokenizer(lengthMax: number): Tokenizer {
  const table = categories();
  const split = runsOf((code) => table[code] !== category.whitespace, lengthMax);
  return { id: `whitespace ${lengthMax}`, split };
}

function letterTokenizer(): Tokenizer {
  const table = categories();
  return {
    id: "letter",
    split: runsOf((code) => table[code] === category.letter, wordLengthDefault),
  };
}

function lowerCaseTokenizer(): Tokenizer {
  const { split } = letterTokenizer();
  // Lower case changes neither the length of a character nor its category.
  return { id: "lowercase", split: (text, onWord) => split(lowerCase(text), onWord) };
}

function charGroupTokenizer(definition: Definition): Tokenizer {
  const lengthMax = lengthMaxOf(definition);
  const separators = new Set<number>();
  let mask = 0;
  for (const name of definition.list("tokenize_on_chars") ?? []) {
    const bit = ownValue<number>(category, name);
    const character = name.length === 1 ? name : unescaped(name);
    if (bit !== undefined) mask |= bit;
    else if (character?.length === 1) separators.add(character.charCodeAt(0));
    else throw definition.unsupportedValue("tokenize_on_chars", name);
  }
  const table = categories();
  return {
    id: ["char_group", lengthMax, mask, ...separators].join(" "),
    dependsOnCase: true,
    split: runsOf((code) => ((table[code] ?? 0) & mask) === 0 && !separators.has(code), lengthMax),
  };
}

function gramTokenizer(definition: Definition, type: string): Tokenizer {
  const sizes = gramSizesOf(type, definition);
  const names = (definition.list("token_chars") ?? []).map((name) => lowerCase(name.trim()));
  const customText = definition.text("custom_token_chars");
  const custom = new Set<number | undefined>();
  let mask = 0;
  for (const name of new Set(names)) {
    const bit = ownValue<number>(category, name);
    if (bit !== undefined) mask |= bit;
    else if (name === "custom" && customText !== undefined) {
      for (const character of customText) custom.add(character.codePointAt(0));
    } else throw definition.unsupportedValue("token_chars", name);
  }
  const table = categories();
  const runs = runsOf(
    (code) => names.length === 0 || ((table[code] ?? 0) & mask) !== 0 || custom.has(code),
    Infinity,
  );
  return {
    id: [type, sizes.min, sizes.max, names.length === 0 ? "all" : mask, ...custom].join(" "),
    makesGrams: true,
    dependsOnCase: true,
    split(text, onWord) {
      const grams = new Grams(sizes);
      let position = 0;
      runs(text, (run, _position, start) => {
        grams.split(run, (gram, offset) => {
          onWord(gram, position++, start + offset, start + offset + gram.length);
        });
      });
      return position;
    },
  };
}

/** Each run of matching characters is a word. A surrogate pair can exceed `lengthMax` by one. */
function runsOf(matches: (codePoint: number) => boolean, lengthMax: number): Split {
  return (original, onWord) => {
    const text = wellFormed(original);
    let position = 0;
    for (let start = 0, at = 0; at < text.length;) {
      const code = text.codePointAt(at) ?? 0;
      const isInWord = matches(code);
      at += unitsOf(code);
      if (isInWord && at < text.length && at - start < lengthMax) continue;
      const end = isInWord ? at : at - unitsOf(code);
      if (end > start) onWord(text.slice(start, end), position++, start, end);
      start = at;
    }
    return position;
  };
}
