/**
 * Measures the resource usage of this process and its host, for the node and cluster statistics.
 */
import { statfs } from "node:fs/promises";
import { availableParallelism, freemem, loadavg, totalmem } from "node:os";
import { getHeapStatistics } from "node:v8";

import type { Registry } from "prom-client";

import { countedBlockBytes } from "../../../../common/base/files.js";
import type { ServerDeps } from "../../deps.js";

export interface ProcessStats {
  readonly uptimeMs: number;
  /** CPU time since the start. */
  readonly cpuMs: number;
  /** Average CPU usage since the start, where 100 means all processors. */
  readonly cpuPercent: number;
  readonly processorsCount: number;
  /** Load averages of 1, 5 and 15 minutes. */
  readonly loads: readonly [number, number, number];
  readonly memory: {
    readonly totalBytes: number;
    readonly freeBytes: number;
    readonly usedPercent: number;
    readonly residentBytes: number;
  };
  readonly heap: {
    readonly usedBytes: number;
    readonly committedBytes: number;
    readonly maxBytes: number;
    readonly usedPercent: number;
    /** Buffers outside the heap. */
    readonly externalBytes: number;
  };
  /** Numbers of open and of allowed file descriptors, 0 if the system does not report them. */
  readonly files: { readonly openCount: number; readonly maxCount: number };
  readonly collections: { readonly young: GarbageCollections; readonly old: GarbageCollections };
  /** Disk of the data directory, if there is one. */
  readonly disk: { readonly totalBytes: number; readonly freeBytes: number } | undefined;
}

/** Number and total duration of garbage collections since the start of the process. */
interface GarbageCollections {
  readonly count: number;
  readonly ms: number;
}

export const unknownProcess: ProcessStats = {
  uptimeMs: 0,
  cpuMs: 0,
  cpuPercent: 0,
  processorsCount: 0,
  loads: [0, 0, 0],
  memory: { totalBytes: 0, freeBytes: 0, usedPercent: 0, residentBytes: 0 },
  heap: { usedBytes: 0, committedBytes: 0, maxBytes: 0, usedPercent: 0, externalBytes: 0 },
  files: { openCount: 0, maxCount: 0 },
  collections: { young: { count: 0, ms: 0 }, old: { count: 0, ms: 0 } },
  disk: undefined,
};

export async function measureProcess({
  self,
  metrics,
}: Pick<ServerDeps, "self" | "metrics">): Promise<ProcessStats> {
  const { rss, heapUsed, heapTotal, external } = process.memoryUsage();
  const { heap_size_limit: maxBytes } = getHeapStatistics();
  const { user, system } = process.cpuUsage();
  const uptimeMs = process.uptime() * 1000;
  const cpuMs = (user + system) / 1000;
  const processorsCount = availableParallelism();
  const [load1 = 0, load5 = 0, load15 = 0] = loadavg();
  const total = totalmem();
  const free = freemem();
  const { registry } = metrics;
  return {
    uptimeMs: Math.round(uptimeMs),
    cpuMs: Math.round(cpuMs),
    cpuPercent: Math.min(100, Math.round((100 * cpuMs) / (uptimeMs * processorsCount))),
    processorsCount,
    loads: [load1, load5, load15],
    memory: {
      totalBytes: total,
      freeBytes: free,
      residentBytes: rss,
      usedPercent: Math.round((100 * (total - free)) / total),
    },
    heap: {
      usedBytes: heapUsed,
      committedBytes: heapTotal,
      maxBytes,
      externalBytes: external,
      usedPercent: Math.round((100 * heapUsed) / maxBytes),
    },
    files: {
      openCount: await metricSum(registry, "process_open_fds"),
      maxCount: await metricSum(registry, "process_max_fds"),
    },
    collections: await collectionsOf(registry),
    disk: await diskOf(self.dataDirectory),
  };
}

async function metricSum(registry: Registry, name: string): Promise<number> {
  const metric = await registry.getSingleMetric(name)?.get();
  return (metric?.values ?? []).reduce((sum, { value }) => sum + value, 0);
}

async function collectionsOf(registry: Registry): Promise<ProcessStats["collections"]> {
  const name = "nodejs_gc_duration_seconds";
  const collections = { young: { count: 0, ms: 0 }, old: { count: 0, ms: 0 } };
  const metric = await registry.getSingleMetric(name)?.get();
  for (const one of metric?.values ?? []) {
    const { metricName } = one as { readonly metricName?: string };
    const sum = collections[one.labels["kind"] === "minor" ? "young" : "old"];
    if (metricName === `${name}_count`) sum.count += one.value;
    if (metricName === `${name}_sum`) sum.ms += Math.round(1000 * one.value);
  }
  return collections;
}

async function diskOf(directory: string | undefined): Promise<ProcessStats["disk"]> {
  if (directory === undefined) return undefined;
  try {
    const disk = await statfs(directory);
    const blockBytes = countedBlockBytes(disk);
    const usedBlocks = disk.blocks - disk.bfree;
    const totalBytes = (usedBlocks + disk.bavail) * blockBytes;
    return { totalBytes, freeBytes: disk.bavail * blockBytes };
  } catch {
    // The other statistics are useful without the disk.
    return undefined;
  }
}
