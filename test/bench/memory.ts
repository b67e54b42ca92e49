/**
 * Resident memory of the masters, as the kernel counts it: just formed, and holding 1 000 indices
 * of 10 shards. No data nodes are registered, so the copies are unassigned.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";

import type { Run } from "./compare.js";
import { BenchMasters } from "./bench-masters.js";
import { formatTable, type Part } from "./report.js";
import { pauseTogether } from "./turns.js";

const barMib = 256;
const indicesCount = 1000;
const shardsPerIndex = 10;
const settleMs = 3000;

interface Resident {
  readonly nowMib: number;
  readonly peakMib: number;
}

/** Needs Linux: reads /proc. */
export async function benchMemory(run: Run): Promise<Part> {
  run.say("starting the cluster");
  const masters = await BenchMasters.start(run);
  await pauseTogether(run.giveTurn, pause(settleMs));
  const empty = residents(masters);
  const names = Array.from({ length: indicesCount }, (_, i) => `memory-${String(i)}`);
  run.say(`creating ${String(indicesCount)} indices`);
  await masters.createIndices(names, shardsPerIndex);
  await pauseTogether(run.giveTurn, pause(settleMs));
  const filled = residents(masters);
  const leader = await masters.leader();
  const rows = filled.map((one, member) => [
    `${masters.cluster.config(member).nodeId}${member === leader ? " (leader)" : ""}`,
    ...[empty[member]?.nowMib, one.nowMib, one.peakMib].map((mib) => (mib ?? 0).toFixed(0)),
  ]);
  const worstMib = Math.max(...filled.map((one) => one.nowMib));
  return {
    lines: [
      `resident memory of each master, empty and with ${String(indicesCount)} indices of ` +
        `${String(shardsPerIndex)} shards, no data nodes`,
      "",
      ...formatTable(["master", "empty MiB", "filled MiB", "peak MiB"], rows),
    ],
    verdicts: [
      {
        bar: `memory of a master that grew to 10 000 shards: < ${String(barMib)} MiB`,
        measured: `${worstMib.toFixed(0)} MiB`,
        met: worstMib < barMib,
      },
    ],
    figures: [
      { name: "empty, largest master, MiB", values: [Math.max(...empty.map((one) => one.nowMib))] },
      { name: "10 000 shards, largest master, MiB", values: [worstMib] },
    ],
  };
}

function residents(masters: BenchMasters): readonly Resident[] {
  return masters.cluster.masters.map((master) => residentOf(master.pid));
}

/** Resident memory of a process, now and at its most. */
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
