/**
 * Announces and delays a late deletion of snapshots, with the rules of lifecycle policies
 * (state/lifecycle/late-deletion.ts). A deletion is late in these cases:
 *
 * - Its run has missed its time, and it deletes a snapshot for its age.
 * - A snapshot has reached its age only by a jump of the clock that this leader has seen.
 * - A snapshot had already expired when an operator changed or started the policy.
 *
 * The announcement is only in the leader's memory, so the next leader repeats it.
 */
import { clusterSettings, settingValue } from "../../../common/model/settings-table.js";
import type { SnapshotPolicy } from "../../../common/model/snapshot-policy.js";
import { deletionLatenessMsMax } from "../../state/lifecycle/limits.js";
import type { Context } from "./context.js";
import type { PolicyHealth } from "./leader-snapshots.js";
import { type Candidate, expiredSnapshots, type RetentionRules } from "./retention.js";
import { policyTimes } from "./schedule.js";

interface Announcement {
  readonly policyVersion: number;
  readonly atMs: number;
  readonly names: readonly string[];
}

export class LateDeletions {
  /** Monotonic duration of the policy's last snapshot, for which a deletion has to wait. */
  creationMs = 0;
  readonly #context: Context;
  #announcement: Announcement | undefined;
  /** The sum of the jumps since the last announced deletion. */
  #jumpedMs = 0;
  #clockOffsetMs: number | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Must be called regularly. */
  watchClock(): void {
    const offsetMs = this.#context.wallMs() - this.#context.monotonicMs();
    const stepMs = offsetMs - (this.#clockOffsetMs ?? offsetMs);
    if (Math.abs(stepMs) > deletionLatenessMsMax)
      this.#jumpedMs = Math.max(0, this.#jumpedMs + stepMs);
    this.#clockOffsetMs = offsetMs;
  }

  /** Undefined unless a deletion of this policy must still wait. */
  waiting(policy: SnapshotPolicy): PolicyHealth["announced"] {
    const current = this.#current(policy);
    return current !== undefined && this.#context.wallMs() < current.untilMs ? current : undefined;
  }

  /** Returns false after it has announced the deletion. */
  allows(policy: SnapshotPolicy, listed: readonly Candidate[], rules: RetentionRules): boolean {
    const context = this.#context;
    this.watchClock();
    if (this.waiting(policy) !== undefined) return false;
    if (this.#current(policy) !== undefined) {
      this.#jumpedMs = 0;
      return true;
    }
    if (this.#delayMs === 0 || !this.#isLate(policy, listed, rules)) return true;
    const names = expiredSnapshots(listed, rules).map(({ name }) => name);
    this.#announcement = { policyVersion: policy.version, atMs: context.wallMs(), names };
    const until = new Date(context.wallMs() + this.#delayMs).toISOString();
    const fields = { policy: policy.name, snapshotsCount: names.length, until };
    context.session.log.warn(
      { event: "snapshot-deletion-announced", ...fields },
      "a policy will delete overdue snapshots",
    );
    return false;
  }

  get #delayMs(): number {
    return settingValue(this.#context.state.settings, clusterSettings.lateDeleteDelay);
  }

  /** An announcement expires soon after its end, because a jump of the clock may have hidden it. */
  #current(policy: SnapshotPolicy): PolicyHealth["announced"] {
    if (this.#announcement === undefined) return undefined;
    const { policyVersion, atMs, names } = this.#announcement;
    const [nowMs, untilMs] = [this.#context.wallMs(), atMs + this.#delayMs];
    const isInTime = Math.max(atMs - nowMs, nowMs - untilMs) <= deletionLatenessMsMax;
    const isDue = this.#missedMs(policy) >= 0;
    if (policyVersion === policy.version && isInTime && isDue) return { names, untilMs };
    this.#announcement = undefined;
    return undefined;
  }

  #missedMs(policy: SnapshotPolicy): number {
    const nowMs = this.#context.policyMs();
    return nowMs - (policyTimes(policy, nowMs).deletion.nextRunAtMs ?? Infinity);
  }

  #isLate(policy: SnapshotPolicy, listed: readonly Candidate[], rules: RetentionRules): boolean {
    const expired = expiredSnapshots(listed, rules);
    const { updatedAtMs, tasks } = policy;
    if (updatedAtMs >= (tasks.deletion.lastSuccess?.endedAtMs ?? 0)) {
      const nowMs = Math.min(updatedAtMs, rules.nowMs);
      const earlier = listed.filter(({ startedAtMs }) => startedAtMs <= nowMs);
      if (expiredSnapshots(earlier, { ...rules, nowMs }).some((one) => expired.includes(one)))
        return true;
    }
    const withoutJump = expiredSnapshots(listed, { ...rules, nowMs: rules.nowMs - this.#jumpedMs });
    if (expired.length > withoutJump.length) return true;
    const byCount = expiredSnapshots(listed, { ...rules, ageMsMax: undefined });
    return (
      expired.length > byCount.length &&
      this.#missedMs(policy) > deletionLatenessMsMax + this.creationMs
    );
  }
}
