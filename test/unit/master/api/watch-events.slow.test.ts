/** Watch events carry the same mappings whether they are kept, or encoded when they are sent. */
import { expect, it } from "vitest";

import { eventsOf, snapshotEvents } from "../../../../src/master/api/grpc/watch-events.js";
import { eventBytesTarget } from "../../../../src/master/api/limits.js";
import { messages } from "../../../../src/common/net/protocol/load.js";
import { apply } from "../../../../src/master/state/commands.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { collectGarbage } from "../../../support/garbage.js";
import {
  aliasAdd,
  indexAliases,
  indexCreate,
  keywordFields,
} from "../../../support/state/commands.js";

/** Returns the number of fields by index, and checks the size and the end mark of each event. */
function fieldCounts(events: Iterable<Buffer | undefined> = []): Record<string, number> {
  const decoded = [...events]
    .filter((bytes) => bytes !== undefined)
    .map((bytes) => messages.ClusterStateEvent.deserialize(bytes));
  expect(decoded.findIndex((one) => one.last_of_version)).toBe(decoded.length - 1);
  const indices = decoded.flatMap(({ payload }) => {
    expect(payload.length).toBeLessThanOrEqual(eventBytesTarget);
    return messages.ClusterStateChange.deserialize(payload).indices;
  });
  return Object.fromEntries(
    indices.map((one) => [one.index_name, Object.keys(one.mappings).length]),
  );
}

it("every watcher of the cluster state receives each index with its complete mapping", () => {
  const plane = new FakeControlPlane(new VirtualClock());
  plane.accept({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  const counts = Object.fromEntries(
    Array.from({ length: 30 }, (_, at) => [`i${String(at)}`, 3 + 150 * (at % 12)]),
  );
  for (const [name, count] of Object.entries(counts)) {
    plane.accept({ ...indexCreate(name), mappings: keywordFields(count) });
  }
  const before = plane.state;
  const command = indexAliases({ ...aliasAdd("i0", "all"), otherIndices: Object.keys(counts) });
  const context = { nowMs: 1, epoch: 1, uuid: "u".repeat(22) };
  const { state: after, changes } = apply(before, command, context);
  const delta = { before, after, changes };
  expect(fieldCounts(eventsOf(delta, () => false))).toEqual(counts);
  expect(fieldCounts(eventsOf(delta, () => false))).toEqual(counts);
  expect(fieldCounts(snapshotEvents(after))).toEqual(counts);
});

it.each([1, 1000])(
  "cached watch events do not keep old cluster states in memory (mapped fields: %i)",
  async (fieldsCount) => {
    const encoded = (): { changes: unknown; states: WeakRef<object>[] } => {
      const { state: before } = new FakeControlPlane(new VirtualClock());
      const command = { ...indexCreate("logs"), mappings: keywordFields(fieldsCount) };
      const context = { nowMs: 1, epoch: 1, uuid: "u".repeat(22) };
      const { state: after, changes } = apply(before, command, context);
      expect(fieldCounts(eventsOf({ before, after, changes }, () => false))).toHaveProperty("logs");
      return { changes, states: [new WeakRef(before), new WeakRef(after)] };
    };
    // The history for watchers keeps the changes, and with them their events.
    const { changes, states } = encoded();
    await collectGarbage();
    expect(changes).not.toEqual([]);
    expect(states.filter((state) => state.deref() !== undefined)).toHaveLength(0);
  },
);
