/**
 * Selects the snapshots that a policy deletes.
 *
 * - Only newer snapshots with an equal or better result count against a snapshot. So failures never
 *   displace a success, and do not pile up.
 * - The newest success of each policy stays, and so does each snapshot in `keptIds`.
 * - An extra snapshot does not count, and expires with the restorable scheduled one before it.
 * - A snapshot is not older than the one before it, whatever the clock was at its start.
 * - No snapshot replaces an archive of a lifecycle policy. So an archive does not count, and
 *   expires only by its age, if a pattern other than `*` matches it.
 */
import { globOf } from "../../../common/base/glob.js";
import type { SnapshotSummary } from "../../../common/repository/manifest.js";
import type { DeletionSchedule } from "../../../common/model/snapshot-policy.js";

export type Candidate = Pick<
  SnapshotSummary,
  "id" | "name" | "policy" | "isExtra" | "isArchive" | "result" | "startedAtMs"
>;

export interface RetentionRules extends Omit<DeletionSchedule, "cron" | "timeZone"> {
  readonly policy: string;
  /** All policies of the repository. A pattern can match their snapshots. */
  readonly policyNames: readonly string[];
  /** The newest tested snapshots, those in use, and the last ones of indices that fail. */
  readonly keptIds: ReadonlySet<string>;
  readonly nowMs: number;
}

/** Takes the listed snapshots of this cluster, the oldest first. */
export function expiredSnapshots(listed: readonly Candidate[], rules: RetentionRules): Candidate[] {
  const texts = rules.snapshotPattern?.split(",").map((one) => one.trim()) ?? [];
  const patterns = texts.map((text) => globOf(text));
  const selected = listed.filter(
    ({ policy, name }) => policy === rules.policy || patterns.some((matches) => matches(name)),
  );
  const scheduled = selected.filter(({ isExtra, isArchive }) => !isExtra && !isArchive);
  const expired = beyondLimits(scheduled, rules);
  for (const name of rules.policyNames) {
    const newest = scheduled.findLast((one) => one.policy === name && one.result === "SUCCESS");
    if (newest !== undefined) expired.delete(newest);
  }
  for (const ofPolicy of Map.groupBy(selected, ({ policy }) => policy).values()) {
    for (const extra of expiredExtras(ofPolicy, expired)) expired.add(extra);
  }
  for (const archive of expiredArchives(selected, texts, rules)) expired.add(archive);
  return selected.filter((snapshot) => expired.has(snapshot) && !rules.keptIds.has(snapshot.id));
}

function expiredArchives(
  selected: readonly Candidate[],
  patterns: readonly string[],
  { nowMs, ageMsMax = Infinity }: RetentionRules,
): Candidate[] {
  const specific = patterns.filter((text) => /[^*]/.test(text)).map((text) => globOf(text));
  return selected
    .filter(({ isArchive, startedAtMs }) => isArchive === true && nowMs - startedAtMs > ageMsMax)
    .filter(({ name }) => specific.some((matches) => matches(name)));
}

function beyondLimits(scheduled: readonly Candidate[], rules: RetentionRules): Set<Candidate> {
  const { countMin, countMax = Infinity, ageMsMax = Infinity, nowMs } = rules;
  const newerCounts = { SUCCESS: 0, PARTIAL: 0, FAILED: 0 };
  const expired = new Set<Candidate>();
  let latestMs = 0;
  const dated = scheduled.map((snapshot) => {
    if (snapshot.startedAtMs <= nowMs) latestMs = Math.max(latestMs, snapshot.startedAtMs);
    return { snapshot, startedAtMs: Math.max(latestMs, snapshot.startedAtMs) };
  });
  for (const { snapshot, startedAtMs } of dated.reverse()) {
    const newerCount = newerCounts[snapshot.result];
    const isRequired = newerCount < Math.max(1, countMin);
    const isTooOld = nowMs - startedAtMs > ageMsMax;
    if (!isRequired && (newerCount >= countMax || isTooOld)) expired.add(snapshot);
    newerCounts.FAILED += 1;
    if (snapshot.result !== "FAILED") newerCounts.PARTIAL += 1;
    if (snapshot.result === "SUCCESS") newerCounts.SUCCESS += 1;
  }
  return expired;
}

function expiredExtras(
  ofPolicy: readonly Candidate[],
  expired: ReadonlySet<Candidate>,
): Candidate[] {
  const isBase = ({ isExtra, result }: Candidate): boolean => !isExtra && result !== "FAILED";
  // If the first extra snapshots have lost their scheduled one, a later one replaces them.
  let isBaseExpired = ofPolicy.some(isBase);
  const extras: Candidate[] = [];
  for (const snapshot of ofPolicy) {
    if (isBase(snapshot)) isBaseExpired = expired.has(snapshot);
    else if (snapshot.isExtra && isBaseExpired) extras.push(snapshot);
  }
  return extras;
}
