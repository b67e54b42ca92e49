/** `terminate_after`: ends a search at one of its hits, in the order of storage. */
import { allSlots } from "../blocks/bytes.js";
import { present } from "./matches.js";
import { constantPlan, everything, type Part, type Plan } from "./plan.js";
import { withScratch } from "./scratch.js";

/** Returns the documents before the first omitted hit, or undefined if no hit is omitted. */
export function documentsUntil(
  hitsCount: number,
  plan: Plan,
  parts: readonly Part[],
): Plan | undefined {
  const earlier = new Set<Part>();
  let restCount = hitsCount;
  for (const last of parts) {
    last.checkTime();
    const end = withScratch(() => {
      const matches = plan.matcherFor(last)?.match(allSlots(last.slotsCount));
      const slots = matches === undefined ? [] : present(last, matches);
      const omitted = slots[restCount];
      restCount -= slots.length;
      return omitted;
    });
    if (end !== undefined) {
      return constantPlan(0, (part) => {
        if (part !== last) return earlier.has(part) ? everything(part) : undefined;
        return { estimate: end, match: (within) => within.filter((slot) => slot < end) };
      });
    }
    earlier.add(last);
  }
  return undefined;
}
