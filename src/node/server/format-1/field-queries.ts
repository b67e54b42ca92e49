/** The queries on single fields, by the rules of release 0.6. */
import { bestOf, type FieldQueries } from "../../search/queries/clause.js";
import { dateMathError, isDateMath, syntaxError } from "../../search/queries/syntax.js";
import { preview } from "../../search/request-error.js";
import type { Clause, Leaf } from "./clause.js";
import { isSupportedDateFormat } from "./dates.js";
import { matchClause, prefixClause, rangeClause, termsClause } from "./field-clauses.js";
import { type Target, targetsOf, upgradeAdvice } from "./field-clauses.js";
import type { Mapping } from "./mapping.js";
import type { FieldNumberOf } from "./sql.js";

export function fieldQueriesOf(mapping: Mapping, numberOf: FieldNumberOf): FieldQueries<Leaf> {
  const onField = (name: string, build: (target: Target) => Clause): Clause =>
    bestOf(targetsOf(name, mapping).map(build));
  return {
    match: (name, text, options) =>
      onField(name, (target) => withFewRepetitions(matchClause(target, text, options))),
    terms: (name, values) => onField(name, (target) => termsClause(target, values)),
    prefix: (name, start) => onField(name, (target) => prefixClause(target, start)),
    range(name, bounds, { format, zone }) {
      if (zone !== undefined)
        throw syntaxError(`[range] does not support [time_zone]: ${upgradeAdvice}`);
      if (format !== undefined && !isSupportedDateFormat(format)) {
        throw syntaxError(
          `[range] does not support the date format [${preview(format)}]: ${upgradeAdvice}`,
        );
      }
      const hasMath = bounds.some(([, bound]) => isDateMath(bound));
      return onField(name, (target) => {
        if (hasMath && target.field.kind !== "date" && numberOf(target.field) !== undefined) {
          throw dateMathError(name, upgradeAdvice);
        }
        const rule = format === undefined ? target.rule : { ...target.rule, format };
        return rangeClause({ ...target, rule }, bounds);
      });
    },
    exists(name) {
      const [target] = targetsOf(name, mapping);
      if (target?.isMapped === true) return { is: "range", field: target.field, bounds: [] };
      return { is: "exists", name };
    },
  };
}

const repetitionsMax = 4;

/** FTS5 needs quadratic time to score a repeated word, and cannot be interrupted. The hits stay. */
function withFewRepetitions(clause: Clause): Clause {
  if (clause.is !== "words" || clause.mode === "phrase") return clause;
  const counts = new Map<string, number>();
  const words = clause.words.filter((word) => {
    const count = (counts.get(word.toLowerCase()) ?? 0) + 1;
    counts.set(word.toLowerCase(), count);
    return count <= repetitionsMax;
  });
  return { ...clause, words };
}
