/** Schedules the early campaigns of a member whose leader is disconnected or silent. */
import type { Clock, TimerHandle } from "../../../../common/base/clock.js";
import type { Random } from "../../../../common/base/random.js";
import {
  failoverAttemptsMax,
  failoverJitterMs,
  failoverRetryMs,
  failoverSpreadMs,
  failoverTurnMs,
  failoverTurnsMax,
} from "../../limits.js";

interface FailoverHost {
  isLeaderless(): boolean;
  /** True if the votes of an election can still be waiting for slow disks or links. */
  awaitsVotes(): boolean;
  forgetLeader(): void;
  campaign(): void;
  /** Ends the request of this member for pre-votes, if it has one. */
  withdraw(): void;
  /** Monotonic time of this member's last vote or pre-vote for another one. */
  lastGrantMs(): number;
}

/**
 * Starts an election soon after contact with the leader was lost, instead of after a whole
 * election timeout. The delay differs between members. If the leader is still alive, the other
 * members reject the pre-vote, and its next heartbeat ends the attempt. After a split vote, this
 * member retries a few times.
 */
export class Failover {
  readonly #host: FailoverHost;
  readonly #clock: Clock;
  readonly #random: Random;
  #timer: TimerHandle | undefined;
  /** Number of the scheduled attempt, or 0 if none is scheduled. */
  #attempt = 0;
  #lostAtMs = 0;

  constructor(host: FailoverHost, clock: Clock, random: Random) {
    this.#host = host;
    this.#clock = clock;
    this.#random = random;
  }

  /**
   * Schedules a campaign of this member, after the loss of the leader or at the start of a new
   * cluster. `rank` is the number of members that campaign before this one. A random delay alone
   * would too often let two members split the vote, and the retry is slow.
   */
  onLeaderLost(rank: number): void {
    this.#host.forgetLeader();
    this.#lostAtMs = this.#clock.monotonicMs();
    const turnMs = Math.min(rank, failoverTurnsMax) * failoverTurnMs;
    this.#scheduleCampaign(turnMs + this.#random.below(failoverJitterMs + 1), 1);
  }

  /**
   * This member has voted for one with an earlier turn. On a link that is slower than a turn, both
   * would otherwise win their pre-votes, and then split the vote.
   */
  onGrantedToEarlier(): void {
    if (this.#attempt > 0) this.#host.withdraw();
  }

  /**
   * An election has started. Its votes need about as long as its pre-votes did, so the next attempt
   * waits longer on slow links. It would otherwise interrupt that election.
   */
  onElection(): void {
    if (this.#attempt === 0) return;
    const tookMs = this.#clock.monotonicMs() - this.#lostAtMs;
    this.#scheduleCampaign(Math.max(this.#retryMs(), 2 * tookMs), this.#attempt);
  }

  close(): void {
    this.#timer?.cancel();
    this.#attempt = 0;
  }

  #scheduleCampaign(delayMs: number, attempt: number): void {
    this.#timer?.cancel();
    this.#attempt = attempt;
    this.#timer = this.#clock.after(delayMs, () => {
      this.#attempt = 0;
      if (!this.#host.isLeaderless() || attempt > failoverAttemptsMax) return;
      const sinceGrantMs = this.#clock.monotonicMs() - this.#host.lastGrantMs();
      // After a recent vote for another member, a campaign would compete with that member.
      if (sinceGrantMs >= failoverRetryMs && !this.#host.awaitsVotes()) this.#host.campaign();
      this.#scheduleCampaign(this.#retryMs(), attempt + 1);
    });
  }

  #retryMs(): number {
    return failoverRetryMs + this.#random.below(failoverSpreadMs + 1);
  }
}
