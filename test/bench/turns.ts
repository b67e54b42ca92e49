/**
 * Lets the loads of two builds take turns. The speed of a shared machine changes several times in a
 * second, so only short turns give both builds the same conditions.
 */
import type { ChildProcess } from "node:child_process";
import { setTimeout as wait } from "node:timers/promises";

import { createRandom, type Random } from "../../src/common/base/random.js";

/** Ends a step of a task, and resolves when its next step may run. */
export type GiveTurn = () => Promise<void>;

const sliceMs = 50;
/** One minute in total. Both tasks take all of these slices, so that their later steps match. */
const stoppingSlicesCount = 1200;

interface Waiting {
  /** Number of times that the task has called `giveTurn`. */
  readonly step: number;
  readonly resume: () => void;
}

/**
 * Runs only one of two tasks at any time. They start in the order of the calls to `run`. For each
 * later step, the order is random, because a load is measurably slower after a pause than after
 * another load.
 */
export class Turns {
  readonly #random: Random;
  readonly #waiting: Waiting[] = [];
  #isBusy = false;

  constructor(seed: number) {
    this.#random = createRandom(seed);
  }

  /** `task` calls `giveTurn` between its steps. No task gets more than one step ahead. */
  async run<T>(task: (giveTurn: GiveTurn) => Promise<T>): Promise<T> {
    let step = 0;
    const wait = (): Promise<void> => new Promise((resume) => this.#waiting.push({ step, resume }));
    const start = wait();
    if (!this.#isBusy) this.#resumeNext();
    await start;
    try {
      return await task(() => {
        step += 1;
        const next = wait();
        this.#resumeNext();
        return next;
      });
    } finally {
      this.#resumeNext();
    }
  }

  #resumeNext(): void {
    const [first, second] = this.#waiting;
    if (first?.step === second?.step && this.#random.below(2) === 0) this.#waiting.reverse();
    const next = this.#waiting.shift();
    this.#isBusy = next !== undefined;
    next?.resume();
  }
}

/**
 * Runs `load` for `durationMs`, in short slices if there is a `giveTurn`.
 * @returns The time in ms that the slices took, without the turns of the other task.
 */
export async function runInSlices(
  durationMs: number,
  giveTurn: GiveTurn | undefined,
  load: (untilMs: number) => Promise<unknown>,
): Promise<number> {
  const slicesCount = giveTurn === undefined ? 1 : Math.ceil(durationMs / sliceMs);
  let tookMs = 0;
  await giveTurn?.();
  for (let slice = 0; slice < slicesCount; slice += 1) {
    const startMs = performance.now();
    await load(startMs + durationMs / slicesCount);
    tookMs += performance.now() - startMs;
    await giveTurn?.();
  }
  return tookMs;
}

/**
 * Waits for `work` of a process, which is stopped while the other task has its turn.
 * @param work Resolves with the duration of its measured part, which ends with it.
 * @returns That duration without the time for which the process was stopped.
 */
export async function stopBetweenSlices(
  child: Pick<ChildProcess, "kill">,
  giveTurn: GiveTurn,
  work: Promise<number>,
): Promise<number> {
  const done = work.then(() => true);
  const slices: (readonly [startMs: number, endMs: number])[] = [];
  let isDone = false;
  for (let slice = 0; slice < stoppingSlicesCount || !isDone; slice += 1) {
    if (!isDone) {
      child.kill("SIGCONT");
      const startMs = performance.now();
      isDone = await Promise.race([done, wait(sliceMs, false)]);
      slices.push([startMs, performance.now()]);
      child.kill("SIGSTOP");
    }
    await giveTurn();
  }
  child.kill("SIGCONT");
  const fromMs = (slices.at(-1)?.[1] ?? 0) - (await work);
  return slices.reduce((sum, [start, end]) => sum + Math.max(0, end - Math.max(start, fromMs)), 0);
}

/** Waits for `pause` while the other task has its turn, so that the pauses of both overlap. */
export async function pauseTogether(
  giveTurn: GiveTurn | undefined,
  pause: Promise<void>,
): Promise<void> {
  await Promise.all([pause, giveTurn?.()]);
}
