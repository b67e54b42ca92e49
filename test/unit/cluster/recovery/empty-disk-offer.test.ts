/** A master with an empty disk waits for its old place, even if no member has applied any entry. */
import { expect, it, onTestFinished } from "vitest";

import { SimCluster } from "../../../support/cluster/sim-cluster.js";

it.each([
  [11, true],
  [8, false],
])(
  "a new cluster accepts masters with empty disks only if its founders support that: version %i",
  async (featureVersion, isOffered) => {
    const members = SimCluster.prepared({ size: 3 });
    onTestFinished(() => members.close());
    for (const at of members.members) await members.restart(at, { featureVersion });
    const leader = await members.leader();
    expect(members.plane(leader).local().state.clusterUuid).toBe("");
    expect(members.knows(leader)?.takesEmptyDisks).toBe(isOffered);
  },
);
