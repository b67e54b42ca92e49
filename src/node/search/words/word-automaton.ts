/**
 * The rules for words (UAX 29) and emoji (UTS 51) as a finite automaton. As in Lucene, a run of
 * Southeast Asian letters is one word, and each Han or Hiragana character is a word.
 */
import { assert } from "../../../common/base/assert.js";
import { codePointCount, lazy, type Range, rangesOf } from "./code-points.js";
import * as tables from "./unicode-tables.js";

/** A state is the position of its row in `transitions`. State 0 means that no word can follow. */
export interface WordAutomaton {
  /** The column for each code point. */
  readonly classes: Uint8Array;
  readonly transitions: Uint16Array;
  readonly start: number;
  /** A word can end in this state and in each higher one. */
  readonly firstFinal: number;
}

function only(characters: string): Range[] {
  return characters.split("").map((one) => [one.charCodeAt(0), one.charCodeAt(0) + 1]);
}

const properties = {
  letter: tables.wordLetters,
  hebrew: tables.hebrewLetters,
  digit: tables.wordDigits,
  katakana: tables.katakana,
  connector: tables.connectors,
  betweenLetters: tables.betweenLetters,
  betweenDigits: tables.betweenDigits,
  extender: tables.extenders,
  regional: tables.regionalIndicators,
  single: tables.hanAndHiragana,
  southeastAsian: tables.southeastAsian,
  pictograph: tables.pictographs,
  modifier: tables.emojiModifiers,
  apostrophe: only("'"),
  quote: only('"'),
  joiner: only("\u200d"),
  selector: only("\ufe0e\ufe0f"),
  emojiSelector: only("\ufe0f"),
  key: only("0123456789#*"),
  keycap: only("\u20e3"),
  tag: [[0xe0020, 0xe007f]],
  tagEnd: [[0xe007f, 0xe0080]],
} satisfies Record<string, string | Range[]>;

type Property = keyof typeof properties;

/** The next rule for each property. A character follows the entries of all its properties. */
interface Rule extends Partial<Record<Property, string>> {
  readonly isFinal?: true;
  /** Extenders that continue the rule: all, or those that do not select a presentation. */
  readonly skips?: "all" | "plain";
}

const alphanumeric = { letter: "letter", hebrew: "hebrew", digit: "number" };
const wordStart = { ...alphanumeric, katakana: "katakana" };
const wordEnd = { isFinal: true, skips: "all" } as const;
const inWord = { ...wordEnd, ...alphanumeric, connector: "connected" };
const emojiEnd = { isFinal: true, joiner: "emojiJoiner" } as const;

const rules: Readonly<Record<string, Rule>> = {
  start: {
    ...wordStart,
    connector: "leadingConnector",
    single: "complete",
    southeastAsian: "southeastAsian",
    regional: "halfFlag",
    key: "key",
    joiner: "leadingJoiner",
    pictograph: "emoji",
    modifier: "modifier",
  },
  leadingConnector: { ...wordStart, skips: "all", connector: "leadingConnector" },
  connected: { ...inWord, ...wordStart },
  letter: { ...inWord, betweenLetters: "beforeLetter" },
  beforeLetter: { skips: "all", letter: "letter" },
  number: { ...inWord, betweenDigits: "beforeDigit" },
  beforeDigit: { skips: "all", digit: "number" },
  hebrew: { skips: "all", apostrophe: "quotedHebrew", quote: "beforeHebrew" },
  beforeHebrew: { skips: "all", hebrew: "quotedHebrew" },
  quotedHebrew: inWord,
  katakana: { ...wordEnd, katakana: "katakana", connector: "connected" },
  southeastAsian: { ...wordEnd, southeastAsian: "southeastAsian" },
  complete: wordEnd,

  halfFlag: { skips: "all", regional: "complete" },
  key: { skips: "plain", emojiSelector: "selectedKey", keycap: "keycap" },
  selectedKey: { keycap: "keycap" },
  keycap: { isFinal: true, skips: "plain" },
  leadingJoiner: { joiner: "leadingJoiner", pictograph: "emoji" },
  emoji: { ...emojiEnd, skips: "plain", emojiSelector: "selectedEmoji" },
  selectedEmoji: { ...emojiEnd, tag: "tags" },
  modifier: { ...emojiEnd, skips: "plain" },
  tags: { tag: "tags", tagEnd: "tagged" },
  tagged: { isFinal: true },
  emojiJoiner: { joiner: "emojiJoiners", pictograph: "joinedEmoji", modifier: "modifier" },
  emojiJoiners: { joiner: "emojiJoiners", pictograph: "joinedEmoji" },
  joinedEmoji: { ...emojiEnd, skips: "plain", emojiSelector: "selectedJoinedEmoji" },
  selectedJoinedEmoji: emojiEnd,
};

/** Gives code points with the same properties the same class. Returns the properties by class. */
function classify(classes: Uint8Array): readonly (readonly Property[])[] {
  const found: Property[][] = [[]];
  for (const [name, set] of Object.entries(properties)) {
    const refined: (number | undefined)[] = [];
    for (const [start, end] of typeof set === "string" ? rangesOf(set) : set) {
      for (let code = start; code < end; code++) {
        const old = classes[code] ?? 0;
        classes[code] = refined[old] ??= found.push([...(found[old] ?? []), name as Property]) - 1;
      }
    }
  }
  return found;
}

/** A state is the sorted list of the rules that match so far, separated by spaces. */
function stateAfter(state: string, character: readonly Property[]): string {
  const next = state.split(" ").flatMap((name) => {
    const rule = rules[name] ?? {};
    const targets = character.flatMap((property) => rule[property] ?? []);
    const skips = character.includes("selector") ? rule.skips === "all" : rule.skips !== undefined;
    return skips && character.includes("extender") ? [name, ...targets] : targets;
  });
  return [...new Set(next)].sort().join(" ");
}

function isFinal(state: string): boolean {
  return state.split(" ").some((name) => rules[name]?.isFinal);
}

export const wordAutomaton: () => WordAutomaton = lazy(() => {
  const classes = new Uint8Array(codePointCount);
  const columns = classify(classes);
  const rows = new Map<string, readonly string[]>();
  const reached = new Set(["", "start"]);
  for (const state of reached) {
    const row = columns.map((character) => stateAfter(state, character));
    rows.set(state, row);
    for (const next of row) reached.add(next);
  }
  const states = [...reached].sort((a, b) => Number(isFinal(a)) - Number(isFinal(b)));
  const cells = states.flatMap((state) => rows.get(state) ?? []);
  assert(columns.length <= 2 ** 8 && cells.length <= 2 ** 16, "the automaton fits its tables");
  return {
    classes,
    transitions: Uint16Array.from(cells, (state) => states.indexOf(state) * columns.length),
    start: states.indexOf("start") * columns.length,
    firstFinal: states.findIndex(isFinal) * columns.length,
  };
});
