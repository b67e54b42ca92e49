/** Lets a longer test file continue with the seeds after those of a shorter one. */

/** Includes `first` and `last`. */
export function seedRange(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, at) => first + at);
}
