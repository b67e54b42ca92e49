import { status } from "@grpc/grpc-js";
import { beforeEach, describe, expect, it } from "vitest";

import { createRandom } from "../../../../src/common/base/random.js";
import { CallError } from "../../../../src/node/library/call-error.js";
import type { CreateShardRequest } from "../../../../src/common/generated/quidditch/data/CreateShardRequest.js";
import type { DataNodeStats } from "../../../../src/common/generated/quidditch/data/DataNodeStats.js";
import { indexUuid, shardOrder } from "../../../support/devnode/local-dev-nodes.js";
import { MemoryFiles } from "../../../support/devnode/memory-files.js";
import {
  createSimulatedNode,
  routeTo,
  type SimulatedNode,
} from "../../../support/devnode/simulated-node.js";
import type { NetworkCall, NodeNetwork } from "../../../support/devnode/node-network.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

let clock: VirtualClock;
let nodes: SimulatedNode[];
let files: MemoryFiles[];
/** Calls that the masters received, as "method allocation". */
let told: string[];
let answerOfMaster: (method: string) => Promise<object>;
/** Duration of a call between nodes. */
let travelMs: (call: NetworkCall) => number;
/** Duration of a sync on the second node. */
let syncMs: (path: string) => number;

beforeEach(async () => {
  clock = VirtualClock.repeatable();
  told = [];
  travelMs = () => 1;
  syncMs = () => 1;
  answerOfMaster = () => Promise.resolve({ acknowledged: true });
  const network: NodeNetwork = {
    callMaster: ({ method, request }) => {
      const about = "allocation_id" in request ? ` ${String(request.allocation_id)}` : "";
      if (method !== "NodeHeartbeat") told.push(method + about);
      return answerOfMaster(method);
    },
    callNode: async (call) => {
      await elapsed(travelMs(call));
      return routeTo(nodes, call);
    },
  };
  files = [1, 2].map(
    (number) =>
      new MemoryFiles({
        clock,
        random: createRandom(number),
        syncMs: (path) => (number === 2 ? syncMs(path) : 1),
      }),
  );
  nodes = files.map((disk, at) =>
    createSimulatedNode({
      nodeId: `n${String(at + 1)}`,
      address: `10.0.0.${String(at + 1)}:9303`,
      masters: ["10.0.1.1:9301"],
      clock,
      random: createRandom(at),
      files: disk,
      network,
    }),
  );
  await inTime(Promise.all(nodes.map((node) => node.start())));
  await order1("CreateShard", { ...copy("a1"), is_primary: true, source: "RECOVERY_SOURCE_EMPTY" });
  await order1("UpdateShard", primaryOf(1, []));
});

const first = (): SimulatedNode => nodes[0] as SimulatedNode;
const second = (): SimulatedNode => nodes[1] as SimulatedNode;

function elapsed(ms: number): Promise<void> {
  return new Promise((resolve) => {
    clock.after(ms, resolve);
  });
}

/** Lets time pass until the work is done. */
async function inTime<T>(work: Promise<T>): Promise<T> {
  let done = false;
  const finish = (): void => {
    done = true;
  };
  work.then(finish, finish);
  if (!(await clock.advanceUntil(() => done, 20_000))) throw new Error("it takes too long");
  return work;
}

const order1 = (method: string, request: object): Promise<object> =>
  inTime(first().handle(method, request));
const order2 = (method: string, request: object): Promise<object> =>
  inTime(second().handle(method, request));

function copy(allocationId: string, term = 1): CreateShardRequest {
  return {
    index_name: "books",
    shard_id: 0,
    order: shardOrder(allocationId, { primary_term: term }),
  };
}

/** An order to the second node to fill a copy from the first. */
function fromFirst(allocationId: string, term = 1): CreateShardRequest {
  return {
    ...copy(allocationId, term),
    source: "RECOVERY_SOURCE_PEER",
    primary: { node_id: "n1", address: first().address },
  };
}

/** An order to the first node to act as primary beside these copies on the second. */
function primaryOf(version: number, allocationIds: readonly string[], term = 1): object {
  return {
    ...copy("a1", term),
    is_primary: true,
    shard_version: version,
    peers: allocationIds.map((allocationId) => ({
      node_id: "n2",
      address: second().address,
      allocation_id: allocationId,
      in_sync: false,
    })),
  };
}

function put(id: string): Promise<object> {
  return first().handle("PutDocument", document(id));
}

function document(id: string): object {
  return { index_name: "books", shard_id: 0, document_id: id, body: Buffer.from(id) };
}

const idsOf = (node: SimulatedNode): string[] =>
  node
    .documents(indexUuid, 0)
    .map(({ id }) => id)
    .sort();

const isStarted = (): boolean => second().heldShards()[0]?.state === "STARTED";

/** Makes the copy b1 on the second node and waits until it is complete. */
async function addReplica(): Promise<void> {
  await order1("UpdateShard", primaryOf(2, ["b1"]));
  await order2("CreateShard", fromFirst("b1"));
  expect(await clock.advanceUntil(isStarted, 5_000)).toBe(true);
}

describe("a recovery that is restarted", () => {
  it("loses no write while the previous recovery is still rewriting documents.log", async () => {
    await addReplica();
    await inTime(put("kept"));
    // A document that the primary does not have, so that the next recovery rewrites the file.
    const stray = { ...document("stray"), index_uuid: indexUuid, allocation_id: "b1" };
    await order2("ReplicateDocument", { ...stray, primary_term: 1, sequence: 99 });
    await order1("UpdateShard", primaryOf(3, ["b2"]));
    let rewriting = false;
    syncMs = (path) => {
      if (!path.endsWith("documents.log.tmp")) return 1;
      rewriting = true;
      return 500;
    };
    await order2("CreateShard", fromFirst("b2"));
    expect(await clock.advanceUntil(() => rewriting, 5_000)).toBe(true);
    // The primary's term changes while the first recovery rewrites; the second one is slow.
    await order1("UpdateShard", primaryOf(4, ["b2"], 2));
    travelMs = (call) => (call.method === "RecoverNext" ? 2_000 : 1);
    await order2("CreateShard", fromFirst("b2", 2));
    await clock.advance(1_000);
    await inTime(put("meanwhile"));
    expect(await clock.advanceUntil(isStarted, 20_000)).toBe(true);
    expect(idsOf(second())).toEqual(["kept", "meanwhile"]);
  });
});

describe("a write to a replica", () => {
  it("is rejected if the replica is replaced in the meantime", async () => {
    await addReplica();
    await order1("UpdateShard", primaryOf(3, ["b2"]));
    syncMs = (path) => (/(shard\.json|new-copies\.log)\.tmp$/.test(path) ? 100 : 1);
    const write = { ...document("d1"), index_uuid: indexUuid, allocation_id: "b1" };
    const late = second().handle("ReplicateDocument", { ...write, primary_term: 2, sequence: 9 });
    const outcome = expect(late).rejects.toMatchObject({ code: status.NOT_FOUND });
    await clock.advance(20);
    await order2("CreateShard", fromFirst("b2", 2));
    await outcome;
    expect(second().heldShards()).toMatchObject([{ allocationId: "b2" }]);
    expect(idsOf(second())).toEqual([]);
  });
});

describe("a replicated write that reaches the wrong node", () => {
  it("makes the primary report a replica failure", async () => {
    await addReplica();
    const peers = [
      { node_id: "n9", address: second().address, allocation_id: "c1", in_sync: false },
    ];
    await order1("UpdateShard", { ...primaryOf(4, []), peers });
    told = [];
    await inTime(put("d1"));
    expect(told).toContain("ReportShardFailed c1");
  });
});

describe("a write that waits for a crashed replica", () => {
  it("succeeds once the leader removes the replica, even if the primary's failure report is rejected", async () => {
    await addReplica();
    second().crash();
    let refuse: () => void = () => undefined;
    answerOfMaster = (method) =>
      method === "ReportShardFailed"
        ? new Promise((_resolve, reject) => {
            refuse = () => {
              reject(new CallError(status.NOT_FOUND, "no copy has allocation id b1"));
            };
          })
        : Promise.resolve({ acknowledged: true });
    const write = put("d1");
    expect(await clock.advanceUntil(() => told.includes("ReportShardFailed b1"), 5_000)).toBe(true);
    await order1("UpdateShard", primaryOf(4, []));
    refuse();
    expect(await inTime(write)).toMatchObject({ primary_term: 1 });
    expect(first().heldShards()).toMatchObject([{ actingTerm: 1 }]);
  });
});

describe("a replica whose shard-started report is unacknowledged", () => {
  beforeEach(async () => {
    await inTime(put("d1"));
    answerOfMaster = (method) =>
      method === "ReportShardStarted"
        ? new Promise(() => undefined)
        : Promise.resolve({ acknowledged: true });
    await order1("UpdateShard", primaryOf(2, ["b1"]));
    await order2("CreateShard", fromFirst("b1"));
    await clock.advanceUntil(() => told.includes("ReportShardStarted b1"), 5_000);
  });

  it.each(["process", "power"] as const)(
    "resends the report when its node restarts from a %s failure",
    async (kind) => {
      await inTime(second().restart(kind));
      expect(isStarted()).toBe(false);
      answerOfMaster = () => Promise.resolve({ acknowledged: true });
      told = [];
      expect(await clock.advanceUntil(isStarted, 10_000)).toBe(true);
      expect(told).toContain("ReportShardStarted b1");
      expect(idsOf(second())).toEqual(["d1"]);
    },
  );

  it("keeps reporting the primary term in which it recovered", async () => {
    const write = { ...document("d2"), index_uuid: indexUuid, allocation_id: "b1" };
    await order2("ReplicateDocument", { ...write, primary_term: 2, sequence: 9 });
    expect(second().heldShards()).toMatchObject([{ state: "INITIALIZING", primaryTerm: 2 }]);
    expect(await order2("GetNodeStats", { include_shards: true })).toMatchObject({
      shards: [{ allocation_id: "b1", state: "SHARD_STATE_STARTED", primary_term: 1 }],
    });
    // It restarts when it is ordered to in that term.
    await order1("UpdateShard", primaryOf(3, ["b1"], 2));
    answerOfMaster = () => Promise.resolve({ acknowledged: true });
    await order2("CreateShard", fromFirst("b1", 2));
    expect(await clock.advanceUntil(isStarted, 10_000)).toBe(true);
    expect(idsOf(second())).toEqual(["d1"]);
  });

  it("retries a rejected ReportShardStarted with backoff", async () => {
    await inTime(second().restart("process"));
    answerOfMaster = (method) =>
      method === "ReportShardStarted"
        ? Promise.reject(new CallError(status.ABORTED, "reported under an old term"))
        : Promise.resolve({ acknowledged: true });
    await clock.advance(30_000);
    expect(told).not.toContain("ReportShardFailed b1");
    expect(await order2("GetNodeStats", { include_shards: true })).toMatchObject({
      shards: [{ state: "SHARD_STATE_STARTED", primary_term: 1, failure: "" }],
    });
    // The delays between retries grow.
    const count = told.filter((line) => line === "ReportShardStarted b1").length;
    expect(count).toBeLessThan(8);
  });

  it("can be promoted to primary after its node restarts", async () => {
    first().crash("power");
    await inTime(second().restart("power"));
    await order2("UpdateShard", {
      ...copy("b1", 2),
      is_primary: true,
      shard_version: 9,
      peers: [],
    });
    expect(second().heldShards()).toMatchObject([{ state: "STARTED", actingTerm: 2, failure: "" }]);
    expect(idsOf(second())).toEqual(["d1"]);
  });
});

describe("an interrupted recovery", () => {
  it("resumes automatically after a power failure", async () => {
    await inTime(put("d1"));
    travelMs = (call) => (call.method === "RecoverNext" ? 3_000 : 1);
    await order1("UpdateShard", primaryOf(2, ["b1"]));
    await order2("CreateShard", fromFirst("b1"));
    await clock.advance(1_000);
    await inTime(second().restart("power"));
    expect(second().heldShards()).toMatchObject([{ state: "INITIALIZING" }]);
    travelMs = () => 1;
    expect(await clock.advanceUntil(isStarted, 20_000)).toBe(true);
    expect(idsOf(second())).toEqual(["d1"]);
  });
});

describe("a starting node", () => {
  it.each(["lost", "cut short"])(
    "reports a copy as failed if its documents.log was %s",
    async (what) => {
      await inTime(put("d1"));
      first().crash();
      const path = files[0]?.paths().find((one) => one.endsWith("documents.log")) ?? "";
      if (what === "lost") files[0]?.removeDurably(path);
      else files[0]?.truncateDurably(path, 5);
      await inTime(first().start());
      expect(first().heldShards()[0]?.failure).toContain(path);
      await clock.advance(5_000);
      expect(told).toContain("ReportShardFailed a1");
    },
  );
});

describe("the statistics of a copy, on which the masters act", () => {
  const forced = { ...copy("b2", 2), is_primary: true, accept_data_loss: true };
  const emptyPrimary = { ...forced, source: "RECOVERY_SOURCE_EMPTY" };
  const stalePrimary = { ...forced, source: "RECOVERY_SOURCE_STALE" };
  const finished = "b2 SHARD_STATE_STARTED";
  const stages = ["none", "b1 SHARD_STATE_STARTED", "b2 SHARD_STATE_INITIALIZING", finished];

  async function reported(): Promise<string> {
    const stats: DataNodeStats = await second().handle("GetNodeStats", { include_shards: true });
    const shard = stats.shards?.[0];
    return shard === undefined ? "none" : `${String(shard.allocation_id)} ${String(shard.state)}`;
  }

  describe.each(["process", "power"] as const)("survive a %s failure at any time", (kind) => {
    it.each([
      ["a first recovery", false, () => fromFirst("b2")],
      ["a recovery over an old copy", true, () => fromFirst("b2")],
      ["the creation of an empty primary", true, () => emptyPrimary],
      ["the creation of a stale primary", true, () => stalePrimary],
    ])("during %s", async (_name, hasOldCopy, request) => {
      if (hasOldCopy) await addReplica();
      await inTime(put("kept"));
      await order1("UpdateShard", primaryOf(3, ["b2"]));
      const resetDisk = (files[1] as MemoryFiles).takeImage();
      syncMs = () => 4;
      for (let atMs = 0, before = ""; before !== finished; atMs += 1) {
        expect(atMs).toBeLessThan(200);
        second().crash();
        resetDisk();
        await inTime(second().start());
        travelMs = () => 1;
        const creation = Promise.allSettled([second().handle("CreateShard", request())]);
        await clock.advance(atMs);
        before = await reported();
        // Without its primary, the copy cannot repeat the recovery.
        travelMs = () => 3_600_000;
        await inTime(second().restart(kind));
        await creation;
        // An empty primary removes the old documents first, which can leave the old copy unusable.
        if (request() === emptyPrimary && before.startsWith("b1")) continue;
        const allowed = stages.slice(stages.indexOf(before));
        expect(allowed, `after ${String(atMs)} ms`).toContain(await reported());
      }
    });
  });

  it("show the old copy while it is being replaced, although it rejects writes", async () => {
    await addReplica();
    await inTime(put("old"));
    syncMs = (path) => (path.endsWith("shard.json.tmp") ? 500 : 1);
    const creation = second().handle("CreateShard", emptyPrimary);
    await clock.advance(100);
    expect(await reported()).toBe("b1 SHARD_STATE_STARTED");
    const late = { ...document("late"), index_uuid: indexUuid, allocation_id: "b1" };
    const write = order2("ReplicateDocument", { ...late, primary_term: 1, sequence: 99 });
    await expect(write).rejects.toMatchObject({ code: status.NOT_FOUND });
    await inTime(creation);
    expect(idsOf(second())).toEqual([]);
  });
});
