import { rmSync } from "node:fs";
import { join } from "node:path";

import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import type { DevNodeHandle } from "../../../../src/node/devnode/node.js";
import {
  LocalDevNodes,
  emptyPrimaryRequest,
  replicaRequest,
  stalePrimaryRequest,
  indexUuid,
  shardOrder,
  peerCopy,
  updateRequest,
  type DevNodeClient,
} from "../../../support/devnode/local-dev-nodes.js";

let harness: LocalDevNodes;
let node: DevNodeHandle;
let client: DevNodeClient;

/** A node with the started primary a1 of term 1, which holds one document. */
beforeEach(async () => {
  harness = await LocalDevNodes.open();
  node = await harness.startNode("n1");
  client = harness.openClient(node);
  await client.create(emptyPrimaryRequest("a1"));
  await client.update(updateRequest("a1", 1, []));
  await client.put("d1", "one");
});

afterEach(() => harness.close());

async function restart(): Promise<void> {
  await node.kill();
  node = await harness.startNode("n1");
  client = harness.openClient(node);
}

const folder = (): string => join(harness.dataDir("n1"), "shards", `i-${indexUuid}.0`);

describe("promoting a stale copy to primary", () => {
  it("keeps the copy's documents", async () => {
    await client.create(stalePrimaryRequest("a2", { primary_term: 5 }));
    expect(await client.onlyShardStats()).toMatchObject({
      allocation_id: "a2",
      primary_term: 5,
      is_primary: true,
      state: "SHARD_STATE_STARTED",
      docs_count: 1,
    });
    await expect(client.put("d2", "x")).rejects.toMatchObject({ code: status.UNAVAILABLE });
    await client.update(updateRequest("a2", 9, [], { primary_term: 5 }));
    expect(await client.put("d2", "two")).toMatchObject({ primary_term: 5 });
    expect(await client.list()).toEqual(["d1", "d2"]);
  });

  it("invalidates the copy's previous allocation ID", async () => {
    await client.create(stalePrimaryRequest("a2", { primary_term: 2 }));
    await expect(client.update(updateRequest("a1", 8, []))).rejects.toMatchObject({
      code: status.NOT_FOUND,
    });
    await client.remove({ index_name: "books", shard_id: 0, order: shardOrder("a1") });
    expect(await client.list()).toEqual(["d1"]);
  });

  it("is idempotent, also after a restart", async () => {
    await client.create(stalePrimaryRequest("a2", { primary_term: 2 }));
    await client.create(stalePrimaryRequest("a2", { primary_term: 2 }));
    await restart();
    await client.create(stalePrimaryRequest("a2", { primary_term: 2 }));
    expect(await client.onlyShardStats()).toMatchObject({
      allocation_id: "a2",
      docs_count: 1,
      failure: "",
    });
    // The files count as those of a started copy, so an empty copy never replaces them
    // automatically.
    await expect(
      client.create(emptyPrimaryRequest("a3", { primary_term: 3 })),
    ).rejects.toMatchObject({
      code: status.ALREADY_EXISTS,
    });
  });

  it("succeeds even if the copy's recovery never finished", async () => {
    const second = await harness.startNode("n2");
    const other = harness.openClient(second);
    await client.setFaults({ hang: true });
    await other.create(replicaRequest("b1", node));
    expect(await other.onlyShardStats()).toMatchObject({ state: "SHARD_STATE_INITIALIZING" });
    await other.create(stalePrimaryRequest("b2", { primary_term: 2 }));
    expect(await other.onlyShardStats()).toMatchObject({
      allocation_id: "b2",
      state: "SHARD_STATE_STARTED",
      docs_count: 0,
    });
  });

  it("keeps the documents even if the shard's metadata file is lost", async () => {
    await node.kill();
    rmSync(join(folder(), "shard.json"));
    await restart();
    await client.create(stalePrimaryRequest("a2", { primary_term: 2 }));
    expect(await client.list()).toEqual(["d1"]);
  });

  it("fails with NOT_FOUND on a node that has no copy of the shard", async () => {
    const other = harness.openClient(await harness.startNode("n2"));
    await expect(other.create(stalePrimaryRequest("b1"))).rejects.toMatchObject({
      code: status.NOT_FOUND,
      details: "no files of books:0 found to open",
    });
    expect((await other.stats()).total_shards).toBe(0);
  });

  it("fails with DATA_LOSS if documents.log is missing", async () => {
    await node.kill();
    rmSync(join(folder(), "documents.log"));
    await restart();
    await expect(
      client.create(stalePrimaryRequest("a2", { primary_term: 2 })),
    ).rejects.toMatchObject({
      code: status.DATA_LOSS,
    });
  });

  it("is rejected if the request has an outdated primary term", async () => {
    await client.update(updateRequest("a1", 2, [], { primary_term: 4 }));
    await expect(
      client.create(stalePrimaryRequest("a2", { primary_term: 3 })),
    ).rejects.toMatchObject({
      code: status.FAILED_PRECONDITION,
    });
    expect(await client.onlyShardStats()).toMatchObject({ allocation_id: "a1" });
  });

  it("is rejected if the request has is_primary=false", async () => {
    const request = { ...stalePrimaryRequest("a2", { primary_term: 2 }), is_primary: false };
    await expect(client.create(request)).rejects.toMatchObject({ code: status.INVALID_ARGUMENT });
  });

  it("stops a running recovery of that copy", async () => {
    const slow = await harness.startNode("n2", { equipment: { recoveryMs: 60_000 } });
    const other = harness.openClient(slow);
    await client.update(updateRequest("a1", 2, [peerCopy("b1", slow, false)]));
    await other.create(replicaRequest("b1", node));
    await other.create(stalePrimaryRequest("b2", { primary_term: 2 }));
    await client.put("later", "x").catch(() => undefined);
    expect(await other.list()).toEqual([]);
    expect(await other.onlyShardStats()).toMatchObject({
      state: "SHARD_STATE_STARTED",
      failure: "",
    });
  });
});

describe("creating an empty primary with accept_data_loss", () => {
  const accepted = (
    allocationId: string,
    term: number,
  ): ReturnType<typeof emptyPrimaryRequest> => ({
    ...emptyPrimaryRequest(allocationId, { primary_term: term }),
    accept_data_loss: true,
  });

  it("overwrites a started copy", async () => {
    await expect(
      client.create(emptyPrimaryRequest("a2", { primary_term: 2 })),
    ).rejects.toMatchObject({
      code: status.ALREADY_EXISTS,
    });
    await client.create(accepted("a2", 2));
    await client.update(updateRequest("a2", 5, [], { primary_term: 2 }));
    expect(await client.list()).toEqual([]);
    await client.put("d2", "two");
    await client.create(accepted("a2", 2));
    await restart();
    expect(await client.list()).toEqual(["d2"]);
  });

  it("overwrites a damaged copy", async () => {
    await node.kill();
    rmSync(join(folder(), "documents.log"));
    await restart();
    await client.create(accepted("a2", 2));
    expect(await client.onlyShardStats()).toMatchObject({
      failure: "",
      state: "SHARD_STATE_STARTED",
    });
  });

  it("overwrites a copy that has lost its metadata file", async () => {
    await node.kill();
    rmSync(join(folder(), "shard.json"));
    await restart();
    await expect(
      client.create(emptyPrimaryRequest("a2", { primary_term: 2 })),
    ).rejects.toMatchObject({
      code: status.ALREADY_EXISTS,
    });
    await client.create(accepted("a2", 2));
    expect(await client.list()).toEqual([]);
  });
});

describe("the process UUID of a node", () => {
  it("must match the process_uuid of a request, or the request is rejected", async () => {
    const meant = (processUuid: string): object => ({ primary_term: 2, process_uuid: processUuid });
    await expect(client.create(stalePrimaryRequest("a2", meant("another")))).rejects.toMatchObject({
      code: status.FAILED_PRECONDITION,
    });
    await node.registered();
    await client.create(stalePrimaryRequest("a2", meant(harness.master.processUuidOf("n1") ?? "")));
    expect(await client.onlyShardStats()).toMatchObject({ allocation_id: "a2" });
  });

  it("changes when the node restarts", async () => {
    await node.registered();
    const before = harness.master.processUuidOf("n1");
    await restart();
    await node.registered();
    expect(harness.master.processUuidOf("n1")).not.toBe(before);
    expect((await client.stats()).process_uuid).toBe(harness.master.processUuidOf("n1"));
  });
});

describe("a write block on a shard", () => {
  it("rejects client writes until the block is removed", async () => {
    await client.update({ ...updateRequest("a1", 2, []), write_block: true });
    expect(await client.onlyShardStats()).toMatchObject({ write_block: true });
    await expect(client.put("d2", "x")).rejects.toMatchObject({
      code: status.FAILED_PRECONDITION,
    });
    expect(await client.get("d1")).toBe("one");
    // An order that does not mention it leaves it unchanged.
    await client.update(updateRequest("a1", 3, []));
    await expect(client.put("d2", "x")).rejects.toMatchObject({
      code: status.FAILED_PRECONDITION,
    });
    await client.update({ ...updateRequest("a1", 3, []), write_block: false });
    await client.put("d2", "two");
    expect(await client.list()).toEqual(["d1", "d2"]);
  });
});

describe("a replica's recovery from the primary", () => {
  it("overwrites even a newer document version on the replica", async () => {
    const second = await harness.startNode("n2");
    const other = harness.openClient(second);
    await other.create(emptyPrimaryRequest("b1"));
    await other.update(updateRequest("b1", 1, []));
    for (const body of ["two", "three", "four"]) await other.put("d1", body);
    // The first node's copy becomes primary, although the other one had written more.
    await client.update(
      updateRequest("a1", 2, [peerCopy("b2", second, false)], { primary_term: 2 }),
    );
    await other.create(replicaRequest("b2", node, { primary_term: 2 }));
    await harness.master.until(() => harness.master.started.length > 0);
    expect(await other.get("d1")).toBe("one");
    await second.kill();
    const back = harness.openClient(await harness.startNode("n2"));
    expect(await back.get("d1")).toBe("one");
  });
});

describe("a delayed CreateShard request", () => {
  const lateOrders = {
    "an empty copy": () => ({ ...emptyPrimaryRequest("b1"), accept_data_loss: true }),
    "a replica": () => replicaRequest("b1", node),
    "a forced stale primary": () => stalePrimaryRequest("b1"),
  };

  async function nodeWithSecondCopy(): Promise<DevNodeClient> {
    const other = harness.openClient(await harness.startNode("n2"));
    await other.create({ ...replicaRequest("b1", node), shard_version: 5 });
    await other.create({ ...replicaRequest("b2", node), shard_version: 8 });
    return other;
  }

  it.each(Object.entries(lateOrders))(
    "cannot overwrite a newer shard copy (request for %s)",
    async (_, late) => {
      const other = await nodeWithSecondCopy();
      await expect(other.create({ ...late(), shard_version: 6 })).rejects.toMatchObject({
        code: status.ABORTED,
      });
      expect(await other.onlyShardStats()).toMatchObject({ allocation_id: "b2" });
    },
  );

  it("cannot recreate a shard copy that the same leader has deleted", async () => {
    const other = await nodeWithSecondCopy();
    await other.remove({ index_name: "books", shard_id: 0, order: shardOrder("b2") });
    await expect(other.create(replicaRequest("b2", node))).rejects.toMatchObject({
      code: status.ABORTED,
    });
    await other.create(replicaRequest("b2", node, { epoch: 2 }));
    expect(await other.onlyShardStats()).toMatchObject({ allocation_id: "b2" });
  });

  it("is accepted if it comes from a newer leader", async () => {
    const other = await nodeWithSecondCopy();
    await other.create({ ...replicaRequest("b3", node, { epoch: 2 }), shard_version: 6 });
    await other.create(replicaRequest("b4", node, { epoch: 3 }));
    await other.create(replicaRequest("b5", node, { epoch: 3 }));
    expect(await other.onlyShardStats()).toMatchObject({ allocation_id: "b5" });
  });
});
