/** A drill in which a script waits for the end of the moves that its change causes. */
import type { ListRecoveriesResponse__Output as Recoveries } from "../../../../src/common/generated/quidditch/master/ListRecoveriesResponse.js";
import { clusterHealth } from "../../../../src/master/state/health.js";
import { chance, pick } from "../../seeded.js";
import { changeLeader } from "../faults.js";
import { type Scene, shardsOf, type Step } from "../scene.js";
import { runningNodes, untilIdle } from "./shared-steps.js";

export async function waitForMoves(scene: Scene, { random }: Step): Promise<void> {
  await scene.createIndex("d6", random.below(2));
  await untilIdle(scene);
  const nodeId = pick(random, runningNodes(scene));
  const isIndexFilter = chance(random, 0.5);
  const exclude = (value: string | null): Promise<void> =>
    scene.propose(
      isIndexFilter
        ? {
            kind: "index.settings",
            name: "d6",
            patch: { custom: { "index.routing.allocation.exclude._name": value } },
          }
        : {
            kind: "cluster.settings",
            changes: { "cluster.routing.allocation.exclude._name": value },
          },
    );
  const copiesCount = (): number =>
    shardsOf(scene.state)
      .filter(({ index }) => index.name === "d6")
      .flatMap(({ shard }) => shard.copies)
      .filter((copy) => copy.nodeId === nodeId && copy.state !== "UNASSIGNED").length;
  await exclude(nodeId);
  const { version } = scene.state;
  if (chance(random, 0.3)) await changeLeader(scene, 200);
  while (!(await haveMovesEnded(scene, version))) await scene.wait(100);
  const leftCount = copiesCount();
  await scene.wait(30_000);
  scene.findings.expect(copiesCount() >= leftCount, "wait", () => {
    return `copies have left ${nodeId} after the wait for moves had ended`;
  });
  if (leftCount === 0) scene.coverage.count("claim: moves have ended");
  await exclude(null);
}

/** The condition of `wait_for_no_relocating_shards`. */
async function haveMovesEnded(scene: Scene, version: number): Promise<boolean> {
  const { upcoming } =
    (await scene.call<Recoveries>("ListRecoveries", { only_upcoming: true })) ?? {};
  return (
    upcoming?.index_names.length === 0 &&
    (upcoming.unplanned_version ?? Infinity) > version &&
    clusterHealth(scene.state).relocatingShards === 0
  );
}
