/**
 * Tells if a thread works or waits for a disk that hangs. One statement can take long in both
 * cases, so it uses the counters that Linux has for each thread.
 */
import { readFileSync, readlinkSync } from "node:fs";
import { basename } from "node:path";

import { activeBytesMin, activeTicksMin } from "../limits.js";

export interface Activity {
  /** Processor time, in ticks of 10 ms. */
  readonly ticksCount: number;
  /** Bytes that the thread has read and written. */
  readonly ioBytes: number;
}

/** Returns the kernel's ID of the calling thread, or -1 if it is unknown. */
export function ownThreadId(): number {
  try {
    return Number(basename(readlinkSync("/proc/thread-self")));
  } catch {
    return -1;
  }
}

/** A counter that the system does not have is 0. */
export function activityOf(threadId: number): Activity {
  const stat = textOf(threadId, "stat");
  // The fields `utime` and `stime` are the 12th and 13th after the name of the thread.
  const times = stat
    .slice(stat.lastIndexOf(")") + 2)
    .split(" ")
    .slice(11, 13);
  const sizes = textOf(threadId, "io").match(/(?<=^[rw]char: )\d+/gm) ?? [];
  return { ticksCount: sumOf(times), ioBytes: sumOf(sizes) };
}

export function isActive(before: Activity, after: Activity): boolean {
  return (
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
