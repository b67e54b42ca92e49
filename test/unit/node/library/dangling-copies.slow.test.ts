/** An operator follows the product's advice for copies that the masters no longer know. */
import { describe, expect, it } from "vitest";

import { assert } from "../../../../src/common/base/assert.js";
import { PersistentMap } from "../../../../src/common/base/persistent-map.js";
import type { ClusterState } from "../../../../src/common/model/model.js";
import { runSimulatedAdmin } from "../../../support/cli/simulated-admin.js";
import { findingsMonitorOf } from "../../../support/devnode/simulated-findings.js";
import { ScriptedShard } from "../../../support/node-library/scripted-shard.js";
import { indexCreate } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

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

/** The primary is empty. The other nodes have four documents, and have missed a restore. */
async function openWithLateCopies(count: number): Promise<ScriptedShard> {
  const shard = await ScriptedShard.open(1 + count);
  const { primary, cluster } = shard;
  const late = shard.nodes.filter((node) => node !== primary);
  const { state } = cluster.plane.fixture;
  primary.crash("process");
  await shard.fill(0, 4);
  cluster.plane.setLeading(false);
  for (const node of late) node.crash("process");
  shard.start(primary);
  await restore(shard, state);
  for (const node of late) shard.start(node);
  await cluster.clock.advance(settleMs);
  return shard;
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
  // A probe during the restart would give the primary a new term, which an adoption trusts.
  cluster.pauseLeader(500);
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
  async function openAndWrite(): Promise<{ shard: ScriptedShard; line: string }> {
    const shard = await openWithLateCopies(1);
    await shard.fill(4, 5);
    return { shard, line: template.replace("LATE", shard.replica.nodeId) };
  }

  it("names a write that is newer than the last report of the primary", async () => {
    const { shard, line } = await openAndWrite();
    expect(await admin(shard, line)).toContain("the changes of 1 document (");
  });

  it.each([0, 1500])("warns of a loss %i ms after the primary has stopped", async (ms) => {
    const { shard, line } = await openAndWrite();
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

it.each(["with", "without"])(
  "a forced primary names a stopped newer replica %s a restore",
  async (word) => {
    const shard = await ScriptedShard.open(3);
    const { primary, cluster } = shard;
    const [older, newer] = shard.nodes.filter((node) => node !== primary);
    assert(older !== undefined && newer !== undefined, "there are two replicas");
    const { state } = cluster.plane.fixture;
    older.crash("process");
    await shard.fill(0, 4);
    newer.crash("process");
    await shard.fill(4, 5);
    primary.crash("power");
    shard.start(older);
    if (word === "with") {
      shard.start(newer);
      await restore(shard, state);
      newer.crash("process");
    }
    await cluster.clock.advance(settleMs);
    for (const command of [
      `promote-remaining ${primary.nodeId}`,
      `allocate-stale-primary books 0 ${older.nodeId}`,
      `allocate-empty-primary books 0 ${older.nodeId}`,
    ]) {
      const output = await admin(shard, `shard ${command} --accept-data-loss --dry-run`);
      expect(output).toContain(`node [${newer.nodeId}] does not respond`);
    }
  },
);

it("a discard does not rely on a copy that was already discarded", async () => {
  const shard = await openWithLateCopies(2);
  const { primary } = shard;
  primary.crash("process");
  await shard.cluster.clock.advance(settleMs);
  let output = "";
  for (const { nodeId } of shard.nodes.filter((node) => node !== primary)) {
    output += await admin(shard, `index discard books ${nodeId} --accept-data-loss`);
  }
  expect(output).toMatch(/nothing[^]*the 4 documents/);
});

it("a late copy of a renamed index is compared with its primary", async () => {
  const shard = await openWithLateCopies(1);
  await restore(shard, withoutIndex(shard.cluster.plane.fixture.state));
  await admin(shard, "index adopt books --as novels --accept-data-loss");
  for (const line of ["shard explain novels 0", "index discard novels --dry-run"]) {
    expect(await admin(shard, line)).toContain("the changes of 4 documents");
  }
});

describe("a dangling index whose nodes report two names", () => {
  /** The copy named `books` has one document, and the one named `novels` has four. */
  async function open(): Promise<ScriptedShard> {
    const shard = await ScriptedShard.open(2);
    const { primary, cluster } = shard;
    const { state } = cluster.plane.fixture;
    await shard.fill(0, 1);
    primary.crash("process");
    await shard.fill(1, 4);
    await cluster.propose({ kind: "index.delete", name: "books" });
    await admin(shard, "index undelete books --as novels");
    cluster.plane.setLeading(false);
    shard.start(primary);
    await restore(shard, withoutIndex(state));
    return shard;
  }

  it.each(["books", "novels"])("is adopted as %s with its newest copy", async (name) => {
    const shard = await open();
    await admin(shard, `index adopt ${name}`);
    expect(shard.nodes.map(({ copies }) => copies[0]?.documentsCount)).toEqual([4, 4]);
  });

  it("is discarded completely by its UUID, and each loss is named", async () => {
    const shard = await open();
    const uuid = shard.nodes[0]?.copies[0]?.record.indexUuid ?? "";
    const output = await admin(shard, `index discard ${uuid} --accept-data-loss`);
    expect(output).toContain("the 4 documents");
    expect(shard.nodes.flatMap(({ copies }) => copies)).toHaveLength(0);
  });
});

it("the advice names the node whose unfinished discard prevents an adoption", async () => {
  const shard = await ScriptedShard.open(2);
  const { primary, replica, cluster } = shard;
  await shard.fill(0, 4);
  await restore(shard, withoutIndex(cluster.plane.fixture.state));
  const outputOf = async (line: string): Promise<string> =>
    (await shard.resultOf(runSimulatedAdmin(cluster, `${line} --accept-data-loss`))).output;
  replica.hangDisk(5000);
  await outputOf(`index discard books ${replica.nodeId}`);
  replica.crash("power");
  await cluster.clock.advance(settleMs);
  const { findings } = await shard.resultOf(findingsMonitorOf(cluster, {}).report(true));
  const advice = `can be adopted when those on [${replica.nodeId}] are deleted`;
  expect(findings.map((finding) => finding.advice).join()).toContain(advice);
  expect(await outputOf("index adopt --all")).toContain(advice);
  expect(await outputOf("index adopt books")).toContain(advice);
  await admin(shard, `node remove ${replica.nodeId}`);
  await admin(shard, "index adopt books --accept-data-loss");
  expect(shard.primary).toBe(primary);
});
