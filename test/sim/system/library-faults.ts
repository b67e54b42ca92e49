/** Faults that aim at the replication of the library. */
import type { Random } from "../../../src/common/base/random.js";
import {
  type IndexRecord,
  isActive,
  primaryOf,
  type ShardRecord,
} from "../../../src/common/model/model.js";
import { between, chance, pick } from "../seeded.js";
import { writeEverywhere } from "./clients.js";
import { crash, withFaults } from "./faults.js";
import { diskMsMax, gib } from "./machines.js";
import { type Action, type Scene, shardsOf, type Step } from "./scene.js";

interface Place {
  readonly index: IndexRecord;
  readonly shard: ShardRecord;
}

const divergedEvent = "append: STATE_DIVERGED";

export const requiredOfLibraryFaults: readonly string[] = [
  "append: repaired",
  "recovery: repair",
  "recovery: snapshot",
  "log: shard-failed",
  "promotion during a resync",
  "unnoticed restart of a primary",
];

/** Returns one of the library's shards with the most active copies. */
function mostReplicated({ state, machines }: Scene, random: Random): Place | undefined {
  const countOf = ({ shard }: Place): number =>
    shard.copies.filter((copy) => isActive(copy) && machines.isLibrary(copy.nodeId)).length;
  const places = shardsOf(state);
  const countMax = Math.min(3, Math.max(1, ...places.map(countOf)));
  const best = places.filter((place) => countOf(place) >= countMax);
  return best.length === 0 ? undefined : pick(random, best);
}

function present({ state }: Scene, { index, shard }: Place): ShardRecord | undefined {
  return state.indices.get(index.name)?.shards[shard.number];
}

function primaryNodeOf(shard: ShardRecord | undefined): string[] {
  const primary = shard && primaryOf(shard);
  return primary !== undefined && isActive(primary) ? [primary.nodeId] : [];
}

/** The primary ends before, while or after it sends a batch, and restarts at once. */
async function restartInWrite(scene: Scene, step: Step): Promise<void> {
  const place = mostReplicated(scene, step.random);
  if (place === undefined) return;
  scene.clients.burst(place.index, step.random);
  await scene.wait(step.amount * 5 * diskMsMax);
  await crash(scene, primaryNodeOf(place.shard), { ...step, lastsMs: 0 });
  await scene.wait(3000);
  if (present(scene, place)?.primaryTerm === place.shard.primaryTerm)
    scene.coverage.count("unnoticed restart of a primary");
}

/** One replica misses the last writes of a primary. The next primary can end in its resync. */
export async function diverge(scene: Scene, step: Step): Promise<void> {
  const { random } = step;
  const place = mostReplicated(scene, random);
  const replicas = place?.shard.copies.filter((one) => isActive(one) && one.role === "replica");
  if (place === undefined || replicas === undefined || replicas.length === 0) return;
  const { nodeId } = pick(random, replicas);
  scene.run("cut", () => scene.machines.cutOff([nodeId], 400, "the data nodes"));
  writeEverywhere(scene);
  scene.clients.burst(place.index, random);
  await scene.wait(300);
  const longStep = { ...step, lastsMs: 3000 + step.lastsMs };
  const trap = (): void => {
    scene.run("second promotion", () => endInResync(scene, place, longStep));
  };
  if (chance(random, 0.6)) scene.traps.set(divergedEvent, trap);
  await crash(scene, primaryNodeOf(place.shard), longStep);
  if (scene.traps.get(divergedEvent) === trap) scene.traps.delete(divergedEvent);
}

async function endInResync(scene: Scene, place: Place, step: Step): Promise<void> {
  await scene.wait(between(step.random, 0, 2 * diskMsMax));
  const shard = present(scene, place);
  await crash(scene, primaryNodeOf(shard), step);
  const isPromoted = (present(scene, place)?.primaryTerm ?? 0) > (shard?.primaryTerm ?? Infinity);
  if (isPromoted) scene.coverage.count("promotion during a resync");
}

/** The old primary reaches its replicas and its clients, but does not learn of its successor. */
async function outdatePrimary(scene: Scene, { random, lastsMs }: Step): Promise<void> {
  const place = mostReplicated(scene, random);
  if (place === undefined) return;
  await scene.machines.cutOff(primaryNodeOf(place.shard), 15_000 + lastsMs / 4, "the leader");
}

export const libraryFaults: Readonly<Record<string, Action>> = {
  restartInWrite,
  diverge,
  outdatePrimary,
  exhaustDisk: (scene, step) => withFaults(scene, step, { ballastBytes: 100 * gib }),
  cutAllPower: async (scene, step) => {
    if (step.amount > 0.3) return;
    writeEverywhere(scene);
    await scene.wait(between(step.random, 0, 3 * diskMsMax));
    for (const nodeId of scene.machines.ids) scene.machines.crash(nodeId, "power");
    await crash(scene, scene.machines.ids, { ...step, lastsMs: step.lastsMs / 10 });
  },
};
