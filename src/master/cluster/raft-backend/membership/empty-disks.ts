/** The masters that have returned with an empty disk, and wait to replace their previous identity. */
import type { Clock } from "../../../../common/base/clock.js";
import { memberCheckIntervalMs } from "../../limits.js";
import type { MemberRecord } from "../../machine/member-directory.js";
import type { WaitingMaster } from "../../member.js";

/** A waiting master repeats its request much more often than this. */
const forgottenAfterMs = 10_000;

export interface Absence {
  readonly lostAfterChecks: number;
  readonly awayChecks: number;
}

export class EmptyDisks {
  readonly #clock: Clock;
  readonly #byNodeId = new Map<string, WaitingMaster & { readonly seenMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Call this for each request that must wait. */
  onRequest(
    directory: { readonly members: readonly MemberRecord[] },
    { memberId, nodeId }: { readonly memberId: number; readonly nodeId: string },
    { lostAfterChecks, awayChecks }: Absence,
  ): void {
    if (!directory.members.some((one) => one.memberId === memberId && one.nodeId === nodeId))
      return;
    const leftMs = (lostAfterChecks - awayChecks) * memberCheckIntervalMs;
    const wallMs = Math.round(this.#clock.wallMs());
    const { sinceMs = wallMs } = this.#recent.find((one) => one.nodeId === nodeId) ?? {};
    const untilMs = lostAfterChecks === 0 ? undefined : wallMs + leftMs;
    this.#byNodeId.set(nodeId, { nodeId, sinceMs, untilMs, seenMs: this.#clock.monotonicMs() });
  }

  /** Omits masters that have become reachable members. */
  waitingIn(
    { members }: { readonly members: readonly MemberRecord[] },
    isReachable: (memberId: number) => boolean,
  ): WaitingMaster[] {
    return this.#recent.filter(({ nodeId }) =>
      members.every((one) => one.nodeId !== nodeId || !isReachable(one.memberId)),
    );
  }

  get #recent(): WaitingMaster[] {
    const oldestMs = this.#clock.monotonicMs() - forgottenAfterMs;
    return [...this.#byNodeId.values()]
      .filter(({ seenMs }) => seenMs > oldestMs)
      .map(({ nodeId, sinceMs, untilMs }) => ({ nodeId, sinceMs, untilMs }));
  }
}

export function emptyDiskText({ nodeId, untilMs }: WaitingMaster): string {
  const plan =
    untilMs === undefined
      ? "waits until an operator replaces its previous identity"
      : `replaces its previous identity at ${new Date(untilMs).toISOString()}`;
  return `${nodeId} has an empty disk and ${plan}. If the disk is only unmounted, stop ${nodeId}.`;
}
