/**
 * Two of three members restart with damaged data while the third still reports itself as the
 * leader. Both must keep their data, because no quorum would be left otherwise.
 */
import { existsSync, readdirSync } from "node:fs";
import { afterEach, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { createRandom } from "../../../../../src/common/base/random.js";
import { createDisk } from "../../../../../src/master/storage/disk.js";
import type { DataPaths } from "../../../../../src/master/storage/data-directory.js";
import { writeSuspicion } from "../../../../../src/master/storage/set-aside.js";
import { createIndexAt } from "../../../../support/cluster/member-operations.js";
import {
  backUpDirectory,
  damageLastBatch,
  damageTail,
  flipBit,
} from "../../../../support/cluster/damage.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";

/** Kinds of damage after which a member needs the data of the others. */
const damages: readonly ((paths: DataPaths) => void)[] = [
  damageTail,
  damageLastBatch,
  ({ boots }) => {
    flipBit(boots, 30);
  },
  ({ directory }) => {
    writeSuspicion(createDisk(), directory, { reason: "state-diverged", detail: "at 5" });
  },
  ({ directory }) => {
    writeSuspicion(createDisk(), directory, { reason: "boot-regress", detail: "an old copy" });
  },
];

let cluster: SimCluster | undefined;

afterEach(async () => {
  const last = cluster;
  cluster = undefined;
  await last?.close();
});

function setAsideCount(members: SimCluster, at: number): number {
  const { setAside } = members.paths(at);
  return existsSync(setAside) ? readdirSync(setAside).length : 0;
}

it.each([1, 2, 3, 4, 5, 6, 7, 8])(
  "two damaged members of three keep their data until an operator repairs one of them (seed %i)",
  async (seed) => {
    const random = createRandom(seed);
    cluster = await SimCluster.formed({ size: 3, seed });
    const members = cluster;
    await createIndexAt(members, 0, "first");
    await members.waitForAgreement();
    const leader = await members.leader();
    const damaged = members.others(leader);
    await Promise.all(damaged.map((at) => members.stop(at)));
    const [restored = 0, other = 0] = random.below(2) === 0 ? damaged : damaged.toReversed();
    const restore = backUpDirectory(members.paths(restored).directory);
    for (const at of damaged) {
      assertDefined(damages[random.below(damages.length)], "a kind of damage")(members.paths(at));
    }
    expect(members.probeResponse(leader)?.leaderEpoch).toBeGreaterThan(0);
    for (const at of damaged) {
      await members.restart(at);
      await members.pass(random.below(300));
    }
    await members.pass(5000);
    expect(damaged.map((at) => setAsideCount(members, at))).toEqual([0, 0]);

    await members.stop(restored);
    restore();
    await members.restart(restored);
    await members.settle(members.joined(restored));
    await members.settle(members.joined(other));
    await members.waitForAgreement();
    expect(damaged.map((at) => setAsideCount(members, at)).sort()).toEqual([0, 1]);
    await createIndexAt(members, other, "after");
  },
);
