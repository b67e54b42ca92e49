/** Waits in real time, for tests against a real API server. */

/** Polls every few milliseconds until `probe` is true. Fails after 30 s. */
export async function realUntil(description: string, probe: () => boolean): Promise<void> {
  const endMs = performance.now() + 30_000;
  while (!probe()) {
    if (performance.now() > endMs) throw new Error(`never: ${description}`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}
