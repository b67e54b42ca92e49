/**
 * Tells if a thread works or waits for a disk that hangs. One statement can take long in both
 * cases, so it uses the counters that Linux has for each thread.
 */
import { readFileSync, readlinkSync } from "node:fs";
import { getPriority, setPriority } from "node:os";
import { basename } from "node:path";

import { activeBytesMin, activeTicksMin } from "../limits.js";

const nicenessMax = 19;

export interface Activity {
  /** Processor time, in ticks of 10 ms. */
  readonly ticksCount: number;
  /** Bytes that the thread has read and written. */
  readonly ioBytes: number;
  /** True if it runs, or waits only for a processor. */
  readonly isRunnable: boolean;
}

/** Returns the kernel's ID of the calling thread, or -1 if it is unknown. */
export function ownThreadId(): number {
  try {
    return Number(basename(readlinkSync("/proc/thread-self")));
  } catch {
    return -1;
  }
}

/** Has no effect on a system without priorities for single threads. */
export function lowerOwnPriority(niceness: number): void {
  const threadId = niceness > 0 ? ownThreadId() : -1;
  if (threadId < 0) return;
  try {
    setPriority(threadId, Math.min(getPriority(threadId) + niceness, nicenessMax));
  } catch {
    // A sandbox can forbid the call. The thread then competes equally with the others.
  }
}

/** A counter that the system does not have is 0. */
export function activityOf(threadId: number): Activity {
  const stat = textOf(threadId, "stat");
  // After the name of the thread, the first field is its state, and the 12th and 13th are its times.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const sizes = textOf(threadId, "io").match(/(?<=^[rw]char: )\d+/gm) ?? [];
  return {
    ticksCount: sumOf(fields.slice(11, 13)),
    ioBytes: sumOf(sizes),
    isRunnable: fields[0] === "R",
  };
}

export function isActive(before: Activity, after: Activity): boolean {
  return (
    (before.isRunnable && after.isRunnable) ||
    after.ticksCount - before.ticksCount >= activeTicksMin ||
    after.ioBytes - before.ioBytes >= activeBytesMin
  );
}

function sumOf(numbers: readonly string[]): number {
  return numbers.reduce((sum, text) => sum + Number(text), 0);
}

function textOf(threadId: number, name: string): string {
  try {
    return readFileSync(`/proc/self/task/${threadId}/${name}`, "utf8");
  } catch {
    return "";
  }
}
