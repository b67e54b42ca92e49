/** Tests the records of steps: their content, their chains, and the ring that they overwrite. */
import { describe, expect, it } from "vitest";
import type { Command } from "../../../../src/master/state/commands.js";
import { limits } from "../../../../src/common/model/limits.js";
import { moveKey, type MoveRecord } from "../../../../src/common/model/model.js";
import { itemsOf, stateFromItems } from "../../../../src/master/state/encoding/items.js";
import {
  failedItem,
  indexCreate,
  nodeOffline,
  nodeRegister,
} from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

function newest(cluster: StateFixture): MoveRecord {
  const record = cluster.state.moves.get(moveKey(cluster.state.lastMoveSeq));
  if (record === undefined) throw new Error("no record");
  return record;
}

/** The chain of a shard from its newest record back to the first that is gone. */
function chain(cluster: StateFixture, name: string, shard = 0): readonly MoveRecord[] {
  const records: MoveRecord[] = [];
  let seq = cluster.shard(name, shard).lastMoveSeq;
  for (;;) {
    const record = cluster.state.moves.get(moveKey(seq));
    if (seq === 0 || record?.seq !== seq) return records;
    records.push(record);
    seq = record.previous;
  }
}

describe("the shard allocation history", () => {
  it("records which copy was relocated, between which nodes, when, why and by whom", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.startedIndex("logs", 0);
    const move = { action: "relocate", slot: 0, nodeId: "n2", allocationId: "target" } as const;
    const why = { reason: "n1 is drained", plan: "p7", origin: "operator ann" };
    cluster.ok({ ...cluster.assignCommand("logs", move), ...why });
    expect(newest(cluster)).toEqual({
      ...why,
      seq: 2,
      version: cluster.state.version,
      atMs: cluster.nowMs,
      indexName: "logs",
      indexUuid: cluster.index("logs").uuid,
      shard: 0,
      slot: 1,
      allocationId: "target",
      event: "relocating",
      fromNode: "n1",
      toNode: "n2",
      previous: 1,
    });
    expect(cluster.shard("logs")).toMatchObject({ lastMoveSeq: 2, version: cluster.state.version });
    cluster.start("logs", 1);
    expect(newest(cluster)).toMatchObject({
      event: "moved",
      fromNode: "n1",
      toNode: "n2",
      reason: "the new copy is complete",
      plan: "",
      origin: "node n2",
      previous: 2,
    });
  });

  const causes: readonly (readonly [
    string,
    string,
    string,
    string,
    (c: StateFixture) => Command,
  ])[] = [
    [
      "a replica's node goes offline",
      "lost",
      "node n2 is offline: no answer",
      "leader",
      (): Command => nodeOffline("n2"),
    ],
    [
      "a replica's node goes offline for an unknown reason",
      "lost",
      "node n2 is offline",
      "leader",
      (): Command => nodeOffline("n2", { reason: "" }),
    ],
    [
      "a replica's node unregisters",
      "lost",
      "node n2 unregistered",
      "node n2",
      (): Command => ({ kind: "node.unregister", nodeId: "n2" }),
    ],
    [
      "a data node reports that a replica is missing",
      "lost",
      "the node does not have the copy: disk full",
      "node n2",
      (c): Command => failure(c, { reason: "copy_missing" }),
    ],
    [
      "the primary cannot write to a replica",
      "failed",
      "the primary could not write to the copy",
      "primary",
      (c): Command => {
        const { allocationId } = c.copy("logs", 0);
        const byPrimary = { allocationId, primaryTerm: 1 };
        return failure(c, { reason: "primary_failed", detail: "", byPrimary });
      },
    ],
    [
      "a replica is removed because the replica count was lowered",
      "removed",
      "the number of replicas was changed from 1 to 0",
      "operator",
      (): Command => ({ kind: "index.settings", name: "logs", patch: { numberOfReplicas: 0 } }),
    ],
  ];
  it.each(causes)("records the cause when %s", (...row) => {
    const [, event, reason, origin, command] = row;
    const cluster = StateFixture.withNodes(2);
    cluster.startedIndex("logs", 1);
    const { allocationId } = cluster.copy("logs", 1);
    cluster.ok(command(cluster));
    expect(newest(cluster)).toMatchObject({ event, reason, origin, plan: "", allocationId });
    expect(newest(cluster)).toMatchObject({ fromNode: "n2", toNode: "", slot: 1 });
  });

  it("records a failover as a lost primary and a promoted replica", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.startedIndex("logs", 1);
    cluster.ok(nodeOffline("n1"));
    const [promoted, lost] = chain(cluster, "logs");
    expect(lost).toMatchObject({ event: "lost", fromNode: "n1", slot: 0 });
    expect(promoted).toMatchObject({ event: "promoted", fromNode: "n1", toNode: "n2", slot: 1 });
    expect(promoted?.reason).toBe(lost?.reason);
    expect(promoted?.previous).toBe(lost?.seq);
  });

  it("truncates an overlong reason or initiator name in a record", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.startedIndex("logs", 0);
    cluster.ok(failure(cluster, { reason: "copy_missing", detail: "x".repeat(5_000) }, 0));
    expect(newest(cluster).reason).toHaveLength(limits.moveReasonLengthMax);
    const long = "n".repeat(limits.nodeIdLengthMax);
    cluster.ok(nodeRegister(long));
    cluster.ok(indexCreate("books"));
    cluster.assign("books", 0, long);
    cluster.ok({ kind: "node.unregister", nodeId: long });
    expect(newest(cluster).origin).toHaveLength(limits.originLengthMax);
  });
});

describe("the move history of one shard", () => {
  it("has all records of that shard, newest first, and none of other shards", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.startedIndex("logs", 1, 2);
    cluster.ok(cluster.assignCommand("logs", { action: "swapPrimary", slot: 1 }, 1));
    cluster.ok(nodeOffline("n1"));
    expect(chain(cluster, "logs", 0).map((record) => record.event)).toEqual([
      "promoted",
      "lost",
      "assigned",
      "assigned",
    ]);
    expect(chain(cluster, "logs", 1).map((record) => record.event)).toEqual([
      "lost",
      "swapped",
      "assigned",
      "assigned",
    ]);
  });

  it("has no records from a deleted index of the same name", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.startedIndex("logs", 0);
    cluster.ok({ kind: "index.delete", name: "logs" });
    cluster.startedIndex("logs", 0);
    expect(chain(cluster, "logs")).toHaveLength(1);
    expect(cluster.state.lastMoveSeq).toBe(2);
  });
});

describe("the ring buffer that stores the history of shard moves", () => {
  it("overwrites the oldest record when it is full", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.startedIndex("logs", 1);
    const size = limits.moveRecordsCountMax;
    // The ring as it is when it is full but for one place.
    let { moves } = cluster.state;
    const filler = newest(cluster);
    for (let seq = 3; seq < size; seq += 1) {
      const record = { ...filler, indexUuid: "other", seq, previous: seq - 1 };
      moves = moves.set(moveKey(seq), record);
    }
    const full = { ...cluster.state, moves, lastMoveSeq: size - 1 };
    const resumed = StateFixture.from(full);
    const swap = (slot: number): void => {
      resumed.ok(resumed.assignCommand("logs", { action: "swapPrimary", slot }));
    };
    swap(1);
    expect(resumed.state.moves.size).toBe(size);
    expect(resumed.state.lastMoveSeq).toBe(size);
    const before = resumed.state.moves.get(moveKey(1));
    expect(before?.seq).toBe(1);
    const { changes } = resumed.apply(
      resumed.assignCommand("logs", { action: "swapPrimary", slot: 0 }),
    );
    const move = changes.find((change) => change.kind === "move");
    expect(move).toEqual({ kind: "move", slot: "1", before, after: newest(resumed) });
    expect(resumed.state.moves.size).toBe(size);
    const decoded = stateFromItems(itemsOf(resumed.state));
    expect(decoded.ok && decoded.state.lastMoveSeq).toBe(size + 1);
    swap(1);
    expect(chain(resumed, "logs").map((record) => record.seq)).toEqual([size + 2, size + 1, size]);
  });
});

function failure(cluster: StateFixture, more: object, slot = 1): Command {
  const { allocationId } = cluster.copy("logs", slot);
  const item = failedItem(cluster.ref("logs"), allocationId, more);
  return { kind: "shard.failed", epoch: 0, items: [item] };
}
