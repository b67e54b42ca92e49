/** A thread that runs SQLite. It responds to each call before it reads the next one. */
import { parentPort, workerData } from "node:worker_threads";
import {
  type Call,
  movableIn,
  type Reply,
  type SentCall,
  sharedSlots,
  type WorkerData,
} from "./calls.js";
import { failureOf } from "../database/failures.js";
import { Interruption, watchForInterruption } from "../database/interruption.js";
import { noteDamage } from "../database/notes.js";
import { connections, operations } from "./operations.js";
import { lowerOwnPriority, ownThreadId } from "./thread-activity.js";
import { limitMemory } from "./thread-memory.js";

function replyTo({ name, path, rest }: Call): Reply {
  try {
    const operation = operations[name] as (path: string, ...rest: readonly unknown[]) => unknown;
    return { result: operation(path, ...rest) };
  } catch (error) {
    const failure = failureOf(error, path);
    if (failure.isDamage) noteDamage(path, error instanceof Error ? error.message : "");
    return { failure, isInterrupted: error instanceof Interruption };
  }
}

const { shared, niceness } = workerData as WorkerData;
Atomics.store(shared, sharedSlots.threadId, ownThreadId());
lowerOwnPriority(niceness);

function serve(call: SentCall): void {
  const { number, connectionsCountMax } = call;
  if (Atomics.compareExchange(shared, sharedSlots.nextCall, number, number + 1) !== number) return;
  watchForInterruption(() => Atomics.load(shared, sharedSlots.interruptedCall) === number);
  const reply = replyTo(call);
  const surplusPaths = connections.trim(connectionsCountMax);
  const moved = movableIn("result" in reply ? reply.result : undefined);
  parentPort?.postMessage(surplusPaths.length === 0 ? reply : { ...reply, surplusPaths }, moved);
}

parentPort?.on("message", (calls: SentCall[]) => {
  // The arguments of a finished call must not stay in memory.
  for (let call = calls.shift(); call !== undefined; call = calls.shift()) {
    serve(call);
    limitMemory(call.name === "search");
  }
});
