/** The objects and functions that all steps of a disaster use. */
import type { Random } from "../../../../src/common/base/random.js";
import type { ClusterState } from "../../../../src/common/model/model.js";
import { runSimulatedAdmin } from "../../../support/cli/simulated-admin.js";
import type { Scene } from "../scene.js";
import type { Disks } from "./disks.js";
import type { Ledger } from "./ledger.js";
import type { Writer } from "./writer.js";

export interface Stage {
  readonly scene: Scene;
  readonly disks: Disks;
  readonly ledger: Ledger;
  readonly writer: Writer;
  readonly backups: ClusterState[];
  /** A new one for each step. */
  readonly random: Random;
}

export async function admin(
  { scene }: Stage,
  line: string,
): Promise<{ readonly exit: number; readonly output: string }> {
  scene.note(`quidditch-admin ${line}`);
  const result = await runSimulatedAdmin(scene.cluster, line);
  scene.note(`  exit ${result.exit}: ${result.output.replaceAll("\n", "\n      ")}`);
  const words = line.split(" ").filter((word, at) => at < 2 || /^--(all|as|replace)/.test(word));
  if (result.exit === 0) scene.coverage.count(`command: ${words.join(" ")}`);
  return result;
}

/** Waits until the faults in the background have ended, and the leader knows their effects. */
export async function settle({ scene }: Stage): Promise<void> {
  while (scene.faultsCount > 0) await scene.wait(500);
  await scene.wait(15_000);
}
