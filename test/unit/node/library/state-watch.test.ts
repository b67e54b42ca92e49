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

it("reads the whole state again after a reload, but not from a master that lags", async () => {
  const plane = new FakeControlPlane(new VirtualClock());
  plane.accept(indexCreate("a"));
  const older = plane.state;
  plane.accept(indexCreate("b"));
  const states = [plane.state, older, plane.state, plane.state];
  const [state, stopping] = [new StateWatch(nodeClock), new AbortController()];
  const requests: [fromVersion: number, indicesCount: number][] = [];
  const watch: Watch = async function* ({ from_version: version }) {
    const count = requests.push([version, state.view.indices.size]);
    for (const bytes of snapshotEvents(states[count - 1] ?? older))
      if (bytes) yield await Promise.resolve(messages.ClusterStateEvent.deserialize(bytes));
    if (count === 1) state.reload();
    if (count === states.length) stopping.abort();
  };
  await state.follow(watch, silentLogger, stopping.signal);
  expect(requests).toEqual([
    [0, 0],
    [0, 2],
    [0, 2],
    [plane.state.version, 2],
  ]);
});
