/**
 * A closed loop: each client sends its next call when the previous one was answered. It measures
 * only what the clients see. The caller defines the calls.
 */
import { figuresOf, type RoundFigures } from "./statistics.js";
import { runInSlices, type GiveTurn } from "./turns.js";

/** One call to a server; resolves when it was answered, rejects when it failed. */
export type Call = () => Promise<unknown>;

/** Results of a load. Failed calls are counted and left out of the figures. */
export interface LoadResult {
  readonly figures: RoundFigures;
  readonly failedCount: number;
  /** Number of calls, both successful and failed. */
  readonly callsCount: number;
}

/**
 * Runs one loop for each of `calls` for `durationMs`, then waits for calls in flight.
 * @throws Error if no call succeeded.
 */
export async function measure(
  calls: readonly Call[],
  durationMs: number,
  giveTurn?: GiveTurn,
): Promise<LoadResult> {
  const latenciesMs: number[] = [];
  let failedCount = 0;
  let lastFailure: unknown;
  const loop = async (call: Call, untilMs: number): Promise<void> => {
    do {
      const sentMs = performance.now();
      try {
        await call();
        latenciesMs.push(performance.now() - sentMs);
      } catch (thrown) {
        failedCount += 1;
        lastFailure = thrown;
      }
    } while (performance.now() < untilMs);
  };
  const tookMs = await runInSlices(durationMs, giveTurn, (untilMs) => {
    return Promise.all(calls.map((call) => loop(call, untilMs)));
  });
  if (latenciesMs.length === 0) throw new Error("no call succeeded", { cause: lastFailure });
  const callsCount = latenciesMs.length + failedCount;
  return { figures: figuresOf(latenciesMs, tookMs), failedCount, callsCount };
}

/** Lets the clients make `callsCount` calls in all, so that both sides have been compiled. */
export async function warmUp(calls: readonly Call[], callsCount: number): Promise<void> {
  let leftCount = callsCount;
  const loop = async (call: Call): Promise<void> => {
    while (leftCount > 0) {
      leftCount -= 1;
      // Failures count once something is measured.
      await call().catch(() => undefined);
    }
  };
  await Promise.all(calls.map(loop));
}
