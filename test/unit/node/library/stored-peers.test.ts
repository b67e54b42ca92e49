/** A primary stores the nodes of its replicas, which an adoption needs. */
import { describe, expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { wireHistory } from "../../../../src/node/library/replication/messages.js";
import { targetOf } from "../../../../src/node/library/replication/replication-deps.js";
import { ScriptedShard } from "../../../support/node-library/scripted-shard.js";

it("a primary stores the node of a new replica without a write", async () => {
  const shard = await ScriptedShard.open(2);
  const { primary, replica } = shard;
  await shard.cluster.clock.advance(1000);
  primary.crash("power");
  const path = primary.files.paths().find((one) => one.endsWith("shard.json")) ?? "";
  const stored: unknown = JSON.parse(primary.files.peek(path)?.toString() ?? "");
  expect(stored).toMatchObject({ record: { peerNodeIds: [replica.nodeId] } });
});

describe.each(["new", "restarted"])("a %s primary on a full disk stays readable", (kind) => {
  it.each(["lost", "removed", "added"])("if a replica is %s", async (change) => {
    const shard = await ScriptedShard.open(2);
    const { cluster } = shard;
    await shard.fill(0, 1);
    for (const node of kind === "restarted" ? shard.nodes : []) {
      node.crash("process");
      shard.start(node);
    }
    if (change === "added") await cluster.setReplicas("books", 0);
    await cluster.clock.advance(20_000);
    shard.primary.isDiskFull = true;
    if (change === "lost") shard.replica.crash("process");
    else await cluster.setReplicas("books", change === "added" ? 1 : 0);
    await cluster.clock.advance(30_000);
    const results = await shard.resultOf(shard.client.read("books", ["d0"]));
    expect(results).toMatchObject([{ result: "found" }]);
  });
});

it("a primary keeps a higher term that arrives while it stores its peers", async () => {
  const shard = await ScriptedShard.open(3);
  await shard.fill(0, 1);
  await shard.cluster.clock.advance(2000);
  const { primary } = shard;
  const copy = assertDefined(primary.copies[0], "the primary has a copy");
  primary.diskMsMin = 300;
  await shard.cluster.setReplicas("books", 1);
  await shard.until(() => copy.record.peerNodeIds?.length === 1);
  shard.cluster.cut(primary.nodeId, "master");
  const request = {
    target: targetOf({ engine: { kind: "memory-1" } }, copy.record, primary.nodeId),
    allocation_id: copy.record.allocationId,
    term: copy.record.primaryTerm + 1,
    history: wireHistory(copy.log.progress),
  };
  await shard.resultOf(primary.handle("Append", request));
  expect([copy.record.primaryTerm, copy.authority]).toEqual([request.term, undefined]);
});
