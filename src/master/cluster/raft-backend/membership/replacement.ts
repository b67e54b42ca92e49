/**
 * Decides on automatic membership changes: a spare (a standby learner) takes the vote of a lost
 * (long absent) member, and members that return get their votes back. The leader calls
 * {@link nextChange} at each of its checks of the members, once a second.
 *
 * Rules 1 to 3 can prevent every change. Of rules 4 to 8, the first that applies decides:
 *
 * 1. No change while another membership change runs, or before the feature `spares` is active. A
 *    new learner that waits for its promotion (`isJoining`) also blocks changes. If that learner
 *    does not keep up with the log, it blocks them only for about `lostAfterChecks` checks.
 * 2. No change while reachable members run different releases, because in a rolling upgrade the
 *    masters stop one after the other.
 * 3. No change unless a majority of the voters keeps up with the log, both before and after the
 *    change.
 * 4. Swap: a steady spare (one that has kept up long enough) takes the vote of a lost member.
 * 5. Shrink: without a steady spare, lost members lose their votes if the cluster then tolerates
 *    one more failure.
 * 6. Pass on: a steady spare inherits the right of a lost learner to become a voter (`promotes`).
 * 7. Grow: members that have lost their votes get them back once they are steady.
 * 8. Spread: a steady spare in a zone without voters takes a vote from a zone with several.
 *
 * All times are numbers of checks, not of seconds. Otherwise, a leader that was paused for minutes
 * would consider all other members lost. The counts restart when the voters change. So at most one
 * change in each period of `replace_lost_after` takes votes from lost members, and the log needs no
 * timestamps for this.
 *
 * A swap is one joint change. The lost member keeps its ID and data, and returns as a spare.
 */
import { assertDefined } from "../../../../common/base/assert.js";
import { counted } from "../../../../common/base/counted.js";
import { changeMembership } from "../../../raft/membership.js";
import { majorityCount } from "../../../raft/quorum.js";
import { type MemberId, noMember } from "../../../raft/types.js";
import { isEnabled } from "../../../state/versions.js";
import type { Directory, MemberRecord } from "../../machine/member-directory.js";
import { automaticVotersMin, steadyChecksMax, steadyChecksMin } from "../../limits.js";
import { type ChangePlan, labelOf, type PlanView } from "./membership-rules.js";
import { planDemotion, planPassOn, planReturn, planSwap } from "./spare-rules.js";

/** A member as the leader has observed it in this term. */
export interface ObservedMember {
  /** True if the leader has received no message within the election timeout. */
  readonly isAway: boolean;
  /**
   * Rises by one at each check while the member is away, and falls by one while it keeps up. Capped
   * at `lostAfterChecks` once the member keeps up again.
   */
  readonly awayChecks: number;
  /**
   * True if the member is reachable, lags by at most `promoteLagEntriesMax` entries, and has every
   * entry that the leader had at the previous check.
   */
  readonly keepsUp: boolean;
  /** Number of checks for which it has kept up without interruption. */
  readonly steadyChecks: number;
  /** Number of times that it has stopped keeping up. */
  readonly interruptionsCount: number;
  /** True for a learner, other than a spare, that becomes a voter once it keeps up. */
  readonly isJoining: boolean;
  /** Number of checks since it was first seen as joining. */
  readonly joiningChecks: number;
  /** Last log position that it has confirmed. */
  readonly match: number;
  readonly isDiskLow: boolean;
  readonly release: string | undefined;
}

export interface ReplacementInput {
  readonly view: PlanView;
  /**
   * Number of checks after which an absent member is lost. 0 turns the replacement of lost members
   * off, so that only rule 7 makes changes.
   */
  readonly lostAfterChecks: number;
  readonly isBusy: boolean;
  /** Number of checks since the voters last changed, or since the term began. */
  readonly checksSinceChange: number;
  /** All members of the directory, including the leader. */
  readonly members: ReadonlyMap<MemberId, ObservedMember>;
}

export const mixedReleasesReason = "the masters run different releases";

export type Decision =
  | { readonly kind: "change"; readonly rule: number; readonly plan: ChangePlan }
  /** `reason` tells operators why nothing changes, and is absent if there is nothing to report. */
  | { readonly kind: "none"; readonly reason?: string; readonly earliestInChecks?: number };

type Change = Extract<Decision, { kind: "change" }>;

interface Member extends ObservedMember {
  readonly record: MemberRecord;
  readonly memberId: MemberId;
  readonly isVoter: boolean;
}

export function nextChange(input: ReplacementInput): Decision {
  const members = membersIn(input);
  const obstacle = obstacleTo(input, members);
  if (obstacle !== undefined) return { kind: "none", reason: obstacle };
  const rules = input.lostAfterChecks === 0 ? [grow] : [swap, shrink, passOn, grow, spread];
  for (const rule of rules) {
    const found = rule(input, members);
    if (found !== undefined) return withMajority(found, input);
  }
  return { kind: "none", ...explainAwayVoter(input, members) };
}

/** Returns a joining learner that has kept up long enough to become a voter. */
export function caughtUpLearner({ view, members }: ReplacementInput): MemberRecord | undefined {
  return view.directory.members.find(({ memberId }) => {
    const { isJoining = false, steadyChecks = 0 } = members.get(memberId) ?? {};
    return isJoining && steadyChecks >= steadyChecksMin;
  });
}

/** Spares that can become voters now, the one with the longest log first. */
function steadySpares({ lostAfterChecks }: ReplacementInput, members: readonly Member[]): Member[] {
  return members
    .filter(
      (one) =>
        one.record.spare === true &&
        !one.isVoter &&
        !one.isDiskLow &&
        isSteady(one, lostAfterChecks),
    )
    .sort((a, b) => b.match - a.match || a.memberId - b.memberId);
}

function membersIn({ view, members }: ReplacementInput): Member[] {
  const { membership, members: records } = view.directory;
  return records.map((record) => {
    const { memberId } = record;
    const seen = assertDefined(members.get(memberId), "the leader observes all members");
    return { ...seen, record, memberId, isVoter: membership.voters.includes(memberId) };
  });
}

/**
 * True if a member has kept up long enough. Each interruption doubles the required number of
 * checks, up to `lostAfterChecks` (or `steadyChecksMax` if `lostAfterChecks` is 0).
 */
function isSteady(
  { keepsUp, steadyChecks, interruptionsCount }: ObservedMember,
  lostAfterChecks: number,
): boolean {
  const checksMax = Math.max(steadyChecksMin, lostAfterChecks || steadyChecksMax);
  return keepsUp && steadyChecks >= Math.min(steadyChecksMin * 2 ** interruptionsCount, checksMax);
}

function lostOf({ lostAfterChecks }: ReplacementInput, members: readonly Member[]): Member[] {
  return members
    .filter(({ isAway, awayChecks }) => isAway && awayChecks >= lostAfterChecks)
    .sort((a, b) => b.awayChecks - a.awayChecks || a.memberId - b.memberId);
}

/** Rules 1 and 2. */
function obstacleTo(input: ReplacementInput, members: readonly Member[]): string | undefined {
  const { view, isBusy, lostAfterChecks } = input;
  const { featureVersion = 1, directory } = view;
  if (!isEnabled({ featureVersion }, "spares")) {
    return "lost masters are replaced only after you run `quidditch-admin upgrade finish`";
  }
  if (isBusy || directory.membership.votersOutgoing.length > 0) {
    return "another change of the members is running";
  }
  const joiningChecksMax = Math.max(steadyChecksMin, lostAfterChecks || steadyChecksMax);
  const joining = members.find(
    (one) => one.isJoining && (one.keepsUp || one.joiningChecks < joiningChecksMax),
  );
  if (joining !== undefined) return `${labelOf(directory, joining.memberId)} is joining`;
  const releases = new Set(members.filter((one) => !one.isAway).map((one) => one.release));
  return releases.size > 1 ? mixedReleasesReason : undefined;
}

/** Rule 3. */
function withMajority(found: Change, { view, members }: ReplacementInput): Decision {
  const { membership } = view.directory;
  const outcome = changeMembership(membership, found.plan.change);
  const halves = outcome.ok ? [membership.voters, outcome.membership.voters] : [[]];
  const hasMajority = (voters: readonly MemberId[]): boolean => {
    const able = voters.filter((voter) => members.get(voter)?.keepsUp === true);
    return voters.length > 0 && able.length >= majorityCount(voters.length);
  };
  if (halves.every(hasMajority)) return found;
  return { kind: "none", reason: `${found.plan.what} waits until most voters keep up` };
}

/**
 * Rule 4. Prefers a spare in the zone of the lost voter, then one in the zone with the fewest
 * voters, then one with `promotes`.
 */
function swap(input: ReplacementInput, members: readonly Member[]): Change | undefined {
  const [lost] = lostOf(input, members).filter(({ isVoter }) => isVoter);
  if (lost === undefined) return undefined;
  const votersIn = (zone: string | undefined): number =>
    members.filter((one) => one.isVoter && one !== lost && one.record.zone === zone).length;
  const rank = ({ record: { zone, promotes } }: Member): number[] => [
    zone === lost.record.zone ? 0 : 1,
    votersIn(zone),
    promotes ? 0 : 1,
  ];
  const [spare] = steadySpares(input, members).sort((a, b) => compareRanks(rank(a), rank(b)));
  if (spare === undefined) return undefined;
  return { kind: "change", rule: 4, plan: planSwap(input.view, lost.record, spare.record) };
}

function compareRanks(a: readonly number[], b: readonly number[]): number {
  const at = a.findIndex((value, index) => value !== b[index]);
  return at < 0 ? 0 : (a[at] ?? 0) - (b[at] ?? 0);
}

/**
 * Rule 5. Demotes two voters if their number is odd, because demoting one would not lower the
 * quorum.
 */
function shrink(input: ReplacementInput, members: readonly Member[]): Change | undefined {
  const votersCount = members.filter(({ isVoter }) => isVoter).length;
  const count = votersCount % 2 === 0 ? 1 : 2;
  const lost = lostOf(input, members).filter(({ isVoter }) => isVoter);
  if (lost.length < count || votersCount - count < automaticVotersMin) return undefined;
  const records = lost.slice(0, count).map(({ record }) => record);
  return { kind: "change", rule: 5, plan: planDemotion(input.view, records) };
}

/**
 * Rule 6. The lost learner need not be a spare: after `cluster revive` or a restore from a backup,
 * the former voters are learners that wait for their promotion.
 */
function passOn(input: ReplacementInput, members: readonly Member[]): Change | undefined {
  const lost = lostOf(input, members).find(
    ({ record, isVoter }) => !isVoter && record.promotes && record.replaces === noMember,
  );
  const spare = steadySpares(input, members).find(({ record }) => !record.promotes);
  if (lost === undefined || spare === undefined) return undefined;
  return { kind: "change", rule: 6, plan: planPassOn(input.view, lost.record, spare.record) };
}

/**
 * Rule 7. Avoids an even number of voters, which tolerates no additional failure, unless the
 * operator has configured that number.
 */
function grow(input: ReplacementInput, members: readonly Member[]): Change | undefined {
  const steady = steadySpares(input, members).filter(({ record }) => record.promotes);
  const votersCount = members.filter(({ isVoter }) => isVoter).length;
  const intended = intendedVotersCount(input.view.directory);
  for (let count = steady.length; count > 0; count -= 1) {
    const total = votersCount + count;
    if (total % 2 === 0 && total !== intended) continue;
    const records = steady.slice(0, count).map(({ record }) => record);
    return { kind: "change", rule: 7, plan: planReturn(input.view, records) };
  }
  return undefined;
}

/**
 * Number of voters that the operator has configured: the current voters, plus the learners that
 * will become voters (`promotes`) without replacing a member.
 */
function intendedVotersCount({ members, membership }: Directory): number {
  const later = members.filter(
    ({ memberId, promotes, replaces }) =>
      promotes && replaces === noMember && !membership.voters.includes(memberId),
  );
  return membership.voters.length + later.length;
}

/** Rule 8. The leader keeps its vote. */
function spread(input: ReplacementInput, members: readonly Member[]): Change | undefined {
  const { lostAfterChecks, checksSinceChange, view } = input;
  const voters = members.filter(({ isVoter }) => isVoter);
  if (checksSinceChange < lostAfterChecks || voters.some(({ isAway }) => isAway)) return undefined;
  const votersIn = (zone: string | undefined): number =>
    zone === undefined ? 0 : voters.filter(({ record }) => record.zone === zone).length;
  const spare = steadySpares(input, members).find(
    ({ record: { zone }, steadyChecks }) =>
      zone !== undefined && votersIn(zone) === 0 && steadyChecks >= lostAfterChecks,
  );
  const [donor] = voters
    .filter(({ record, memberId }) => memberId !== view.selfId && votersIn(record.zone) > 1)
    .sort(
      (a, b) =>
        votersIn(b.record.zone) - votersIn(a.record.zone) ||
        a.match - b.match ||
        b.memberId - a.memberId,
    );
  if (spare === undefined || donor === undefined) return undefined;
  return { kind: "change", rule: 8, plan: planSwap(view, donor.record, spare.record) };
}

function explainAwayVoter(
  input: ReplacementInput,
  members: readonly Member[],
): { readonly reason?: string; readonly earliestInChecks?: number } {
  const { lostAfterChecks, view } = input;
  const [away] = members
    .filter(({ isVoter, isAway }) => isVoter && isAway)
    .sort((a, b) => b.awayChecks - a.awayChecks || a.memberId - b.memberId);
  if (away === undefined) return {};
  const label = labelOf(view.directory, away.memberId);
  if (lostAfterChecks === 0) {
    const off = "cluster.masters.replace_lost_after is 0";
    return { reason: `${label} does not respond, and ${off}` };
  }
  const spares = members.filter(({ record, isVoter }) => record.spare === true && !isVoter);
  const ready = steadySpares(input, members).length;
  const found =
    spares.length === 0
      ? "there is no spare"
      : `${String(ready)} of ${counted(spares.length, "spare")} can replace it`;
  const reason = `${label} does not respond, and ${found}`;
  const left = lostAfterChecks - away.awayChecks;
  return ready > 0 && left > 0 ? { reason, earliestInChecks: left } : { reason };
}
