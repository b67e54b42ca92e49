/** A member that has caught up with a revival under the same ID is no old master. */
import { expect, it } from "vitest";

import { IncarnationWatch } from "../../../../../src/master/cluster/raft-backend/recovery/incarnation-watch.js";
import { lineageOf } from "../../../../../src/master/cluster/raft-backend/recovery/lineage.js";
import type { Introduction } from "../../../../../src/master/peers/types.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";

const [before, after] = [3, 1_000_000_003];

function master(memberId: number, logTerm: number): Introduction {
  const nodeId = `m${String(memberId)}`;
  return {
    ...lineageOf(undefined, logTerm),
    clusterUuid: "c",
    memberId,
    nodeId,
    address: `${nodeId}:9300`,
  };
}

function watchOfFirst(): IncarnationWatch {
  return new IncarnationWatch({
    clock: new VirtualClock(),
    logger: silentLogger,
    self: () => master(1, after),
    directory: () => undefined,
    probe: () => Promise.reject(new Error("no test sends a probe")),
    onSuperseded: () => {
      throw new Error("this member is up to date");
    },
  });
}

it("after a disaster recovery, a member omits itself from its list of outdated masters", () => {
  const watch = watchOfFirst();
  expect(watch.meet(master(1, before))).toBeUndefined();
  expect(watch.oldMasters()).toEqual([]);
});

it("a master from before a disaster recovery is reported as outdated until it has the recovered cluster's log", () => {
  const watch = watchOfFirst();
  watch.meet(master(2, before));
  expect(watch.oldMasters()).toMatchObject([{ nodeId: "m2" }]);
  watch.meet(master(2, after));
  expect(watch.oldMasters()).toEqual([]);
});
