/** Starts a cluster of one real master, for tests of its process. */

import { client, prepareMasters } from "./masters.js";
import type { ProcessCluster } from "./process-cluster.js";
import { eventually } from "./processes.js";

/** Starts one master and waits until it serves requests. Call `closeMasters` after the test. */
export async function startSingleMaster(
  stderr: number | "pipe" = "pipe",
  flags: readonly string[] = [],
): Promise<ProcessCluster> {
  const made = await prepareMasters(1);
  made.master(0).start(flags, stderr);
  await eventually("it serves", () => client(0).state("CONSISTENCY_LINEARIZABLE", 2000));
  return made;
}
