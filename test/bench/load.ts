/**
 * A closed loop: each client sends its next call when the previous one was answered. It measures
 * only what the clients see. The caller defines the calls.
 */
import { figuresOf, type RoundFigures } from "./statistics.js";
import { runInSlices, type GiveTurn } from "./turns.js";

/** One call to a server; resolves when it was answered, rejects when it failed. */
export type Call = () => Promise<unknown>;

export interface LoadResult {
  readonly figures: RoundFigures;
  readonly callsCount: number;
}

/**
 * Runs one loop for each of `calls` for `durationMs`, then waits for calls in flight.
 * @throws Error if a call fails.
 */
export async function measure(
  calls: readonly Call[],
  durationMs: number,
  giveTurn?: GiveTurn,
): Promise<LoadResult> {
  const latenciesMs: number[] = [];
  const loop = async (call: Call, untilMs: number): Promise<void> => {
    do {
      const sentMs = performance.now();
      await call();
      latenciesMs.push(performance.now() - sentMs);
    } while (performance.now() < untilMs);
  };
  const tookMs = await runInSlices(durationMs, giveTurn, (untilMs) => {
    return Promise.all(calls.map((call) => loop(call, untilMs)));
  });
  return { figures: figuresOf(latenciesMs, tookMs), callsCount: latenciesMs.length };
}

/**
 * Lets the clients make `callsCount` calls in all, so that both sides have been compiled.
 * @throws Error if a call fails.
 */
export async function warmUp(calls: readonly Call[], callsCount: number): Promise<void> {
  let leftCount = callsCount;
  const loop = async (call: Call): Promise<void> => {
    while (leftCount > 0) {
      leftCount -= 1;
      await call();
    }
  };
  await Promise.all(calls.map(loop));
}
