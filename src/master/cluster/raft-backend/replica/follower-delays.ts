/**
 * Measures on the leader how long its followers need to store entries. Their acknowledgements show
 * this, so it needs no report, and works with members of any release.
 */
import { voteResult } from "../../../raft/quorum.js";
import type { MemberId, Membership, ProgressView, RaftView } from "../../../raft/types.js";
import {
  fasterDiskTimesMin,
  syncStalledMs,
  syncWatchIntervalMs,
  successorDelayMsMax,
} from "../../limits.js";

export interface Replication {
  readonly lastLogIndex: number;
  /** Without the leader. */
  readonly followers: readonly Pick<ProgressView, "member" | "match" | "recentActive">[];
  readonly membership: Pick<Membership, "voters" | "votersOutgoing">;
}

/** Returns undefined unless the member leads. */
export function replicationOf(view: RaftView | undefined): Replication | undefined {
  if (view?.role !== "leader") return undefined;
  const { memberId, lastLogIndex, progress, membership } = view;
  const followers = progress.filter(({ member }) => member !== memberId);
  return { lastLogIndex, followers, membership };
}

interface Sample extends Replication {
  readonly atMs: number;
}

export class FollowerDelays {
  /** The oldest first. */
  #samples: Sample[] = [];

  /** Must be called every `syncWatchIntervalMs`, with undefined unless this member leads. */
  note(atMs: number, replication: Replication | undefined): void {
    const recent = this.#samples.filter((sample) => atMs - sample.atMs <= 2 * syncStalledMs);
    this.#samples = replication === undefined ? [] : [...recent, { ...replication, atMs }];
  }

  /**
   * Returns the followers that were much faster during the whole wait for the leader's disk, if a
   * quorum of followers was not slower. Otherwise, the election and each commit would need a disk
   * that is as slow.
   */
  fasterThan(waitedMs: number): MemberId[] {
    const [first, last] = [this.#samples[0], this.#samples.at(-1)];
    if (first === undefined || last === undefined) return [];
    const startMs = last.atMs - waitedMs;
    // A new leader has not seen its followers during the whole wait.
    if (first.atMs > startMs + syncWatchIntervalMs) return [];
    // The leader can also wait for a commit position alone. The last entry then shows the delays.
    const during = this.#samples.filter(
      ({ atMs, lastLogIndex }) => atMs >= startMs || lastLogIndex === last.lastLogIndex,
    );
    const isWithin = (member: MemberId, delayMsMax: number): boolean =>
      during.every((sample) => this.#delayMs(sample, member) <= delayMsMax);
    const notSlower = last.followers
      .filter((one) => one.recentActive && isWithin(one.member, waitedMs))
      .map(({ member }) => member);
    const { voters, votersOutgoing } = last.membership;
    if (voteResult(voters, votersOutgoing, (one) => notSlower.includes(one)) !== "won") return [];
    const delayMsMax = Math.min(waitedMs / fasterDiskTimesMin, successorDelayMsMax);
    return notSlower.filter((member) => isWithin(member, delayMsMax));
  }

  /** The age of the oldest entry that the member lacked, which can be from just after a sample. */
  #delayMs({ atMs, followers }: Sample, member: MemberId): number {
    const match = followers.find((one) => one.member === member)?.match ?? 0;
    const lacked = this.#samples.find((one) => one.atMs <= atMs && one.lastLogIndex > match);
    return atMs - (lacked?.atMs ?? atMs) + syncWatchIntervalMs;
  }
}
