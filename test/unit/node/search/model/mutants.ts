/** Bugs that the comparison with a plain scan must find. */
import { join } from "node:path";
import type { Mutation } from "../../../../sim/mutants/mutant.js";

const rows: readonly (readonly [name: string, file: string, find: string, replace: string])[] = [
  [
    "skips-a-segment-with-a-tie",
    "matching/top-hits",
    "compareKeys(first, worst, key) <= 0",
    "compareKeys(first, worst, key) < 0",
  ],
  [
    "skips-the-segment-of-search-after",
    "matching/top-hits",
    "compareKeys(last, after, key) < 0",
    "compareKeys(last, after, key) <= 0",
  ],
  ["skips-ties-in-two-keys", "matching/top-hits", "second.bounds()[0]", "second.bounds()[1]"],
  ["skips-missing-values", "matching/ranking", "keys.push(missing)", "keys.push()"],
  ["skips-long-keys", "blocks/dictionary", " + afterAllKeys", ""],
  ["skips-good-scores", "matching/top-hits", "(1 - 1e-6)", "3"],
  ["forgets-stored-marks", "blocks/shard-view", "marks && reader.read(marks)", "undefined"],
  ["does-not-mark-a-first-slot", "blocks/marked-segment", "<= number", "< number"],
  ["merges-marked-documents", "blocks/marked-segment", "!this.isMarked(firstSlot + at)", "true"],
  ["seals-without-marks", "blocks/rebuilds", "part.marksCount === layout[at]?.marksCount", "true"],
  ["sealing-drops-later-rows", "blocks/rebuilds", "rest?.key ?? root.recentEnd", "root.recentEnd"],
  ["keeps-moved-documents", "blocks/rebuilds", "marksWithStart(firstSlot)", "marksWithStart(0)"],
  [
    "uses-stale-columns",
    "blocks/stored-columns",
    "stored?.signature !== signature",
    "stored === undefined",
  ],
  ["uses-stale-paths", "blocks/stored-columns", "shape === wrongShape", "false"],
  ["finds-the-words-of-digits", "blocks/string-subsets", '!has("digits")', "true"],
  ["loses-misfits-beside-digits", "blocks/string-subsets", 'shape !== "string"', "true"],
  ["takes-all-digits-for-numbers", "blocks/string-subsets", "values.every(fits)", "true"],
  [
    "reads-unmapped-digits-as-text",
    "matching/outside-plan",
    "numberPathsOf(parts).has(path)",
    "false",
  ],
  ["counts-marked-documents", "matching/shard-search", " && marksCount === 0", ""],
  [
    "counts-despite-exclusions",
    "matching/combined-plans",
    "1 && excluded.length === 0 ? filters[0]?.count",
    "1 ? filters[0]?.count",
  ],
  [
    "reads-one-list-of-slots",
    "matching/key-filters",
    "slots = union(slots, listed)",
    "slots = listed",
  ],
  ["asks-the-filter-for-a-range", "matching/key-filters", "to !== keyAfter(from) || ", ""],
  ["reads-gaps-as-ordinals", "blocks/value-column", "isRising ? toTypedSums(list) : list", "list"],
  [
    "skips-the-highest-value",
    "matching/required-ranges",
    "to = keyAfter(keys.max)",
    "to = keys.max",
  ],
  ["bounds-forget-a-segment", "matching/required-ranges", "if (keys.min < from) from", "from"],
  [
    "skips-for-an-optional-range",
    "matching/required-ranges",
    "({ filter, must }) =>",
    "({ filter, should: must }) =>",
  ],
  [
    "skips-terms-without-matches",
    "aggregations/buckets/top-terms",
    "||= countMin === 0",
    "||= false",
  ],
  [
    "skips-despite-global",
    "aggregations/parse",
    "needs.readsOthers = true",
    "needs.readsOthers = false",
  ],
  ["keeps-bounds-after-a-write", "../server/sqlite/value-bounds", "this.#batchesCount += 1;", ""],
  ["reads-bounds-during-a-write", "../server/sqlite/value-bounds", " || this.#isChanging", ""],
  ["fetches-from-another-copy", "matching/shard-search", "origin === originOf(shard) ?", "true ?"],
  ["fetches-the-next-document", "blocks/segment", " && numberAt(slot) === number", ""],
  [
    "omits-inner-aggregations",
    "aggregations/buckets/top-terms",
    "throw new MissingInnerError();",
    ";",
  ],
];

export const blockMutants: readonly Mutation[] = rows.map(([name, file, find, replace]) => ({
  name,
  file: join("node/search", `${file}.ts`),
  find,
  replace,
}));
