/** Starts the worker processes of a batch, and passes on their reports. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import type { SeedReport } from "./batch.js";

const mainFile = fileURLToPath(new URL("main.ts", import.meta.url));
/** Most objects live for a few events. With a larger young generation, fewer of them are copied. */
const roomyHeap = [
  "--min-semi-space-size=64",
  "--max-semi-space-size=64",
  "--initial-old-space-size=512",
];

export interface Worker {
  /** Resolves when the worker has exited. Rejects if it has failed. */
  readonly ended: Promise<void>;
  stop(): void;
}

/** Calls `onReport` for each seed. */
export function startWorker(
  args: readonly string[],
  onReport: (report: SeedReport) => void,
): Worker {
  const loader = process.execArgv;
  const child = spawn(process.execPath, [...loader, ...roomyHeap, mainFile, "--worker", ...args], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  let stopped = false;
  createInterface({ input: child.stdout }).on("line", (line) => {
    // The last line of a stopped worker can be incomplete.
    if (!stopped) onReport(JSON.parse(line) as SeedReport);
  });
  const ended = new Promise<void>((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code) => {
      if (code === 0 || stopped) resolve();
      else reject(new Error(`a worker ended with ${String(code)}`));
    });
  });
  return {
    ended,
    stop: () => {
      stopped = true;
      child.kill();
    },
  };
}
