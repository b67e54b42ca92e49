/** The steps of a disaster that change indices, so that a backup becomes outdated. */
import type { IndexRecord } from "../../../../src/common/model/model.js";
import { chance, pick } from "../../seeded.js";
import { admin, type Stage } from "./stage.js";

export function useNewIndex({ writer }: Stage): Promise<void> {
  writer.indexNames.push(`new${writer.indexNames.length}`);
  return Promise.resolve();
}

export async function mapField(stage: Stage): Promise<void> {
  const index = anyIndex(stage);
  if (index !== undefined) await mapFieldOf(stage, index.name);
}

export async function mapFieldOf({ scene, random }: Stage, name: string): Promise<void> {
  const field = `field${random.uint32()}x`;
  const mapping = JSON.stringify({ properties: { [field]: { type: "long" } } });
  scene.note(`${name} gets ${field}`);
  await scene.propose({ kind: "index.mappings", name, mapping });
  await scene.propose({ kind: "index.settings", name, patch: { numberOfReplicas: 1 } });
}

/** A write can create another index with the name, before the operator undoes the deletion. */
export async function deleteIndex(stage: Stage): Promise<void> {
  const { scene, ledger, writer, random } = stage;
  const index = anyIndex(stage);
  if (index === undefined) return;
  const writes = await writer.paused(async () => {
    const known = ledger.of(index.uuid);
    // After an error, the index may still have been deleted.
    await admin(stage, `index delete ${index.name}`);
    if (scene.state.indices.has(index.name)) return [];
    ledger.excuse(known, "index deleted");
    return known;
  });
  await scene.wait(random.below(20_000));
  if (chance(random, 0.3)) return;
  let { exit } = await admin(stage, `index undelete ${index.name}`);
  if (exit !== 0)
    ({ exit } = await admin(stage, `index undelete ${index.name} --as back${index.version}`));
  const isBack = scene.state.indices.sortedValues().some(({ uuid }) => uuid === index.uuid);
  if (exit === 0 && isBack) for (const write of writes) ledger.add(write);
}

function anyIndex({ scene, random }: Stage): IndexRecord | undefined {
  const indices = scene.state.indices.sortedValues();
  return indices.length === 0 ? undefined : pick(random, indices);
}
