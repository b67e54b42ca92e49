/** The ways to search a text in several fields: the option `type`. */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import type { Scalar } from "../fields/scalars.js";
import type { FieldList, MatchOptions, Query } from "./clause.js";
import { matchOn, onFields } from "./field-lists.js";
import { tieBreakerOf } from "./options.js";
import { type Context, format2Of } from "./query-type.js";
import { choiceOf } from "./syntax.js";
import type { TextForm } from "./text-options.js";

export interface MatchType extends TextForm {
  readonly name: string;
  readonly tieBreaker: number;
  readonly isInFormat1?: boolean;
  /** True if each word can be in another field. */
  readonly joinsFields?: boolean;
}

const otherTypes: readonly MatchType[] = [
  { name: "most_fields", tieBreaker: 1, isInFormat1: true },
  { name: "cross_fields", tieBreaker: 0, joinsFields: true },
  { name: "phrase", tieBreaker: 0, isPhrase: true, isInFormat1: true },
  { name: "phrase_prefix", tieBreaker: 0, isPhrase: true, endsWithPrefix: true },
  { name: "bool_prefix", tieBreaker: 1, endsWithPrefix: true },
];
const defaultType: MatchType = { name: "best_fields", tieBreaker: 0, isInFormat1: true };

/** Reads `type` and `tie_breaker`. */
export function matchTypeOf<Leaf>(options: JsonObject, context: Context<Leaf>): MatchType {
  const name = choiceOf("type", options["type"], [
    defaultType.name,
    ...otherTypes.map((one) => one.name),
  ]);
  const type = otherTypes.find((one) => one.name === name) ?? defaultType;
  const tieBreaker = tieBreakerOf(options) ?? type.tieBreaker;
  if (type.isInFormat1 !== true) format2Of(context, name);
  if (tieBreaker !== type.tieBreaker) format2Of(context, "tie_breaker");
  return { ...type, tieBreaker };
}

export function matchOnFields<Leaf>(
  context: Context<Leaf>,
  fields: FieldList,
  text: Scalar,
  options: MatchOptions & Pick<MatchType, "joinsFields">,
): Query<Leaf> {
  if (options.joinsFields !== true || fields.boosts.size < 2) {
    return onFields(context, fields, String(text), (name) => matchOn(context, name, text, options));
  }
  context.budget.countFields(context.owner, fields.boosts.size, String(text));
  return format2Of(context).acrossFields(fields, text, options);
}
