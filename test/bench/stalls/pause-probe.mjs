/**
 * Measures the pauses of the event loop in a master, which loads this module before its own code. A
 * pause is the processor time of the main thread between two ticks of a timer, so it includes
 * garbage collection on that thread, and no time in which other programs used the processor.
 *
 * For each byte on the socket `PAUSE_SOCKET`, the probe sends one line of JSON with the values since
 * the previous line. This is plain JavaScript, because masters run without the TypeScript loader.
 */
import { connect } from "node:net";
import process from "node:process";
import { isMainThread } from "node:worker_threads";

const tickMs = 2;

let lastMs = processorMs();
let report = { longestMs: 0, totalMs: 0 };

if (isMainThread) {
  setInterval(tick, tickMs).unref();
  const socket = connect(process.env.PAUSE_SOCKET).unref();
  socket.on("data", () => {
    // The current iteration of the event loop must end first, so that its pause is complete.
    setTimeout(() => {
      tick();
      socket.write(`${JSON.stringify(report)}\n`);
      report = { longestMs: 0, totalMs: 0 };
    }, 0);
  });
}

function tick() {
  const nowMs = processorMs();
  report.longestMs = Math.max(report.longestMs, nowMs - lastMs);
  report.totalMs += nowMs - lastMs;
  lastMs = nowMs;
}

function processorMs() {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}
