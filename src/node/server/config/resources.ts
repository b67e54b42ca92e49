/** The settings `memory` and `threads`, whose defaults depend on the machine. */
import { availableParallelism, totalmem } from "node:os";

import type { Picker } from "../../../common/config/picker.js";
import { sizeText } from "../../../common/config/values.js";
import { memoryBytesMin, memoryBytesPerThread, plannedMemoryBytes } from "../limits.js";
import { defaultThreadsCountOf, type Resources } from "../sizing.js";
import { settings } from "./settings.js";

export interface Machine {
  readonly totalBytes: number;
  /** Infinity without a limit. */
  readonly cgroupBytes: number;
  readonly coresCount: number;
}

export function ownMachine(): Machine {
  const [totalBytes, limitBytes] = [totalmem(), process.constrainedMemory()];
  const cgroupBytes = limitBytes > 0 && limitBytes < totalBytes ? limitBytes : Infinity;
  return { totalBytes, cgroupBytes, coresCount: availableParallelism() };
}

export function pickResources(picker: Picker, machine: Machine): Resources {
  const { totalBytes, cgroupBytes, coresCount } = machine;
  const quarterBytes = Math.floor(totalBytes / 4 / 2 ** 20) * 2 ** 20;
  const defaultBytes =
    cgroupBytes < Infinity ? cgroupBytes : Math.max(plannedMemoryBytes, quarterBytes);
  // Kubernetes passes 0 for a container without a request.
  const givenBytes = picker.pick(settings.memory, defaultBytes) || defaultBytes;
  const bytesMax = Math.max(defaultBytes, Math.min(totalBytes, cgroupBytes));
  const memoryBytes = Math.min(bytesMax, Math.max(memoryBytesMin, givenBytes));
  const warn = (setting: "memory" | "threads", text: string): void => {
    const origin = picker.originOf(settings[setting]);
    picker.warnings.push({ event: "config-doubtful", origin, text: `${setting}: ${text}` });
  };
  if (memoryBytes !== givenBytes) {
    const why = memoryBytes > givenBytes ? "it needs that much" : "it cannot get more here";
    warn("memory", `the node uses ${sizeText(memoryBytes)}, because ${why}`);
  }
  const threadsCount = picker.pick(
    settings.threads,
    defaultThreadsCountOf(memoryBytes, coresCount),
  );
  if (threadsCount > defaultThreadsCountOf(memoryBytes, Infinity)) {
    const needed = sizeText(threadsCount * memoryBytesPerThread);
    warn("threads", `${threadsCount} threads can need ${needed}; raise memory, or use fewer`);
  }
  return { memoryBytes, threadsCount };
}
