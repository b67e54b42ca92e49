/**
 * The queries on single fields. On a guessed field, they also find the values that do not fit the
 * guess, and a value of the query that does not fit is no error.
 */
import { keysWithStart } from "../fields/keys.js";
import { isWithin } from "../fields/mapping.js";
import { guessMarkOf, isDate, type Rule } from "../fields/rule.js";
import type { Scalar } from "../fields/scalars.js";
import { clausesMax, queryValuesMax } from "../limits.js";
import { invalidValue } from "../request-error.js";
import { bestOf, boolOf, none } from "./clause.js";
import type { Bounds, FieldQueries, Format2Queries, MatchOptions, RangeOptions } from "./clause.js";
import { format2QueriesOf } from "./format-2-queries.js";
import { mayFit, MisfitError } from "./key-ranges.js";
import { childrenOf, type Clause, type Leaf } from "./leaves.js";
import { queryExpansionsMax } from "./limits.js";
import { RuleClauses } from "./rule-clauses.js";
import { dateMathError, isDateMath, tooManyClauses } from "./syntax.js";
import { type QueryContext, realNameOf, type Target, targetOf } from "./targets.js";

export class ColumnQueries implements FieldQueries<Leaf> {
  readonly format2: Format2Queries<Leaf>;
  readonly #context: QueryContext;
  #valuesCount = 0;
  #wordsCount = 0;
  #expansionsCount = 0;

  constructor(context: QueryContext) {
    this.#context = context;
    this.format2 = format2QueriesOf(context, {
      clausesOf: (name) => {
        const target = this.#targetOf(name);
        return target && this.#clausesOf(target);
      },
      onField: (name, build) => this.#counted(this.#onField(name, build)),
    });
  }

  match(name: string, text: Scalar, options: MatchOptions): Clause {
    return this.#counted(this.#onField(name, (clauses) => clauses.match(text, options)));
  }

  terms(name: string, values: readonly Scalar[]): Clause {
    this.#countValues(values.length);
    return this.#onField(name, (clauses) => {
      if (!clauses.rule.isGuessed || values.length === 1) return clauses.terms(values);
      return clauses.terms(
        values.filter(
          (value) =>
            mayFit(clauses.rule, value) && ifFitting(() => clauses.terms([value])) !== undefined,
        ),
      );
    });
  }

  scoresTerms(name: string): boolean {
    return this.#targetOf(name)?.rule.kind === "boolean";
  }

  prefix(name: string, start: string): Clause {
    return this.#onField(name, (clauses) => clauses.prefix(start));
  }

  range(name: string, bounds: Bounds, options: RangeOptions): Clause {
    const target = this.#targetOf(name);
    if (target === undefined) return none;
    const { rule, fallbacks } = target;
    const hasMath = bounds.some(([, bound]) => isDateMath(bound));
    if (hasMath && !isDate(rule)) {
      if (![rule, ...fallbacks].some(this.#context.hasValues)) return none;
      throw dateMathError(name, dateAdviceOf(this.#context));
    }
    const own = (): Clause => this.#clausesOf(target).range(bounds, options);
    if (!rule.isGuessed || hasMath) return own();
    const byJsonType = (one: Rule): Clause | undefined => this.#rangeByJsonType(one, bounds);
    if (hasOwnOrder(rule)) {
      // A misspelt time must not be compared as text, unless programs can rely on that.
      const mayBeText = this.#context.mapping.isConverted || guessMarkOf(rule.json) === "mixed";
      const clause = mayBeText ? ifFitting(own) : own();
      return clause ?? bestOf(fallbacks.flatMap((one) => byJsonType(one) ?? []));
    }
    const clause = rule.kind === "text" ? byJsonType(rule) : ifFitting(own);
    const others = bestOf(fallbacks.flatMap((one) => byJsonType(one) ?? []));
    if (clause === undefined) return others;
    // Format 1 compared a string such as "10" as text, and a conversion must not lose hits.
    const comparesBoth =
      ["text", "keyword"].includes(rule.kind) || this.#context.mapping.isConverted;
    return bestOf([clause, comparesBoth ? others : withoutValueOf(rule, others)]);
  }

  exists(given: string): Clause {
    const { mapping } = this.#context;
    if (given === "_index") return { is: "all" };
    const name = realNameOf(given, mapping);
    if (name === undefined) return none;
    const field = mapping.fieldAt(name);
    if (field.is === "value" && field.rule.name === name && field.rule.kind === "other") {
      return { is: "present", column: field.rule };
    }
    const target = this.#targetOf(name);
    const implied = mapping.implied.filter((rule) => isWithin(rule.name, name));
    if (implied.some(({ type }) => type === "constant_keyword")) return { is: "all" };
    if (target?.keyStart !== undefined) {
      const inner = `${target.keyStart.slice(0, -1)}.`;
      const ranges = [keysWithStart(target.keyStart), keysWithStart(inner)];
      return { is: "keys", column: target.rule, ranges };
    }
    if (target?.rule.isGuessed === false) return { is: "present", column: target.rule };
    const names = [name, ...implied.flatMap((alias) => realNameOf(alias.name, mapping) ?? [])];
    return bestOf(names.map((one): Clause => ({ is: "exists", name: one })));
  }

  #targetOf(name: string): Target | undefined {
    const { mapping, indexName: value } = this.#context;
    if (name !== "_index" || value === undefined) return targetOf(name, this.#context);
    return { rule: mapping.guessedRule(name, { type: "constant_keyword", value }), fallbacks: [] };
  }

  #counted(clause: Clause): Clause {
    for (const child of childrenOf(clause)) this.#counted(child);
    if (clause.is === "phrasePrefix") this.#counted(clause.phrase);
    if (clause.is !== "words") this.#countValues(Number("column" in clause));
    for (const { keys } of clause.is === "words" ? clause.words : []) {
      // N-grams can share their position.
      this.#countValues(keys.length - 1);
      if (++this.#wordsCount > clausesMax) throw tooManyClauses();
    }
    if ("expansionsMax" in clause) this.#expansionsCount += clause.expansionsMax;
    if (this.#expansionsCount <= queryExpansionsMax) return clause;
    throw invalidValue(
      `the query can expand to more than ${queryExpansionsMax} words; ` +
        "search fewer fields, or use a lower [max_expansions]",
    );
  }

  #countValues(count: number): void {
    this.#valuesCount += count;
    if (this.#valuesCount > queryValuesMax) {
      throw invalidValue(`the query has more than ${queryValuesMax} values`);
    }
  }

  #clausesOf({ rule, keyStart }: Target): RuleClauses {
    return new RuleClauses(rule, this.#context, keyStart);
  }

  #onField(name: string, build: (clauses: RuleClauses) => Clause): Clause {
    const target = this.#targetOf(name);
    if (target === undefined) return none;
    const { rule, fallbacks } = target;
    if (!rule.isGuessed) return build(this.#clausesOf(target));
    const own = ifFitting(() => build(this.#clausesOf(target)));
    const others = bestOf(
      fallbacks.flatMap((one) => ifFitting(() => build(new RuleClauses(one, this.#context))) ?? []),
    );
    if (own === undefined || others === none) return own ?? others;
    const clause = hasOwnOrder(rule) ? withoutValueOf(rule, others) : others;
    // A document that fits the guess has the same score as in a declared field.
    return bestOf<Leaf>([own, { is: "boosted", clause, boost: 0 }]);
  }

  /** Text is compared as a whole, and only with strings. */
  #rangeByJsonType(rule: Rule, bounds: Bounds): Clause | undefined {
    if (rule.kind === "text" && bounds.some(([, bound]) => typeof bound !== "string"))
      return undefined;
    const whole = rule.multiFields.find(({ name }) => name === `${rule.name}.keyword`) ?? rule;
    return ifFitting(() => new RuleClauses(whole, this.#context).range(bounds, {}));
  }
}

function dateAdviceOf({ mapping }: QueryContext): string {
  const step =
    mapping.rules.format === 1
      ? "run `quidditch-admin upgrade finish` and wait for the conversion"
      : "map the field as [date]";
  return `${step}, or use a fixed bound`;
}

/** True for the kinds whose values are strings, but must not be compared as text. */
function hasOwnOrder(rule: Rule): boolean {
  return isDate(rule) || rule.kind === "ip";
}

function withoutValueOf(column: Rule, clause: Clause): Clause {
  return clause === none
    ? none
    : boolOf<Leaf>({ must: [clause], mustNot: [{ is: "present", column }] });
}

function ifFitting(build: () => Clause): Clause | undefined {
  try {
    return build();
  } catch (error) {
    if (error instanceof MisfitError) return undefined;
    throw error;
  }
}
