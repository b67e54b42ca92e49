/**
 * Counts votes and acknowledgements. A joint configuration needs a majority in each of its two
 * halves, the incoming (`voters`) and the outgoing voters (`votersOutgoing`).
 */
import { assert, assertDefined } from "../../common/base/assert.js";
import type { MemberId } from "./types.js";

/** Returns the last log position that a member has acknowledged, where undefined counts as 0. */
export type AckedOf = (member: MemberId) => number | undefined;

/** Returns the vote of a member, or undefined if it has not responded. */
export type VoteOf = (member: MemberId) => boolean | undefined;

export type VoteOutcome = "won" | "lost" | "pending";

export function majorityCount(count: number): number {
  assert(count > 0, "an empty set has no majority");
  return Math.floor(count / 2) + 1;
}

/**
 * Returns the highest position that majorities of both halves have acknowledged. An empty half is
 * ignored. If both are empty, the result is Infinity.
 */
export function committedIndex(
  voters: readonly MemberId[],
  votersOutgoing: readonly MemberId[],
  ackedOf: AckedOf,
): number {
  const incoming = majorityAcked(voters, ackedOf);
  if (votersOutgoing.length === 0) return incoming;
  const result = Math.min(incoming, majorityAcked(votersOutgoing, ackedOf));
  assert(result <= incoming, "outgoing voters never raise the commit position");
  return result;
}

export function voteResult(
  voters: readonly MemberId[],
  votersOutgoing: readonly MemberId[],
  voteOf: VoteOf,
): VoteOutcome {
  const incoming = majorityVote(voters, voteOf);
  const outgoing = majorityVote(votersOutgoing, voteOf);
  if (incoming === outgoing) return incoming;
  if (incoming === "lost" || outgoing === "lost") return "lost";
  return "pending";
}

/** Avoids sorting for the usual cases of one voter and of three, where the result is the median. */
function majorityAcked(voters: readonly MemberId[], ackedOf: AckedOf): number {
  const count = voters.length;
  if (count === 0) return Number.POSITIVE_INFINITY;
  if (count === 1) return ackedAt(voters, 0, ackedOf);
  if (count === 3) {
    const a = ackedAt(voters, 0, ackedOf);
    const b = ackedAt(voters, 1, ackedOf);
    const c = ackedAt(voters, 2, ackedOf);
    return Math.max(Math.min(a, b), Math.min(Math.max(a, b), c));
  }
  const acked = new Array<number>(count).fill(0);
  for (let i = 0; i < count; i += 1) insertSorted(acked, i, ackedAt(voters, i, ackedOf));
  const result = acked[count - majorityCount(count)];
  return assertDefined(result, "the majority's position is inside the array");
}

function ackedAt(voters: readonly MemberId[], at: number, ackedOf: AckedOf): number {
  const member = assertDefined(voters[at], "the index is in the list of voters");
  const acked = ackedOf(member) ?? 0;
  return acked;
}

function insertSorted(sorted: number[], length: number, value: number): void {
  let at = length;
  for (; at > 0; at -= 1) {
    const before = assertDefined(sorted[at - 1], "sorted prefix is contiguous");
    if (before <= value) break;
    sorted[at] = before;
  }
  sorted[at] = value;
}

function majorityVote(voters: readonly MemberId[], voteOf: VoteOf): VoteOutcome {
  const count = voters.length;
  if (count === 0) return "won";
  let granted = 0;
  let missing = 0;
  for (const member of voters) {
    const vote = voteOf(member);
    if (vote === undefined) missing += 1;
    else if (vote) granted += 1;
  }
  assert(granted + missing <= count, "each member is counted once");
  const needed = majorityCount(count);
  assert(needed <= count, "a majority is not larger than the set of voters");
  if (granted >= needed) return "won";
  return granted + missing >= needed ? "pending" : "lost";
}
