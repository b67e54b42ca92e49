/** Forces a garbage collection, so that a test can check that nothing keeps a value in memory. */
import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

export async function collectGarbage(): Promise<void> {
  // Waits for a new task, because a `WeakRef` keeps its target alive during the current one.
  await setImmediate();
  // The flag defines the global `gc` only in contexts that are created afterwards.
  setFlagsFromString("--expose-gc");
  (runInNewContext("gc") as () => void)();
}
