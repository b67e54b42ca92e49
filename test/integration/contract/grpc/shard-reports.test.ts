/** Only a copy's own node and the node of its primary may report on it. */
import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import type { IndexRecord, ShardCopy } from "../../../../src/common/model/model.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";
import { indexCreate, nodeRegister } from "../../../support/state/commands.js";

let harness: GrpcHarness;

/** An index of one shard: its primary started on n1, a replica that recovers on n2; n3 has none. */
beforeEach(async () => {
  harness = new GrpcHarness();
  await harness.start();
  const { controlPlane } = harness;
  for (const nodeId of ["n1", "n2", "n3"]) controlPlane.accept(nodeRegister(nodeId));
  controlPlane.accept(indexCreate("logs", { numberOfReplicas: 1 }));
  place(0, "n1", "empty");
  await harness.ok("ReportShardStarted", report("n1", 0));
  place(1, "n2", "peer");
});

afterEach(async () => {
  await harness.stop();
});

function index(): IndexRecord {
  return assertDefined(harness.controlPlane.state.indices.get("logs"), "the index is there");
}

function copy(slot: number): ShardCopy {
  return assertDefined(index().shards[0]?.copies[slot], "the copy is there");
}

function place(slot: number, nodeId: string, source: "empty" | "peer"): void {
  harness.controlPlane.accept({
    kind: "shard.assign",
    epoch: 0,
    reason: "",
    plan: "",
    origin: "test",
    assignments: [
      {
        action: "assign",
        indexName: "logs",
        indexUuid: index().uuid,
        shard: 0,
        slot,
        nodeId,
        expectedShardVersion: index().shards[0]?.version ?? 0,
        source,
        allocationId: `copy-${String(slot)}`,
      },
    ],
  });
}

function report(
  nodeId: string,
  slot: number,
): {
  readonly node_id: string;
  readonly index_name: string;
  readonly index_uuid: string;
  readonly allocation_id: string;
  readonly primary_term: number;
} {
  const names = { node_id: nodeId, index_name: "logs", index_uuid: index().uuid };
  return { ...names, allocation_id: `copy-${String(slot)}`, primary_term: 1 };
}

describe("ReportShardStarted", () => {
  it.each([
    ["primary", "n1"],
    ["replica", "n2"],
  ])("marks a replica as started if the report comes from the %s's node", async (_, nodeId) => {
    await harness.ok("ReportShardStarted", report(nodeId, 1));
    expect(copy(1).state).toBe("STARTED");
  });

  it("is rejected from a node that has neither the replica nor its primary", async () => {
    const other = await harness.refused("ReportShardStarted", report("n3", 1));
    expect(other).toMatchObject({ code: status.ABORTED });
    expect(other.text).toContain("only node [n2] or [n1] may");
    const nobody = await harness.refused("ReportShardStarted", report("nobody", 1));
    expect(nobody).toMatchObject({ code: status.NOT_FOUND });
    expect(copy(1).state).toBe("INITIALIZING");
  });
});

describe("ReportShardFailed", () => {
  it("promotes the replica if the primary's node reports the primary as failed", async () => {
    await harness.ok("ReportShardStarted", report("n2", 1));
    const detail = "checksum of segment 3";
    await harness.ok("ReportShardFailed", { ...report("n1", 0), detail });
    expect(copy(0)).toMatchObject({ state: "UNASSIGNED", reason: "copy_missing", detail });
    // The replica took over in the same entry.
    expect(copy(1)).toMatchObject({ state: "STARTED", role: "primary" });
  });

  it("is accepted from the node of a recovering replica", async () => {
    await harness.ok("ReportShardFailed", { ...report("n2", 1), detail: "disk full" });
    expect(copy(1)).toMatchObject({ reason: "allocation_failed", failedAttempts: 1 });
  });

  it("requires the primary's allocation ID when the primary reports a failed replica", async () => {
    const byPrimary = { primary_allocation_id: "copy-0", primary_term: 1 };
    for (const wrong of [report("n1", 1), { ...report("n3", 1), ...byPrimary }]) {
      expect(await harness.refused("ReportShardFailed", wrong)).toMatchObject({
        code: status.ABORTED,
      });
    }
    await harness.ok("ReportShardFailed", { ...report("n1", 1), ...byPrimary });
    expect(copy(1)).toMatchObject({ state: "UNASSIGNED", reason: "primary_failed" });
  });
});
