/** Finds a hanging disk while no copy uses it, by writing and syncing a small file. */
import { join } from "node:path";

import type { Clock } from "../../../common/base/clock.js";
import { pause } from "../../../common/host/pause.js";
import type { NodeFiles } from "../files.js";
import { diskProbeIntervalMs } from "../limits.js";
import { HangingDiskError } from "./disk-watch.js";

export interface ProbeDeps {
  /** The result of `watchedFiles`. */
  readonly files: NodeFiles;
  readonly dataDir: string;
  readonly clock: Clock;
  /** Called after each probe for as long as the disk hangs. */
  readonly onHang: (error: HangingDiskError) => void;
}

/** Runs until the signal is aborted. */
export async function probeDisk(deps: ProbeDeps, signal: AbortSignal): Promise<void> {
  for (;;) {
    await pause(deps.clock, diskProbeIntervalMs, signal);
    if (signal.aborted) return;
    await writeProbe(deps).catch((error: unknown) => {
      // A disk that returns an error still responds, and a full one can serve reads.
      if (error instanceof HangingDiskError && !signal.aborted) deps.onHang(error);
    });
  }
}

async function writeProbe({ files, dataDir }: ProbeDeps): Promise<void> {
  const file = await files.open(join(dataDir, "disk-probe"));
  try {
    await file.write(Buffer.from("\n"), 0);
    await file.sync();
  } finally {
    await file.close();
  }
}
