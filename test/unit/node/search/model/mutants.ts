/** Bugs that the comparison with a plain scan must find. */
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
];

export const blockMutants: readonly Mutation[] = rows.map(([name, file, find, replace]) => ({
  name,
  file: `node/search/${file}.ts`,
  find,
  replace,
}));
