/** The masters are restored while the newest copy of a shard has a failed recovery. */
import { expect, it } from "vitest";

import type { ClusterState } from "../../../../src/common/model/model.js";
import { runSimulatedAdmin } from "../../../support/cli/simulated-admin.js";
import type { LibraryNode } from "../../../support/node-library/library-node.js";
import { ScriptedShard } from "../../../support/node-library/scripted-shard.js";

const settleMs = 120_000;

function admin(shard: ScriptedShard, line: string): ReturnType<typeof runSimulatedAdmin> {
  return shard.resultOf(runSimulatedAdmin(shard.cluster, line));
}

/** The node has four documents. It returns, and its primary stops before it has sent the fifth. */
async function interruptRecovery(shard: ScriptedShard, node: LibraryNode): Promise<void> {
  const { primary } = shard;
  await shard.fill(1, 4);
  node.crash("process");
  await shard.fill(4, 5);
  shard.start(node);
  await shard.until(() => node.copies[0]?.recovery !== undefined);
  primary.crash("process");
}

async function failRecovery(shard: ScriptedShard, node: LibraryNode): Promise<void> {
  await interruptRecovery(shard, node);
  await shard.cluster.clock.advance(settleMs);
}

async function restore(
  shard: ScriptedShard,
  backup: ClusterState,
  waitMs = settleMs,
): Promise<void> {
  const lostNodeIds = shard.nodes.map(({ nodeId }) => nodeId);
  await shard.resultOf(shard.cluster.restore(backup, undefined, { lostNodeIds }));
  await shard.cluster.clock.advance(waitMs);
}

function withoutIndex(state: ClusterState): ClusterState {
  return { ...state, indices: state.indices.delete("books") };
}

it.each([true, false])("does not trust a reset primary (index in backup: %s)", async (isKnown) => {
  const shard = await ScriptedShard.open(2);
  const { primary, replica, cluster } = shard;
  await shard.fill(0, 1);
  const { state } = cluster.plane.fixture;
  const reset = primary.takeImage();
  await failRecovery(shard, replica);
  cluster.plane.setLeading(false);
  reset();
  shard.start(primary);
  await restore(shard, isKnown ? state : withoutIndex(state));
  const { output } = await admin(shard, isKnown ? "shard explain books 0" : "index adopt books");
  await cluster.clock.advance(settleMs);
  expect(output).toContain(
    isKnown ? `allocate-stale-primary books 0 ${replica.nodeId}` : `node [${replica.nodeId}]`,
  );
  expect(replica.copies[0]?.documentsCount).toBe(4);
});

it.each(["books", "--all"])("'index adopt %s' names the newer copy", async (operand) => {
  const shard = await ScriptedShard.open(3);
  const [older, newer] = shard.nodes.filter((node) => node !== shard.primary) as [
    LibraryNode,
    LibraryNode,
  ];
  await shard.fill(0, 1);
  older.crash("process");
  await failRecovery(shard, newer);
  shard.start(older);
  await restore(shard, withoutIndex(shard.cluster.plane.fixture.state));
  const rejected = await admin(shard, `index adopt ${operand}`);
  expect(rejected.exit).not.toBe(0);
  expect(rejected.output).toContain(`node [${newer.nodeId}]`);
  const { output } = await admin(shard, `index adopt ${operand} --accept-data-loss`);
  await shard.cluster.clock.advance(settleMs);
  expect(output).toContain(`keeps 1 unused copy on ${newer.nodeId}`);
  expect(newer.copies[0]?.documentsCount).toBe(4);
});

it("leads to a started primary after the adoption of a copy that still recovers", async () => {
  const shard = await ScriptedShard.open(2);
  const { replica, cluster } = shard;
  await shard.fill(0, 1);
  await interruptRecovery(shard, replica);
  await restore(shard, withoutIndex(cluster.plane.fixture.state), 3000);
  const adopted = await admin(shard, "index adopt books --accept-data-loss");
  expect(adopted.output).toContain("quidditch-admin shard explain books 0");
  await cluster.clock.advance(settleMs);
  const { output } = await admin(shard, "shard explain books 0");
  await admin(shard, /shard allocate-stale-primary .*/.exec(output)?.[0] ?? "");
  await cluster.clock.advance(settleMs);
  expect(cluster.shard("books").copies[0]).toMatchObject({ role: "primary", state: "STARTED" });
  expect(replica.copies[0]?.documentsCount).toBe(4);
});
