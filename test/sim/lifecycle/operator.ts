/** The requests of an operator. During the storm, each of them can fail. */
import type { IndexRecord } from "../../../src/common/model/model.js";
import { anyTier, indexCreate } from "../../support/state/commands.js";
import { chance, pick } from "../seeded.js";
import { repository } from "../snapshots/config.js";
import type { Target } from "./config.js";
import { drawStates, type StateJson, stateNames } from "./policies.js";
import type { LifecycleScene } from "./scene.js";
import { isWriteIndex } from "./step-checker.js";

type Action = (scene: LifecycleScene, index: IndexRecord, target: Target) => Promise<unknown>;

export const operatorActions: Readonly<Record<string, Action>> = {
  edit: (scene, _index, target) => putPolicy(scene, target, drawStates(scene.random)),
  changePolicy: async (scene, { name }) => {
    await putPolicy(scene, "other", drawStates(scene.random));
    const state = pick(scene.random, ["", "", ...stateNames]);
    const request = { action: "change_policy", indices: [name], policy: "other", state };
    await scene.call("UpdateIndexLifecycle", request);
  },
  deletePolicy: (scene) => scene.call("DeleteLifecyclePolicy", { name: "other" }),
  attachAgain: async (scene, { name }, policy) => {
    await scene.call("UpdateIndexLifecycle", { action: "remove", indices: [name] });
    await scene.wait(scene.random.below(3000));
    await scene.call("UpdateIndexLifecycle", { action: "add", indices: [name], policy });
  },
  confirmDeletions: (scene) => scene.confirmDeletions(),
  resume: (scene) => resumeAll(scene),
  rollOver: (scene, _index, target) => rollOver(scene, target),
  protect: (scene, { name }) => setBlock(scene, name, "delete", true),
  allowWrites: (scene, { name }) => setBlock(scene, name, "write", false),
  deleteIndex: async (scene, index) => {
    // Only a stream protects its write index from an operator.
    if (index.stream !== undefined || !isWriteIndex(index))
      await scene.call("DeleteIndex", { index_name: index.name });
  },
  undelete: async (scene) => {
    const kept = scene.state.tombstones.sortedValues().filter((one) => one.kept);
    if (kept.length === 0) return;
    await scene.call("UndeleteIndex", { index: pick(scene.random, kept).indexUuid });
  },
  deleteSnapshots: (scene) => scene.call("DeleteSnapshots", { repository, names: ["*"] }),
  restore: async (scene) => {
    const { snapshots = [] } = (await scene.call("ListSnapshots", { repository })) ?? {};
    if (snapshots.length === 0) return;
    const renaming = { rename_pattern: ".+", rename_replacement: "copy", include_aliases: false };
    await scene.call("RestoreSnapshot", {
      repository,
      snapshot: pick(scene.random, snapshots).uuid,
      ...(chance(scene.random, 0.3) && renaming),
    });
  },
};

/** The template matches only the first index of an alias. A rollover must pass the policy on. */
export async function putPolicy(
  scene: LifecycleScene,
  name: string,
  states: readonly StateJson[],
): Promise<void> {
  const template = { index_patterns: [name, `${name}-000001`], priority: 1 };
  const policy = { default_state: "hot", states, ism_template: template };
  await scene.insist("PutLifecyclePolicy", { name, policy_json: JSON.stringify({ policy }) });
}

export async function createTarget(scene: LifecycleScene, target: Target): Promise<void> {
  const { shardsCount, replicasCount } = scene.config;
  const settings = { number_of_shards: `${shardsCount}`, number_of_replicas: `${replicasCount}` };
  if (target === "logs") {
    await scene.insist("CreateDataStream", { name: target, template: { settings } });
    return;
  }
  const custom = { "index.plugins.index_state_management.rollover_alias": target };
  const counts = { numberOfShards: shardsCount, numberOfReplicas: replicasCount };
  const marked = chance(scene.random, 0.6) && { aliasOptions: { app: { isWriteIndex: true } } };
  const aliases = { aliases: { app: "" }, ...marked };
  await scene.cluster.propose(
    indexCreate("app-000001", { ...counts, custom, tiering: anyTier }, aliases),
  );
}

export function writeIndexOf(scene: LifecycleScene, target: Target): IndexRecord | undefined {
  return scene.indices.find((index) => target in index.aliases && isWriteIndex(index));
}

export async function rollOver(scene: LifecycleScene, target: Target): Promise<void> {
  const index = writeIndexOf(scene, target);
  if (target === "logs") await scene.call("RollOverDataStream", { name: target });
  else if (index !== undefined) {
    // The gap avoids the names of dangling and adopted indices.
    const number = Number(index.name.slice(-6)) + 100 + scene.random.below(1000);
    const name = `app-${String(number).padStart(6, "0")}`;
    // The REST route records the rollover. Older releases did not, so a policy needs the setting.
    const isDeclared = Object.values(index.settings.custom).includes(target);
    const record = isDeclared ? {} : { metConditions: {} };
    const rollover = { alias: target, indexName: index.name, ...record };
    await scene.propose(indexCreate(name, { ...index.settings, custom: {} }, { rollover }));
  }
}

export async function resumeAll(scene: LifecycleScene): Promise<void> {
  const indices = scene.indices.filter((one) => one.lifecycle?.paused).map(({ name }) => name);
  if (indices.length > 0) await scene.call("UpdateIndexLifecycle", { action: "retry", indices });
}

export function setBlock(
  scene: LifecycleScene,
  name: string,
  block: "write" | "delete",
  isSet: boolean,
): Promise<boolean> {
  const custom = { [`index.blocks.${block}`]: isSet ? "true" : null };
  return scene.propose({ kind: "index.settings", name, patch: { custom } });
}
