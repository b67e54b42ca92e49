/** A drill in which a backup is restored. */
import { danglingOn } from "../../../../src/master/state/nodes/absence.js";
import { chance } from "../../seeded.js";
import { followAdvice } from "../advice.js";
import { writeEverywhere } from "../clients.js";
import { restoreBackup } from "../faults.js";
import type { Scene, Step } from "../scene.js";
import { checkDrains, runningNodes, untilIdle } from "./shared-steps.js";

/** The restored index has a newer namesake on the nodes, and another index is unknown. */
export async function restoreOlderIndex(scene: Scene, step: Step): Promise<void> {
  await scene.createIndex("d2", step.random.below(2));
  await untilIdle(scene);
  const block = (value: string | null): Promise<void> =>
    scene.propose({
      kind: "index.settings",
      name: "d2",
      patch: { custom: { "index.blocks.write": value } },
    });
  if (chance(step.random, 0.3)) await block("true");
  const backup = scene.state;
  await scene.call("DeleteIndex", { index_name: "d2" });
  await scene.createIndex("d2", step.random.below(2));
  await scene.createIndex("late1", step.random.below(2));
  await untilIdle(scene);
  writeEverywhere(scene);
  const newer = scene.state;
  await restoreBackup(scene, backup);
  await untilIdle(scene);
  await checkDrains(
    scene,
    runningNodes(scene).filter((id) => danglingOn(scene.state, id).length > 0),
  );
  if (chance(step.random, 0.2)) return restoreBackup(scene, newer);
  writeEverywhere(scene);
  await block(null);
  for (const prefix of ["index adopt", "index", "index"]) {
    await followAdvice(scene, step, prefix);
    await untilIdle(scene);
  }
}
