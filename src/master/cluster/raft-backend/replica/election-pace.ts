/**
 * Gives an election the time that slow disks and links need. Each vote waits for two syncs and a
 * round trip, and the fixed timeout would start the next election before that.
 *
 * Safety does not depend on this file: it only slows the timers of the core. A follower that has a
 * leader, and a member that asks for pre-votes, keep their usual speed.
 */
import type { Clock } from "../../../../common/base/clock.js";
import type { Logger } from "../../../../common/base/log.js";
import { noMember, type SoftState } from "../../../raft/types.js";
import {
  electionGrowthHalfLifeMs,
  electionTimeoutsMax,
  firstQuorumCheckTimeoutsMax,
} from "../../limits.js";

export interface PaceDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tickMs: number;
  readonly fixedTimeoutMs: number;
  /** True if the term and the vote of this member are on its disk. */
  readonly isVoteDurable: () => boolean;
}

/** A term whose leader this member has not seen yet. */
interface Election {
  readonly startMs: number;
  /** Time for which the own vote has waited for the disk. Other disks are often as slow. */
  syncMs: number;
  /** Share of a tick that the core has not received yet. */
  credit: number;
}

export class ElectionPace {
  readonly #deps: PaceDeps;
  #soft: SoftState;
  #election: Election | undefined;
  /** Factor of the timeout, which doubles after each election that has timed out. */
  #growth = 1;
  #electedAtMs = 0;
  #graceEndMs = Number.NEGATIVE_INFINITY;

  constructor(deps: PaceDeps, term: number) {
    this.#deps = deps;
    this.#soft = { role: "follower", leader: noMember, term };
  }

  /** True while the first responses to this new leader can be under way, as its votes were. */
  get awaitsFirstResponses(): boolean {
    return this.#soft.role === "leader" && this.#deps.clock.monotonicMs() < this.#graceEndMs;
  }

  /** True if a campaign now could interrupt an election that is only slow. */
  get awaitsVotes(): boolean {
    const { clock, fixedTimeoutMs, isVoteDurable } = this.#deps;
    if (this.#election === undefined) return false;
    const { startMs, syncMs } = this.#election;
    const endMs = startMs + syncMs + this.#timeoutMs(this.#election) - fixedTimeoutMs;
    return !isVoteDurable() || clock.monotonicMs() < endMs;
  }

  onSoftState(soft: SoftState): void {
    const { clock, fixedTimeoutMs } = this.#deps;
    const nowMs = clock.monotonicMs();
    const isNewTerm = soft.term > this.#soft.term;
    this.#soft = soft;
    if (soft.leader === noMember) {
      if (isNewTerm) this.#begin(nowMs);
      return;
    }
    if (this.#election === undefined) return;
    const tookMs = nowMs - this.#election.startMs;
    this.#graceEndMs = nowMs + Math.min(tookMs, firstQuorumCheckTimeoutsMax * fixedTimeoutMs);
    this.#electedAtMs = nowMs;
    this.#election = undefined;
  }

  /** Must be called for each tick. Returns true if the core gets it. */
  takeTick(): boolean {
    const { tickMs, fixedTimeoutMs, isVoteDurable } = this.#deps;
    const election = this.#election;
    if (election === undefined || this.#soft.role === "preCandidate") return true;
    if (!isVoteDurable()) {
      election.syncMs += tickMs;
      return false;
    }
    election.credit += fixedTimeoutMs / this.#timeoutMs(election);
    if (election.credit < 1) return false;
    election.credit -= 1;
    return true;
  }

  #timeoutMs({ syncMs }: Election): number {
    return this.#growth * this.#deps.fixedTimeoutMs + 2 * syncMs;
  }

  #begin(nowMs: number): void {
    const { logger, fixedTimeoutMs } = this.#deps;
    const failed = this.#election;
    this.#election = { startMs: nowMs, syncMs: 0, credit: 0 };
    if (failed === undefined) {
      const halvingsCount = Math.floor((nowMs - this.#electedAtMs) / electionGrowthHalfLifeMs);
      this.#growth = Math.max(1, this.#growth / 2 ** halvingsCount);
    } else if (nowMs - failed.startMs >= fixedTimeoutMs && this.#growth < electionTimeoutsMax) {
      this.#growth *= 2;
      logger.info(
        { event: "election-slow", term: this.#soft.term, timeoutMs: this.#growth * fixedTimeoutMs },
        "an election has timed out; giving the next one more time",
      );
    }
  }
}
