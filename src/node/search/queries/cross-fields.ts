/** Searches several fields as if they were one. Only fields with the same analyzer are joined. */
import type { Rule } from "../fields/rule.js";
import type { Scalar } from "../fields/scalars.js";
import { bestWithWords, boosted, type FieldList, type MatchOptions } from "./clause.js";
import { leniently } from "./field-lists.js";
import type { Clause } from "./leaves.js";
import { combined, type RuleClauses, wordsOf } from "./rule-clauses.js";

/** Decides if a query also searches the words of strings that fit a guessed number or date. */
export type Comparing = "exact" | "match" | "pattern";

/** The columns of the fields of one index. */
export interface Columns {
  /** Returns undefined for a name without values. */
  readonly clausesOf: (name: string) => RuleClauses | undefined;
  /** Calls `build` for each column of the field, and counts the result. */
  readonly onField: (
    name: string,
    comparing: Comparing,
    build: (clauses: RuleClauses) => Clause,
  ) => Clause;
}

export function acrossFields(
  columns: Columns,
  { boosts, isLenient, tieBreaker }: FieldList,
  text: Scalar,
  options: MatchOptions,
): Clause {
  const groups = new Map<string, Map<string, RuleClauses>>();
  for (const name of boosts.keys()) {
    const clauses = columns.clausesOf(name);
    if (clauses === undefined) continue;
    const key = options.analyzer ?? groupOf(clauses.rule);
    groups.set(key, (groups.get(key) ?? new Map<string, RuleClauses>()).set(name, clauses));
  }
  const clauseOf = (group: ReadonlyMap<string, RuleClauses>): Clause => {
    const inAnyField = (build: (clauses: RuleClauses) => Clause): Clause => {
      const clauses = [...group.keys()].map((name) => {
        const clause = leniently(isLenient, () => columns.onField(name, "match", build));
        return boosted(clause, boosts.get(name) ?? 1);
      });
      return bestWithWords(clauses, tieBreaker);
    };
    const members = [...group.values()];
    const peers = members.map(({ rule }) => rule);
    const analyzer = members[0]?.analyzerFor(options);
    if (analyzer === undefined) return inAnyField((clauses) => clauses.match(text, options, peers));
    const words = wordsOf(String(text), analyzer).map((word) =>
      inAnyField((clauses) => clauses.word(word, peers)),
    );
    return combined(words, options);
  };
  return bestWithWords([...groups.values()].map(clauseOf), tieBreaker);
}

/** As in OpenSearch, equal analyzers with different names are different groups. */
function groupOf({ analyzers, json }: Rule): string {
  const name = json["search_analyzer"] ?? json["analyzer"] ?? json["normalizer"] ?? "default";
  return JSON.stringify([name, analyzers?.search.signature]);
}
