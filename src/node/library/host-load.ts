/** Measures the use of the processors, the memory and the disk of a data node. */
import type { StatsFs } from "node:fs";
import { statfs } from "node:fs/promises";
import { availableParallelism, freemem, totalmem } from "node:os";

import { countedBlockBytes } from "../../common/base/files.js";
import { pause } from "../../common/host/pause.js";
import { nodeClock } from "./async.js";
import { diskSizeWaitMs, freeDiskBytesMin } from "./limits.js";

export interface HostLoad {
  /** Processor time of this process, as a share of all processors. */
  readonly cpuPercent: number;
  readonly memoryPercent: number;
  readonly diskTotalBytes: number;
  readonly diskUsedBytes: number;
}

/** Some file systems report no size. */
export function hasFullDisk({ diskTotalBytes, diskUsedBytes }: HostLoad): boolean {
  return diskTotalBytes > 0 && diskTotalBytes - diskUsedBytes < freeDiskBytesMin;
}

export function diskPercentOf({ diskTotalBytes, diskUsedBytes }: HostLoad): number {
  return diskTotalBytes === 0 ? 0 : (diskUsedBytes / diskTotalBytes) * 100;
}

export function hostLoadOf(directory: string): () => Promise<HostLoad> {
  let beforeMs = performance.now();
  let before = process.cpuUsage();
  let cpuPercent = 0;
  const diskSize = diskSizeOf(directory);
  return async () => {
    const nowMs = performance.now();
    // A shorter interval gives only values near 0 and 100.
    if (nowMs - beforeMs >= 500) {
      const { user, system } = process.cpuUsage(before);
      const availableMs = (nowMs - beforeMs) * availableParallelism();
      cpuPercent = Math.min(100, ((user + system) / 1000 / availableMs) * 100);
      beforeMs = nowMs;
      before = process.cpuUsage();
    }
    const disk = await diskSize();
    const blockBytes = countedBlockBytes(disk);
    const usedBlocks = disk.blocks - disk.bfree;
    return {
      cpuPercent,
      memoryPercent: (1 - freemem() / totalmem()) * 100,
      // Space that is reserved for root is not available for shards.
      diskTotalBytes: (usedBlocks + disk.bavail) * blockBytes,
      diskUsedBytes: usedBlocks * blockBytes,
    };
  };
}

/** Slow syncs can occupy all threads of Node.js, and the masters must not lose the node for that. */
function diskSizeOf(directory: string): () => Promise<StatsFs> {
  let last: StatsFs | undefined;
  let running: { readonly first: Promise<StatsFs>; readonly inTime: Promise<unknown> } | undefined;
  const start = (): NonNullable<typeof running> => {
    const waiting = new AbortController();
    const first = statfs(directory)
      .then((disk) => (last = disk))
      .finally(() => {
        running = undefined;
        waiting.abort();
      });
    return {
      first,
      inTime: Promise.race([first, pause(nodeClock, diskSizeWaitMs, waiting.signal)]),
    };
  };
  return async () => {
    const { first, inTime } = (running ??= start());
    await inTime;
    return last ?? first;
  };
}
