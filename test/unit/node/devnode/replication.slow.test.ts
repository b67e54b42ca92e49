import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import type { DevNodeHandle } from "../../../../src/node/devnode/node.js";
import {
  LocalDevNodes,
  emptyPrimaryRequest,
  replicaRequest,
  indexUuid,
  shardOrder,
  peerCopy,
  updateRequest,
  type DevNodeClient,
} from "../../../support/devnode/local-dev-nodes.js";

let harness: LocalDevNodes;
let first: DevNodeHandle;
let second: DevNodeHandle;
let primary: DevNodeClient;
let replica: DevNodeClient;

beforeEach(async () => {
  harness = await LocalDevNodes.open();
  first = await harness.startNode("n1");
  second = await harness.startNode("n2");
  primary = harness.openClient(first);
  replica = harness.openClient(second);
  await primary.create(emptyPrimaryRequest("a1"));
  await primary.update(updateRequest("a1", 1, []));
});

afterEach(() => harness.close());

/** Makes the copy b1 on the second node and waits until the masters know it. */
async function addReplica(): Promise<void> {
  await primary.update(updateRequest("a1", 2, [peerCopy("b1", second, false)]));
  await replica.create(replicaRequest("b1", first));
  await harness.master.until(() => harness.master.started.length > 0);
  await primary.update(updateRequest("a1", 3, [peerCopy("b1", second, true)]));
}

const names = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${prefix}${String(index).padStart(3, "0")}`);

describe("a recovery from the primary", () => {
  it("copies all documents, including those written during the recovery", async () => {
    const before = names("before", 200);
    await Promise.all(before.map((id) => primary.put(id, "x".repeat(4000))));
    await primary.update(updateRequest("a1", 2, [peerCopy("b1", second, false)]));
    const meanwhile = names("meanwhile", 100);
    const [writes] = await Promise.all([
      Promise.all(meanwhile.map((id) => primary.put(id, id))),
      replica.create(replicaRequest("b1", first)),
      harness.master.until(() => harness.master.started.length > 0),
    ]);
    expect(writes).toHaveLength(100);
    expect(await replica.list()).toEqual([...before, ...meanwhile].sort());
    expect(await replica.get("meanwhile042")).toBe("meanwhile042");
    expect(harness.master.started).toEqual([
      {
        node_id: "n2",
        index_name: "books",
        index_uuid: indexUuid,
        shard_id: 0,
        allocation_id: "b1",
        primary_term: 1,
        process_uuid: harness.master.processUuidOf("n2"),
        _process_uuid: "process_uuid",
      },
    ]);
    expect(harness.master.failed).toEqual([]);
  });

  it("waits until the leader has announced the new replica to the primary", async () => {
    await primary.put("d1", "one");
    await replica.create(replicaRequest("b1", first));
    expect(await replica.onlyShardStats()).toMatchObject({ state: "SHARD_STATE_INITIALIZING" });
    await primary.update(updateRequest("a1", 2, [peerCopy("b1", second, false)]));
    await harness.master.until(() => harness.master.started.length > 0);
    expect(await replica.get("d1")).toBe("one");
  });

  it("resends its completion report while the master is unavailable", async () => {
    harness.master.responses.started = status.UNAVAILABLE;
    await primary.update(updateRequest("a1", 2, [peerCopy("b1", second, false)]));
    await replica.create(replicaRequest("b1", first));
    await harness.master.until(() => harness.master.started.length > 1);
    expect(await replica.onlyShardStats()).toMatchObject({
      state: "SHARD_STATE_STARTED",
      primary_term: 1,
    });
    harness.master.responses.started = "ok";
    const seen = harness.master.started.length;
    await harness.master.until(() => harness.master.started.length > seen);
    expect(harness.master.failed).toEqual([]);
  });

  it("resends its completion report after a rejection", async () => {
    harness.master.responses.started = status.ABORTED;
    await primary.update(updateRequest("a1", 2, [peerCopy("b1", second, false)]));
    await replica.create(replicaRequest("b1", first));
    await harness.master.until(() => harness.master.started.length > 0);
    harness.master.responses.started = "ok";
    await harness.master.until(() => harness.master.started.length > 1);
    expect(harness.master.failed).toEqual([]);
    expect(await replica.onlyShardStats()).toMatchObject({
      state: "SHARD_STATE_STARTED",
      failure: "",
    });
  });

  it("deletes documents that exist only on the replica", async () => {
    await addReplica();
    await primary.put("kept", "kept");
    await replica.replicate({
      index_name: "books",
      index_uuid: indexUuid,
      shard_id: 0,
      allocation_id: "b1",
      primary_term: 1,
      sequence: 99,
      document_id: "never acknowledged",
      body: Buffer.from("x"),
    });
    await primary.update(updateRequest("a1", 4, [peerCopy("b2", second, false)]));
    await replica.create(replicaRequest("b2", first));
    await harness.master.until(() => harness.master.started.length > 1);
    await expect
      .poll(() => replica.onlyShardStats())
      .toMatchObject({ state: "SHARD_STATE_STARTED" });
    expect(await replica.list()).toEqual(["kept"]);
    expect(await replica.onlyShardStats()).toMatchObject({ allocation_id: "b2" });
  });

  it("resumes automatically after a restart", async () => {
    harness.master.responses.started = status.UNAVAILABLE;
    await primary.update(updateRequest("a1", 2, [peerCopy("b1", second, false)]));
    await replica.create(replicaRequest("b1", first));
    await harness.master.until(() => harness.master.started.length > 0);
    await second.kill();
    const seen = harness.master.started.length;
    harness.master.responses.started = "ok";
    second = await harness.startNode("n2", { grpcPort: second.port });
    replica = harness.openClient(second);
    await primary.put("d1", "one");
    await harness.master.until(() => harness.master.started.length > seen);
    await replica.create(replicaRequest("b1", first));
    expect(await replica.onlyShardStats()).toMatchObject({ state: "SHARD_STATE_STARTED" });
    expect(await replica.list()).toEqual(["d1"]);
  });
});

describe("a document write", () => {
  it("is on every in-sync copy when it is acknowledged", async () => {
    await addReplica();
    await Promise.all(names("d", 50).map((id) => primary.put(id, id)));
    expect(await replica.list()).toEqual(names("d", 50));
    await Promise.all([first.kill(), second.kill()]);
    second = await harness.startNode("n2");
    expect(await harness.openClient(second).list()).toEqual(names("d", 50));
  });

  it("succeeds despite a dead replica, once the primary has reported that replica as failed", async () => {
    await addReplica();
    await second.kill();
    const removal = harness.master.until(() => harness.master.failed.length > 0);
    await primary.put("d1", "one");
    await removal;
    expect(harness.master.failed).toHaveLength(1);
    expect(harness.master.failed[0]).toMatchObject({
      node_id: "n1",
      allocation_id: "b1",
      primary_allocation_id: "a1",
      primary_term: 1,
    });
    await primary.put("d2", "two");
    expect(harness.master.failed).toHaveLength(1);
  });

  it.each([
    ["ABORTED", status.ABORTED],
    ["NOT_FOUND", status.NOT_FOUND],
  ])("fails if the master rejects the report of a dead replica (status %s)", async (_, code) => {
    await addReplica();
    await second.kill();
    harness.master.responses.failed = code;
    await expect(primary.put("d1", "one")).rejects.toMatchObject({ code: status.UNAVAILABLE });
    harness.master.responses.failed = "ok";
    await expect(primary.put("d2", "two")).rejects.toMatchObject({ code: status.UNAVAILABLE });
    expect(await primary.onlyShardStats()).toMatchObject({ shard_version: 0 });
    await primary.update(updateRequest("a1", 4, []));
    await primary.put("d3", "three");
  });

  it("fails on a former primary whose replica has been promoted", async () => {
    await addReplica();
    const promoted = updateRequest("b1", 4, [], { primary_term: 2 });
    await replica.update(promoted);
    await expect(primary.put("late", "x")).rejects.toMatchObject({ code: status.UNAVAILABLE });
    expect(await replica.get("late")).toBeUndefined();
    await expect(primary.put("later", "x")).rejects.toMatchObject({ code: status.UNAVAILABLE });
    expect(harness.master.failed).toEqual([]);
  });

  it("wins over an unreplicated write of the previous primary", async () => {
    await addReplica();
    await primary.put("d1", "first");
    await replica.update(updateRequest("b1", 4, [], { primary_term: 2 }));
    await expect(primary.put("d1", "lost")).rejects.toMatchObject({ code: status.UNAVAILABLE });
    await replica.put("d1", "second");
    await replica.update(
      updateRequest("b1", 5, [peerCopy("a2", first, false)], { primary_term: 2 }),
    );
    await primary.create(replicaRequest("a2", second, { primary_term: 2 }));
    await harness.master.until(() => harness.master.started.length > 1);
    expect(await primary.get("d1")).toBe("second");
  });

  it("reaches a replica that is created later, through that replica's recovery", async () => {
    await primary.update(updateRequest("a1", 2, [peerCopy("b1", second, false)]));
    await primary.put("early", "x");
    expect(harness.master.failed).toEqual([]);
    await replica.create(replicaRequest("b1", first));
    await harness.master.until(() => harness.master.started.length > 0);
    expect(await replica.list()).toEqual(["early"]);
  });

  it("fails with NOT_FOUND if the shard copy was deleted", async () => {
    await primary.remove({ index_name: "books", shard_id: 0, order: shardOrder("a1") });
    await expect(primary.put("d1", "x")).rejects.toMatchObject({ code: status.NOT_FOUND });
  });

  it.each([
    ["the ID is empty", "", "body"],
    ["the ID is too long", "x".repeat(600), "body"],
    ["the body is too large", "id", "x".repeat(1024 * 1024 + 1)],
  ])("is rejected if %s", async (_, id, body) => {
    await expect(primary.put(id, body)).rejects.toMatchObject({ code: status.INVALID_ARGUMENT });
  });
});
