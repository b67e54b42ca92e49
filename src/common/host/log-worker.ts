/**
 * The thread that writes the log. If standard error is full, only this thread blocks, not the main
 * thread.
 */
import { parentPort, workerData } from "node:worker_threads";
import { assert } from "../base/assert.js";
import { descriptorTarget, LineWriter } from "./line-writer.js";
import { logCounter, type LogThreadOptions } from "./log-thread.js";

const { shared, fileDescriptor } = workerData as LogThreadOptions;
assert(parentPort !== null, "the log worker must run in a worker thread");
const port = parentPort;
const counters = new Int32Array(shared);
const lines = new LineWriter(descriptorTarget(fileDescriptor));
let reportedCount = 0;

port.on("message", (line: string) => {
  const isWritten = lines.write(line);
  if (!isWritten) Atomics.add(counters, logCounter.dropped, 1);
  Atomics.add(counters, logCounter.taken, line.length);
  Atomics.notify(counters, logCounter.taken);
  const droppedCount = Atomics.load(counters, logCounter.dropped);
  if (!isWritten || droppedCount === reportedCount) return;
  port.postMessage(droppedCount - reportedCount);
  reportedCount = droppedCount;
});
Atomics.store(counters, logCounter.started, 1);
Atomics.notify(counters, logCounter.started);
