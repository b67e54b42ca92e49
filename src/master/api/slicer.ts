/** Divides long tasks into short time slices, so that they do not block the event loop. */
import { constants, PerformanceObserver } from "node:perf_hooks";

import type { Clock } from "../../common/base/clock.js";
import {
  taskStartGraceMs,
  encodeSliceMs,
  firstSliceMs,
  restBesideCollectionMs,
  restMs,
  restsBesideCollectionCountMax,
  sliceBesideWritesMs,
  sliceBetweenWritesMs,
  slicesWithRestCount,
} from "./limits.js";

/** Time that all tasks share in one iteration of the event loop. */
interface Budget {
  /** Clock of `endMs`. Times of different clocks cannot be compared. */
  readonly clock: Clock;
  readonly endMs: number;
}

interface WaitingTask {
  readonly resume: () => void;
  readonly slicesCount: number;
}

// All tasks share one event loop, and therefore this state.
let currentBudget: Budget | undefined;
/** Oldest first. */
const waitingTasks: WaitingTask[] = [];
let isOldestNext = true;
let pendingWritesCount = 0;
let slicesSinceWriteCount = Infinity;
/** Number of consecutive times that the next slice was postponed for a garbage collection. */
let restsCount = 0;

/**
 * Gives `write` priority over long tasks: their slices are shorter until it has settled, and for
 * some time after that. A write needs several iterations of the event loop, and long tasks delay
 * each of them.
 */
export async function prioritizeWrite<Result>(write: Promise<Result>): Promise<Result> {
  pendingWritesCount += 1;
  try {
    return await write;
  } finally {
    pendingWritesCount -= 1;
    slicesSinceWriteCount = 0;
  }
}

/**
 * Time slices for one long task, such as encoding a large response.
 *
 * All tasks together may use `encodeSliceMs` per iteration of the event loop, and less during
 * writes. A task that starts when this time is used up still gets `firstSliceMs`, so that a short
 * task can finish without another iteration.
 */
export class Slicer {
  readonly #clock: Clock;
  /** Budget of the current slice. It is outdated if the task has awaited something since then. */
  #budget: Budget | undefined;
  #endMs = 0;
  #slicesCount = 0;
  #pausedMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#startSlice();
  }

  /** Total time for which the task has waited for its next slice. */
  get pausedMs(): number {
    return this.#pausedMs;
  }

  /** True if the current slice is used up. The task must then call {@link pause}. */
  due(): boolean {
    if (this.#budget !== currentBudget) this.#startSlice();
    return this.#clock.monotonicMs() >= this.#endMs;
  }

  /**
   * Waits if too many tasks have started in this iteration. Call it first in tasks that arrive in
   * bursts: a monitoring tool that opens a page sends all its requests at once.
   */
  async begin(): Promise<void> {
    if (this.#budget !== currentBudget) this.#startSlice();
    const lastStartMs = (this.#budget?.endMs ?? 0) + taskStartGraceMs;
    if (this.#clock.monotonicMs() >= lastStartMs) await this.pause();
  }

  /** Runs `steps` to its end, and pauses between two steps whenever the slice is used up. */
  async runAll<Result>(steps: Iterator<undefined, Result>): Promise<Result> {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      if (this.due()) await this.pause();
    }
  }

  /** Waits for the next slice. An iteration of the event loop resumes only one waiting task. */
  async pause(): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    await new Promise<void>((resolve) => {
      waitingTasks.push({ resume: resolve, slicesCount: this.#slicesCount });
      if (waitingTasks.length === 1) scheduleNext();
    });
    this.#slicesCount += 1;
    this.#pausedMs += this.#clock.monotonicMs() - startMs;
    this.#startSlice();
  }

  #startSlice(): void {
    const budget = currentBudget?.clock === this.#clock ? currentBudget : startBudget(this.#clock);
    this.#budget = budget;
    this.#endMs = Math.max(budget.endMs, this.#clock.monotonicMs() + firstSliceMs);
  }
}

/**
 * Runs `steps`, which are usually short. Only long ones share the time slices, so short ones never
 * wait for other tasks.
 */
export async function runInSlicesIfLong<Result>(
  steps: Iterator<undefined, Result>,
  clock: Clock,
): Promise<Result> {
  const endMs = clock.monotonicMs() + encodeSliceMs;
  do {
    const step = steps.next();
    if (step.done === true) return step.value;
  } while (clock.monotonicMs() < endMs);
  const slicer = new Slicer(clock);
  await slicer.pause();
  return slicer.runAll(steps);
}

/** Waits until timers and I/O have run, without waiting for other long tasks. */
export function nextIteration(): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, 0);
  });
}

function startBudget(clock: Clock): Budget {
  const budget = { clock, endMs: clock.monotonicMs() + budgetMs() };
  currentBudget = budget;
  setImmediate(() => {
    if (currentBudget === budget) currentBudget = undefined;
  });
  return budget;
}

function budgetMs(): number {
  if (pendingWritesCount > 0) return sliceBesideWritesMs;
  return isWriteRecent() ? sliceBetweenWritesMs : encodeSliceMs;
}

function isWriteRecent(): boolean {
  return pendingWritesCount > 0 || slicesSinceWriteCount < slicesWithRestCount;
}

/**
 * Schedules the next slice. In two cases, a short delay (a "rest") comes before that slice:
 *
 * - During a major garbage collection, until it ends or the maximum number of rests is reached. A
 *   slice would be slow then: for every 64 KiB that it allocates, V8 makes the main thread work
 *   for the collector for some milliseconds.
 * - During writes and for some time after them. The garbage that long tasks leave behind is
 *   collected in pauses, which would delay writes.
 */
function scheduleNext(): void {
  const mustRest = restsCount < restsBesideCollectionCountMax && isCollectingGarbage();
  restsCount = mustRest ? restsCount + 1 : 0;
  if (mustRest) setTimeout(scheduleNext, restBesideCollectionMs);
  else if (isWriteRecent()) setTimeout(resumeNext, restMs);
  else setImmediate(resumeNext);
}

/**
 * Alternates between the oldest task and the task with the fewest slices. Short tasks can overtake
 * long ones, and long ones still make progress.
 */
function resumeNext(): void {
  currentBudget = undefined;
  slicesSinceWriteCount += 1;
  const [next] = waitingTasks.splice(isOldestNext ? 0 : leastServedPosition(), 1);
  isOldestNext = !isOldestNext;
  next?.resume();
  if (waitingTasks.length > 0) scheduleNext();
}

/** Position of the oldest task among those with the fewest slices. */
function leastServedPosition(): number {
  let leastServed = 0;
  let fewestSlicesCount = Infinity;
  for (const [position, { slicesCount }] of waitingTasks.entries()) {
    if (slicesCount >= fewestSlicesCount) continue;
    leastServed = position;
    fewestSlicesCount = slicesCount;
  }
  return leastServed;
}

/** Maximum duration of a major garbage collection, in case its end is not reported. */
const collectionMsMax = 1_000;

let collectionStartMs = -Infinity;
let collectionObserver: PerformanceObserver | undefined;

/**
 * True during a major garbage collection, which takes some tenths of a second about once a minute.
 * Most of the collection runs on other threads, but parts of it block the event loop. The first
 * call starts observing collections.
 */
export function isCollectingGarbage(): boolean {
  collectionObserver ??= observeCollections();
  return performance.now() < collectionStartMs + collectionMsMax;
}

function observeCollections(): PerformanceObserver {
  const observer = new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      // The types of Node.js do not include the detail.
      const { detail } = entry as unknown as { readonly detail: { readonly kind: number } };
      const { kind } = detail;
      // The start of a collection is reported as a separate, incremental entry.
      if (kind === constants.NODE_PERFORMANCE_GC_INCREMENTAL) collectionStartMs = entry.startTime;
      else if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) collectionStartMs = -Infinity;
    }
  });
  observer.observe({ entryTypes: ["gc"] });
  return observer;
}
