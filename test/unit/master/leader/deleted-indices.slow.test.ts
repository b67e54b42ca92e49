/** Deleted indices with more random crashes, and at the limit of their number. */
import { describe, expect, it } from "vitest";

import { limits } from "../../../../src/master/leader/limits.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";
import { seedRange } from "../../../support/seed-range.js";
import { describeCrashes } from "./deleted-indices.suite.js";

describeCrashes(seedRange(6, 60));

describe("soft-deleted indices", () => {
  it("are purged, oldest first, if the cluster retains more than 5000 of them", async () => {
    const harness = await LeaderFixture.start({ capable: 1, isUpgraded: true });
    await harness.createIndex("logs", { numberOfShards: 1, numberOfReplicas: 0 });
    await harness.clock.advance(1_000);
    await harness.propose({ kind: "index.delete", name: "logs" });
    const { state } = harness.plane.fixture;
    const [first] = state.tombstones.values();
    if (first === undefined) throw new Error("there is no tombstone");
    const surplus = 3 * limits.purgeIndicesCountMax + 1;
    let { tombstones } = state;
    for (let n = 1; n < limits.restorableIndicesCountMax + surplus; n += 1) {
      const indexUuid = `later${String(n)}`;
      const later = { indexUuid, indexName: indexUuid, deletedAtMs: first.deletedAtMs + 1 };
      tombstones = tombstones.set(indexUuid, { ...first, ...later });
    }
    harness.plane.fixture.isThorough = false;
    harness.plane.restoreAsFollower({ ...state, tombstones });
    harness.plane.setLeading(true);
    await harness.clock.advance(1_500);
    const purged = harness.plane.appliedCommands.flatMap((one) =>
      "uuids" in one ? one.uuids : [],
    );
    expect([purged[0], purged.length]).toEqual([first.indexUuid, surplus]);
  });
});
