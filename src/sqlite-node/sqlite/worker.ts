/** A thread that runs SQLite. It responds to each call before it reads the next one. */
import { parentPort } from "node:worker_threads";
import { failureOf } from "./failures.js";
import { noteDamage } from "./notes.js";
import { operations } from "./operations.js";
import type { Call, Reply } from "./thread.js";

function replyTo({ name, path, rest }: Call): Reply {
  try {
    const operation = operations[name] as (path: string, ...rest: readonly unknown[]) => unknown;
    return { result: operation(path, ...rest) };
  } catch (error) {
    const failure = failureOf(error, path);
    if (failure.isDamage) noteDamage(path, error instanceof Error ? error.message : "");
    return { failure };
  }
}

parentPort?.on("message", (call: Call) => {
  parentPort?.postMessage(replyTo(call));
});
