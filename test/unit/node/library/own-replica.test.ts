import { expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import type { ReplicaState, Request } from "../../../../src/node/library/replication/messages.js";
import { targetOf } from "../../../../src/node/library/replication/replication-deps.js";
import { withOwnReplica } from "../../../../src/node/library/routing/own-replica.js";
import type { LibraryNode } from "../../../support/node-library/library-node.js";
import { ScriptedShard } from "../../../support/node-library/scripted-shard.js";

/** Cuts the primary off from the masters and from all replicas. */
async function isolatedShard(nodesCount: number): Promise<ScriptedShard> {
  const shard = await ScriptedShard.open(nodesCount);
  await shard.fill(0, 1);
  const others = shard.nodes.filter((node) => node !== shard.primary).map(({ nodeId }) => nodeId);
  for (const other of [...others, "master"]) shard.cluster.cut(shard.primary.nodeId, other);
  return shard;
}

function read(
  from: LibraryNode,
  to: LibraryNode,
  change: Partial<ReplicaState> = {},
): Promise<string> {
  const { record } = assertDefined(to.copies[0], "the node has a copy");
  const target = targetOf({ engine: { kind: "memory-1" } }, record, to.nodeId);
  const call = (_: string, method: string, request: Request<"Read">): Promise<object> =>
    to.handle(method, {
      ...request,
      replica: request.replica && { ...request.replica, ...change },
    });
  const limits = { deadlineMs: Infinity, signal: new AbortController().signal };
  return withOwnReplica({ call } as never, from)
    .call(to.address, "Read", { target, ids: ["d0"] }, limits)
    .then(({ documents }) => `version ${documents[0]?.version}`, String);
}

const unconfirmed = "a replica is slow";

it("a read from the node with the only replica needs no call to that replica", async () => {
  const shard = await isolatedShard(2);
  expect(await shard.resultOf(read(shard.replica, shard.primary))).toBe("version 1");
});

it.each([
  ["the shard has a second replica", 3, {}],
  ["the caller knows a later term", 2, { term: 9 }],
  ["the caller has unknown writes", 2, { position: 9 }],
  ["the caller has another copy", 2, { allocation_id: "other" }],
])("a read needs a call to the replicas if %s", async (_, nodesCount, change) => {
  const shard = await isolatedShard(nodesCount);
  expect(await shard.resultOf(read(shard.replica, shard.primary, change))).toContain(unconfirmed);
});

it("a replaced primary serves no read from its successor", async () => {
  const shard = await isolatedShard(2);
  const { primary, replica } = shard;
  await shard.until(() => replica.copies[0]?.authority !== undefined);
  expect(await shard.fill(0, 1)).toMatchObject([{ version: 2 }]);
  expect(await shard.resultOf(read(replica, primary))).toContain(unconfirmed);
});
