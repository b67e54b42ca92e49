/** Drills for the choice of a master. They run after the disaster. */
import type { Random } from "../../../src/common/base/random.js";
import { Masters } from "../../../src/node/library/network/masters.js";
import { StateWatch, type Watch } from "../../../src/node/library/routing/state-watch.js";
import { silentLogger } from "../../support/cluster/silent-logger.js";
import { MasterFront } from "../../support/node-library/master-front.js";
import { between, chance, pick } from "../seeded.js";
import type { Drill } from "./drills.js";
import type { Scene } from "./scene.js";

export const masterDrills: Readonly<Record<string, Drill>> = { silentMaster };

const leaveMsMax = 500;

/** A node's masters turn silent one after the other. Then all are slow, and the node must stay. */
async function silentMaster(scene: Scene, random: Random): Promise<void> {
  const { clock } = scene.cluster;
  const fronts = Array.from({ length: pick(random, [3, 5]) }, () => new MasterFront(clock));
  for (const front of fronts) front.roundTripMs = between(random, 1, 40);
  const masters = new Masters(fronts, clock);
  const watch = new StateWatch(clock);
  const stopping = new AbortController();
  const events: Watch = (request, signal) =>
    masters.current.watch(request.from_version, () => scene.state, signal);
  scene.run("watch", () => watch.follow(events, silentLogger, stopping.signal, masters));
  const call = (): Promise<unknown> =>
    masters.call("NodeHeartbeat", {}, { deadlineMs: 5000, signal: stopping.signal });
  for (let round = 1; round < fronts.length / 2; round += 1) {
    await scene.wait(between(random, 300, 1000));
    masters.current.isSilent = true;
    const changes = { "cluster.routing.allocation.exclude._name": `absent${round}` };
    await scene.propose({ kind: "cluster.settings", changes });
    const startMs = scene.nowMs;
    if (chance(random, 0.5)) await call();
    await watch.awaitVersion(scene.state.version);
    const tookMs = scene.nowMs - startMs;
    scene.findings.expect(tookMs <= leaveMsMax, "silent master", () => `left after ${tookMs} ms`);
  }
  const slowness = { roundTripMs: between(random, 1, 400), workMs: between(random, 0, 3000) };
  for (const front of fronts) Object.assign(front, slowness);
  masters.onSelected(() => {
    scene.findings.add("silent master", "a node leaves a master that is only slow");
  });
  await call();
  const count = fronts.flatMap((front) => front.watchedVersions).filter((at) => at === 0).length;
  scene.findings.expect(count === 1, "silent master", () => `${count} requests for the full state`);
  stopping.abort();
  masters.close();
}
