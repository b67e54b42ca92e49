/** An operator follows the product's advice for copies that the masters no longer know. */
import { describe, expect, it } from "vitest";

import { PersistentMap } from "../../../src/base/persistent-map.js";
import type { ClusterState } from "../../../src/state/model/model.js";
import { runSimulatedAdmin } from "../../support/cli/simulated-admin.js";
import { ScriptedShard } from "../../support/node-library/scripted-shard.js";
import { indexCreate } from "../../support/state/commands.js";
import { StateFixture } from "../../support/state/state-fixture.js";

const settleMs = 30_000;

async function admin(shard: ScriptedShard, line: string): Promise<string> {
  const { exit, output } = await shard.resultOf(runSimulatedAdmin(shard.cluster, line));
  expect({ exit, output }).toMatchObject({ exit: 0 });
  await shard.cluster.clock.advance(settleMs);
  return output;
}

async function restore(shard: ScriptedShard, backup: ClusterState): Promise<void> {
  const lostNodeIds = shard.nodes.map(({ nodeId }) => nodeId);
  await shard.resultOf(shard.cluster.restore(backup, undefined, { lostNodeIds }));
  await shard.cluster.clock.advance(settleMs);
}

function withoutIndex(state: ClusterState): ClusterState {
  return { ...state, indices: state.indices.delete("books") };
}

it("an adoption does not trust a blocked primary whose disk was reset", async () => {
  const shard = await ScriptedShard.open(2);
  const { primary, replica } = shard;
  await shard.fill(0, 1);
  const reset = primary.takeImage();
  await shard.fill(1, 4);
  const { state } = shard.cluster.plane.fixture;
  shard.cluster.plane.setLeading(false);
  primary.crash("process");
  reset();
  shard.start(primary);
  await restore(shard, withoutIndex(state));
  await admin(shard, "index adopt books --accept-data-loss");
  expect(await shard.contentOn(replica)).toHaveLength(4);
});

it("an adoption does not trust a reset primary that the lost masters have used", async () => {
  const shard = await ScriptedShard.open(2);
  const { primary, replica, cluster } = shard;
  await shard.fill(0, 1);
  const reset = primary.takeImage();
  await shard.fill(1, 4);
  replica.crash("process");
  await cluster.clock.advance(settleMs);
  primary.crash("process");
  reset();
  shard.start(primary);
  await cluster.clock.advance(settleMs);
  cluster.plane.setLeading(false);
  shard.start(replica);
  await restore(shard, withoutIndex(cluster.plane.fixture.state));
  await admin(shard, "index adopt --all --accept-data-loss");
  expect(await shard.contentOn(replica)).toHaveLength(4);
});

it("an adoption needs no consent for a replica that was removed before a power failure", async () => {
  const shard = await ScriptedShard.open(2);
  const { primary, cluster } = shard;
  await shard.fill(0, 4);
  await cluster.setReplicas("books", 0);
  await cluster.clock.advance(settleMs);
  cluster.plane.setLeading(false);
  primary.crash("power");
  shard.start(primary);
  await restore(shard, withoutIndex(cluster.plane.fixture.state));
  expect(await admin(shard, "index adopt --all")).toContain("adopted 1 index");
});

it.each(["--all", "books"])(
  "'index adopt %s' omits aliases that are too large",
  async (operand) => {
    const shard = await ScriptedShard.open(1);
    const { cluster } = shard;
    await shard.fill(0, 4);
    const filter = JSON.stringify({ term: { a: '"'.repeat(100_000) } });
    for (const alias of ["a1", "a2", "a3"]) {
      const action = { action: "add", indexName: "books", alias, filter, options: {} } as const;
      await cluster.propose({ kind: "index.aliases", actions: [action] });
    }
    await cluster.clock.advance(settleMs);
    await restore(shard, withoutIndex(cluster.plane.fixture.state));
    expect(await admin(shard, `index adopt ${operand}`)).toContain("again: [a1], [a2], [a3]");
    expect(cluster.isComplete("books")).toBe(true);
  },
);

it("a dangling index does not keep the replicas of another one with its name away", async () => {
  const shard = await ScriptedShard.open(2);
  const { cluster } = shard;
  await cluster.propose({ kind: "index.delete", name: "books" });
  await cluster.createIndex("books", 1, 1);
  await cluster.clock.advance(settleMs);
  const { state } = cluster.plane.fixture;
  await restore(shard, { ...withoutIndex(state), tombstones: PersistentMap.empty() });
  expect(await admin(shard, "index adopt --all")).toMatch(/was deleted .* index discard /);
  expect(cluster.isComplete("books")).toBe(true);
});

it("the creation of an index advises to adopt the dangling one with its name", async () => {
  const shard = await ScriptedShard.open(1);
  await restore(shard, withoutIndex(shard.cluster.plane.fixture.state));
  const { output } = await shard.resultOf(runSimulatedAdmin(shard.cluster, "index create books"));
  expect(output).toContain("to keep their documents, run `quidditch-admin index adopt books`");
});

it.each(["--all", "books"])(
  "'index adopt %s' fails on new masters with the old UUID that already have an index",
  async (operand) => {
    const shard = await ScriptedShard.open(1);
    const { cluster } = shard;
    const { plane } = cluster;
    for (let count = 0; count < 30; count += 1) await cluster.setReplicas("books", count % 2);
    await cluster.clock.advance(settleMs);
    const empty = new StateFixture();
    const { clusterUuid, clusterName } = plane.fixture.state;
    empty.ok({ kind: "cluster.init", clusterUuid, clusterName });
    empty.upgrade();
    empty.ok(indexCreate("other"));
    plane.loseAllMembers();
    plane.restoreAsFollower(empty.state);
    plane.setLeading(true);
    await cluster.clock.advance(settleMs);
    const result = await shard.resultOf(runSimulatedAdmin(cluster, `index adopt ${operand}`));
    expect(result.output).toContain("only masters without indices can take over");
  },
);

it.each(["books", "books --as novels"])("'index adopt %s' keeps a late copy", async (operands) => {
  const shard = await ScriptedShard.open(2);
  const { primary: late, replica } = shard;
  const { state } = shard.cluster.plane.fixture;
  replica.crash("process");
  await shard.fill(0, 4);
  late.crash("process");
  shard.start(replica);
  await restore(shard, state);
  await admin(shard, `shard promote-remaining ${late.nodeId} --accept-data-loss`);
  await shard.fill(4, 5);
  shard.start(late);
  await restore(shard, withoutIndex(state));
  expect(await admin(shard, `index adopt ${operands}`)).toContain("keeps 1 unused copy");
  expect(await shard.contentOn(late)).toHaveLength(4);
});

describe.each([
  "shard explain books 0",
  "shard allocate-stale-primary books 0 LATE --replace-active --accept-data-loss --dry-run",
])("'%s'", (template) => {
  /** The primary gets its first document after its last report. */
  async function openWithLateCopy(): Promise<{ shard: ScriptedShard; line: string }> {
    const shard = await ScriptedShard.open(2);
    const { primary, replica: late } = shard;
    const { state } = shard.cluster.plane.fixture;
    primary.crash("process");
    await shard.fill(0, 4);
    late.crash("process");
    shard.start(primary);
    await restore(shard, state);
    shard.start(late);
    await shard.cluster.clock.advance(settleMs);
    await shard.fill(4, 5);
    return { shard, line: template.replace("LATE", late.nodeId) };
  }

  it("names a write that is newer than the last report of the primary", async () => {
    const { shard, line } = await openWithLateCopy();
    expect(await admin(shard, line)).toContain("the changes of 1 document (");
  });

  it.each([0, 1500])("warns of a loss %i ms after the primary has stopped", async (ms) => {
    const { shard, line } = await openWithLateCopy();
    shard.primary.crash("power");
    await shard.cluster.clock.advance(ms);
    expect(await admin(shard, line)).toMatch(
      /an unknown part of (the|its) documents|all later documents|can return|is lost for good/,
    );
  });
});

it("'shard explain' names the next step if a node is lost before its adopted copy starts", async () => {
  const shard = await ScriptedShard.open(2);
  const { primary, cluster } = shard;
  await shard.fill(0, 1);
  await restore(shard, withoutIndex(cluster.plane.fixture.state));
  const { allocationId = "", indexUuid: uuid = "" } = primary.copies[0]?.record ?? {};
  primary.crash("process");
  await cluster.clock.advance(settleMs);
  await cluster.propose({
    ...indexCreate("books"),
    kind: "index.adopt",
    uuid,
    state: "open",
    createdAtMs: 0,
    shards: [{ nodeId: primary.nodeId, allocationId, primaryTerm: 1 }],
  });
  expect(await admin(shard, "shard explain books 0")).toMatch(
    new RegExp(`: index_adopted[^]*shard promote-remaining ${primary.nodeId} --dry-run`),
  );
});
