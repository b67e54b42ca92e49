/** The copies of a large index are encoded in steps, and decode like one message. */
import { describe, expect, it } from "vitest";

import { toIndexRouting } from "../../../../src/master/api/operations/convert.js";
import { Fragments } from "../../../../src/master/api/operations/encoded-records.js";
import { eventsOf, snapshotEvents } from "../../../../src/master/api/grpc/watch-events.js";
import { assertDefined } from "../../../../src/common/base/assert.js";
import { messages } from "../../../../src/common/net/protocol/load.js";
import { apply } from "../../../../src/master/state/commands.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { indexCreate } from "../../../support/state/commands.js";

const copiesPerStepCountMax = 300;

function routingIn(events: Iterable<Buffer | undefined>): unknown[] {
  return [...events]
    .filter((bytes) => bytes !== undefined)
    .map((bytes) => messages.ClusterStateEvent.deserialize(bytes))
    .flatMap(({ payload }) => messages.ClusterStateChange.deserialize(payload).routing);
}

describe.each([
  [1, 0],
  [128, 1],
  [129, 1],
  [1024, 0],
  [100, 32],
])("a routing table (shards: %i, replicas: %i)", (numberOfShards, numberOfReplicas) => {
  const before = new FakeControlPlane(new VirtualClock()).state;
  const command = indexCreate("wide", { numberOfShards, numberOfReplicas });
  const { state, changes } = apply(before, command, { nowMs: 1, epoch: 1, uuid: "u".repeat(22) });
  const record = assertDefined(state.indices.get("wide"), "the index was created");
  const { IndexRoutingTable } = messages;
  const table = IndexRoutingTable.deserialize(IndexRoutingTable.serialize(toIndexRouting(record)));
  const pausesCountMin = Math.floor(
    (numberOfShards * (numberOfReplicas + 1)) / copiesPerStepCountMax,
  );

  it("is encoded without data loss in a cluster state watch event", () => {
    let checksCount = 0;
    const isTimeUp = (): boolean => (checksCount += 1) % 2 === 0;
    let pausesCount = -1;
    let events;
    for (; events === undefined; pausesCount += 1) {
      events = eventsOf({ before, after: state, changes }, isTimeUp);
    }
    expect(routingIn(events)).toEqual([table]);
    expect(pausesCount).toBeGreaterThanOrEqual(pausesCountMin);
  });

  it("is encoded without data loss in a watch's initial snapshot", () => {
    const events = [...snapshotEvents(state)];
    expect(routingIn(events)).toEqual([table]);
    expect(events.filter((one) => one === undefined).length).toBeGreaterThanOrEqual(pausesCountMin);
  });

  it("is encoded without data loss in a GetClusterState response", () => {
    const fragments = new Fragments();
    expect([...fragments.copiesSteps(record)].length).toBeGreaterThanOrEqual(pausesCountMin);
    const { indices } = messages.RoutingTable.deserialize(fragments.routing(record, true));
    expect(indices).toEqual({ wide: table });
  });
});
