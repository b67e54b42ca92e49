/** The files of a copy while another copy replaces it. */
import { expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { runSimulatedAdmin } from "../../../support/cli/simulated-admin.js";
import type { LibraryNode } from "../../../support/node-library/library-node.js";
import { ScriptedShard } from "../../../support/node-library/scripted-shard.js";

/** Two nodes have a copy with four documents, and the others have none. */
async function openWithSpareNodes(count: number): Promise<ScriptedShard> {
  const shard = await ScriptedShard.open(2 + count);
  await shard.cluster.setReplicas("books", 1);
  await shard.fill(0, 4);
  await shard.cluster.clock.advance(30_000);
  return shard;
}

function replicaOf({ nodes, primary }: ScriptedShard): LibraryNode {
  const replica = nodes.find((node) => node !== primary && node.copies.length > 0);
  return assertDefined(replica, "there is a replica");
}

async function admin(shard: ScriptedShard, line: string): Promise<void> {
  const { exit, output } = await shard.resultOf(runSimulatedAdmin(shard.cluster, line));
  expect({ exit, output }).toMatchObject({ exit: 0 });
}

async function forceStalePrimary(shard: ScriptedShard): Promise<void> {
  const [primary, replica] = [shard.primary, replicaOf(shard)];
  const { clock } = shard.cluster;
  replica.crash("process");
  await shard.fill(4, 5);
  primary.crash("process");
  await clock.advance(40_000);
  shard.start(replica);
  await clock.advance(10_000);
  await admin(shard, `shard allocate-stale-primary books 0 ${replica.nodeId} --accept-data-loss`);
  shard.start(primary);
  await shard.untilAllStarted();
  await clock.advance(30_000);
}

it.each(["runs", "crashes", "runs long after a forced primary"])(
  "old files stay while the node of their replacement %s",
  async (event) => {
    const shard = await openWithSpareNodes(1);
    if (event.includes("forced")) await forceStalePrimary(shard);
    const { cluster } = shard;
    const old = replicaOf(shard);
    const spare = assertDefined(
      shard.nodes.find(({ copies }) => copies.length === 0),
      "a node has no copy",
    );
    spare.diskMsMin = 2000;
    old.crash("process");
    await shard.until(() => cluster.shard("books").superseded.length > 0);
    shard.start(old);
    await shard.until(() => old.isUp);
    if (event === "crashes") spare.crash("process");
    await shard.until(() => old.copies.length === 0 || cluster.isComplete("books"));
    expect(cluster.isComplete("books")).toBe(true);
  },
);

it.each([0, 1, 2])("an adopted replica stays on spare node %i", async (number) => {
  const shard = await openWithSpareNodes(3);
  const { cluster } = shard;
  const target = shard.nodes.filter(({ copies }) => copies.length === 0)[number]?.nodeId;
  await admin(shard, `shard move books 0 ${replicaOf(shard).nodeId} ${target}`);
  await cluster.clock.advance(30_000);
  const { state } = cluster.plane.fixture;
  await shard.resultOf(cluster.restore({ ...state, indices: state.indices.delete("books") }));
  await cluster.clock.advance(30_000);
  if (number === 0) await admin(shard, `node exclude ${target}`);
  const before = { ...shard.fetched };
  await admin(shard, "index adopt books");
  await shard.untilAllStarted();
  expect(cluster.shard("books").copies.map(({ nodeId }) => nodeId)).toContain(target);
  expect(shard.fetched).toEqual(before);
});

it("a node gets a working replica after the deletion of its copy has hung", async () => {
  const shard = await openWithSpareNodes(0);
  const { cluster, replica } = shard;
  replica.hangDisk(90_000);
  await cluster.setReplicas("books", 0);
  await shard.until(() => replica.copies[0]?.removed === true);
  await cluster.setReplicas("books", 1);
  await cluster.clock.advance(90_000);
  await shard.untilAllStarted();
  await shard.fill(4, 5);
  expect(await shard.contentOn(replica)).toHaveLength(5);
});

it.each(["has crashed", "is cut off"])(
  "a removed replica keeps its files while its primary %s",
  async (event) => {
    const shard = await openWithSpareNodes(0);
    const { cluster, primary, replica } = shard;
    if (event === "has crashed") primary.crash("power");
    else cluster.cut(primary.nodeId, "master");
    await cluster.setReplicas("books", 0);
    await cluster.clock.advance(60_000);
    expect(await shard.contentOn(replica)).toHaveLength(4);
  },
);

it("a removed replica is deleted as soon as its primary has responded", async () => {
  const { cluster, replica } = await openWithSpareNodes(0);
  await cluster.setReplicas("books", 0);
  await cluster.clock.advance(100);
  expect(replica.copies).toEqual([]);
});
