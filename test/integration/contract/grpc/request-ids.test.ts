/** The id of a request: in its answer, in the log and in the audit log, and on the way to a leader. */
import { credentials, Metadata, type ServiceError } from "@grpc/grpc-js";
import { describe, expect, it, onTestFinished } from "vitest";

import type { AuditEntry } from "../../../../src/common/security/audit/audit-log.js";
import { denialRecorder } from "../../../../src/master/daemon/audit.js";
import { systemClock } from "../../../../src/common/host/system-clock.js";
import { Admission } from "../../../../src/master/api/admission.js";
import { createHttpServer } from "../../../../src/master/api/http/server.js";
import { wire } from "../../../../src/common/net/protocol/load.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";
import { nodeRegister } from "../../../support/state/commands.js";

type Role = "admin" | "coordination";
type Client = InstanceType<typeof wire.MasterService>;
type Call = (
  client: Client,
  metadata: Metadata,
  done: (error: ServiceError | null) => void,
) => {
  on(event: "status", listener: (status: { readonly metadata: Metadata }) => void): unknown;
};

const idField = "x-request-id";

async function started(
  role: Role = "admin",
): Promise<{ readonly harness: GrpcHarness; readonly entries: AuditEntry[] }> {
  const entries: AuditEntry[] = [];
  const audit = {
    write: (entry: AuditEntry) => entries.push(entry),
    beforeChange: () => undefined,
  };
  const admission = new Admission({ plainRoles: [role], onDenied: denialRecorder(audit) });
  const harness = new GrpcHarness({ audit, admission, clock: systemClock });
  await harness.start();
  onTestFinished(() => harness.stop());
  return { harness, entries };
}

/** The request ID in a response or an error; undefined if there is none. */
async function idOf(harness: GrpcHarness, call: Call, given?: string): Promise<string | undefined> {
  const client = harness.newClient();
  const metadata = new Metadata();
  if (given !== undefined) metadata.set(idField, given);
  const status = await new Promise<{ readonly metadata: Metadata }>((resolve) => {
    call(client, metadata, () => undefined).on("status", resolve);
  });
  client.close();
  return status.metadata.get(idField)[0]?.toString();
}

const read: Call = (client, metadata, done) => client.GetClusterState({}, metadata, done);
const create: Call = (client, metadata, done) =>
  client.CreateIndex({ index_name: "logs", settings: { number_of_shards: 1 } }, metadata, done);
const failing: Call = (client, metadata, done) =>
  client.DeleteIndex({ index_name: "none" }, metadata, done);
const denied: Call = (client, metadata, done) => client.RebalanceShards({}, metadata, done);

describe("the gRPC server", () => {
  it("returns a generated request ID for writes and failed calls", async () => {
    const { harness, entries } = await started();
    const ids = [await idOf(harness, create), await idOf(harness, failing)];
    for (const id of ids) expect(id).toMatch(/^master-1-0-\w+$/);
    expect(new Set(ids).size).toBe(2);
    expect(entries.map(({ requestId }) => requestId)).toEqual(ids);
    const refused = harness.deps.log.lines.find(
      ({ fields }) => fields["event"] === "grpc-call-failed",
    );
    expect(refused?.fields["requestId"]).toBe(ids[1]);
    // A successful read leaves no record that an ID could refer to.
    expect(await idOf(harness, read)).toBeUndefined();
  });

  it("keeps the caller's request ID if it is valid", async () => {
    const { harness, entries } = await started();
    for (const call of [read, create, failing]) {
      expect(await idOf(harness, call, "ticket-4711")).toBe("ticket-4711");
    }
    expect(entries.map(({ requestId }) => requestId)).toEqual(["ticket-4711", "ticket-4711"]);
    for (const bad of ["two words", "x".repeat(129)]) {
      expect(await idOf(harness, failing, bad)).toMatch(/^master-1-/);
    }
  });

  it("returns a request ID when it denies access", async () => {
    const { harness, entries } = await started("coordination");
    const id = await idOf(harness, denied);
    expect(id).toMatch(/^master-1-/);
    expect(entries).toEqual([expect.objectContaining({ outcome: "denied", requestId: id })]);
  });
});

it("a forwarded call has the same request ID on the follower and on the leader", async () => {
  const [leader, follower] = [await started(), await started()];
  leader.harness.controlPlane.accept(nodeRegister("n1"));
  follower.harness.controlPlane.setLeader({
    ...follower.harness.controlPlane.leaderView,
    isSelf: false,
    nodeId: "another",
    grpcAddress: `127.0.0.1:${String(leader.harness.port)}`,
  });
  const client = new wire.AllocationAdmin(
    `127.0.0.1:${String(follower.harness.port)}`,
    credentials.createInsecure(),
  );
  const intent = { node_id: "n1", kind: "NODE_INTENT_KIND_EXCLUDE", owner: "eve" } as const;
  const status = await new Promise<{ readonly metadata: Metadata }>((resolve) => {
    client.SetNodeIntent(intent, new Metadata(), () => undefined).on("status", resolve);
  });
  client.close();
  const [id] = status.metadata.get(idField);
  expect(id).toMatch(/^master-1-/);
  expect(leader.entries).toEqual([expect.objectContaining({ requestId: id })]);
});

it("every HTTP response has a request ID, which the caller may supply", async () => {
  const { harness, entries } = await started();
  const http = createHttpServer({ host: "127.0.0.1", port: 0 }, harness.deps);
  const port = await http.bind();
  onTestFinished(() => http.stop(0));
  const ask = async (
    method: string,
    path: string,
    headers: Record<string, string> = {},
  ): Promise<Headers> =>
    (await fetch(`http://localhost:${String(port)}${path}`, { method, headers })).headers;
  expect((await ask("GET", "/_cluster/health")).get(idField)).toMatch(/^master-1-/);
  expect((await ask("GET", "/no/such/path")).get(idField)).toMatch(/^master-1-/);
  expect((await ask("GET", "/", { "x-request-id": "mine" })).get(idField)).toBe("mine");
  const opaque = await ask("DELETE", "/none", { "x-opaque-id": "reindex-7" });
  expect([opaque.get("x-opaque-id"), opaque.get(idField)]).toEqual(["reindex-7", "reindex-7"]);
  expect(entries).toEqual([expect.objectContaining({ requestId: "reindex-7" })]);
});
