/** Figures and refusals that the leader keeps for a data node. */
import { expect, it } from "vitest";
import { toStats } from "../../../../src/master/api/operations/convert.js";
import { assertDefined } from "../../../../src/common/base/assert.js";
import { NodeAgenda, NodeTracker } from "../../../../src/master/leader/health/node-tracker.js";
import { FakeDataNode } from "../../../support/data-nodes/fake-data-node.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

function newTracker(): NodeTracker {
  const record = assertDefined(StateFixture.withNodes(1).state.nodes.get("n1"), "the node");
  const client = new FakeDataNode("n1", 9_400, true).client();
  return new NodeTracker(record, client, 0, new NodeAgenda());
}

it("the leader keeps a node's last disk usage and CPU load if a heartbeat omits them", () => {
  const tracker = newTracker();
  const cpuLoad = { cpuPercent: 7, searchPerSec: 1, indexingPerSec: 2 };
  const disk = { totalBytes: 100, usedBytes: 10 };
  tracker.applyStats({ ...toStats(null), cpuLoad, disk }, 0);
  tracker.applyStats(toStats(null), 1);
  expect(tracker).toMatchObject({ lastCpuLoad: cpuLoad, disk });
});

it.each([
  ["temporary", 60_000],
  ["permanent", Infinity],
])(
  "a later failure report does not shorten a node's %s ban on hosting a shard",
  (_label, untilMs) => {
    const tracker = newTracker();
    tracker.refuseUntil("logs/0", 10);
    tracker.refuseUntil("logs/0", untilMs);
    tracker.refuseUntil("logs/0", 20);
    tracker.noteBroken("logs/0", 0);
    tracker.noteBroken("logs/0", 1);
    expect(tracker.refusals.get("logs/0")).toBe(untilMs);
  },
);
