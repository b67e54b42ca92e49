/**
 * Chooses the number with which a cluster continues after it has lost data: in a revival, a
 * restore, or a return to the source of a move. The state machine uses it, so the result must never
 * change.
 *
 * Two revivals from different disks know nothing of each other, so that number is the time in
 * microseconds. No cluster uses a million numbers per second. A wrong clock can reverse the order
 * of two such revivals, but all masters still agree on the order.
 */

/**
 * Minimum jump of the term, the log position and the version of the state in a revival or a restore
 * if the clock is wrong. The lost members cannot have used that many numbers.
 */
export const revivalGapCount = 1_000_000_000;
/** Two members whose terms differ by this number belong to different incarnations. */
export const incarnationGapCountMin = 1_000_000;
/** Range of the random part of an incarnation's first number. It equals 0.1 s on the clock. */
const incarnationJitterCount = 100_000;
/** A clock before the year 2001 or after the year 2191 is wrong. */
const plausibleClockMsMin = 1e12;
const plausibleClockMsMax = 7e12;

/** True for a number that has continued from the time in microseconds. */
export function isFromClock(number: number): boolean {
  return number >= plausibleClockMsMin * 1000;
}

/** Returns the time in microseconds, or 0 if the clock is wrong. */
export function numberOfClock(wallMs: number): number {
  return isPlausible(wallMs) ? Math.floor(wallMs) * 1000 : 0;
}

function isPlausible(wallMs: number): boolean {
  return wallMs >= plausibleClockMsMin && wallMs <= plausibleClockMsMax;
}

export interface IncarnationSeed {
  /** Highest term, log position or version that an earlier incarnation is known to have used. */
  readonly highestKnown: number;
  readonly wallMs: number;
  /** A random safe integer. */
  readonly random: number;
}

/** Returns the term, log position and version with which a new incarnation begins. */
export function firstNumberOf({ highestKnown, wallMs, random }: IncarnationSeed): number {
  const micros = numberOfClock(wallMs);
  if (isPlausible(wallMs) && micros + 2 * incarnationGapCountMin >= highestKnown) {
    const first = Math.max(micros, highestKnown + 2 * incarnationGapCountMin);
    return first + (random % incarnationJitterCount);
  }
  // The clock is wrong, so only chance separates two revivals from the same data.
  return highestKnown + revivalGapCount + (random % (100 * revivalGapCount));
}
