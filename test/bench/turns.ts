/**
 * Lets the loads of two builds take turns. The speed of a shared machine changes several times in a
 * second, so only short turns give both builds the same conditions.
 */

/** Lets the other task run, and resolves when that task pauses or ends. */
export type GiveTurn = () => Promise<void>;

const sliceMs = 50;

/** Runs only one of its tasks at any time. */
export class Turns {
  #last: Promise<void> = Promise.resolve();

  /** Runs `task` after the earlier ones. It calls `giveTurn` to let waiting tasks run first. */
  async run<T>(task: (giveTurn: GiveTurn) => Promise<T>): Promise<T> {
    let release = await this.#acquire();
    try {
      return await task(async () => {
        release();
        release = await this.#acquire();
      });
    } finally {
      release();
    }
  }

  async #acquire(): Promise<() => void> {
    const previous = this.#last;
    let release = (): void => undefined;
    this.#last = new Promise((resolve) => (release = resolve));
    await previous;
    return release;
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

/** Waits for `pause` while the other task has its turn, so that the pauses of both overlap. */
export async function pauseTogether(
  giveTurn: GiveTurn | undefined,
  pause: Promise<void>,
): Promise<void> {
  await Promise.all([pause, giveTurn?.()]);
}
