/**
 * Plans the membership changes that involve spares (standby learners) or record the zones of
 * members, and decides when a master with an empty disk may replace a lost member. replacement.ts
 * decides when the leader proposes the changes of spares. The leader checks the members once a
 * second, and a member is lost once it has been absent for `lostAfterChecks` checks (0: never). A
 * "suspended vote" belongs to a former voter that is now a spare with `promotes`: that member
 * becomes a voter again when it is back and has caught up.
 */
import { counted } from "../../../../common/base/counted.js";
import { type MemberId, type MembershipStep, noMember } from "../../../raft/types.js";
import { isEnabled } from "../../../state/versions.js";
import { replaceLostMastersAfterMs } from "../../../state/settings/allocation-settings.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { type Directory, type MemberRecord, recordOf } from "../../machine/member-directory.js";
import { clusterMembersMax, memberCheckIntervalMs } from "../../limits.js";
import { type ChangePlan, labelOf, type PlanView, planChange } from "./membership-rules.js";
import type { Absence } from "./empty-disks.js";

/**
 * Moves the vote of `from` to the spare `to`, and makes `from` a spare that keeps its data. If `to`
 * had a suspended vote, `from` inherits it.
 */
export function planSwap(view: PlanView, from: MemberRecord, to: MemberRecord): ChangePlan {
  const labels = [from, to].map(({ memberId }) => labelOf(view.directory, memberId));
  const what = `moving the vote of ${labels.join(" to ")}`;
  const steps: MembershipStep[] = [
    { kind: "addVoter", member: to.memberId },
    { kind: "addLearner", member: from.memberId },
  ];
  const set = [{ memberId: from.memberId, spare: true, promotes: to.promotes }];
  return planChange(view, { what, steps, set, memberId: to.memberId });
}

/**
 * If the cluster has the maximum number of members, returns the lost spare that has been absent for
 * the longest time, so that a new spare can replace it.
 */
export function lostSpareToReplace(
  { members }: Directory,
  absences: ReadonlyMap<MemberId, { readonly isAway: boolean; readonly awayChecks: number }>,
  lostAfterChecks: number,
): MemberRecord | undefined {
  if (lostAfterChecks === 0 || members.length < clusterMembersMax) return undefined;
  const awayChecksOf = ({ memberId }: MemberRecord): number => {
    const { isAway = false, awayChecks = 0 } = absences.get(memberId) ?? {};
    return isAway ? awayChecks : 0;
  };
  const [longest] = members
    .filter((one) => one.spare === true && awayChecksOf(one) >= lostAfterChecks)
    .sort((a, b) => awayChecksOf(b) - awayChecksOf(a) || a.memberId - b.memberId);
  return longest;
}

export function planDemotion(view: PlanView, lost: readonly MemberRecord[]): ChangePlan {
  const what = `suspending the votes of ${namesOf(view, lost)}`;
  const steps = lost.map(({ memberId }) => ({ kind: "addLearner", member: memberId }) as const);
  const set = lost.map(({ memberId }) => ({ memberId, spare: true, promotes: true }));
  return planChange(view, { what, steps, set, memberId: lost[0]?.memberId ?? noMember });
}

export function planPassOn(view: PlanView, lost: MemberRecord, spare: MemberRecord): ChangePlan {
  const what = `moving the suspended vote of ${namesOf(view, [lost])} to ${namesOf(view, [spare])}`;
  const steps = [{ kind: "update", member: spare.memberId }] as const;
  const set = [
    { memberId: lost.memberId, promotes: false, spare: true },
    { memberId: spare.memberId, promotes: true },
  ];
  return planChange(view, { what, steps, set, memberId: spare.memberId });
}

export function planReturn(view: PlanView, returned: readonly MemberRecord[]): ChangePlan {
  const what = `restoring the votes of ${namesOf(view, returned)}`;
  const steps = returned.map(({ memberId }) => ({ kind: "addVoter", member: memberId }) as const);
  return planChange(view, { what, steps, memberId: returned[0]?.memberId ?? noMember });
}

/**
 * Records each zone that a member reports (`zoneOf`: empty for none, undefined if not known) and
 * that differs from the recorded one.
 */
export function planZones(
  view: PlanView,
  zoneOf: (memberId: MemberId) => string | undefined,
): ChangePlan | undefined {
  const { directory, featureVersion = 1 } = view;
  const isJoint = directory.membership.votersOutgoing.length > 0;
  if (isJoint || !isEnabled({ featureVersion }, "spares")) return undefined;
  const changed = directory.members.filter(({ memberId, zone = "" }) => {
    const reported = zoneOf(memberId);
    return reported !== undefined && reported !== zone;
  });
  const [subject] = changed;
  if (subject === undefined) return undefined;
  const what = `recording the ${changed.length === 1 ? "zone" : "zones"} of ${namesOf(view, changed)}`;
  const steps = [{ kind: "update", member: subject.memberId }] as const;
  const set = changed.map(({ memberId }) => ({ memberId, zone: zoneOf(memberId) ?? "" }));
  return planChange(view, { what, steps, set, memberId: subject.memberId });
}

/** True if a process with an empty disk can replace a lost member automatically. */
export function takesEmptyDisks(state: Pick<ClusterState, "featureVersion" | "settings">): boolean {
  return isEnabled(state, "spares") && replaceLostMastersAfterMs(state.settings) > 0;
}

/**
 * Returns the reason why a process with an empty disk cannot replace a member yet, or undefined if
 * it can. The replacement waits because it is final, and the old disk may only be unmounted.
 */
export function emptyDiskProblem(
  { directory }: PlanView,
  request: { readonly memberId: MemberId; readonly nodeId: string },
  absence: Absence,
): string | undefined {
  const { memberId, nodeId } = request;
  const { lostAfterChecks, awayChecks } = absence;
  const label = labelOf(directory, memberId);
  if (recordOf(directory, memberId)?.nodeId !== nodeId) return `${label} has another node ID`;
  if (lostAfterChecks === 0) return `${label} keeps its place until an operator replaces it`;
  const left = lostAfterChecks - awayChecks;
  if (left <= 0) return undefined;
  return (
    `the data directory is empty. This master takes the place of ${label} in ${timeText(left)}. ` +
    "If the old data still exists, for example on a disk that is not mounted, stop this master now"
  );
}

/** Formats a number of the leader's checks (one per `memberCheckIntervalMs`) as a duration. */
export function timeText(checks: number): string {
  const seconds = (checks * memberCheckIntervalMs) / 1000;
  return seconds < 60 ? "less than a minute" : counted(Math.ceil(seconds / 60), "minute");
}

function namesOf({ directory }: PlanView, records: readonly MemberRecord[]): string {
  return records.map(({ memberId }) => labelOf(directory, memberId)).join(" and ");
}
