/** Snapshots in objects: written and read back, replaced only by later ones, and swept. */
import { describe, expect, it } from "vitest";
import { SnapshotKeeper, Snapshots } from "../../../../../src/master/kubernetes/log/snapshots.js";
import type { Machine, MachineState } from "../../../../../src/master/cluster/machine/machine.js";
import {
  emptyMachineState,
  hashText,
} from "../../../../../src/master/cluster/machine/machine-codec.js";
import { hashState } from "../../../../../src/master/state/encoding/hash.js";
import { createRandom } from "../../../../../src/common/base/random.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { ModelClient } from "../../../../support/kubernetes/model-client.js";
import { ModelServer } from "../../../../support/kubernetes/model-server.js";
import { largeState } from "../../../../support/api/large-state.js";
import { systemClock } from "../../../../../src/common/host/system-clock.js";

const path = "/apis/quidditch.io/v1/namespaces/default/quidditchsnapshots";

function stateOf(indices: number): MachineState {
  const cluster = largeState({ indices, shardsPerIndex: 10, nodes: 5 });
  const hash = hashState(cluster, hashText);
  return { ...emptyMachineState([]), cluster, hash, logIndex: indices };
}

function setUp(): { server: ModelServer; writerOf: (writer: string) => Snapshots } {
  const server = new ModelServer(() => Date.now());
  const client = new ModelClient({ server, clock: systemClock, random: createRandom(1) });
  const options = { namespace: "default", cluster: "quidditch", requestTimeoutMs: 2000 };
  const writerOf = (writer: string): Snapshots =>
    new Snapshots(
      {
        kube: client,
        clock: systemClock,
        writer,
        pause: () => Promise.resolve(),
        beforeBytes: () => Promise.resolve(),
      },
      options,
    );
  return { server, writerOf };
}

function namesIn(server: ModelServer): string[] {
  return (server.respond("GET", path).body.items ?? []).map(({ metadata }) => metadata?.name ?? "");
}

describe("a snapshot", () => {
  it("is restored as the same state, with its log position", async () => {
    const { writerOf } = setUp();
    const state = stateOf(30);
    await writerOf("1").save({ position: 7, base: 5, state });
    const restored = await writerOf("2").load(6);
    expect(restored).toMatchObject({ position: 7, base: 5 });
    expect(restored?.state).toMatchObject({ hash: state.hash, logIndex: 30 });
    expect(await writerOf("2").load(7)).toBeUndefined();
    expect(await writerOf("2").newest()).toEqual({ position: 7, base: 5 });
  });

  it("is replaced, with all its stored chunks, only by a newer snapshot", async () => {
    const { server, writerOf } = setUp();
    const leftover = {
      apiVersion: "quidditch.io/v1",
      kind: "QuidditchSnapshot",
      metadata: { name: "quidditch-3-9-0" },
      spec: { position: 3, data: "x" },
    };
    server.respond("POST", path, JSON.stringify(leftover));
    const foreign = { ...leftover, metadata: { name: "quidditch-b-3-9-0" } };
    server.respond("POST", path, JSON.stringify(foreign));
    await writerOf("1").save({ position: 7, base: 0, state: stateOf(10) });
    const late = await writerOf("2").save({ position: 6, base: 0, state: stateOf(5) });
    expect(late.position).toBe(7);
    expect((await writerOf("2").load(0))?.state.logIndex).toBe(10);
    expect(namesIn(server)).toEqual(["quidditch", "quidditch-7-1-0", "quidditch-b-3-9-0"]);
    await writerOf("2").save({ position: 8, base: 0, state: stateOf(11) });
    expect(namesIn(server)).toEqual(["quidditch", "quidditch-8-2-0", "quidditch-b-3-9-0"]);
  });

  it.each([
    ["one of its stored chunks was deleted", undefined, /a part of it was deleted/],
    ["one of its stored chunks was changed", "AAAA", /cannot be decompressed/],
  ])("is rejected as corrupt if %s", async (_, data, message) => {
    const { server, writerOf } = setUp();
    await writerOf("1").save({ position: 7, base: 0, state: stateOf(10) });
    const chunk = "quidditch-7-1-0";
    server.respond("DELETE", `${path}/${chunk}`);
    if (data !== undefined) {
      const spec = { position: 7, data };
      const object = { apiVersion: "quidditch.io/v1", kind: "QuidditchSnapshot", spec };
      server.respond("POST", path, JSON.stringify({ ...object, metadata: { name: chunk } }));
    }
    const loading = writerOf("2").load(0);
    await expect(loading).rejects.toMatchObject({ code: "corrupt" });
    await expect(loading).rejects.toThrow(message);
  });
});

it.each([3, 100, 400])(
  "the leader replaces a missing snapshot with a snapshot of all %i log entries",
  async (position) => {
    const snapshots = setUp().writerOf("1");
    const saved: unknown[] = [];
    const keeper = new SnapshotKeeper({
      ...{ snapshots, ringSize: 512, clock: new VirtualClock(), logger: silentLogger },
      machine: { state: stateOf(1) } as Machine,
      place: () => ({ position, base: 0 }),
      leads: () => true,
      onSaved: (floor) => saved.push(floor),
      onFatal: (error) => saved.push(error),
    });
    keeper.onRestored(2);
    keeper.onTick();
    await expect.poll(() => saved, { timeout: 10_000 }).toEqual([position]);
    expect(await snapshots.newest()).toEqual({ position, base: 0 });
  },
);
