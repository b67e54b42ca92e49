/**
 * The queries on single fields. On a guessed field, they also find the values that do not fit the
 * guess, and a value of the query that does not fit is no error.
 */
import { keysWithStart } from "../fields/keys.js";
import { isWithin, withMultiFields } from "../fields/mapping.js";
import { guessMarkOf, isDate, type Rule } from "../fields/rule.js";
import type { Scalar } from "../fields/scalars.js";
import { clausesMax, queryValuesMax } from "../limits.js";
import { invalidValue } from "../request-error.js";
import { bestOf, boolOf, none, noWords } from "./clause.js";
import type { Bounds, FieldQueries, Format2Queries, MatchOptions, RangeOptions } from "./clause.js";
import type { Comparing } from "./cross-fields.js";
import { FieldNames, type NamedTarget, plainNameOf } from "./field-names.js";
import { format2QueriesOf } from "./format-2-queries.js";
import { mayFit, MisfitError } from "./key-ranges.js";
import { childrenOf, type Clause, type Leaf } from "./leaves.js";
import { addedWordsMax, queryExpansionsMax } from "./limits.js";
import { RuleClauses } from "./rule-clauses.js";
import { dateMathError, isDateMath, tooManyClauses } from "./syntax.js";
import { type QueryContext, realNameOf, type Target } from "./targets.js";
import { hasOwnOrder, hasTypedStrings, onlyMisfits, ownRulesOf } from "./typed-strings.js";

type Build = (clauses: RuleClauses) => Clause;

export class ColumnQueries implements FieldQueries<Leaf> {
  readonly format2: Format2Queries<Leaf>;
  readonly #context: QueryContext;
  readonly #names: FieldNames;
  #valuesCount = 0;
  #addedWordsCount = 0;
  #wordsCount = 0;
  #expansionsCount = 0;

  constructor(context: QueryContext) {
    this.#context = context;
    this.#names = new FieldNames(context);
    this.format2 = format2QueriesOf(context, this.#names, {
      clausesOf: (name) => {
        const target = this.#targetOf(name);
        return target && this.#clausesOf(target);
      },
      onField: (name, comparing, build) =>
        this.#counted(name, this.#onField(name, comparing, build)),
    });
  }

  match(name: string, text: Scalar, options: MatchOptions): Clause {
    const clause = this.#onField(name, "match", (clauses) => clauses.match(text, options));
    return this.#counted(name, clause);
  }

  terms(name: string, values: readonly Scalar[]): Clause {
    this.#countValues(values.length);
    return this.#onField(name, "exact", (clauses) => {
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
    return this.#onField(name, "pattern", (clauses) => clauses.prefix(start));
  }

  range(name: string, bounds: Bounds, options: RangeOptions): Clause {
    const target = this.#targetOf(name);
    if (target === undefined) return none;
    const { rule, fallbacks, acceptsPath } = target;
    const hasMath = bounds.some(([, bound]) => isDateMath(bound));
    if (hasMath && !isDate(rule)) {
      if (acceptsPath !== undefined || ![rule, ...fallbacks].some(this.#context.hasValues))
        return none;
      throw dateMathError(plainNameOf(name), dateAdviceOf(this.#context));
    }
    const own = (): Clause => this.#onOwn(target, (clauses) => clauses.range(bounds, options));
    const isTyped = !rule.isGuessed || hasMath;
    return forPaths(target, isTyped ? own() : this.#guessedRange(target, bounds, own));
  }

  #guessedRange(target: NamedTarget, bounds: Bounds, own: () => Clause): Clause {
    const { rule } = target;
    const { mapping } = this.#context;
    // Format 1 compared a string such as "10" as text, and a conversion must not lose hits.
    const { isConverted } = mapping;
    const fallbacks = this.#fallbacksOf(target, !isConverted);
    const others = (): Clause =>
      bestOf(fallbacks.flatMap((one) => this.#rangeByJsonType(one, bounds) ?? []));
    if (hasOwnOrder(rule)) {
      // A misspelt time must not be compared as text, unless programs can rely on that.
      const mayBeText =
        isConverted || guessMarkOf(rule.json) === "mixed" || target.acceptsPath !== undefined;
      return (mayBeText ? ifFitting(own) : own()) ?? others();
    }
    const clause = rule.kind === "text" ? this.#rangeByJsonType(rule, bounds) : ifFitting(own);
    if (clause === undefined) return others();
    const comparesBoth = rule.kind !== "boolean" || isConverted;
    return bestOf([clause, comparesBoth ? others() : withoutValueOf(rule, others())]);
  }

  exists(given: string): Clause {
    const { mapping } = this.#context;
    if (given === "_index") return { is: "all" };
    const standIn = this.#names.isFromPattern(given) ? this.#targetOf(given) : undefined;
    if (standIn?.acceptsPath !== undefined) return forPaths(standIn, presenceOf([standIn.rule]));
    const name = realNameOf(plainNameOf(given), mapping);
    return name === undefined ? none : this.#exists(name);
  }

  #exists(name: string): Clause {
    const { mapping } = this.#context;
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
    return bestOf(names.map((one) => this.#existsWithin(one)));
  }

  #existsWithin(name: string): Clause {
    const { standIns = [], hasPath } = this.#context.unmapped?.() ?? {};
    const acceptsPath = (path: string): boolean => isWithin(path, name) && path !== name;
    if (hasPath?.(acceptsPath) !== true) return { is: "exists", name };
    const clause = presenceOf(standIns);
    return bestOf<Leaf>([
      { is: "exists", name, skipsOutside: true },
      { is: "outside", clause, acceptsPath: (path) => isWithin(path, name) },
    ]);
  }

  #targetOf(name: string): NamedTarget | undefined {
    const { mapping, indexName: value } = this.#context;
    if (name !== "_index" || value === undefined) return this.#names.targetOf(name);
    return { rule: mapping.guessedRule(name, { type: "constant_keyword", value }), fallbacks: [] };
  }

  /** A client does not choose how many fields a pattern finds, so their words have a higher limit. */
  #counted(name: string, clause: Clause): Clause {
    for (const child of childrenOf(clause)) this.#counted(name, child);
    if (clause.is === "phrasePrefix") this.#counted(name, clause.phrase);
    if (clause.is !== "words") this.#countValues(Number("column" in clause));
    for (const { keys } of clause.is === "words" ? clause.words : []) {
      // N-grams can share their position.
      const isFromPattern = this.#names.isFromPattern(name);
      this.#addedWordsCount += keys.length - Number(!isFromPattern);
      if (this.#addedWordsCount > addedWordsMax)
        throw invalidValue(`the query has more than ${addedWordsMax} values`);
      if (!isFromPattern && ++this.#wordsCount > clausesMax) throw tooManyClauses();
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

  #onField(name: string, comparing: Comparing, build: Build): Clause {
    const target = this.#targetOf(name);
    if (target === undefined) return none;
    const { rule, isFound = false } = target;
    if (!rule.isGuessed) return build(this.#clausesOf(target));
    const own = ifFitting(() => this.#onOwn(target, build));
    // A query that names a date, but has no date as its text, can only mean the words of the date.
    const isTyped = comparing === "match" && (own !== undefined || rule.kind === "number");
    const others = bestOf(
      this.#fallbacksOf(target, isFound || isTyped || comparing === "exact").flatMap(
        (one) => ifFitting(() => build(new RuleClauses(one, this.#context))) ?? [],
      ),
    );
    if (own === undefined || others === none) return forPaths(target, own ?? others);
    // A document that fits the guess has the same score as in a declared field.
    return bestOf<Leaf>([own, { is: "boosted", clause: others, boost: 0 }]);
  }

  #onOwn(target: Target, build: Build): Clause {
    const [first = none, ...others] = ownRulesOf(target, this.#context.mapping).map((rule) =>
      build(this.#clausesOf({ ...target, rule })),
    );
    return others.length === 0 ? first : bestOf([first, ...others]);
  }

  #fallbacksOf(target: Target, omitsTyped: boolean): readonly Rule[] {
    const { rule, fallbacks } = target;
    if (!omitsTyped || !hasTypedStrings(target, this.#context.mapping)) return fallbacks;
    return fallbacks.map((one) => onlyMisfits(one, rule));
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

/** Returns the clause unchanged, unless it is on a stand-in. */
function forPaths({ acceptsPath }: NamedTarget, clause: Clause): Clause {
  if (acceptsPath === undefined || clause === none || clause === noWords) return clause;
  return { is: "outside", clause, acceptsPath };
}

function presenceOf(rules: readonly Rule[]): Clause {
  return bestOf(
    rules.flatMap(withMultiFields).map((column): Clause => ({ is: "present", column })),
  );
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
