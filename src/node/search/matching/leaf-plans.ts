/** The plans for the clauses on one field. With the boost 0, a plan reads no statistics. */
import { onlyKey } from "../fields/keys.js";
import type { FuzzyLeaf, KeywordLeaf, Leaf, PhrasePrefixLeaf } from "../queries/leaves.js";
import type { WordsLeaf } from "../queries/leaves.js";
import { scoreOf, type Statistics, statisticsOf } from "./bm25.js";
import { boolPlan } from "./combined-plans.js";
import { completionsOf, similarKeysOf } from "./expansions.js";
import { patternFilter, presenceFilter, valuesFilter, wordsFilter } from "./key-filters.js";
import { constantPlan, type Filter, type Part, type Plan } from "./plan.js";
import { wordsMatcher } from "./words-matcher.js";

type FieldLeaf = Exclude<Leaf, { is: "named" | "outside" }>;

export function leafPlanOf(leaf: FieldLeaf, parts: readonly Part[], boost: number): Plan {
  if (leaf.is === "fuzzy") return fuzzyPlan(leaf, parts, boost);
  if (leaf.is === "phrasePrefix") return phrasePrefixPlan(leaf, parts, boost);
  if (leaf.is !== "words" && leaf.is !== "keyword") {
    return constantPlan(boost, (part) => filterOf(leaf, part));
  }
  const groups = leaf.is === "words" ? leaf.words.map(({ keys }) => keys) : [[leaf.key]];
  // In a phrase, OpenSearch adds up the weights of all keys.
  const weighted = groups.length === 1 ? groups : groups.flat().map((key) => [key]);
  const statistics = statisticsOf(boost === 0 ? [] : parts, leaf.column, weighted, leaf.peers);
  const plan = scoredPlan(leaf, statistics, boost);
  // The weight is 0 only if no document has any of the keys.
  const isAbsent = boost > 0 && statistics.weight === 0;
  return isAbsent ? { score: plan.score, matcherFor: () => undefined } : plan;
}

function scoredPlan(leaf: WordsLeaf | KeywordLeaf, statistics: Statistics, boost: number): Plan {
  if (leaf.is === "keyword") {
    return constantPlan(boost * scoreOf(statistics, 1, 1), (part) => filterOf(leaf, part));
  }
  const boosted = { ...statistics, weight: boost * statistics.weight };
  return {
    score: boost === 0 ? 0 : undefined,
    matcherFor: (part) => wordsMatcher(part, leaf, boosted),
  };
}

/** All keys have the weight of the most frequent one, so that a rare misspelling does not win. */
function fuzzyPlan(leaf: FuzzyLeaf, parts: readonly Part[], boost: number): Plan {
  const { column, usesLengths } = leaf;
  const similar = similarKeysOf(leaf, parts);
  const statistics = statisticsOf(boost === 0 ? [] : parts, column, [similar.map(([key]) => key)]);
  const plans = similar.map(([key, similarity]) => {
    const words = [{ keys: [key], position: 0 }];
    const exact: WordsLeaf | KeywordLeaf =
      column.kind === "text"
        ? { is: "words", column, words, usesLengths, hasRepeats: false }
        : { is: "keyword", column, key };
    return scoredPlan(exact, statistics, boost * Math.max(0, similarity));
  });
  return anyOf(plans);
}

function phrasePrefixPlan(leaf: PhrasePrefixLeaf, parts: readonly Part[], boost: number): Plan {
  const { phrase } = leaf;
  const complete = phrase.words.slice(0, -1);
  const position = phrase.words.at(-1)?.position ?? 0;
  const endingWith = (keys: readonly string[]): Plan =>
    leafPlanOf({ ...phrase, words: [...complete, { keys, position }] }, parts, boost);
  const keys = completionsOf(leaf, parts);
  return complete.length > 0 ? endingWith(keys) : anyOf(keys.map((key) => endingWith([key])));
}

function anyOf(optional: readonly Plan[]): Plan {
  return boolPlan({ required: [], optional, excluded: [], optionalCountMin: 1 });
}

function filterOf(
  leaf: Exclude<FieldLeaf, WordsLeaf | FuzzyLeaf | PhrasePrefixLeaf>,
  part: Part,
): Filter | undefined {
  if (leaf.is === "exists")
    return presenceFilter(part, part.fields.columnsWithin(leaf.name, leaf.skipsOutside));
  const column = part.fields.column(leaf.column);
  if (column === undefined) return undefined;
  if (leaf.is === "present") return presenceFilter(part, [column]);
  if (leaf.is === "pattern") return patternFilter(part, column, leaf);
  const ranges = leaf.is === "keyword" ? [onlyKey(leaf.key)] : leaf.ranges;
  return (leaf.column.kind === "text" ? wordsFilter : valuesFilter)(part, column, ranges);
}
