/** Tests if two index patterns can match the same name, to find templates that overlap. */
import { globOf } from "../../../common/base/glob.js";
import { filterSteps, type Steps } from "../../../common/base/steps.js";
import type { ClusterState } from "../../../common/model/model.js";
import { outlineOf, type Template } from "../../../common/model/template.js";

export function* overlappingTemplates(
  kind: "index" | "legacy",
  patterns: readonly string[],
  { templates }: ClusterState,
): Steps<readonly Template[]> {
  const found: Template[] = [];
  for (const template of templates.sortedValues()) {
    if (template.kind !== kind) continue;
    if (yield* doAnyOverlap(outlineOf(template).indexPatterns, patterns)) found.push(template);
  }
  return found;
}

export function* doAnyOverlap(
  patterns: readonly string[],
  others: readonly string[],
): Steps<boolean> {
  for (const one of patterns) {
    const overlapping = yield* filterSteps(others, (other) => doOverlap(one, other));
    if (overlapping.length > 0) return true;
    yield;
  }
  return false;
}

export function doOverlap(one: string, other: string): boolean {
  // Most pairs of patterns already differ in their first character.
  if (one[0] !== other[0] && !one.startsWith("*") && !other.startsWith("*")) return false;
  if (!one.includes("*")) return globOf(other)(one);
  if (!other.includes("*")) return globOf(one)(other);
  // A name can contain the middle parts of both patterns in a row, so only their ends decide.
  return canPrefixesMatch(one, other) && canSuffixesMatch(one, other);
}

function canPrefixesMatch(one: string, other: string): boolean {
  const [a, b] = [one.slice(0, one.indexOf("*")), other.slice(0, other.indexOf("*"))];
  return a.startsWith(b) || b.startsWith(a);
}

function canSuffixesMatch(one: string, other: string): boolean {
  const [a, b] = [one.slice(one.lastIndexOf("*") + 1), other.slice(other.lastIndexOf("*") + 1)];
  return a.endsWith(b) || b.endsWith(a);
}
