/** Reading the ring of steps: by shard along its chain, and by version in pages. */
import { describe, expect, it } from "vitest";
import { movesOfShard, movesSince } from "../../../../../src/master/placement/explain/history.js";
import { limits } from "../../../../../src/master/placement/limits.js";
import { PersistentMap } from "../../../../../src/common/base/persistent-map.js";
import {
  type ClusterState,
  initialState,
  moveKey,
  type MoveRecord,
} from "../../../../../src/common/model/model.js";
import { limits as stateLimits } from "../../../../../src/common/model/limits.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const ringSize = stateLimits.moveRecordsCountMax;

function move(seq: number, more: Partial<MoveRecord> = {}): MoveRecord {
  return {
    seq,
    version: seq * 2,
    atMs: seq,
    indexName: "logs",
    indexUuid: "u",
    shard: 0,
    slot: 0,
    allocationId: "a",
    event: "assigned",
    fromNode: "",
    toNode: "n1",
    reason: "test",
    plan: "",
    origin: "planner",
    previous: seq - 1,
    ...more,
  };
}

/** A state whose ring has seen `count` steps, two versions apart. */
function afterSteps(count: number): ClusterState {
  const moves = new Map<string, MoveRecord>();
  for (let seq = Math.max(1, count - ringSize + 1); seq <= count; seq += 1) {
    moves.set(moveKey(seq), move(seq));
  }
  return { ...initialState(), moves: PersistentMap.from(moves), lastMoveSeq: count };
}

describe("the allocation history entries of one shard", () => {
  it("are listed newest first, up to the requested number", () => {
    const cluster = StateFixture.withNodes(2);
    createIndex(cluster, "logs", { numberOfReplicas: 1 });
    createIndex(cluster, "other");
    cluster.assign("logs", 0, "n1");
    cluster.assign("other", 0, "n1");
    cluster.start("logs", 0);
    cluster.assign("logs", 1, "n2");
    cluster.start("logs", 1);
    cluster.ok({ kind: "node.unregister", nodeId: "n1" });
    const found = movesOfShard(cluster.state, { indexName: "logs", shard: 0 }, 100);
    expect(found?.truncated).toBe("no");
    expect(found?.moves.every((one) => one.indexName === "logs")).toBe(true);
    const events = found?.moves.map((one) => one.event) ?? [];
    expect(events.slice(-2)).toEqual(["assigned", "assigned"]);
    expect(events).toContain("lost");
    expect(events).toContain("promoted");
    const cut = movesOfShard(cluster.state, { indexName: "logs", shard: 0 }, 1);
    expect(cut).toEqual({ moves: found?.moves.slice(0, 1), truncated: "limit" });
    expect(movesOfShard(cluster.state, { indexName: "logs", shard: 5 }, 1)).toBeUndefined();
    expect(movesOfShard(cluster.state, { indexName: "none", shard: 0 }, 1)).toBeUndefined();
  });

  it("are reported as truncated once newer entries have overwritten them", () => {
    const cluster = StateFixture.withNodes(1);
    createIndex(cluster, "logs");
    cluster.assign("logs", 0, "n1");
    const { lastMoveSeq } = cluster.shard("logs");
    expect(lastMoveSeq).toBeGreaterThan(0);
    const later = move(lastMoveSeq + ringSize, { indexName: "other" });
    const state = {
      ...cluster.state,
      moves: cluster.state.moves.set(moveKey(later.seq), later),
      lastMoveSeq: later.seq,
    };
    const found = movesOfShard(state, { indexName: "logs", shard: 0 }, 10);
    expect(found).toEqual({ moves: [], truncated: "overwritten" });
  });
});

describe("the allocation history entries since a cluster state version", () => {
  it("are paged in order, without duplicates or gaps", () => {
    const state = afterSteps(25);
    const seqs: number[] = [];
    let cursor = 0;
    do {
      const page = movesSince(state, 9, 7, cursor);
      expect(page.truncated).toBe(false);
      expect(page.moves.length).toBeLessThanOrEqual(7);
      seqs.push(...page.moves.map((one) => one.seq));
      cursor = page.nextCursor;
    } while (cursor > 0);
    expect(seqs).toEqual(Array.from({ length: 21 }, (_, at) => at + 5));
  });

  it("are an empty list if no allocation has changed since then", () => {
    const none = { moves: [], truncated: false, nextCursor: 0 };
    expect(movesSince(afterSteps(25), 50, 7)).toEqual(none);
    expect(movesSince(initialState(), 0, 7)).toEqual(none);
    expect(movesSince(afterSteps(25), 49, 7).moves.map((one) => one.seq)).toEqual([25]);
  });

  it("are marked as truncated if the ring buffer has overwritten some of them", () => {
    const state = afterSteps(ringSize + 10);
    const oldest = 11;
    const cut = movesSince(state, 0, 5);
    expect(cut.truncated).toBe(true);
    expect(cut.moves.map((one) => one.seq)).toEqual([11, 12, 13, 14, 15]);
    expect(movesSince(state, oldest * 2 - 1, 5).truncated).toBe(true);
    expect(movesSince(state, oldest * 2, 5)).toMatchObject({ truncated: false });
    expect(movesSince(state, 0, 5, oldest)).toMatchObject({ truncated: false });
    const late = movesSince(state, 0, 5, oldest - 1);
    expect(late.truncated).toBe(true);
    expect(late.moves[0]?.seq).toBe(oldest);
  });

  it("are limited to the maximum page size, even if more are requested", () => {
    const page = movesSince(afterSteps(limits.movesPerPageCountMax + 5), 0, 1_000_000);
    expect(page.moves).toHaveLength(limits.movesPerPageCountMax);
    expect(page.nextCursor).toBe(limits.movesPerPageCountMax + 1);
  });
});
