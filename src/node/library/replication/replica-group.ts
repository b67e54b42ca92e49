/**
 * The other copies that a primary must wait for, and the global checkpoint: the last position that
 * all of them have.
 *
 * The group contains each copy that the masters may count as in-sync. A copy leaves it only if the
 * masters have removed it, or if it will call Join again before it starts.
 */
import { status } from "@grpc/grpc-js";

import { CallError } from "../call-error.js";
import type { Authority } from "../copies/controlled-copy.js";
import { Follower, type Sender } from "./follower.js";
import type { EncodedEntry, ReplicaState } from "./messages.js";
import type { ReplicationDeps } from "./replication-deps.js";
import type { ShardLog } from "./shard-log.js";
import type { StoredCopy } from "./stored-copy.js";

interface Waiter {
  readonly position: number;
  readonly round: number;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class ReplicaGroup implements Sender {
  readonly deps: ReplicationDeps;
  readonly copy: StoredCopy;
  readonly log: ShardLog;
  readonly term: number;
  readonly #authority: Authority;
  readonly #followers = new Map<string, Follower>();
  readonly #waiters = new Set<Waiter>();
  /** End of the log before this primary's first write. */
  #firstPosition: number | undefined;
  #round = 0;
  #isEnded = false;

  constructor(deps: ReplicationDeps, copy: StoredCopy, authority: Authority) {
    this.deps = deps;
    this.copy = copy;
    this.log = copy.log;
    this.term = authority.term;
    this.#authority = authority;
  }

  /** -1 until each copy has responded. */
  get globalCheckpoint(): number {
    const positions = [...this.#followers.values()].map(({ position }) => position);
    return Math.min(this.log.progress.end.position, ...positions);
  }

  /** No newer primary had acknowledged a write this long ago. */
  get termAgeMs(): number {
    const nowMs = this.deps.clock.monotonicMs();
    const times = [...this.#followers.values()].map(({ confirmedAtMs }) => confirmedAtMs);
    return nowMs - Math.min(nowMs, ...times);
  }

  /** Adapts the group to the peers in the authority. Changes of earlier primaries must have ended. */
  update(): void {
    this.#firstPosition ??= this.log.progress.end.position;
    const { peers, recovering } = this.#authority;
    const members = peers.filter((peer) => peer.inSync || recovering.has(peer.allocationId));
    for (const [id, follower] of this.#followers) {
      if (members.some((peer) => peer.allocationId === id)) continue;
      follower.end();
      this.#followers.delete(id);
    }
    for (const peer of members) {
      const follower = this.#followers.get(peer.allocationId) ?? new Follower(this, peer);
      follower.peer = peer;
      this.#followers.set(peer.allocationId, follower);
    }
    this.wake();
  }

  /** Must be called after each change of the log. The appended entries must be durable. */
  wake(appended?: readonly EncodedEntry[]): void {
    for (const follower of this.#followers.values()) follower.wake(appended);
    this.onProgress();
  }

  /** Resolves when all copies have the log up to this position. */
  committed(position: number, waitMsMax: number): Promise<void> {
    if (!this.#isEnded && position <= this.globalCheckpoint) return Promise.resolve();
    return this.#wait(position, 0, waitMsMax);
  }

  /**
   * Like {@link committed}, and proves that no newer primary had acknowledged a write when this
   * method was called. Concurrent calls share one message to each copy.
   */
  confirmed(position: number, waitMsMax: number): Promise<void> {
    this.#round += 1;
    const result = this.#wait(position, this.#round, waitMsMax);
    this.wake();
    return result;
  }

  /** True if the caller has the only replica, and that one had no write of another primary. */
  isConfirmedBy({ allocation_id: id, term, position }: ReplicaState): boolean {
    const follower = this.#followers.get(id);
    if (follower === undefined || this.#followers.size > 1) return false;
    return term === this.term && position <= follower.position;
  }

  /** Adds a recovered copy, and resolves when it has all acknowledged writes. */
  async join(allocationId: string, waitMsMax: number): Promise<void> {
    this.#authority.recovering.add(allocationId);
    this.update();
    const follower = this.#followers.get(allocationId);
    await this.confirmed(this.log.progress.end.position, waitMsMax);
    if (follower !== undefined && this.#followers.get(allocationId) === follower) return;
    throw new CallError(status.UNAVAILABLE, `copy ${allocationId} did not follow the primary`);
  }

  end(): void {
    this.#isEnded = true;
    for (const follower of this.#followers.values()) follower.end();
    for (const waiter of this.#waiters) waiter.reject(notPrimary(this.copy.key));
  }

  round(): number {
    return this.#round;
  }

  mayHaveLost(position: number): boolean {
    return this.copy.mayBeReset && position === this.#firstPosition;
  }

  onProgress(): void {
    if (this.#waiters.size === 0) return;
    const { globalCheckpoint } = this;
    const round = Math.min(...[...this.#followers.values()].map((one) => one.confirmedRound));
    for (const waiter of this.#waiters) {
      if (waiter.position <= globalCheckpoint && waiter.round <= round) waiter.resolve();
    }
  }

  onLeft({ peer }: Follower, how: "removed" | "recovering"): void {
    const authority = this.#authority;
    authority.recovering.delete(peer.allocationId);
    if (how === "removed") {
      authority.peers = authority.peers.filter((one) => one.allocationId !== peer.allocationId);
      // The removal has changed the version of the shard. This makes the leader send the new one.
      this.copy.obeyedVersion = 0;
    }
    this.update();
  }

  onReplaced(why: string): void {
    if (this.copy.authority !== this.#authority) return;
    this.deps.logger.warn(
      { event: "primary-stands-down", shard: this.copy.key, term: this.term, why },
      "a primary was replaced and stops accepting writes",
    );
    this.copy.standDown();
  }

  #wait(position: number, round: number, waitMsMax: number): Promise<void> {
    if (this.#isEnded) return Promise.reject(notPrimary(this.copy.key));
    return new Promise((resolve, reject) => {
      const forget = (): void => {
        timer.cancel();
        this.#waiters.delete(waiter);
      };
      const waiter: Waiter = {
        position,
        round,
        resolve: () => {
          forget();
          resolve();
        },
        reject: (error) => {
          forget();
          reject(error);
        },
      };
      const timer = this.deps.clock.after(waitMsMax, () => {
        const text = `${this.copy.key}: a replica is slow, or it does not respond and no master has removed it`;
        waiter.reject(new CallError(status.UNAVAILABLE, text));
      });
      this.#waiters.add(waiter);
      this.onProgress();
    });
  }
}

export function notPrimary(shard: string): CallError {
  return new CallError(status.UNAVAILABLE, `this node is not the primary of ${shard}`);
}
