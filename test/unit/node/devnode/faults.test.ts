import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import type { DevNodeHandle } from "../../../../src/node/devnode/node.js";
import {
  LocalDevNodes,
  emptyPrimaryRequest,
  replicaRequest,
  shardOrder,
  peerCopy,
  updateRequest,
  type DevNodeClient,
} from "../../../support/devnode/local-dev-nodes.js";

let harness: LocalDevNodes;
let node: DevNodeHandle;
let client: DevNodeClient;

beforeEach(async () => {
  harness = await LocalDevNodes.open();
  node = await harness.startNode("n1");
  client = harness.openClient(node);
});

afterEach(() => harness.close());

async function restart(): Promise<void> {
  await node.kill();
  node = await harness.startNode("n1");
  client = harness.openClient(node);
}

const gone = { code: status.UNAVAILABLE };

describe("injected failures of CreateShard", () => {
  it("fail only the configured number of requests, with a message", async () => {
    await client.setFaults({ fail_creates: 2, fail_text: "engine on fire" });
    for (let n = 0; n < 2; n += 1) {
      await expect(client.create(emptyPrimaryRequest("a1"))).rejects.toMatchObject({
        code: status.INTERNAL,
        details: "engine on fire",
      });
    }
    await client.create(emptyPrimaryRequest("a1"));
    expect((await client.stats()).total_shards).toBe(1);
  });
});

describe("a shard copy that fault injection hides (denied_shards)", () => {
  it("is missing from node statistics, but stays readable", async () => {
    await client.create(emptyPrimaryRequest("a1"));
    await client.update(updateRequest("a1", 1, []));
    await client.put("d1", "x");
    for (const denied of ["books", "books:0"]) {
      await client.setFaults({ denied_shards: [denied] });
      expect((await client.stats()).shards).toEqual([]);
      await expect(client.info("books")).rejects.toMatchObject({ code: status.NOT_FOUND });
      expect(await client.get("d1")).toBe("x");
    }
    await client.setFaults({ denied_shards: ["books:1", "book"] });
    expect((await client.stats()).shards).toHaveLength(1);
  });
});

describe("crash injection", () => {
  it("a data node rejects an unknown crash point", async () => {
    await expect(client.setFaults({ crash_at: "someday" })).rejects.toMatchObject({
      code: status.INVALID_ARGUMENT,
      details: expect.stringContaining("create-ordered") as string,
    });
  });

  it("a data node crashes immediately if the crash point is 'now'", async () => {
    await client.setFaults({ crash_at: "now" }).catch(() => undefined);
    await expect(client.stats()).rejects.toMatchObject(gone);
  });

  it("a data node remembers the leader's fencing token after crashing at the start of CreateShard", async () => {
    await client.setFaults({ crash_at: "create-ordered" });
    await expect(client.create(emptyPrimaryRequest("a1"))).rejects.toMatchObject(gone);
    await expect(client.stats()).rejects.toMatchObject(gone);
    await restart();
    // The order was admitted, so its epoch is not forgotten; nothing else of it is here.
    expect(await client.stats()).toMatchObject({ total_shards: 0, epoch: 1 });
  });

  it("a data node keeps the new shard copy after crashing at the end of CreateShard", async () => {
    await client.setFaults({ crash_at: "create-done" });
    await expect(client.create(emptyPrimaryRequest("a1"))).rejects.toMatchObject(gone);
    await restart();
    expect(await client.onlyShardStats()).toMatchObject({ allocation_id: "a1" });
  });

  it("a data node still has the shard copy after crashing at the start of DeleteShard", async () => {
    await client.create(emptyPrimaryRequest("a1"));
    await client.setFaults({ crash_at: "delete-ordered" });
    const request = { index_name: "books", shard_id: 0, order: shardOrder("a1") };
    await expect(client.remove(request)).rejects.toMatchObject(gone);
    await restart();
    expect(await client.onlyShardStats()).toMatchObject({ allocation_id: "a1" });
    await client.remove(request);
    expect((await client.stats()).total_shards).toBe(0);
  });

  it.each([
    ["just after copying all documents", "recovery-filled", "SHARD_STATE_INITIALIZING", 0],
    ["just before reporting success to the masters", "recovery-recorded", "SHARD_STATE_STARTED", 0],
    ["just after reporting success to the masters", "recovery-reported", "SHARD_STATE_STARTED", 1],
  ])(
    "a replica finishes its peer recovery despite a crash %s",
    async (_, step, state, reportsCount) => {
      await client.create(emptyPrimaryRequest("a1"));
      await client.update(updateRequest("a1", 1, []));
      await client.put("d1", "x");
      const second = await harness.startNode("n2");
      const other = harness.openClient(second);
      await client.update(updateRequest("a1", 2, [peerCopy("b1", second, false)]));
      await other.setFaults({ crash_at: step });
      await other.create(replicaRequest("b1", node));
      await until(async () => !(await isUp(other)));
      await second.kill();
      expect(harness.master.started).toHaveLength(reportsCount);

      // No answer arrives for the primary, so the test can see the state that it restarts with.
      await client.setFaults({ refuse: true });
      harness.master.responses.started = status.UNAVAILABLE;
      const again = await harness.startNode("n2");
      const back = harness.openClient(again);
      expect(await back.onlyShardStats()).toMatchObject({ allocation_id: "b1", state });
      await client.setFaults({});
      harness.master.responses.started = "ok";
      await harness.master.until(() => harness.master.started.length > reportsCount);
      expect(await back.list()).toEqual(["d1"]);
    },
  );
});

async function isUp(asked: DevNodeClient): Promise<boolean> {
  try {
    await asked.stats();
    return true;
  } catch {
    return false;
  }
}

async function until(condition: () => Promise<boolean>): Promise<void> {
  while (!(await condition())) await Promise.resolve();
}
