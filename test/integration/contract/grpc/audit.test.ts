/** The audit log has one line for each change, on both gRPC servers and over HTTP. */
import { status } from "@grpc/grpc-js";
import { describe, expect, it, onTestFinished } from "vitest";

import type { AccessRole } from "../../../../src/common/base/access-role.js";
import type { Caller } from "../../../../src/common/security/access/callers.js";
import type { Audit, AuditEntry } from "../../../../src/common/security/audit/audit-log.js";
import { MasterError } from "../../../../src/common/base/errors.js";
import { denialRecorder } from "../../../../src/master/daemon/audit.js";
import { systemClock } from "../../../../src/common/host/system-clock.js";
import { Admission } from "../../../../src/master/api/admission.js";
import { auditedHandler } from "../../../../src/master/api/audited-requests.js";
import { createHttpServer } from "../../../../src/master/api/http/server.js";
import { AllocationOutcomeClient } from "../../../support/api/allocation-outcome-client.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { nodeRegister } from "../../../support/state/commands.js";
import type { CallContext } from "../../../../src/master/api/call-context.js";

/** Stores the records that it receives. Changes are rejected with `refusal`. */
class FakeAudit implements Audit {
  readonly entries: AuditEntry[] = [];
  refusal: MasterError | undefined;

  write(entry: AuditEntry): void {
    this.entries.push(entry);
  }

  beforeChange(): Promise<void> | undefined {
    return this.refusal && Promise.reject(this.refusal);
  }

  /** Each line in short. */
  get short(): string[] {
    return this.entries.map(({ call, outcome, code, version }) =>
      [call, outcome, code, version].filter((one) => one !== undefined).join(" "),
    );
  }
}

async function started(
  plainRoles: readonly AccessRole[],
): Promise<{ readonly harness: GrpcHarness; readonly audit: FakeAudit }> {
  const audit = new FakeAudit();
  const admission = new Admission({ plainRoles, onDenied: denialRecorder(audit) });
  const harness = new GrpcHarness({ audit, admission, clock: systemClock });
  await harness.start();
  onTestFinished(() => harness.stop());
  return { harness, audit };
}

const node = { node_id: "n1", node_type: "NODE_TYPE_DATA", grpc_port: 9 } as const;
const index = { index_name: "logs", settings: { number_of_shards: 1 } };

describe("the audit log of the gRPC server", () => {
  it("records each successful, failed or denied change, and no reads", async () => {
    const { harness, audit } = await started(["coordination"]);
    const { version } = await harness.ok("CreateIndex", index);
    await harness.ok("GetClusterState", {});
    await harness.refused("DeleteIndex", { index_name: "none" });
    await harness.refused("RebalanceShards", {});
    await harness.refused("NodeHeartbeat", { node_id: "n1" });
    expect(audit.short).toEqual([
      `CreateIndex allowed ${String(version)}`,
      "DeleteIndex failed index_not_found",
      "RebalanceShards denied permission_denied",
      "NodeHeartbeat denied permission_denied",
    ]);
    expect(audit.entries[0]).toMatchObject({
      caller: { via: "plain", roles: ["coordination"] },
      request: { index_name: "logs" },
      from: expect.stringMatching(/^127\.0\.0\.1:\d+$/) as string,
    });
  });

  it("records a node's registration, but not its heartbeats", async () => {
    const { harness, audit } = await started(["node"]);
    const { cluster_version: version } = await harness.ok("RegisterNode", node);
    await harness.ok("NodeHeartbeat", { node_id: "n1" });
    expect(audit.short).toEqual([`RegisterNode allowed ${String(version)}`]);
  });

  it("must be writable for CreateIndex to succeed, but not for reads or RegisterNode", async () => {
    const { harness, audit } = await started(["admin"]);
    audit.refusal = new MasterError("overloaded", "the audit log cannot be written");
    const refused = await harness.refused("CreateIndex", index);
    expect(refused).toMatchObject({ code: status.RESOURCE_EXHAUSTED, text: audit.refusal.message });
    expect(harness.controlPlane.state.indices.size).toBe(0);
    expect(audit.short).toEqual(["CreateIndex failed overloaded"]);
    await harness.ok("GetClusterState", {});
    await harness.ok("RegisterNode", node);
  });
});

it("a repeated request to migrate the cluster is not audited again after its first success", async () => {
  const audit = new FakeAudit();
  let callsCount = 0;
  const handler = (): Promise<void> => {
    callsCount += 1;
    return callsCount === 1 ? Promise.reject(new MasterError("no_leader", "")) : Promise.resolve();
  };
  const move = auditedHandler("MoveCluster", handler, { audit, clock: new VirtualClock() });
  const caller: Caller = { name: "eve", via: "plain", roles: ["admin"] };
  const context: CallContext = {
    caller,
    peerHost: "127.0.0.1",
    origin: "eve",
    requestId: "r",
    signal: new AbortController().signal,
    deadlineMs: Infinity,
    callerDeadlineMs: undefined,
  };
  const call = (): Promise<void> => move({ to: "raft" }, context);
  audit.refusal = new MasterError("overloaded", "the audit log cannot be written");
  await Promise.allSettled([call(), call()]);
  await expect(call()).rejects.toBe(audit.refusal);
  expect(callsCount).toBe(0);
  audit.refusal = undefined;
  await expect(call()).rejects.toMatchObject({ code: "no_leader" });
  for (let n = 0; n < 3; n += 1) await call();
  expect(callsCount).toBe(4);
  expect(audit.short.slice(3)).toEqual(["MoveCluster failed no_leader", "MoveCluster allowed"]);
});

it("a call that a follower forwards is audited only by the leader", async () => {
  const [leader, follower] = [await started(["admin"]), await started(["admin"])];
  leader.harness.controlPlane.accept(nodeRegister("n1"));
  follower.harness.controlPlane.setLeader({
    ...follower.harness.controlPlane.leaderView,
    isSelf: false,
    nodeId: "another",
    grpcAddress: `127.0.0.1:${String(leader.harness.port)}`,
  });
  const client = new AllocationOutcomeClient(follower.harness.port);
  const intent = { node_id: "n1", kind: "NODE_INTENT_KIND_EXCLUDE", owner: "eve" } as const;
  const { cluster_version: version } = await client.ok("SetNodeIntent", intent);
  client.close();
  expect(follower.audit.short).toEqual([]);
  expect(leader.audit.short).toEqual([`SetNodeIntent allowed ${String(version)}`]);
  expect(leader.audit.entries[0]?.onBehalfOf).toMatch(/127\.0\.0\.1:\d+/);
});

it("the audit log records denied HTTP requests", async () => {
  const { harness, audit } = await started(["metrics"]);
  const http = createHttpServer({ host: "127.0.0.1", port: 0 }, harness.deps);
  const port = await http.bind();
  onTestFinished(() => http.stop(0));
  const ask = async (path: string): Promise<number> =>
    (await fetch(`http://127.0.0.1:${String(port)}${path}`)).status;
  expect(await ask("/metrics")).toBe(200);
  expect(await ask("/_cat/nodes")).toBe(403);
  expect(audit.short).toEqual(["GET /_cat/nodes denied permission_denied"]);
});

it("a change over HTTP is either written to the audit log or rejected with 429", async () => {
  const { harness, audit } = await started(["admin"]);
  const http = createHttpServer({ host: "127.0.0.1", port: 0 }, harness.deps);
  const port = await http.bind();
  onTestFinished(() => http.stop(0));
  const change = async (method: string, path: string): Promise<number> =>
    (await fetch(`http://localhost:${String(port)}${path}`, { method })).status;
  expect(await change("PUT", "/logs")).toBe(200);
  const { version } = harness.controlPlane.state;
  expect(await change("DELETE", "/none")).toBe(404);
  audit.refusal = new MasterError("overloaded", "the audit log cannot be written");
  expect(await change("DELETE", "/logs")).toBe(429);
  expect(harness.controlPlane.state.indices.has("logs")).toBe(true);
  expect(audit.short).toEqual([
    `PUT /:index allowed ${String(version)}`,
    "DELETE /:index failed index_not_found_exception",
    "DELETE /:index failed overloaded",
  ]);
  expect(audit.entries[0]).toMatchObject({ request: { index: "logs" }, caller: { via: "plain" } });
});
