/** Builds the clauses for the terms of a query string. Each method throws a RequestError. */
import type { JsonObject } from "../../../../common/base/canonical-json.js";
import { preview } from "../../request-error.js";
import { type Bounds, type Comparison, type FieldList, type Format2Queries } from "../clause.js";
import { type Fuzziness, isBool, isBoosted, type Query } from "../clause.js";
import { boostsOf, existsOn, fieldEntriesOf, hasAllFields } from "../field-lists.js";
import { matchOn, namesOf, onFields } from "../field-lists.js";
import { matchOnFields, type MatchType, matchTypeOf } from "../match-types.js";
import { editLengthsOf, expansionsMaxOf, flagOption, fuzzinessOf } from "../options.js";
import { integerOption, modeOf, textOption } from "../options.js";
import { type Context, format2Of } from "../query-type.js";
import { fieldError, shouldCountOf } from "../syntax.js";

/** A name or a pattern. Undefined stands for the default fields. */
export type Field = string | undefined;

/** The options that both kinds of query strings have. */
export const stringKeys: readonly string[] = [
  "query",
  "fields",
  "default_operator",
  "minimum_should_match",
  "lenient",
  "analyzer",
  "analyze_wildcard",
  "quote_field_suffix",
  "fuzzy_prefix_length",
  "fuzzy_max_expansions",
  "fuzzy_transpositions",
];

export class StringTerms<Leaf> {
  readonly defaultField: Field;
  readonly defaultRole: "must" | "should";
  readonly #context: Context<Leaf>;
  readonly #queries: Format2Queries<Leaf>;
  readonly #options: JsonObject;
  readonly #entries: readonly string[];
  readonly #type: MatchType;
  readonly #fuzziness: Fuzziness;
  readonly #isLenient: boolean;
  readonly #words: { readonly mode: "any" | "all"; readonly analyzer: string | undefined };
  /** Most query strings name their fields, and never need the default ones. */
  #defaultBoosts: FieldList["boosts"] | undefined;

  constructor(options: JsonObject, context: Context<Leaf>) {
    const field = textOption(options, "default_field");
    this.#context = context;
    this.#queries = format2Of(context);
    this.#options = options;
    this.#entries = field === undefined ? fieldEntriesOf(options, context) : [field];
    this.#type = matchTypeOf(options, context);
    this.#fuzziness = fuzzinessOf(options, "fuzzy_");
    this.#words = {
      mode: modeOf(options, "default_operator"),
      analyzer: textOption(options, "analyzer"),
    };
    this.defaultField = hasAllFields(this.#entries) ? "*" : field;
    this.defaultRole = this.#words.mode === "all" ? "must" : "should";
    this.#isLenient =
      flagOption(options, "lenient") ??
      (this.defaultField === "*" || (!this.#isSimple && this.#queries.areStringsLenient));
  }

  text(field: Field, text: string): Query<Leaf> {
    if (this.#isZonedDate(field))
      return this.range(field, [
        [">=", text],
        ["<=", text],
      ]);
    const { isPhrase, endsWithPrefix, joinsFields = false } = this.#type;
    return matchOnFields(this.#context, this.#fieldsOf(field), text, {
      ...this.#words,
      ...(isPhrase === true && { mode: "phrase", slop: this.#defaultSlop() }),
      ...(endsWithPrefix === true && { completionsMax: expansionsMaxOf({}) }),
      joinsFields,
    });
  }

  phrase(field: Field, text: string, slop: number = this.#defaultSlop()): Query<Leaf> {
    const context = this.#context;
    const analyzer = textOption(this.#options, "quote_analyzer") ?? this.#words.analyzer;
    const suffix = textOption(this.#options, "quote_field_suffix");
    const fields = { ...this.#fieldsOf(field), ...(this.#isSimple && { tieBreaker: 0 }) };
    return onFields(context, fields, text, (name) => {
      const [quoted = name] = suffix === undefined ? [] : namesOf(name + suffix, context);
      return matchOn(context, quoted, text, { mode: "phrase", slop, analyzer });
    });
  }

  prefix(field: Field, text: string): Query<Leaf> {
    const isAnalyzed = flagOption(this.#options, "analyze_wildcard") === true;
    return this.#onFields(field, text, (name) =>
      isAnalyzed && this.#queries.kindOf(name) === "text"
        ? matchOn(this.#context, name, text, {
            ...this.#words,
            completionsMax: Infinity,
            hasStar: true,
          })
        : this.#queries.pattern(name, { type: "prefix", text }, this.#words),
    );
  }

  pattern(field: Field, type: "wildcard" | "regexp", text: string): Query<Leaf> {
    const isLeading = type === "wildcard" && /^[*?]/.test(text);
    if (isLeading && flagOption(this.#options, "allow_leading_wildcard") === false) {
      throw fieldError(
        `[${preview(text)}] begins with a wildcard, but [allow_leading_wildcard] is false`,
      );
    }
    if (type === "regexp") this.#queries.requireRegexpLength(text);
    return this.#onFields(field, text, (name) =>
      this.#queries.pattern(name, { type, text }, this.#words),
    );
  }

  /** @param edits The text after the tilde, which can be empty. */
  fuzzy(field: Field, text: string, edits: string): Query<Leaf> {
    const fuzziness = {
      ...this.#fuzziness,
      ...(edits !== "" && { editLengths: editLengthsOf(edits) }),
    };
    return this.#onFields(field, text, (name) =>
      this.#queries.fuzzy(name, text, fuzziness, this.#words),
    );
  }

  range(field: Field, given: readonly [Comparison, string][]): Query<Leaf> {
    const zone = textOption(this.#options, "time_zone");
    return this.#onFields(field, given.join(), (name) => {
      if (given.length === 0) return existsOn(this.#context, name);
      const bounds: Bounds = given.map(([comparison, text]) => [
        comparison,
        this.#queries.normalizedBound(name, text, this.#words),
      ]);
      return this.#context.leaves.range(name, bounds, { zone });
    });
  }

  anyValue(field: Field = this.defaultField): Query<Leaf> {
    if (field === undefined) return this.range(field, []);
    this.#context.budget.countClauses(1);
    return field === "*" ? { is: "all" } : existsOn(this.#context, field);
  }

  /** Applies `minimum_should_match` to the clause of the whole string. */
  withMinimum(clause: Query<Leaf>): Query<Leaf> {
    if (isBoosted(clause) && !this.#isSimple) {
      return { ...clause, clause: this.withMinimum(clause.clause) };
    }
    const given = this.#options["minimum_should_match"] ?? undefined;
    if (given === undefined || !isBool(clause)) return clause;
    const count = shouldCountOf(given, clause.should.length);
    return { ...clause, shouldCountMin: Math.max(clause.shouldCountMin, count) };
  }

  get #isSimple(): boolean {
    return this.#context.owner === "simple_query_string";
  }

  #defaultSlop(): number {
    return integerOption(this.#options, "phrase_slop") ?? 0;
  }

  #isZonedDate(field: Field = this.defaultField): boolean {
    if (field === undefined || !("time_zone" in this.#options)) return false;
    const kind = this.#queries.kindOf(field);
    return kind === "date" || kind === "nanos";
  }

  #onFields(field: Field, text: string, build: (name: string) => Query<Leaf>): Query<Leaf> {
    return onFields(this.#context, this.#fieldsOf(field), text, build);
  }

  /** Also counts the term. */
  #fieldsOf(field: Field): FieldList {
    this.#context.budget.countClauses(1);
    const boosts =
      field === undefined
        ? (this.#defaultBoosts ??= boostsOf(this.#entries, this.#context))
        : new Map(namesOf(field, this.#context).map((name) => [name, 1]));
    return { boosts, isLenient: this.#isLenient, tieBreaker: this.#type.tieBreaker };
  }
}
