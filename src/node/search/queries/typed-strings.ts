/**
 * A string that fits a guessed number, date or address matches only as that type: "-1" is the number
 * -1, and not the word 1. Segments store such a string as text, too, so queries use subsets.
 */
import { isUnmapped, type Mapping } from "../fields/mapping.js";
import { isDate, type Rule } from "../fields/rule.js";
import type { Target } from "./targets.js";

/** True if the field has strings, and those that fit must not match as text. */
export function hasTypedStrings({ rule, fallbacks }: Target, { rules }: Mapping): boolean {
  // Until its index has format 2, a copy must respond like those that are not converted.
  if (rules.format === 1 || !fallbacks.some(({ kind }) => kind === "text")) return false;
  return rule.kind === "number" || hasOwnOrder(rule);
}

/** True for the kinds whose values are strings, but must not be compared as text. */
export function hasOwnOrder(rule: Rule): boolean {
  return isDate(rule) || rule.kind === "ip";
}

/** Restricts a rule for the words or keywords of a field to the strings that do not fit it. */
export function onlyMisfits(rule: Rule, field: Rule): Rule {
  if (rule.kind !== "text" && rule.kind !== "keyword") return rule;
  const multiFields = rule.multiFields.map((inner) => onlyMisfits(inner, field));
  return { ...rule, multiFields, subset: { field, is: "misfits" } };
}

/** Returns the rules whose columns together have the values that fit the field. */
export function ownRulesOf(target: Target, mapping: Mapping): Rule[] {
  const { rule } = target;
  const lacksDigits =
    rule.kind === "number" &&
    hasTypedStrings(target, mapping) &&
    isUnmapped(mapping.fieldAt(rule.name));
  return lacksDigits ? [rule, { ...rule, subset: { field: rule, is: "digits" } }] : [rule];
}
