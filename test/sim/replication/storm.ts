/** The storm of the modes `documents`, `snapshots` and `lifecycle`: faults during requests. */
import type { Fault } from "../plan.js";
import type { Scene } from "./scene.js";

/** Runs a request in the background. The storm does not end before the request. */
export type StartRequest = (work: () => Promise<unknown>) => void;

export type StartStep = (step: Fault<string>) => void;

interface Storm {
  readonly steps: readonly Fault<string>[];
  /** Waits for simulated time. If `wait` resolves to true, the remaining steps are skipped. */
  readonly waiter: {
    wait(ms: number): Promise<unknown>;
    until(what: string, holds: () => boolean): Promise<unknown>;
  };
  /** Starts the clients, and returns the function that starts a step. */
  readonly begin: (request: StartRequest, startMs: number) => StartStep;
  /** True if a fault may start another one after the last step. */
  readonly allowsLateFaults?: boolean;
}

/** Starts each step at its time, then waits until all requests and faults have ended. */
export async function runStorm(scene: Scene, storm: Storm): Promise<void> {
  const { steps, waiter, begin, allowsLateFaults = false } = storm;
  const startMs = scene.nowMs;
  let requestsCount = 0;
  const startStep = begin((work) => {
    requestsCount += 1;
    scene.run("client", () => work().finally(() => (requestsCount -= 1)));
  }, startMs);
  for (const step of steps) {
    if ((await waiter.wait(startMs + step.atMs - scene.nowMs)) === true) break;
    startStep(step);
  }
  if (!allowsLateFaults) scene.quietUntilMs = Infinity;
  await waiter.until("the requests end", () => requestsCount + scene.faultsCount === 0);
}
