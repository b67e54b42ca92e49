/** AdminService over a real connection: forwarding, responses, rejections and logging. */
import { credentials, Metadata, type ServiceError, status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { MasterError } from "../../../../src/common/base/errors.js";
import { wire } from "../../../../src/common/net/protocol/load.js";
import { FakeMemberAdmin } from "../../../support/api/fake-member-admin.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";

type Definition = typeof wire.AdminService.service;
type MethodName =
  | "ListMembers"
  | "AddMember"
  | "PromoteMember"
  | "UpdateMember"
  | "RemoveMember"
  | "ReplaceMember"
  | "TransferLeadership";
type RequestOf<M extends MethodName> = Parameters<Definition[M]["requestSerialize"]>[0];
type ResponseOf<M extends MethodName> = ReturnType<Definition[M]["responseDeserialize"]>;

interface Refusal {
  readonly code: number;
  readonly text: string;
  readonly errorCode: unknown;
}

let admin: FakeMemberAdmin;
let harness: GrpcHarness;
let client: InstanceType<typeof wire.AdminService>;

async function start(memberAdmin?: FakeMemberAdmin): Promise<void> {
  harness = new GrpcHarness({ memberAdmin });
  await harness.start();
  const address = `127.0.0.1:${String(harness.port)}`;
  client = new wire.AdminService(address, credentials.createInsecure(), {
    "grpc.use_local_subchannel_pool": 1,
  });
}

beforeEach(async () => {
  admin = new FakeMemberAdmin();
  await start(admin);
});

afterEach(async () => {
  client.close();
  await harness.stop();
});

function call<M extends MethodName>(
  method: M,
  request: RequestOf<M>,
  deadlineMs = 20_000,
): Promise<ResponseOf<M>> {
  const definition = wire.AdminService.service[method];
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest<RequestOf<M>, ResponseOf<M>>(
      definition.path,
      definition.requestSerialize as (value: RequestOf<M>) => Buffer,
      definition.responseDeserialize as (bytes: Buffer) => ResponseOf<M>,
      request,
      new Metadata(),
      { deadline: harness.clock.wallMs() + deadlineMs },
      (error, response) => {
        if (response === undefined) reject(error ?? new Error("neither response nor error"));
        else resolve(response);
      },
    );
  });
}

async function refused<M extends MethodName>(method: M, request: RequestOf<M>): Promise<Refusal> {
  const error = await call(method, request).then(
    () => {
      throw new Error(`${method} succeeded`);
    },
    (thrown: unknown) => thrown as ServiceError,
  );
  const errorCode = error.metadata.get("quidditch-error-code")[0];
  return { code: error.code, text: error.details, errorCode };
}

describe("ListMembers", () => {
  it("returns every field of every member", async () => {
    const { members } = await call("ListMembers", {});
    expect(members).toEqual({
      cluster_uuid: "cluster-uuid",
      epoch: 7,
      is_joint: false,
      removed: [99],
      seen_by: "",
      control_plane: "CONTROL_PLANE_RAFT",
      automatic_changes: [],
      members: [
        expect.objectContaining({ member_id: 101, is_leader: true }) as object,
        {
          member_id: 102,
          node_id: "m2",
          peer_address: "m2:9300",
          grpc_address: "m2:9301",
          suffrage: "SUFFRAGE_VOTER",
          is_leader: false,
          promotes: false,
          replaces: 0,
          spare: false,
          zone: "",
          term: 7,
          last_log_index: 120,
          commit_log_index: 119,
          applied_log_index: 118,
          lag_entries_count: 0,
          last_contact_ms: 40,
          _last_contact_ms: "last_contact_ms",
        },
        expect.objectContaining({ member_id: 103, lag_entries_count: 12 }) as object,
      ],
    });
  });

  it("with local=true, returns the member's own list without contacting the leader", async () => {
    const { members } = await call("ListMembers", { local: true });
    expect(members).toMatchObject({ seen_by: "m1", members: [{}, {}, {}] });
    expect(admin.membersCallsCount).toBe(0);
    admin.isInCluster = false;
    const refused = call("ListMembers", { local: true });
    await expect(refused).rejects.toMatchObject({ code: status.FAILED_PRECONDITION });
  });

  it("omits last_contact_ms only for a member that was never in contact", async () => {
    admin.edit(102, { lastContactMs: 0 });
    const { members } = await call("ListMembers", {});
    expect(members?.members[1]).toMatchObject({ last_contact_ms: 0 });
    expect(members?.members[2]).not.toHaveProperty("last_contact_ms");
  });

  it("rounds the time since a member's last contact to whole milliseconds", async () => {
    admin.edit(102, { lastContactMs: 40.6 });
    const { members } = await call("ListMembers", {});
    expect(members?.members[1]).toMatchObject({ last_contact_ms: 41 });
  });

  it("returns a 48-bit member ID without loss of precision", async () => {
    const memberId = 2 ** 48 - 1;
    admin.edit(103, { memberId, replaces: memberId - 1 });
    const { members } = await call("ListMembers", {});
    expect(members?.members[2]).toMatchObject({ member_id: memberId, replaces: memberId - 1 });
    await call("TransferLeadership", { member_id: memberId });
    expect(admin.operations).toEqual([{ kind: "transfer", memberId }]);
  });

  it("stops waiting for the leader before the caller's deadline expires", async () => {
    await call("ListMembers", {}, 3_000);
    const leftMs = (admin.receivedOptions[0]?.deadlineMs ?? 0) - harness.clock.monotonicMs();
    expect(leftMs).toBeGreaterThan(2_000);
    expect(leftMs).toBeLessThan(3_000);
  });
});

describe("changes to the Raft membership", () => {
  it.each([
    [
      "add a voter",
      "AddMember",
      { peer_address: "m4:9300" },
      { kind: "add", peerAddress: "m4:9300", suffrage: "voter" },
      201,
    ],
    [
      "add a learner with an IPv6 address",
      "AddMember",
      { peer_address: "[fd00::4]:9300", learner: true },
      { kind: "add", peerAddress: "[fd00::4]:9300", suffrage: "learner" },
      201,
    ],
    [
      "promote a member",
      "PromoteMember",
      { member_id: 103 },
      { kind: "promote", memberId: 103 },
      103,
    ],
    ["remove a member", "RemoveMember", { member_id: 103 }, { kind: "remove", memberId: 103 }, 103],
    [
      "replace a member",
      "ReplaceMember",
      { member_id: 103, peer_address: "m4:9300" },
      { kind: "replace", memberId: 103, peerAddress: "m4:9300" },
      201,
    ],
    [
      "change a member's address",
      "UpdateMember",
      { member_id: 103, peer_address: "m3:9400" },
      { kind: "update", memberId: 103, peerAddress: "m3:9400" },
      103,
    ],
    [
      "transfer leadership to a named member",
      "TransferLeadership",
      { member_id: 103 },
      { kind: "transfer", memberId: 103 },
      103,
    ],
    [
      "transfer leadership to any member",
      "TransferLeadership",
      {},
      { kind: "transfer", memberId: 0 },
      102,
    ],
  ] as const)("a call to %s is executed and logged", async (...row) => {
    const [, method, request, expected, id] = row;
    const response = await call(method, request);
    expect(admin.operations).toEqual([expected]);
    expect(response.member_id).toBe(id);
    const after = admin.view.members.map((member) => member.memberId);
    expect(response.members?.members.map((member) => member.member_id)).toEqual(after);
    expect(response.members?.removed).toEqual(admin.view.removed);
    expect(harness.deps.log.lines).toEqual([
      {
        level: "info",
        fields: expect.objectContaining({
          event: "members-changed",
          operation: expected.kind,
          origin: expect.stringContaining("127.0.0.1") as string,
          outcomeId: id,
        }) as object,
      },
    ]);
  });

  it.each([
    ["AddMember without an address", "AddMember", {}],
    ["AddMember with an address that has no port", "AddMember", { peer_address: "m4" }],
    ["AddMember with port 0", "AddMember", { peer_address: "m4:0" }],
    ["AddMember with port 65536", "AddMember", { peer_address: "m4:65536" }],
    [
      "AddMember with an IPv6 address that has no brackets",
      "AddMember",
      { peer_address: "fd00::4:9300" },
    ],
    ["AddMember with a URL as the address", "AddMember", { peer_address: "http://m4:9300" }],
    ["AddMember with a space in the address", "AddMember", { peer_address: "m4 :9300" }],
    [
      "AddMember with a host name of 300 characters",
      "AddMember",
      { peer_address: `${"m".repeat(300)}:9300` },
    ],
    ["PromoteMember without a member ID", "PromoteMember", {}],
    ["RemoveMember without a member ID", "RemoveMember", {}],
    ["RemoveMember with a negative member ID", "RemoveMember", { member_id: -1 }],
    [
      "RemoveMember with the member ID 2^64 - 1",
      "RemoveMember",
      { member_id: "18446744073709551615" },
    ],
    ["ReplaceMember without a member ID", "ReplaceMember", { peer_address: "m4:9300" }],
    ["ReplaceMember without an address", "ReplaceMember", { member_id: 103 }],
    ["UpdateMember without an address", "UpdateMember", { member_id: 103 }],
    [
      "TransferLeadership with a member ID above 2^53",
      "TransferLeadership",
      { member_id: "9007199254740993" },
    ],
  ] as const)("%s fails with INVALID_ARGUMENT", async (_, method, request) => {
    expect(await refused(method, request)).toMatchObject({
      code: status.INVALID_ARGUMENT,
      text: expect.stringMatching(/member_id|peer_address/) as string,
    });
    expect(admin.operations).toEqual([]);
    expect(harness.deps.log.lines.filter(({ level }) => level !== "debug")).toEqual([]);
  });

  it.each([
    ["wrong_state", status.ABORTED],
    ["node_not_found", status.NOT_FOUND],
    ["no_leader", status.FAILED_PRECONDITION],
    ["leader_lost", status.UNAVAILABLE],
    ["deadline", status.DEADLINE_EXCEEDED],
    ["overloaded", status.RESOURCE_EXHAUSTED],
  ] as const)(
    "a failed member removal reports its error code '%s' to the caller and in the server log",
    async (code, grpc) => {
      const text =
        "removing m3 leaves the voters m1, m2: 2 of 2 are required, only m1 is reachable";
      admin.upcomingFailures.push(new MasterError(code, text));
      expect(await refused("RemoveMember", { member_id: 103 })).toEqual({
        code: grpc,
        errorCode: code,
        text,
      });
      expect(harness.deps.log.lines).toContainEqual({
        level: "info",
        fields: expect.objectContaining({
          event: "members-not-changed",
          operation: "remove",
          memberId: 103,
          code,
          reason: text,
        }) as object,
      });
    },
  );

  it("RemoveMember is refused while the gRPC server shuts down", async () => {
    const stopped = harness.server.stop(1_000);
    const { code } = await refused("RemoveMember", { member_id: 103 });
    expect([status.FAILED_PRECONDITION, status.UNAVAILABLE]).toContain(code);
    expect(admin.operations).toEqual([]);
    await stopped;
  });
});

describe("a master whose consensus backend has no membership management", () => {
  beforeEach(async () => {
    client.close();
    await harness.stop();
    await start();
  });

  it.each([
    ["ListMembers", {}],
    ["RemoveMember", { member_id: 103 }],
  ] as const)("%s fails with UNIMPLEMENTED", async (method, request) => {
    expect(await refused(method, request)).toEqual({
      code: status.UNIMPLEMENTED,
      errorCode: "unimplemented",
      text: expect.stringContaining("does not manage the members") as string,
    });
  });
});
