/**
 * Measures a leader of many data nodes while nothing changes and there are no requests: its
 * processor time, and how often its main thread wakes. Needs Linux. There is no bar, because on a
 * busy machine only the ratio to another build is meaningful.
 */
import { fork } from "node:child_process";
import { readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import type { Run } from "./compare.js";
import { processorMs } from "./processor-time.js";
import { formatTable, type Part } from "./report.js";
import { median } from "./statistics.js";
import { startDaemon, told } from "./surfaces/daemon.js";

const heartbeatsProgram = fileURLToPath(new URL("./idle-heartbeats.ts", import.meta.url));
const nodesCount = 1_000;
const quickNodesCount = 100;
const roundMs = 5_000;
/** The compiler has seen the code often enough by then. */
const warmUpMs = 15_000;

interface Second {
  readonly processorMs: number;
  readonly wakesCount: number;
}

/** `npm run bench -- idle`. */
export async function benchIdle(run: Run): Promise<Part> {
  const count = run.isQuick ? quickNodesCount : nodesCount;
  const { pid, grpcAddress } = await startDaemon(run, count, []);
  const heartbeats = fork(heartbeatsProgram, [grpcAddress, String(count)]);
  const kill = (): void => {
    heartbeats.kill("SIGKILL");
  };
  run.lifetime.add({ close: kill, killNow: kill });
  await told(heartbeats);
  run.say("warming up");
  await pause(warmUpMs);
  const seconds: Second[] = [];
  for (let round = 1; round <= run.rounds; round += 1) {
    run.say(`round ${String(round)} of ${String(run.rounds)}`);
    seconds.push(await measure(pid));
  }
  if (heartbeats.exitCode !== null) throw new Error("a heartbeat failed; see the output above");
  const busyMs = median(seconds.map((one) => one.processorMs));
  const wakesCount = median(seconds.map((one) => one.wakesCount));
  return {
    lines: [
      `a leader of ${String(count)} data nodes with 100 copies each; nothing changes; each node ` +
        "sends a heartbeat every 2 s",
      "",
      ...formatTable(
        ["in a second", ""],
        [
          ["processor time, ms", busyMs.toFixed(0)],
          ["wakes of the main thread", wakesCount.toFixed(0)],
        ],
      ),
    ],
    verdicts: [],
    figures: [
      { name: "processor time in a second, ms", values: [busyMs] },
      { name: "wakes in a second", values: [wakesCount] },
    ],
  };
}

async function measure(pid: number): Promise<Second> {
  const startMs = performance.now();
  const [busyMs, wakes] = [processorMs([pid]), wakesOf(pid)];
  await pause(roundMs);
  const seconds = (performance.now() - startMs) / 1_000;
  return {
    processorMs: (processorMs([pid]) - busyMs) / seconds,
    wakesCount: (wakesOf(pid) - wakes) / seconds,
  };
}

/** Times that the main thread has slept so far. */
function wakesOf(pid: number): number {
  const status = readFileSync(`/proc/${String(pid)}/status`, "utf8");
  return Number(/^voluntary_ctxt_switches:\s+(\d+)$/m.exec(status)?.[1]);
}
