/** The clock for deadlines that one thread sets and another one checks. */

export function monotonicMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
