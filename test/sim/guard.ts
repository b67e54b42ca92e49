/**
 * Blocks the sources of nondeterminism during a run: real clocks, real timers and unseeded random
 * numbers. Their use throws an error. It is also reported to the run, because the caller might
 * catch that error.
 */
import { webcrypto } from "node:crypto";

const closed: readonly {
  readonly holder: object;
  readonly name: string;
  readonly label: string;
}[] = [
  { holder: Date, name: "now", label: "Date.now" },
  { holder: Math, name: "random", label: "Math.random" },
  { holder: performance, name: "now", label: "performance.now" },
  { holder: globalThis, name: "setTimeout", label: "setTimeout" },
  { holder: globalThis, name: "setInterval", label: "setInterval" },
  { holder: globalThis, name: "setImmediate", label: "setImmediate" },
  { holder: webcrypto, name: "randomUUID", label: "crypto.randomUUID" },
  { holder: webcrypto, name: "getRandomValues", label: "crypto.getRandomValues" },
];

/**
 * Runs `work` with these functions blocked. Calls `onTouched` with the name of each one it uses.
 */
export async function isolated<T>(
  work: () => Promise<T>,
  onTouched: (label: string) => void,
): Promise<T> {
  const opened = closed.map(({ holder, name, label }) => {
    const refuse = (callback?: unknown): never => {
      const text = `${label} is used inside a simulation${thrownBy(callback)}`;
      onTouched(text);
      throw new Error(text);
    };
    return replace(holder, name, refuse);
  });
  opened.push(replace(AbortSignal, "any", anyOf));
  try {
    return await work();
  } finally {
    for (const open of opened) open();
  }
}

/** Replaces a property. Returns the function that restores it. */
function replace(holder: object, name: string, value: unknown): () => void {
  const descriptor = Object.getOwnPropertyDescriptor(holder, name);
  Object.defineProperty(holder, name, { value, configurable: true, writable: true });
  return () => {
    if (descriptor === undefined) Reflect.deleteProperty(holder, name);
    else Object.defineProperty(holder, name, descriptor);
  };
}

/**
 * Replaces `AbortSignal.any`. Node.js retains each such signal that has a listener. A long batch
 * would therefore keep thousands of finished clusters in memory.
 */
function anyOf(signals: Iterable<AbortSignal>): AbortSignal {
  const controller = new AbortController();
  for (const signal of signals) {
    const abort = (): void => {
      controller.abort(signal.reason);
    };
    if (signal.aborted) abort();
    else signal.addEventListener("abort", abort, { once: true });
  }
  return controller.signal;
}

/** The product rethrows a bug from a timer, so that only its crash handler can catch it. */
function thrownBy(callback: unknown): string {
  if (typeof callback !== "function") return "";
  try {
    (callback as () => void)();
    return "";
  } catch (thrown) {
    return `, to throw ${thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown)}`;
  }
}
