/** Writes that reach a new primary before the order that names its replicas. */
import { status } from "@grpc/grpc-js";
import { beforeEach, expect, it } from "vitest";

import { createRandom } from "../../../../src/common/base/random.js";
import { earlyWriteMs } from "../../../../src/node/devnode/limits.js";
import {
  emptyPrimaryRequest,
  indexUuid,
  shardOrder,
  updateRequest,
} from "../../../support/devnode/local-dev-nodes.js";
import { MemoryFiles } from "../../../support/devnode/memory-files.js";
import {
  createSimulatedNode,
  type SimulatedNode,
} from "../../../support/devnode/simulated-node.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

let clock: VirtualClock;
let node: SimulatedNode;
/** Methods that the node called at other nodes. */
let calls: string[];

beforeEach(async () => {
  clock = VirtualClock.repeatable();
  calls = [];
  const random = createRandom(1);
  node = createSimulatedNode({
    nodeId: "n1",
    address: "n1:1",
    masters: ["master:1"],
    clock,
    random,
    files: new MemoryFiles({ clock, random, syncMs: () => 0 }),
    network: {
      callMaster: () => new Promise(() => undefined),
      callNode: ({ method }) => {
        calls.push(method);
        return Promise.resolve({ acknowledged: true });
      },
    },
  });
  await node.start();
  await node.handle("CreateShard", emptyPrimaryRequest("a1"));
});

/** Outcome of a write, once it has one. */
function write(id: string): { outcome: unknown } {
  const call = { outcome: undefined as unknown };
  const document = { document_id: id, body: Buffer.from(id) };
  node.handle("PutDocument", { index_name: "books", shard_id: 0, ...document }).then(
    () => (call.outcome = "acknowledged"),
    (error: unknown) => (call.outcome = (error as { readonly code?: unknown }).code),
  );
  return call;
}

const stored = (): string[] => node.documents(indexUuid, 0).map(({ id }) => id);

it("writes to a new primary wait until the leader has sent the list of replicas", async () => {
  const early = [write("a"), write("b")];
  await clock.advance(earlyWriteMs / 2);
  expect([early[0]?.outcome, stored(), calls]).toEqual([undefined, [], []]);
  const replica = { node_id: "n2", address: "n2:1", allocation_id: "a2", in_sync: true };
  await node.handle("UpdateShard", updateRequest("a1", 1, [replica]));
  await clock.advance(1);
  expect(early.map(({ outcome }) => outcome)).toEqual(["acknowledged", "acknowledged"]);
  expect(stored()).toEqual(["a", "b"]);
  expect(calls).toEqual(["ReplicateDocument", "ReplicateDocument"]);
});

it("a new primary rejects a write if the leader does not send the replica list in time", async () => {
  const early = write("a");
  await clock.advance(earlyWriteMs - 1);
  expect(early.outcome).toBeUndefined();
  await clock.advance(2);
  expect(early.outcome).toBe(status.UNAVAILABLE);
  await node.handle("UpdateShard", updateRequest("a1", 1, []));
  await clock.advance(earlyWriteMs);
  expect(stored()).toEqual([]);
});

it("a primary that was demoted to a replica rejects a write at once", async () => {
  await node.handle("UpdateShard", updateRequest("a1", 1, []));
  const asReplica = { ...updateRequest("a1", 2, []), is_primary: false, order: shardOrder("a1") };
  await node.handle("UpdateShard", asReplica);
  const late = write("a");
  await clock.advance(1);
  expect(late.outcome).toBe(status.UNAVAILABLE);
});
