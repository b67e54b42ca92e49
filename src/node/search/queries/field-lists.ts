/** Searches a list of fields, which can have patterns, boosts and the field `_id`. */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import type { Scalar } from "../fields/scalars.js";
import { bestOf, bestWithWords, boosted, type FieldList, type MatchOptions } from "./clause.js";
import { none, type Query } from "./clause.js";
import { plainNameOf } from "./field-names.js";
import { MisfitError } from "./key-ranges.js";
import { boostOf, type Context, format2Of } from "./query-type.js";
import { listOf, scalarOf, UnsuitedFieldError } from "./syntax.js";

/** Returns the entries of `fields`, or else the default fields of the index. */
export function fieldEntriesOf<Leaf>(
  options: JsonObject,
  context: Context<Leaf>,
): readonly string[] {
  const given = listOf(options["fields"]);
  if (given.length === 0) {
    const defaults = format2Of(context, "fields: []").defaultFields();
    context.budget.countFields(context.owner, defaults.length, "");
    return defaults;
  }
  context.budget.countClauses(given.length - 1);
  return given.map((entry) => String(scalarOf("fields", entry)));
}

export function hasAllFields(entries: readonly string[]): boolean {
  return entries.some((entry) => /^\*(\^|$)/.test(entry));
}

/** A repeated entry counts once, with its last boost. The boosts of different entries multiply. */
export function boostsOf<Leaf>(
  entries: readonly string[],
  context: Context<Leaf>,
): FieldList["boosts"] {
  const given = new Map(
    entries.map((entry) => entry.split("^", 2)).map(([name = "", boost]) => [name, boostOf(boost)]),
  );
  const fields = new Map<string, readonly [name: string, boost: number]>();
  for (const [pattern, boost] of given) {
    const names = namesOf(pattern, context);
    context.budget.countFields(context.owner, names.length, "");
    for (const name of names) {
      const plain = plainNameOf(name);
      const [known, earlier] = fields.get(plain) ?? [name, 1];
      // A field that one entry spells out counts as named.
      const kept = known === plain ? known : name;
      fields.set(plain, [kept, Math.min(earlier * boost, Number.MAX_VALUE)]);
    }
  }
  return new Map(fields.values());
}

/** Returns the fields that a name or a pattern stands for. */
export function namesOf<Leaf>(pattern: string, context: Context<Leaf>): readonly string[] {
  const isPlain = !pattern.includes("*") && context.leaves.format2 === undefined;
  if (isPlain || pattern === "_id") return [pattern];
  return format2Of(context, "*").fieldsMatching(pattern);
}

/** Builds a clause for the text on each field, and combines their scores. */
export function onFields<Leaf>(
  { budget, owner }: Context<Leaf>,
  { boosts, isLenient, tieBreaker }: FieldList,
  text: string,
  build: (name: string) => Query<Leaf>,
): Query<Leaf> {
  budget.countFields(owner, boosts.size, text);
  const clauses = [...boosts].map(([name, boost]) => {
    const clause = leniently(isLenient, () => build(name));
    return boosted(clause, boost);
  });
  return bestWithWords(clauses, tieBreaker);
}

/** A lenient query finds nothing in a field whose type does not fit it. */
export function leniently<Leaf>(isLenient: boolean, build: () => Query<Leaf>): Query<Leaf> {
  try {
    return build();
  } catch (error) {
    if (isLenient && (error instanceof MisfitError || error instanceof UnsuitedFieldError))
      return none;
    throw error;
  }
}

export function matchOn<Leaf>(
  { leaves }: Context<Leaf>,
  name: string,
  text: Scalar,
  options: MatchOptions,
): Query<Leaf> {
  const isExact = options.fuzziness === undefined && options.completionsMax === undefined;
  if (name === "_id" && isExact) return { is: "ids", ids: [String(text)] };
  return leaves.match(name, text, options);
}

export function termsOn<Leaf>(
  { leaves }: Context<Leaf>,
  name: string,
  values: readonly Scalar[],
): Query<Leaf> {
  return name === "_id" ? { is: "ids", ids: values.map(String) } : leaves.terms(name, values);
}

export function existsOn<Leaf>(context: Context<Leaf>, pattern: string): Query<Leaf> {
  const { leaves, budget, owner } = context;
  if (pattern === "_id") return { is: "all" };
  if (!pattern.includes("*")) return leaves.exists(pattern);
  const names = format2Of(context, "*").fieldsMatching(pattern, "all");
  budget.countFields(owner, names.length, "");
  return bestOf(names.map((name) => leaves.exists(name)));
}
