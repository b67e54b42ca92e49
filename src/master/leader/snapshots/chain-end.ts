/**
 * Judges until when a chain is complete. Each known time can be from a wrong clock. If two clocks
 * disagree, the earlier time is certain, and the later one is possible.
 */
import { endOfChainAhead } from "../../../common/repository/manifest.js";
import type { Coverage } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import type { IndexTip } from "./stored-snapshots.js";

interface ChainTimes {
  /** From the last snapshot of the chain. */
  readonly markMs: number | undefined;
  /** From the snapshot that has replaced the chain. */
  readonly replacedMs: number | undefined;
  /** From the reports of its primaries, or 0. */
  readonly liveMs: number;
}

/** `tips` has the index in the last snapshot of the chain, and in all later ones. */
export function endOfChain(
  { markMs, replacedMs, liveMs }: ChainTimes,
  tips: readonly IndexTip[],
  nowMs: number,
): Pick<Coverage, "untilMs" | "possibleUntilMs"> {
  const [last, next] = tips;
  const markTimes = [markMs, last?.snapshot.startedAtMs];
  const markedMs = firstPlausible(markTimes, tips, nowMs);
  const wasAhead = replacedMs === endOfChainAhead;
  const endTimes = wasAhead ? [] : [replacedMs];
  // The leader that wrote `next` has compared that time with its own clock.
  const endMs = Math.max(firstPlausible(endTimes, tips.slice(2), nowMs), liveMs);
  const isMarkDoubted = endMs > 0 && markedMs > endMs + limits.clockStepMsMin;
  const untilMs = isMarkDoubted ? endMs : Math.max(markedMs, endMs);
  const laterTimes = wasAhead ? [next?.snapshot.endedAtMs] : endTimes;
  const possibleMarkMs = firstPlausible(markTimes, tips.slice(0, 1), nowMs);
  const possibleEndMs = firstPlausible(laterTimes, [], nowMs);
  return { untilMs, possibleUntilMs: Math.max(untilMs, possibleMarkMs, possibleEndMs) };
}

/**
 * Returns the first of these times that is neither after the end of one of `tips` nor after the
 * present, or 0. The others may be from a clock that was ahead.
 */
function firstPlausible(
  times: readonly (number | undefined)[],
  tips: readonly IndexTip[],
  nowMs: number,
): number {
  const endMs = tips.reduce((ms, { snapshot }) => Math.min(ms, snapshot.endedAtMs), nowMs);
  return times.find((ms = 0) => ms <= endMs + limits.clockStepMsMin) ?? 0;
}
