import { expect, it } from "vitest";

import { snapshotEvents } from "../../../../src/master/api/grpc/watch-events.js";
import { messages } from "../../../../src/common/net/protocol/load.js";
import { nodeClock } from "../../../../src/node/library/async.js";
import { StateWatch, type Watch } from "../../../../src/node/library/routing/state-watch.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { indexCreate, keywordFields } from "../../../support/state/commands.js";

it("applies a chunked state snapshot only after its last chunk has arrived", async () => {
  const plane = new FakeControlPlane(new VirtualClock());
  const names = Array.from({ length: 20 }, (_, at) => `i${at}`);
  for (const name of names) plane.accept({ ...indexCreate(name), mappings: keywordFields(900) });
  const events = [...snapshotEvents(plane.state)].filter((bytes) => bytes !== undefined);
  expect(events.length).toBeGreaterThan(1);
  const state = new StateWatch(nodeClock);
  const stopping = new AbortController();
  const knownCounts: number[] = [];
  const watch: Watch = async function* () {
    for (const bytes of events) {
      yield await Promise.resolve(messages.ClusterStateEvent.deserialize(bytes));
      knownCounts.push(names.filter((name) => state.view.find(name) !== undefined).length);
    }
    stopping.abort();
  };
  await state.follow(watch, silentLogger, stopping.signal);
  expect(knownCounts).toEqual([...events.slice(1).map(() => 0), names.length]);
});
