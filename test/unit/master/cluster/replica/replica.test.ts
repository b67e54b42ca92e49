/** Tests the history that a member's copy of the state retains. */
import { afterEach, describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";
import { indexCreate } from "../../../../support/state/commands.js";

let cluster: SimCluster | undefined;

afterEach(async () => {
  await cluster?.close();
  cluster = undefined;
});

describe("a member's in-memory record of the committed membership", () => {
  it("holds no reference to the full cluster state", async () => {
    const members = await SimCluster.formed({ size: 1 });
    cluster = members;
    const call = { origin: "test", budgetMs: 8000 };
    await members.settle(members.plane(0).propose(indexCreate("logs"), call));
    await members.stop(0);
    await members.restart(0);
    await members.leader();
    const { replica } = assertDefined(members.member(0).running, "it takes part");
    expect(replica.settled.directory).toBe(replica.directory);
    expect(Object.keys(replica.settled).sort()).toEqual(["directory", "logIndex"]);
  });
});
