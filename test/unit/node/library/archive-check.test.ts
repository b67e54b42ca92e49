/** A primary's check of a snapshot before the deletion of its index, with scripted orders. */
import { beforeEach, expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import type { ArchiveCheckOrder } from "../../../../src/common/generated/quidditch/data/ArchiveCheckOrder.js";
import type { ArchiveCheckReport__Output } from "../../../../src/common/generated/quidditch/data/ArchiveCheckReport.js";
import { encodeItems } from "../../../../src/node/library/snapshots/chain-format.js";
import { ScriptedChains, type Taken } from "../../../support/repository/scripted-chains.js";

let chains: ScriptedChains;
let checksCount = 0;
beforeEach(async () => {
  chains = await ScriptedChains.open({ objectBytesTarget: 4000 });
});

function isBlocked(): boolean | undefined {
  return chains.shard.primary.copies[0]?.writeBlocked;
}

async function setBlock(isSet: boolean): Promise<void> {
  const patch = { custom: { "index.blocks.write": String(isSet) } };
  await chains.shard.cluster.propose({ kind: "index.settings", name: "books", patch });
  await chains.shard.until(() => isBlocked() === isSet);
}

async function check(
  { source }: Taken,
  changes: ArchiveCheckOrder = {},
): Promise<ArchiveCheckReport__Output> {
  const { cluster } = chains.shard;
  const order = {
    ...source,
    id: `c${++checksCount}`,
    primary_term: cluster.shard("books").primaryTerm,
    state_version: cluster.plane.state.version,
    ...changes,
  };
  const { checks } = await chains.sync({ checks: [order], wait_ms: 500 });
  return assertDefined(checks[0], "the order has a report");
}

it("passes only with the block and the current term, and counts no deleted document", async () => {
  await chains.shard.write([{ action: "delete", id: "d1" }]);
  const taken = await chains.take();
  const waiting = { has_mark: false, has_passed: false, defect: "" };
  expect(await check(taken)).toMatchObject(waiting);
  await setBlock(true);
  expect(await check(taken, { primary_term: 9 })).toMatchObject(waiting);
  expect(await check(taken)).toMatchObject({ has_mark: true, has_passed: true });
  chains.shard.replica.crash("power");
  chains.shard.cluster.plane.setLeading(false);
  expect(await check(taken)).toMatchObject(waiting);
});

it("rejects a snapshot that lacks an update, or has it only in its log", async () => {
  const first = await chains.take();
  await chains.shard.fill(0, 1);
  const second = await chains.take(first);
  await setBlock(true);
  expect((await check(first)).defect).toContain("changed after");
  expect((await check(second)).defect).toContain("changed during");
});

it("finds each missing or damaged object, and missing documents", async () => {
  const taken = await chains.take();
  await setBlock(true);
  const { objects } = chains.store;
  const needed = [...objects].filter(([key]) => /\/(head|base\/\d+|shards\/\d+)$/.test(key));
  expect(needed.length).toBeGreaterThan(4);
  for (const [key, content] of needed) {
    objects.delete(key);
    expect((await check(taken)).defect).toContain(key);
    objects.set(key, content.subarray(0, -1));
    expect((await check(taken)).defect).toContain(key);
    objects.set(key, content);
  }
  expect(chains.keysWith("/damaged")).toHaveLength(1);
  chains.put(chains.keysWith("/base/1")[0] ?? "", encodeItems([]));
  expect((await check(taken)).defect).toContain("documents instead of 100");
});

it("takes a missing mount for a problem, not for a defect", async () => {
  const taken = await chains.take();
  await setBlock(true);
  chains.store.objects.clear();
  const report = await check(taken);
  expect(report).toMatchObject({ has_passed: false, defect: "" });
  expect(report.problem).toContain("mount");
});

it("keeps the block when an older request of the leader arrives after the check", async () => {
  const { shard } = chains;
  const taken = await chains.take();
  const handle = shard.primary.handle.bind(shard.primary);
  const updates: object[] = [];
  await setBlock(true);
  shard.primary.handle = (method, request, ...rest) => {
    if (method === "UpdateShard") updates.push(request);
    return handle(method, request, ...rest);
  };
  await setBlock(false);
  await setBlock(true);
  expect((await check(taken)).has_passed).toBe(true);
  const [lifting = {}] = updates;
  expect(lifting).toMatchObject({ write_block: false });
  expect(await shard.resultOf(handle("UpdateShard", lifting).then(isBlocked))).toBe(true);
  await setBlock(false);
});
