/** A cluster that returns to Raft and accepts data loss never reuses a version of the lost side. */
import { expect, it } from "vitest";

import type { MoveEvent } from "../../../../src/master/state/backend-move.js";
import { featureVersions } from "../../../../src/master/state/versions.js";
import { StateFixture } from "../../../support/state/state-fixture.js";
import type { ClusterState } from "../../../../src/common/model/model.js";
import { deletionHold } from "../../../../src/master/state/settings/held-deletions.js";

const { skippedVersions } = featureVersions;
const nowMs = 1_800_000_000_000;

/** Returns the states before and after the entry that reopens Raft. */
function reopening(
  featureVersion: number,
  acceptsDataLoss: boolean,
  atMs: number,
): { readonly before: ClusterState; readonly after: ClusterState } {
  const cluster = new StateFixture();
  const send = (event: MoveEvent): unknown => cluster.ok({ kind: "cluster.moveStep", event });
  cluster.ok({ kind: "cluster.init", clusterUuid: "u", clusterName: "c", featureVersion });
  send({ step: "request" });
  const id = cluster.state.version;
  send({ step: "close", id });
  send({ step: "cancel", acceptsDataLoss });
  const before = cluster.state;
  cluster.nowMs = atMs;
  send({ step: "reopen", id });
  return { before, after: cluster.state };
}

function riseAtReopening(...parameters: Parameters<typeof reopening>): number {
  const { before, after } = reopening(...parameters);
  return after.version - before.version;
}

it.each([
  [featureVersions.heldDeletions, true, nowMs + 10],
  [featureVersions.heldDeletions, false, undefined],
  [featureVersions.heldDeletions - 1, true, undefined],
])("with version %i and data loss %s, deletions are held since %s", (version, isLoss, sinceMs) => {
  const { settings } = reopening(version, isLoss, nowMs).after;
  expect(deletionHold(settings, nowMs)?.sinceMs).toBe(sinceMs);
});

it("a forced return to Raft storage adds the current time to the cluster state version", () => {
  const aheadCount = riseAtReopening(skippedVersions, true, nowMs) - nowMs * 1000;
  expect(aheadCount).toBeGreaterThan(0);
  expect(aheadCount).toBeLessThan(1_000_000);
});

it.each([
  ["past", 2000],
  ["future", 9e15],
])(
  "a forced return to Raft storage skips a billion state versions if the clock is far in the %s",
  (_label, atMs) => {
    expect(riseAtReopening(skippedVersions, true, atMs)).toBe(1_000_000_001);
  },
);

it("a normal return to Raft storage raises the cluster state version by only 1", () => {
  expect(riseAtReopening(skippedVersions, false, nowMs)).toBe(1);
  expect(riseAtReopening(skippedVersions - 1, true, nowMs)).toBe(1);
});
