/**
 * Processor time as the kernel counts it, which other work on the machine disturbs far less than it
 * does any time on the clock. Needs Linux.
 */
import { readdirSync, readFileSync } from "node:fs";

import { systemCode } from "../../src/master/storage/disk.js";

/** The kernel reports the time of exited children in hundredths of a second. */
const msPerTick = 10;
const ownFields = [11, 12] as const;
const childrenFields = [13, 14] as const;

/** Milliseconds that the threads of these processes have run so far. */
export function processorMs(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + processMs(pid), 0);
}

/** Milliseconds that the first thread of a process has run so far. */
export function mainThreadMs(pid: number): number {
  return threadMs(pid, String(pid));
}

function processMs(pid: number): number {
  let ms = 0;
  for (const thread of readdirSync(`/proc/${String(pid)}/task`)) {
    try {
      ms += threadMs(pid, thread);
    } catch (thrown) {
      // A thread may exit while its process is being read.
      if (!["ENOENT", "ESRCH"].includes(systemCode(thrown))) throw thrown;
    }
  }
  return ms;
}

function threadMs(pid: number, thread: string): number {
  const path = `/proc/${String(pid)}/task/${thread}/schedstat`;
  return Number(readFileSync(path, "utf8").split(" ")[0]) / 1e6;
}

/** Milliseconds that all ended children of this process ran. */
export function endedChildrenMs(): number {
  return ticksMs("self", childrenFields);
}

/** Like {@link processorMs}, but in steps of 10 ms, and including threads that have ended. */
export function lifetimeMs(pid: number): number {
  return ticksMs(String(pid), ownFields);
}

function ticksMs(process: string, positions: readonly number[]): number {
  const stat = readFileSync(`/proc/${process}/stat`, "utf8");
  // The name in parentheses may hold anything; fields are counted from behind it.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return positions.reduce((sum, field) => sum + Number(fields[field]), 0) * msPerTick;
}

/** Milliseconds that the thread with the most written bytes has run so far. */
export function writingThreadMs(pid: number): number {
  const bytesOf = (thread: string): number =>
    Number(
      /^write_bytes: (\d+)/m.exec(
        readFileSync(`/proc/${String(pid)}/task/${thread}/io`, "utf8"),
      )?.[1],
    );
  const threads = readdirSync(`/proc/${String(pid)}/task`);
  return threadMs(
    pid,
    threads.reduce((one, other) => (bytesOf(other) > bytesOf(one) ? other : one)),
  );
}
