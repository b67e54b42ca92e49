/** An operator follows the product's advice for copies that the masters no longer know. */
import { expect, it } from "vitest";

import type { ClusterState } from "../../../src/state/model/model.js";
import { runSimulatedAdmin } from "../../support/cli/simulated-admin.js";
import { ScriptedShard } from "../../support/node-library/scripted-shard.js";
import { indexCreate } from "../../support/state/commands.js";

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
