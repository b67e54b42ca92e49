/** Waits for a condition in real time. */

/** Polls every few milliseconds until `probe` is true. Fails after 30 s. */
export async function realUntil(what: string, probe: () => boolean): Promise<void> {
  const endMs = performance.now() + 30_000;
  while (!probe()) {
    if (performance.now() > endMs) throw new Error(`never: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}
