/** The values with which a segment describes each of its paths. */
import { defaultKeywordLengthMax } from "../fields/guesses.js";
import type { Shape } from "../fields/indexers.js";
import { isScalar } from "../fields/scalars.js";

/** The first value of a path with this shape, and some later ones that may not fit its type. */
export type Sample = [shape: Shape, ...values: unknown[]];

/** Stands for a long string. A path has this sample if `.keyword` omits one of its values. */
export const longText = "a long text";

const sampleLengthMax = 64;
const samplesCountMax = 8;

/** Returns a function that adds each new kind of value to the sample. */
export function samplerOf(sample: Sample): (value: unknown) => void {
  let seenTraits = 0;
  return (value) => {
    const trait = traitOf(value, sample[0]);
    if ((seenTraits & trait) === 0 && sample.length <= samplesCountMax)
      sample.push(sampleOf(value));
    seenTraits |= trait;
  };
}

/** Returns one bit. Values with different bits often fit different types. */
function traitOf(value: unknown, shape: Shape): number {
  if (typeof value === "string" && value.length > defaultKeywordLengthMax) return 16;
  if (shape === "number" || shape === "digits") return Number.isSafeInteger(Number(value)) ? 1 : 2;
  if (typeof value !== "string") return 1;
  // The separators of a date, and of the time after it.
  if (value.charAt(4) === "-") return value.charAt(10) === " " ? 2 : 4;
  return value.charAt(4) === "/" ? 8 : 1;
}

function sampleOf(value: unknown): unknown {
  if (!isScalar(value)) return value === null ? null : {};
  if (String(value).length <= sampleLengthMax) return value;
  return typeof value === "string" ? longText : 0.5;
}
