/** A copy that a full disk has closed is still the last copy of its shard. */
import { expect, it } from "vitest";

import { logAgeMsMin, trimIntervalMs } from "../../../../src/node/library/replication/limits.js";
import { runSimulatedAdmin, serviceOf } from "../../../support/cli/simulated-admin.js";
import { inBackground } from "../../../support/cli/simulated-rollout.js";
import { ScriptedShard } from "../../../support/node-library/scripted-shard.js";

type Event = "fails" | "is deleted" | "crashes" | "is erased" | "is removed";

const cases: readonly (readonly [string, readonly Event[], boolean])[] = [
  ["stays incomplete if the only copy of a shard fails on the draining node", ["fails"], false],
  [
    "stays incomplete if the only copy of a shard fails and the draining node then crashes",
    ["fails", "crashes"],
    false,
  ],
  [
    "stays incomplete while the node stores a failed shard of a soft-deleted index",
    ["fails", "is deleted"],
    false,
  ],
  [
    "stays incomplete if the node crashes while storing a failed shard of a soft-deleted index",
    ["fails", "is deleted", "crashes"],
    false,
  ],
  [
    "stays incomplete if a node with a failed last copy is removed",
    ["fails", "crashes", "is removed"],
    false,
  ],
  [
    "stays complete if a node with a wiped disk is removed",
    ["is erased", "crashes", "is removed"],
    true,
  ],
  ["stops waiting for a failed shard once the node's disk is wiped", ["fails", "is erased"], true],
  [
    "stops waiting for a soft-deleted index once the node's disk is wiped",
    ["fails", "is deleted", "is erased"],
    true,
  ],
  ["stays complete if a node with a wiped disk crashes", ["is erased", "crashes"], true],
];

it.each(cases)("a node drain %s", async (_, events, isEmpty) => {
  const shard = await ScriptedShard.open(1);
  const { cluster, primary } = shard;
  const call = (method: string, request: object): Promise<object> => {
    const caller = { peerAddress: "admin:1", signal: new AbortController().signal };
    return shard.resultOf(serviceOf(cluster)(method, request, caller));
  };
  const drain = (): Promise<object> =>
    call("SetNodeIntent", { kind: "NODE_INTENT_KIND_DRAIN", owner: "eve", node_id: "n1" });
  const actions: Readonly<Record<Event, () => unknown>> = {
    fails: () => {
      primary.isDiskFull = true;
      const source = Buffer.from("x");
      inBackground(shard.client.write("books", [{ action: "index", id: "a", source }]));
    },
    "is deleted": () => call("DeleteIndex", { index_name: "books" }),
    "is removed": () => call("RemoveNode", { node_id: "n1" }).then(drain),
    crashes: () => {
      primary.crash("process");
    },
    "is erased": () => {
      primary.crash("power");
      primary.files.wipe();
      primary.isDiskFull = false;
      shard.start(primary);
    },
  };
  await shard.fill(0, 1);
  await drain();
  // The node opens a failed copy again after 10 s, which is later than the last event.
  for (const event of events) {
    await actions[event]();
    await cluster.clock.advance(3000);
  }
  expect(await call("ListNodeIntents", {})).toMatchObject({
    intents: [{ progress: { is_empty: isEmpty } }],
  });
});

it.each([
  ["hangs", "the in-sync copy on n1 has failed .*: fix the cause"],
  ["is full", "the in-sync copy on n1 has failed .*: fix the cause"],
  ["is full, and its node is down", "fix the cause. The shard returns when n1 runs"],
  ["is empty", "n1 runs without the files of this shard: is its disk mounted"],
] as const)(
  "if the disk of the only copy %s, data loss is not the first advice",
  async (...row) => {
    const [fault, advice] = row;
    const shard = await ScriptedShard.open(1);
    const { cluster, primary } = shard;
    await shard.fill(0, 1);
    if (fault === "hangs") primary.hangDisk(60_000);
    else if (fault.startsWith("is full")) primary.isDiskFull = true;
    else {
      primary.crash("power");
      primary.files.wipe();
      shard.start(primary);
    }
    inBackground(shard.fill(1, 2));
    await shard.until(() => cluster.shard("books").copies[0]?.state === "UNASSIGNED");
    if (fault.endsWith("is down")) primary.crash("power");
    await cluster.clock.advance(3000);
    const { output } = await shard.resultOf(runSimulatedAdmin(cluster, "shard explain books 0"));
    expect(output.replaceAll(/\s+/g, " ")).toMatch(
      new RegExp(`${advice}.* Only if .* accept the loss`),
    );
  },
);

it.each([{ logBytesMax: 0 }, { logAgeMsMax: 0 }])(
  "with %j, the only copy trims its log only when its disk has space",
  async (tuning) => {
    const shard = await ScriptedShard.open(1, tuning);
    const { primary, cluster } = shard;
    await shard.fill(0, 1);
    primary.isDiskFull = true;
    await cluster.clock.advance(2 * logAgeMsMin);
    expect(await shard.resultOf(shard.client.read("books", ["d0"]))).toMatchObject([
      { result: "found" },
    ]);
    primary.isDiskFull = false;
    await cluster.clock.advance(2 * trimIntervalMs);
    expect(primary.copies[0]?.log.progress.floor.position).toBe(1);
  },
);

it("an idle replica with a full disk stays in-sync while its primary trims the log", async () => {
  const shard = await ScriptedShard.open(2, { logAgeMsMax: 0 });
  // A copy must be able to store the last order of the masters.
  await shard.cluster.clock.advance(trimIntervalMs);
  await shard.fill(0, 1);
  const { inSync } = shard.cluster.shard("books");
  shard.replica.isDiskFull = true;
  await shard.cluster.clock.advance(2 * logAgeMsMin);
  expect(shard.primary.copies[0]?.log.progress.floor.position).toBe(1);
  expect(shard.cluster.shard("books").inSync).toEqual(inSync);
});
