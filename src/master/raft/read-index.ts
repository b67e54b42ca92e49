/**
 * The leader's queue of linearizable reads (ReadIndex), which need no log entries. A leader records
 * its commit position, confirms its leadership with a round of heartbeats, and then responds to all
 * reads that were waiting before that round.
 *
 * Rounds have increasing numbers. A response to a round confirms all rounds up to it, so a delayed
 * or repeated response never confirms a later read.
 */
import { assert, assertDefined } from "../../common/base/assert.js";
import { committedIndex } from "./quorum.js";
import type { AckedOf } from "./quorum.js";
import { readWaitingCountMax } from "./limits.js";
import { noMember } from "./types.js";
import type { MemberId, Membership } from "./types.js";

export interface ReadRequest {
  readonly from: MemberId;
  readonly requestId: number;
}

export interface ReadIndexResponse extends ReadRequest {
  readonly logIndex: number;
}

interface WaitingRead extends ReadIndexResponse {
  /** The first round that starts after the read has arrived. */
  readonly round: number;
}

export class ReadQueue {
  readonly #self: MemberId;
  readonly #ackedRounds = new Map<MemberId, number>();
  readonly #ackedOf: AckedOf = (member) => this.#ackedRounds.get(member);
  #heldUntilCommit: ReadRequest[] = [];
  #waiting: WaitingRead[] = [];
  #round = 0;

  constructor(self: MemberId) {
    assert(self !== noMember, "the member ID is set");
    this.#self = self;
  }

  get full(): boolean {
    return this.#heldUntilCommit.length + this.#waiting.length >= readWaitingCountMax;
  }

  /** True if a read waits for a round that has not started. */
  get roundWanted(): boolean {
    const last = this.#waiting.at(-1);
    assert(last === undefined || last.round <= this.#round + 1, "reads wait at most one round");
    return last !== undefined && last.round > this.#round;
  }

  /**
   * Holds a read until the leader has committed an entry of its current term (Raft dissertation,
   * 6.4).
   */
  hold(request: ReadRequest): void {
    assert(!this.full, "no read is added to a full queue");
    assert(this.#waiting.length === 0, "reads are held only before the first one is served");
    this.#heldUntilCommit.push(request);
  }

  add(request: ReadRequest, logIndex: number): void {
    assert(this.#waiting.length < readWaitingCountMax, "no read is added to a full queue");
    assert(logIndex > 0, "a leader that serves reads has committed an entry");
    this.#waiting.push({ ...request, logIndex, round: this.#round + 1 });
  }

  releaseHeld(logIndex: number): void {
    const held = this.#heldUntilCommit;
    this.#heldUntilCommit = [];
    for (const request of held) this.add(request, logIndex);
  }

  /**
   * Starts a new round if a read needs one. Returns the round number for the next heartbeats, or 0
   * if no read is waiting.
   */
  beginRound(): number {
    if (this.#waiting.length === 0) return 0;
    if (this.roundWanted) this.#round += 1;
    this.#ackedRounds.set(this.#self, this.#round);
    assert(!this.roundWanted, "every waiting read is covered by the round");
    return this.#round;
  }

  /**
   * True if `member` has responded to the newest round, and will probably respond to the next one.
   */
  respondedLast(member: MemberId): boolean {
    assert(member !== this.#self, "the leader's own confirmation is part of the round");
    return this.#round > 0 && this.#ackedRounds.get(member) === this.#round;
  }

  /**
   * Records the response of `member` to `round`. Returns true if the response is new and reads are
   * waiting.
   */
  acknowledge(member: MemberId, round: number): boolean {
    assert(member !== this.#self, "the leader's own confirmation is part of the round");
    assert(round > 0, "round 0 confirms nothing");
    if (round > this.#round) return false;
    if (round <= (this.#ackedRounds.get(member) ?? 0)) return false;
    this.#ackedRounds.set(member, round);
    return this.#waiting.length > 0;
  }

  /** Removes and returns all reads that a quorum has confirmed, oldest first. */
  takeConfirmed(membership: Membership): readonly ReadIndexResponse[] {
    if (this.#waiting.length === 0) return this.#waiting;
    const { voters, votersOutgoing } = membership;
    // Given round numbers instead of log positions, this returns the newest round with a quorum.
    const confirmed = committedIndex(voters, votersOutgoing, this.#ackedOf);
    let count = 0;
    while (count < this.#waiting.length) {
      const read = assertDefined(this.#waiting[count], "the queue has no gaps");
      if (read.round > confirmed || read.round > this.#round) break;
      count += 1;
    }
    return this.#waiting.splice(0, count);
  }
}
