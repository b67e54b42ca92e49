/** Waits in real time, for tests against a real API server. Other tests use a virtual clock. */
import { setTimeout as sleep } from "node:timers/promises";

/** Polls until `condition` is true. Throws after 30 s. */
export async function realUntil(description: string, condition: () => boolean): Promise<void> {
  const deadlineMs = performance.now() + 30_000;
  while (!condition()) {
    if (performance.now() > deadlineMs) throw new Error(`not true after 30 s: ${description}`);
    await sleep(5);
  }
}
