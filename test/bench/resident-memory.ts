/** Reads the resident memory of a process from /proc, so it needs Linux. */
import { readFileSync, writeFileSync } from "node:fs";

interface Resident {
  readonly nowMib: number;
  readonly peakMib: number;
}

/** Resident memory of a process, now and at its peak. */
export function residentOf(pid: number): Resident {
  const status = readFileSync(`/proc/${String(pid)}/status`, "utf8");
  return { nowMib: field(status, "VmRSS"), peakMib: field(status, "VmHWM") };
}

/** Resets the peak memory of a process. */
export function forgetPeak(pid: number): void {
  writeFileSync(`/proc/${String(pid)}/clear_refs`, "5");
}

function field(status: string, name: string): number {
  const kib = new RegExp(`^${name}:\\s+(\\d+) kB$`, "m").exec(status)?.[1];
  if (kib === undefined) throw new Error(`/proc shows no ${name}`);
  return Number(kib) / 1024;
}
