/**
 * Detects a silent leader before the fixed election timeout of the Raft core ends.
 *
 * Safety does not depend on this file. A suspicion has the same effect as a closed connection
 * (failover.ts): this member asks for pre-votes and grants them. So a leader is replaced early only
 * if a majority suspects it.
 */
import { assert } from "../../../../common/base/assert.js";
import type { Clock, TimerHandle } from "../../../../common/base/clock.js";
import type { Logger } from "../../../../common/base/log.js";
import type { MemberId, Message } from "../../../raft/types.js";
import {
  latenessHalfLifeMsMax,
  latenessHalfLifePercent,
  newLeaderGraceMs,
  silenceHeartbeatsMin,
  silenceMsMin,
  toleratedLatenessPercent,
  wrongSuspicionHoldMs,
} from "../../limits.js";

export interface SilenceDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Time between two heartbeats, and between two calls of {@link SilenceWatch.onTick}. */
  readonly tickMs: number;
  /** The core starts an election after one to two times this timeout. */
  readonly fixedTimeoutMs: number;
  readonly leader: () => MemberId;
  readonly onSilent: (leader: MemberId) => void;
}

/** The monotonic times of the messages that one leader has sent in one term. */
interface Contact {
  readonly leader: MemberId;
  readonly term: number;
  readonly firstMs: number;
  lastMs: number;
  lastHeartbeatMs: number;
}

export class SilenceWatch {
  readonly #deps: SilenceDeps;
  readonly #startMs: number;
  #lastTickMs: number;
  /** The worst delay of a heartbeat or of this member's timers. It fades with each tick. */
  #latenessMs = 0;
  /** Until this time, only the fixed timeout applies. */
  #fixedUntilMs = Number.NEGATIVE_INFINITY;
  #contact: Contact | undefined;
  #suspect: Contact | undefined;
  #timer: TimerHandle | undefined;

  constructor(deps: SilenceDeps) {
    this.#deps = deps;
    this.#startMs = deps.clock.monotonicMs();
    this.#lastTickMs = this.#startMs;
  }

  onMessage({ kind, from, term }: Pick<Message, "kind" | "from" | "term">): void {
    const isFromLeader = kind === "heartbeat" || kind === "append";
    if (from === this.#suspect?.leader) this.#onSuspectReturned(this.#suspect);
    if (!isFromLeader || term < (this.#contact?.term ?? 0)) return;
    const nowMs = this.#deps.clock.monotonicMs();
    if (this.#contact?.term !== term) {
      this.#contact = { leader: from, term, firstMs: nowMs, lastMs: nowMs, lastHeartbeatMs: nowMs };
    }
    this.#contact.lastMs = nowMs;
    if (kind !== "heartbeat") return;
    this.#noteLateness(nowMs - this.#contact.lastHeartbeatMs - this.#deps.tickMs);
    this.#contact.lastHeartbeatMs = nowMs;
  }

  onTick(): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const elapsedMs = nowMs - this.#lastTickMs;
    this.#lastTickMs = nowMs;
    const ageMs = Math.max(1, nowMs - this.#startMs);
    const halfLifeMs = Math.min(latenessHalfLifeMsMax, (ageMs * latenessHalfLifePercent) / 100);
    this.#latenessMs *= 0.5 ** (elapsedMs / halfLifeMs);
    this.#check(elapsedMs - this.#deps.tickMs);
  }

  close(): void {
    this.#timer?.cancel();
  }

  /**
   * After a pause of this process, timers run before the messages that have arrived meanwhile. Such
   * a pause must not count as silence, so it first raises the timeout by more than its length.
   */
  #check(timerLateMs: number): void {
    const { clock, tickMs, fixedTimeoutMs, leader } = this.#deps;
    this.#timer?.cancel();
    this.#noteLateness(timerLateMs);
    if (this.#isOutage(timerLateMs)) this.#contact = undefined;
    const contact = this.#contact;
    if (contact?.leader !== leader() || contact === this.#suspect) return;
    const nowMs = clock.monotonicMs();
    const timeoutMs = this.#timeoutMs(contact, nowMs);
    if (timeoutMs >= fixedTimeoutMs) return;
    const dueMs = contact.lastMs + timeoutMs;
    if (dueMs <= nowMs) this.#raiseSuspicion(contact, nowMs - contact.lastMs);
    else if (dueMs - nowMs < tickMs) {
      this.#timer = clock.after(Math.ceil(dueMs - nowMs), () => {
        this.#check(clock.monotonicMs() - dueMs);
      });
    }
  }

  #timeoutMs({ firstMs, lastMs }: Contact, nowMs: number): number {
    const { tickMs, fixedTimeoutMs } = this.#deps;
    if (nowMs < this.#fixedUntilMs || lastMs - firstMs < newLeaderGraceMs) return fixedTimeoutMs;
    const shortestMs = Math.max(silenceMsMin, silenceHeartbeatsMin * tickMs);
    return shortestMs + Math.floor((this.#latenessMs * toleratedLatenessPercent) / 100);
  }

  #noteLateness(lateMs: number): void {
    if (!this.#isOutage(lateMs)) this.#latenessMs = Math.max(this.#latenessMs, lateMs);
  }

  /** The fixed timeout would not tolerate such a gap either, so it is no reason to wait longer. */
  #isOutage(gapMs: number): boolean {
    return gapMs >= 2 * this.#deps.fixedTimeoutMs;
  }

  #raiseSuspicion(contact: Contact, silentMs: number): void {
    assert(silentMs > this.#deps.tickMs, "a suspected leader has missed a heartbeat");
    this.#suspect = contact;
    this.#deps.logger.info(
      { event: "leader-silent", term: contact.term, silentMs: Math.round(silentMs) },
      "the leader is silent; asking the other members for an election",
    );
    this.#deps.onSilent(contact.leader);
  }

  #onSuspectReturned({ term, lastMs }: Contact): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const silentMs = Math.round(nowMs - lastMs);
    this.#suspect = undefined;
    if (this.#isOutage(silentMs)) return;
    this.#fixedUntilMs = nowMs + wrongSuspicionHoldMs;
    this.#deps.logger.info(
      { event: "election-timeout-raised", term, silentMs, forMs: wrongSuspicionHoldMs },
      "the silent leader was only slow; using the full election timeout for now",
    );
  }
}
