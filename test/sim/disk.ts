/**
 * The disk of a master, as one process sees it. It is a disk in memory that loses unsynced data,
 * with latency, a capacity, I/O errors, and power loss during a call. Calls of a process that has
 * ended have no effect.
 */
import type { Random } from "../../src/common/base/random.js";
import { systemCode, type BackgroundDisk, type Disk } from "../../src/master/storage/disk.js";
import type { KeyValueStore, OpenKeyValue } from "../../src/common/host/key-value.js";
import { memoryKeyValue } from "../support/storage/memory-key-value.js";
import { DiskCrash, type MemoryDisk } from "../support/storage/memory-disk.js";
import type { EventLoop } from "./event-loop.js";
import { exponential } from "./seeded.js";

/** Faults change these conditions during a run. */
export interface DiskConditions {
  readonly latencyMinMs: number;
  readonly latencyMeanMs: number;
  /** Added to every call while the disk is slow. */
  extraMs: number;
}

/** The fault of a call: a full disk, an I/O error, or a slow disk. */
export type DiskFault = "full" | "failed" | "slow";

/** The disk access of one process. */
export interface ProcessDisk {
  readonly disk: Disk;
  readonly openKeyValue: OpenKeyValue;
  /** Runs the work of the log after the latency of the disk. */
  readonly schedule: (work: () => void) => void;
}

/** File in which Linux stores the ID of the current boot. */
export const bootIdPath = "/proc/sys/kernel/random/boot_id";

/** Returns a process's view of `memory`. Calls `onPowerLost` if the power fails during a call. */
export function processDisk(
  memory: MemoryDisk,
  deps: {
    readonly loop: EventLoop;
    readonly random: Random;
    readonly conditions: DiskConditions;
    readonly onPowerLost: () => void;
    /** Called when a fault affects a call. */
    readonly onFault: (fault: DiskFault) => void;
  },
): ProcessDisk {
  const { loop, random, conditions, onPowerLost, onFault } = deps;
  const latencyMs = (): number => {
    const { latencyMinMs, latencyMeanMs, extraMs } = conditions;
    if (extraMs > 0) onFault("slow");
    return latencyMinMs + exponential(random, latencyMeanMs) + extraMs;
  };
  const guarded = <T>(call: () => T): T => {
    if (loop.hasEnded) throw new DiskCrash();
    try {
      return call();
    } catch (error) {
      if (error instanceof DiskCrash) onPowerLost();
      else if (systemCode(error) === "ENOSPC") onFault("full");
      else if (systemCode(error) === "EIO") onFault("failed");
      throw error;
    }
  };
  const later = <T>(call: () => T): Promise<T> =>
    new Promise((resolve, reject) => {
      loop.clock.after(latencyMs(), () => {
        try {
          resolve(guarded(call));
        } catch (error) {
          reject(error instanceof Error ? error : new Error(String(error)));
        }
      });
    });
  const background: BackgroundDisk = {
    open: (path, mode) => later(() => memory.open(path, mode)),
    close: (file) =>
      later(() => {
        memory.close(file);
      }),
    pread: (file, target, position) => later(() => memory.pread(file, target, position)),
    pwrite: (file, source, position) =>
      later(() => {
        memory.pwrite(file, source, position);
      }),
    fdatasync: (file) =>
      later(() => {
        memory.fdatasync(file);
      }),
    syncDirectory: (path) =>
      later(() => {
        memory.syncDirectory(path);
      }),
    rename: (from, to) =>
      later(() => {
        memory.rename(from, to);
      }),
    unlink: (path) =>
      later(() => {
        memory.unlink(path);
      }),
    remove: (path) =>
      later(() => {
        memory.remove(path);
      }),
  };
  const disk = { ...foregroundOf(memory, guarded), background };
  const openMemory = memoryKeyValue(disk);
  return {
    disk,
    openKeyValue: async (path, mode) => delayed(await openMemory(path, mode), () => later(nothing)),
    schedule: (work) => {
      loop.clock.after(latencyMs(), work);
    },
  };
}

function foregroundOf(
  memory: MemoryDisk,
  guarded: <T>(call: () => T) => T,
): Omit<Disk, "background"> {
  return {
    open: (path, mode) => guarded(() => memory.open(path, mode)),
    close: (file) => {
      guarded(() => {
        memory.close(file);
      });
    },
    pread: (file, target, position) => guarded(() => memory.pread(file, target, position)),
    pwrite: (file, source, position) => {
      guarded(() => {
        memory.pwrite(file, source, position);
      });
    },
    fdatasync: (file) => {
      guarded(() => {
        memory.fdatasync(file);
      });
    },
    syncDirectory: (path) => {
      guarded(() => {
        memory.syncDirectory(path);
      });
    },
    rename: (from, to) => {
      guarded(() => {
        memory.rename(from, to);
      });
    },
    unlink: (path) => {
      guarded(() => {
        memory.unlink(path);
      });
    },
    list: (path) => guarded(() => memory.list(path)),
    makeDirectory: (path) => {
      guarded(() => {
        memory.makeDirectory(path);
      });
    },
    stat: (path) => guarded(() => memory.stat(path)),
    freeBytes: () => guarded(() => memory.freeBytes()),
  };
}

function nothing(): void {
  // This call only adds latency.
}

/** Adds latency to the writes of a store. */
function delayed(store: KeyValueStore, pause: () => Promise<void>): KeyValueStore {
  return {
    hasMany: (keys) => store.hasMany(keys),
    pages: (pairsCountMax) => store.pages(pairsCountMax),
    write: async (changes, options) => {
      await pause();
      await store.write(changes, options);
    },
    close: () => store.close(),
  };
}
