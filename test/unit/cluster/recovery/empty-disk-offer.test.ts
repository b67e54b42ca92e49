/** A master with an empty disk waits for its old place, even if no member has applied any entry. */
import { expect, it, onTestFinished } from "vitest";

import { SimCluster } from "../../../support/cluster/sim-cluster.js";

it.each([
  ["lets wiped masters rejoin automatically if its members run a recent enough release", 11, true],
  [
    "does not let wiped masters rejoin automatically if its members run too old a release",
    8,
    false,
  ],
])("a new cluster %s", async (_, featureVersion, isOffered) => {
  const members = SimCluster.create({ size: 3 });
  onTestFinished(() => members.close());
  for (const at of members.members) await members.restart(at, { featureVersion });
  const leader = await members.leader();
  expect(members.plane(leader).local().state.clusterUuid).toBe("");
  expect(members.probeResponse(leader)?.takesEmptyDisks).toBe(isOffered);
});
