/**
 * The plan for a clause on all paths outside the mapping. It runs on the pairs of a document and a
 * path. Their statistics would depend on the segments, so all matches have the same score.
 */
import { type Pairs, pairTraits } from "../blocks/outside-values.js";
import { columnIdOf } from "../fields/indexers.js";
import type { OutsideLeaf } from "../queries/leaves.js";
import { constantPlan, type Part, type PartColumns, type Plan } from "./plan.js";
import { withScratch } from "./scratch.js";
import { intersection, type Slots } from "./slots.js";
import { allSlots } from "../blocks/bytes.js";

/** By the parts of a search: the paths whose type is a number. */
const numberPaths = new WeakMap<readonly Part[], ReadonlySet<string>>();

export function outsidePlan(
  leaf: OutsideLeaf,
  parts: readonly Part[],
  boost: number,
  planFor: (pairs: Part) => Plan,
): Plan {
  const isNumber = (path: string): boolean => numberPathsOf(parts).has(path);
  const accepts = (path: string, traits: number): boolean => {
    if (!leaf.acceptsPath(path)) return false;
    if ((traits & pairTraits.ifNumber) !== 0) return isNumber(path);
    return (traits & pairTraits.ifText) === 0 || !isNumber(path);
  };
  const matchesIn = (part: Part): Slots => {
    const isMatch = new Uint8Array(part.slotsCount);
    for (const pairs of part.fields.outsideValues().parts) {
      const inner = partOf(pairs, part);
      withScratch(() => {
        const matcher = planFor(inner).matcherFor(inner);
        for (const at of matcher?.match(allSlots(inner.slotsCount)) ?? []) {
          const slot = pairs.documentSlots[at] ?? 0;
          if (isMatch[slot] === 0 && accepts(pairs.paths[at] ?? "", pairs.traits[at] ?? 0))
            isMatch[slot] = 1;
        }
      });
    }
    return allSlots(part.slotsCount).filter((slot) => isMatch[slot] === 1);
  };
  return constantPlan(boost, (part) => {
    if (part.fields.unmappedPaths().outside.length === 0) return undefined;
    let matches: Slots | undefined;
    return {
      // It is slow, so it runs last, and only if other filters leave a document.
      estimate: part.slotsCount,
      match: (within) => intersection((matches ??= matchesIn(part)), within),
    };
  });
}

function partOf({ columns, paths }: Pairs, part: Part): Part {
  const fields: PartColumns = {
    column: (name) => columns.get(columnIdOf(name)),
    columnsWithin: (name, skipsOutside) => part.fields.columnsWithin(name, skipsOutside),
    mayIgnoreValues: () => false,
    unmappedPaths: () => part.fields.unmappedPaths(),
    outsideValues: () => part.fields.outsideValues(),
  };
  return { ...part, fields, slotsCount: paths.length, expandsAll: true };
}

/** As for a query that names the path, a date in a present document has priority over a number. */
function numberPathsOf(parts: readonly Part[]): ReadonlySet<string> {
  const known = numberPaths.get(parts);
  if (known !== undefined) return known;
  const [numbers, dates] = [new Set<string>(), new Set<string>()];
  for (const { fields, marked, checkTime } of parts) {
    if (fields.unmappedPaths().outside.length === 0) continue;
    for (const { paths, traits, documentSlots } of fields.outsideValues().parts) {
      checkTime();
      for (const [at, bits] of traits.entries()) {
        if (marked.isMarked(documentSlots[at] ?? 0)) continue;
        if ((bits & pairTraits.hasNumber) !== 0) numbers.add(paths[at] ?? "");
        if ((bits & pairTraits.hasDate) !== 0) dates.add(paths[at] ?? "");
      }
    }
  }
  for (const path of dates) numbers.delete(path);
  numberPaths.set(parts, numbers);
  return numbers;
}
