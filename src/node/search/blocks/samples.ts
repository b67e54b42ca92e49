/** The values with which a segment describes each of its paths. */
import type { Shape } from "../fields/indexers.js";
import { hasMembers, type Mapping } from "../fields/mapping.js";
import { isScalar } from "../fields/scalars.js";

/** The first value of a path with this shape, and some later ones that may not fit its type. */
export type Sample = [shape: Shape, ...values: unknown[]];

/** Stands for a long string. Without this sample, `.keyword` has each value of a path. */
export const longText = "a long text";

const sampleLengthMax = 64;

/**
 * Returns a function that adds each new kind of value to the sample. The samples of some documents
 * have the same effect as all their values, so a merge needs no sources.
 */
export function samplerOf(sample: Sample): (value: unknown) => void {
  let seenTraits = 0;
  return (given) => {
    const value = sampleOf(given);
    const trait = traitOf(value, sample[0]);
    if ((seenTraits & trait) === 0) sample.push(value);
    seenTraits |= trait;
  };
}

/** True if the mapping now reads an object at this path in another way, which changes the paths. */
export function isOutdated(mapping: Mapping, path: string, shape: Shape): boolean {
  if (shape !== "whole" && shape !== "object") return false;
  return shape === (hasMembers(mapping.fieldAt(path)) ? "whole" : "object");
}

/** Returns one bit. Values with different bits often fit different types. */
function traitOf(value: unknown, shape: Shape): number {
  if (value === longText) return 16;
  if (shape === "number" || shape === "digits") return Number.isSafeInteger(Number(value)) ? 1 : 2;
  if (typeof value !== "string") return 1;
  // The separators of a date, and of the time after it.
  if (value.charAt(4) === "-") return value.charAt(10) === " " ? 2 : 4;
  return value.charAt(4) === "/" ? 8 : 1;
}

function sampleOf(value: unknown): unknown {
  if (typeof value === "number") return value;
  if (!isScalar(value)) return value === null ? null : {};
  if (String(value).length <= sampleLengthMax) return value;
  return typeof value === "string" ? longText : 0.5;
}
