/**
 * Counts allocated bytes, encoded messages and timers on the main thread of a real daemon, which
 * loads this module before its own code. Each message from the parent process names one of
 * the `orders` and returns the totals. This is plain JavaScript, because daemons run without the
 * loader for TypeScript.
 */
import { PerformanceObserver } from "node:perf_hooks";
import process from "node:process";
import { getHeapStatistics } from "node:v8";

const counts = { encodes: 0, encodedBytes: 0, timers: 0, collections: 0 };

// The writer of protobufjs is inside the bundle of the daemon, so it cannot be imported. This
// setter runs when the writer defines its method `finish`.
Object.defineProperty(Object.prototype, "finish", {
  configurable: true,
  set(finish) {
    const counting = function countingFinish() {
      const bytes = finish.call(this);
      counts.encodes += 1;
      counts.encodedBytes += bytes.length;
      return bytes;
    };
    const value = typeof this.uint32 === "function" ? counting : finish;
    Object.defineProperty(this, "finish", { value, writable: true, configurable: true });
  },
});

/** A timer with at most this delay finishes the work of a call, such as a write to the store. */
const deferredMsMax = 250;
/** The timers that are due but must wait, with their callbacks. Undefined if timers run freely. */
let held;
/** The short timers that were set since the timers are held. */
const deferred = new Set();

const { setTimeout, clearTimeout } = globalThis;
for (const name of ["setTimeout", "setInterval"]) {
  const set = globalThis[name];
  globalThis[name] = Object.assign((callback, delayMs = 0, ...args) => {
    counts.timers += 1;
    const run = () => callback(...args);
    const timer = set(() => (held === undefined ? run() : held.set(timer, run)), delayMs);
    if (held !== undefined && delayMs <= deferredMsMax) deferred.add(timer);
    return timer;
  }, set);
}
globalThis.clearTimeout = (timer) => {
  held?.delete(timer);
  deferred.delete(timer);
  clearTimeout(timer);
};
globalThis.clearInterval = globalThis.clearTimeout;

const orders = {
  count() {},
  /** From now on, no timer runs, so that the counts do not depend on the speed of the machine. */
  hold() {
    held = new Map();
    deferred.clear();
  },
  /** Runs each short timer that was set since `hold`, once. */
  async finish() {
    await new Promise((resolve) => setTimeout(resolve, deferredMsMax + 1));
    for (const timer of [...deferred]) {
      const run = held.get(timer);
      held.delete(timer);
      run?.();
    }
  },
  release() {
    for (const [timer, run] of held) {
      held.delete(timer);
      run();
    }
    held = undefined;
  },
};

// `allocatedBytes` is the used heap. Its growth is the allocated memory only if there was no
// garbage collection between two messages. So the parent process must compare `collections`.
new PerformanceObserver((list) => {
  counts.collections += list.getEntries().length;
}).observe({ entryTypes: ["gc"] });

process.on("message", async (order) => {
  await orders[order]();
  const { used_heap_size: allocatedBytes } = getHeapStatistics();
  process.send({ ...counts, allocatedBytes });
});
