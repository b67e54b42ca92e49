/**
 * A clock for the deadlines of thousands of short calls. Most calls end before their deadline, so
 * they share one system timer, which is set to the earliest deadline. Also exports `Bag`, the
 * unordered set that holds the pending deadlines.
 */
import type { Clock, TimerHandle } from "./clock.js";
import { assert } from "./assert.js";

/** One pending call of `after`, with a sequence `number` that orders alarms with equal times. */
class Alarm implements TimerHandle, BagMember {
  readonly atMs: number;
  readonly callback: () => void;
  readonly number: number;
  bagPosition = -1;
  readonly #all: Bag<Alarm>;

  constructor(all: Bag<Alarm>, atMs: number, number: number, callback: () => void) {
    this.#all = all;
    this.atMs = atMs;
    this.number = number;
    this.callback = callback;
    all.add(this);
  }

  cancel(): void {
    this.#all.delete(this);
  }
}

/**
 * Limits the time spent on scanning all alarms when the system timer fires: the next scan waits at
 * least 1 ms for every 2,000 alarms.
 */
const alarmsPerMsCount = 2000;

export class SharedTimer implements Clock {
  readonly #clock: Clock;
  readonly #alarms = new Bag<Alarm>();
  #createdCount = 0;
  #armed: { readonly atMs: number; readonly timer: TimerHandle } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  wallMs(): number {
    return this.#clock.wallMs();
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs();
  }

  after(delayMs: number, callback: () => void): TimerHandle {
    this.#createdCount += 1;
    const atMs = this.#clock.monotonicMs() + delayMs;
    const alarm = new Alarm(this.#alarms, atMs, this.#createdCount, callback);
    if (this.#armed === undefined || alarm.atMs < this.#armed.atMs) this.#arm(alarm.atMs);
    return alarm;
  }

  #arm(atMs: number): void {
    this.#armed?.timer.cancel();
    const delayMs = Math.max(0, atMs - this.#clock.monotonicMs());
    const timer = this.#clock.after(delayMs, () => {
      this.#armed = undefined;
      this.#fire();
    });
    this.#armed = { atMs, timer };
  }

  #fire(): void {
    const nowMs = this.#clock.monotonicMs();
    let nextMs = Number.POSITIVE_INFINITY;
    const due: Alarm[] = [];
    for (const alarm of this.#alarms.all()) {
      if (alarm.atMs <= nowMs) due.push(alarm);
      else nextMs = Math.min(nextMs, alarm.atMs);
    }
    due.sort((a, b) => a.atMs - b.atMs || a.number - b.number);
    const pauseMs = Math.floor(this.#alarms.size / alarmsPerMsCount);
    for (const alarm of due) {
      // A callback can cancel another alarm.
      if (this.#alarms.delete(alarm)) alarm.callback();
    }
    if (nextMs === Number.POSITIVE_INFINITY) return;
    const atMs = Math.max(nextMs, nowMs + pauseMs);
    // A callback can have set an earlier alarm.
    if (this.#armed === undefined || atMs < this.#armed.atMs) this.#arm(atMs);
  }
}

/**
 * An object that can be in one {@link Bag} at a time, with `bagPosition` as its array index there
 * (-1 outside a bag).
 */
export interface BagMember {
  bagPosition: number;
}

/**
 * A set without order, for members that are added and removed thousands of times per second. A Set
 * would keep allocating new hash tables, and old tables keep their members until the next major
 * garbage collection.
 */
export class Bag<Member extends BagMember> {
  readonly #members: Member[] = [];

  get size(): number {
    return this.#members.length;
  }

  at(position: number): Member | undefined {
    return this.#members[position];
  }

  add(member: Member): void {
    assert(member.bagPosition < 0, "a new member must not already be in a bag");
    member.bagPosition = this.#members.length;
    this.#members.push(member);
  }

  delete(member: Member): boolean {
    const { bagPosition } = member;
    if (bagPosition < 0) return false;
    const last = this.#members.pop();
    if (last !== undefined && last !== member) {
      this.#members[bagPosition] = last;
      last.bagPosition = bagPosition;
    }
    member.bagPosition = -1;
    return true;
  }

  all(): Member[] {
    return this.#members.slice();
  }
}
