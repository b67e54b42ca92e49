/** Divides the file descriptors of the process, so that connections cannot starve the copies. */
import { readFileSync } from "node:fs";

import { openFilesCheckMs, reservedFilesCount } from "./limits.js";

/** A forwarded request needs a second connection, and the node itself connects to its peers. */
const shares = { copies: 0.4, clients: 0.3, forwarding: 0.05, grpc: 0.15 };
/** For a system that does not report its limit. */
const assumedCountMax = 65_536;

let known = { countMax: assumedCountMax, atMs: -Infinity };

/** Follows changes of the limit while the process runs. */
export function openFilesMax(use: keyof typeof shares): number {
  const nowMs = performance.now();
  if (nowMs - known.atMs >= openFilesCheckMs) {
    known = { countMax: readLimit() ?? known.countMax, atMs: nowMs };
  }
  const reservedCount = Math.min(reservedFilesCount, known.countMax / 2);
  return Math.ceil((known.countMax - reservedCount) * shares[use]);
}

function readLimit(): number | undefined {
  try {
    const [, count] =
      /^Max open files\s+(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8")) ?? [];
    return count === undefined ? undefined : Number(count);
  } catch {
    return undefined;
  }
}
