/** The faults that the mode `lifecycle` adds to those of the modes `documents` and `snapshots`. */
import type { LibraryNode } from "../../support/node-library/library-node.js";
import type { Fault } from "../plan.js";
import { pick } from "../seeded.js";
import { minuteMs } from "../snapshots/config.js";
import type { Rule } from "../snapshots/faulty-store.js";
import { dayMs, hourMs } from "./config.js";
import type { LifecycleScene } from "./scene.js";
import { backUp, type Stage } from "./stage.js";
import { enabledKey } from "./step-checker.js";

type Action = (stage: Stage, step: Fault<string>) => Promise<unknown>;

const obstacles = {
  "cluster.blocks.read_only": "true",
  "cluster.blocks.create_index": "true",
  "cluster.max_shards_per_node": "1",
  "cluster.routing.allocation.exclude._name": "n2",
  [enabledKey]: "false",
};

export const lifecycleFaults: Readonly<Record<string, Action>> = {
  clockJump: ({ scene }) => {
    scene.skip(pick(scene.random, [20 * minuteMs, 3 * hourMs, 10 * dayMs, 90 * dayMs]));
    return Promise.resolve();
  },
  wrongClock: async ({ scene }, { lastsMs }) => {
    const errorMs = pick(scene.random, [-40 * dayMs, -2 * hourMs, 2 * hourMs, 400 * dayMs]);
    scene.skip(errorMs);
    await scene.wait(lastsMs);
    scene.skip(-errorMs);
  },
  unreachableRepository: ({ scene }, { lastsMs }) =>
    withoutRepository(scene, () => scene.wait(2000 + lastsMs)),
  floodStage: ({ scene }, { who, lastsMs }) =>
    withFullDisks(scene.nodes.slice(who % 3), () => scene.wait(2000 + lastsMs)),
  obstacle: async ({ scene }, { lastsMs }) => {
    const [key, value] = pick(scene.random, Object.entries(obstacles));
    scene.note(`${key} is ${value}`);
    await scene.propose({ kind: "cluster.settings", changes: { [key]: value } });
    await scene.wait(2000 + lastsMs);
    await removeObstacles(scene);
  },
  restoreMasters: async (stage, { lastsMs }) => {
    const restore = backUp(stage);
    await stage.scene.wait(lastsMs);
    if (stage.scene.cluster.plane.leader().isSelf) await restore();
    await removeObstacles(stage.scene);
  },
};

async function removeObstacles(scene: LifecycleScene): Promise<void> {
  for (const key of Object.keys(obstacles).filter((one) => one in scene.state.settings)) {
    await scene.propose({ kind: "cluster.settings", changes: { [key]: null } });
  }
}

export async function withoutRepository(
  { store }: LifecycleScene,
  work: () => Promise<unknown>,
): Promise<void> {
  const rule: Rule = () => ({ kind: "lost request" });
  store.rules.add(rule);
  await work();
  store.rules.delete(rule);
}

/** The nodes report disks above the flood stage. */
export async function withFullDisks(
  nodes: readonly LibraryNode[],
  work: () => Promise<unknown>,
): Promise<void> {
  for (const node of nodes) node.load = { ...node.load, diskUsedBytes: node.load.diskTotalBytes };
  await work();
  for (const node of nodes) node.load = { ...node.load, diskUsedBytes: 0 };
}
