/** If processes share a node ID, only reports from the last registered process are accepted. */
import { describe, expect, it } from "vitest";
import type {
  ReportingProcess,
  ShardFailed,
  ShardStarted,
} from "../../../../src/master/state/commands/shard-reports.js";
import { limits } from "../../../../src/common/model/limits.js";
import { validateCommand } from "../../../../src/master/state/commands.js";
import { indexCreate, nodeRegister } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const first: ReportingProcess = { nodeId: "n1", processUuid: "first" };
const second: ReportingProcess = { nodeId: "n1", processUuid: "second" };

/** An index whose primary n1 creates, by the first process of two. */
function creating(): StateFixture {
  const cluster = StateFixture.withNodes(2);
  cluster.ok(nodeRegister("n1", { processUuid: "first" }));
  cluster.ok(indexCreate("logs"));
  cluster.assign("logs", 0, "n1");
  return cluster;
}

function started(cluster: StateFixture, process?: ReportingProcess): ShardStarted {
  const { allocationId } = cluster.copy("logs", 0);
  const { primaryTerm } = cluster.shard("logs");
  const item = { ...cluster.ref("logs"), allocationId, primaryTerm };
  return { kind: "shard.started", items: [process === undefined ? item : { ...item, process }] };
}

function failed(cluster: StateFixture, process: ReportingProcess): ShardFailed {
  const { allocationId } = cluster.copy("logs", 0);
  const item = { ...cluster.ref("logs"), allocationId, detail: "no", process };
  return { kind: "shard.failed", epoch: 0, items: [{ ...item, reason: "allocation_failed" }] };
}

describe("if two processes use the same data node ID", () => {
  it("the master remembers the process that registered last", () => {
    const cluster = creating();
    expect(cluster.state.nodes.get("n1")?.processUuid).toBe("first");
    cluster.ok(nodeRegister("n1", { processUuid: "second" }));
    expect(cluster.state.nodes.get("n1")?.processUuid).toBe("second");
    cluster.ok(nodeRegister("n1"));
    expect(cluster.state.nodes.get("n1")?.processUuid).toBe("");
  });

  it("only the last registered process can report shard copies as started or failed", () => {
    const cluster = creating();
    cluster.ok(nodeRegister("n1", { processUuid: "second" }));
    cluster.rejects(started(cluster, first), "wrong_state");
    cluster.rejects(failed(cluster, first), "wrong_state");
    expect(cluster.copies("logs")).toEqual(["0 primary INITIALIZING n1"]);
    cluster.ok(failed(cluster, second));
    expect(cluster.copies("logs").join()).toMatch(/^0 primary UNASSIGNED n1/);
    cluster.assign("logs", 0, "n1");
    cluster.ok(started(cluster, second));
    expect(cluster.copies("logs")).toEqual(["0 primary STARTED n1"]);
  });

  it("a shard-started report that names no process is accepted", () => {
    const cluster = creating();
    cluster.ok(started(cluster));
    expect(cluster.copies("logs")).toEqual(["0 primary STARTED n1"]);
  });

  it("a shard-started report from an unregistered node or process is rejected", () => {
    const cluster = creating();
    cluster.rejects(started(cluster, { nodeId: "n9", processUuid: "first" }), "node_not_found");
    cluster.rejects(started(cluster, { nodeId: "n2", processUuid: "first" }), "wrong_state");
  });

  it("only the last registered process can unregister the node", () => {
    const cluster = creating();
    cluster.ok(nodeRegister("n1", { processUuid: "second" }));
    cluster.unchanged({ kind: "node.unregister", nodeId: "n1", processUuid: "first" });
    expect(cluster.copies("logs")).toEqual(["0 primary INITIALIZING n1"]);
    cluster.ok({ kind: "node.unregister", nodeId: "n1", processUuid: "second" });
    expect(cluster.state.nodes.has("n1")).toBe(false);
  });

  it("a shard report with an empty or overlong process UUID is rejected", () => {
    const long = "x".repeat(limits.uuidLengthMax + 1);
    const cluster = creating();
    expect(validateCommand(nodeRegister("n1", { processUuid: long }))?.code).toBe(
      "invalid_argument",
    );
    for (const processUuid of ["", long]) {
      const process = { nodeId: "n1", processUuid };
      expect(validateCommand(started(cluster, process))?.code).toBe("invalid_argument");
      expect(validateCommand(failed(cluster, process))?.code).toBe("invalid_argument");
      expect(validateCommand({ kind: "node.unregister", ...process })?.code).toBe(
        "invalid_argument",
      );
    }
    expect(validateCommand(started(cluster, first))).toBeUndefined();
  });
});
