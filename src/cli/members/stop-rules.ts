/**
 * The rules of `upgrade check`: the order in which to stop masters, and the reasons to wait
 * (obstacles), both derived from facts that upgrade.ts collects from the masters.
 */
import { counted } from "../../common/base/counted.js";
import { commandFor } from "../../common/base/text.js";
import type { Upgrade__Output } from "../../common/generated/quidditch/master/Upgrade.js";

export interface MasterFacts {
  readonly nodeId: string;
  readonly isLeader: boolean;
  /** In Kubernetes mode, true for every master. */
  readonly isVoter: boolean;
  readonly isSilent: boolean;
  /**
   * True for a spare master that the leader has lost contact with. It has no vote, so an upgrade
   * does not wait for it.
   */
  readonly isLostSpare: boolean;
  /** Number of committed entries that the master has not applied. */
  readonly behindCount: number;
  /** Problems that this master reports, each of which blocks the stop of any master. */
  readonly troubles: readonly string[];
  /**
   * Release that the master runs: "" if it is too old to report one, undefined if the master does
   * not respond.
   */
  readonly release: string | undefined;
}

export interface ClusterFacts {
  readonly masters: readonly MasterFacts[];
  readonly upgrade: Upgrade__Output | null;
  /** Number of voters that must run for the cluster to have a leader (1 in Kubernetes mode). */
  readonly quorum: number;
  /** Descriptions of membership changes and cluster moves in progress. */
  readonly changes: readonly string[];
  /** Text about the masters that could not be checked, or undefined if there are none. */
  readonly unchecked: string | undefined;
}

export interface Obstacle {
  readonly text: string;
  /** True if the obstacle is temporary: it can disappear without action by an operator. */
  readonly passes: boolean;
}

/**
 * Returns the masters to upgrade: followers first, the leader last. If the releases differ, omits
 * masters that already run the newest one.
 */
export function stopOrder({ masters, upgrade }: ClusterFacts): readonly MasterFacts[] {
  const known = masters.filter(({ release }) => release !== undefined);
  const newest = known.reduce<MasterFacts | undefined>(
    (best, one) => (best === undefined || compare(one, best, upgrade) > 0 ? one : best),
    undefined,
  );
  const isNewest = (one: MasterFacts): boolean =>
    newest !== undefined && one.release !== undefined && compare(one, newest, upgrade) === 0;
  const present = masters.filter((one) => !one.isLostSpare);
  const remaining = known.every(isNewest) ? present : present.filter((one) => !isNewest(one));
  return [...remaining].sort(
    (a, b) => Number(a.isLeader) - Number(b.isLeader) || a.nodeId.localeCompare(b.nodeId),
  );
}

/**
 * Compares the releases of two masters by the newest feature version (a number that decides which
 * features masters may use) that each supports, then by release number.
 */
function compare(a: MasterFacts, b: MasterFacts, upgrade: Upgrade__Output | null): number {
  const featureVersionOf = ({ nodeId }: MasterFacts): number => {
    const lacking = upgrade?.waits_for.find(({ node_id: waiting }) => waiting === nodeId);
    return lacking?.feature_version ?? upgrade?.newest_feature_version ?? 0;
  };
  const byRelease = (a.release ?? "").localeCompare(b.release ?? "", "en", { numeric: true });
  return featureVersionOf(a) - featureVersionOf(b) || byRelease;
}

export function obstaclesTo(nodeId: string, facts: ClusterFacts): readonly Obstacle[] {
  const { masters, quorum, changes, unchecked } = facts;
  const others = masters.filter((one) => one.nodeId !== nodeId && !one.isLostSpare);
  const voters = others.filter((one) => one.isVoter);
  const temporary = [
    ...changes,
    ...others.filter((one) => one.isSilent).map((one) => silentText(one.nodeId)),
    ...others.filter((one) => !one.isSilent && one.behindCount > 0).map(behindText),
    ...masters.flatMap((one) => one.troubles.map((text) => `${one.nodeId}: ${text}`)),
    // An unchecked master can have problems, too.
    ...(unchecked === undefined ? [] : [unchecked]),
  ].map((text) => ({ text, passes: true }));
  if (voters.length >= quorum) return temporary;
  const text =
    `the cluster has ${counted(voters.length + 1, "master")}, so there is no leader while ` +
    `${nodeId} is stopped. Add members first, or restart it: clients wait until it is back`;
  return [{ text, passes: false }, ...temporary];
}

function silentText(nodeId: string): string {
  return (
    `${nodeId} does not answer the leader: wait until it is back. If it is lost, run: ` +
    commandFor("quidditch-admin member remove", nodeId)
  );
}

function behindText({ nodeId, behindCount }: MasterFacts): string {
  return `${nodeId} is ${counted(behindCount, "entry", "entries")} behind: wait until it has caught up`;
}
