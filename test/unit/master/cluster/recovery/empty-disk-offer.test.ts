/** A master with an empty disk waits for its old place, even if no member has applied any entry. */
import { expect, it, onTestFinished } from "vitest";

import { SimCluster } from "../../../../support/cluster/sim-cluster.js";

it.each([
  ["is enabled in a cluster created with a recent release", 11, true],
  ["is disabled in a cluster created with an old release", 8, false],
])("automatic rejoining of wiped masters %s", async (_, featureVersion, isOffered) => {
  const members = SimCluster.create({ size: 3 });
  onTestFinished(() => members.close());
  for (const at of members.founderIndexes) await members.restart(at, { featureVersion });
  const leader = await members.leader();
  expect(members.plane(leader).local().state.clusterUuid).toBe("");
  expect(members.probeResponse(leader)?.takesEmptyDisks).toBe(isOffered);
});
