/** Membership messages survive encoding unchanged, or are rejected with the name of the field. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { MasterError } from "../../../../src/common/base/errors.js";
import { membersCountMax, memberTextCharsMax } from "../../../../src/master/peers/limits.js";
import {
  decodeAdminister,
  decodeAdministered,
  decodeProbe,
  decodeReport,
  encodeAdminister,
  encodeAdministered,
  encodeProbe,
  encodeReport,
} from "../../../../src/master/peers/member-codec.js";
import type {
  AdministerCall,
  AdministerResult,
  MemberRequest,
  PeerProbeResponse,
  StateReport,
} from "../../../../src/master/peers/types.js";
import { wire } from "../../../../src/common/net/protocol/load.js";

const { Probe, Administer, Stream } = wire.PeerService.service;

const id = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });
const at = fc.oneof(fc.nat(9), fc.maxSafeNat());
const text = fc.string({ maxLength: 20 });
const suffrage = fc.constantFrom("voter" as const, "learner" as const);
const address = fc.record({ memberId: id, nodeId: text, address: text });
const removed = fc.array(id, { maxLength: 4 });
const featureVersion = fc.integer({ min: 1, max: 9 });
const probe: fc.Arbitrary<PeerProbeResponse> = fc.record({
  nonce: at,
  memberId: id,
  nodeId: text,
  peers: fc.array(text, { maxLength: 4 }),
  bootstrapRecord: fc.option(
    fc.record({ clusterUuid: text, members: fc.array(address, { maxLength: 4 }), featureVersion }),
    { nil: undefined },
  ),
  joining: fc.boolean(),
  replaces: fc.option(fc.record({ memberId: id, reason: text }), { nil: undefined }),
  members: fc.array(fc.record({ memberId: id, nodeId: text, address: text, suffrage }), {
    maxLength: 4,
  }),
  removed,
  leaderEpoch: at,
  wantedClusterUuid: fc.option(fc.string({ minLength: 1, maxLength: 20 }), { nil: undefined }),
  featureVersion,
  leavesIfInvited: fc.boolean(),
});
const report: fc.Arbitrary<StateReport> = fc.record({
  term: at,
  lastLogIndex: at,
  commitLogIndex: at,
  appliedLogIndex: at,
  hashLogIndex: at,
  stateHash: text,
  diskLow: fc.boolean(),
  diskCritical: fc.boolean(),
  bootCount: at,
});
const request: fc.Arbitrary<MemberRequest> = fc.oneof(
  fc.constant({ kind: "list" } as const),
  fc.record({ kind: fc.constant("add" as const), peerAddress: text, suffrage }),
  fc.record({ kind: fc.constant("remove" as const), memberId: id, origin: fc.constant("h:1") }),
  fc.record({ kind: fc.constantFrom("promote" as const, "remove" as const), memberId: id }),
  fc.record({ kind: fc.constant("transfer" as const), memberId: at }),
  fc.record({
    kind: fc.constantFrom("replace" as const, "update" as const),
    memberId: id,
    peerAddress: text,
  }),
  fc.record({
    kind: fc.constant("rejoin" as const),
    memberId: id,
    newMemberId: id,
    nodeId: text,
    peerAddress: text,
    reason: text,
  }),
);
const administerCall: fc.Arbitrary<AdministerCall> = fc.record({
  clusterUuid: text,
  request,
  budgetMs: fc.nat(60_000),
});
const described = fc.record({
  memberId: id,
  nodeId: text,
  peerAddress: text,
  grpcAddress: text,
  suffrage,
  isLeader: fc.boolean(),
  promotes: fc.boolean(),
  replaces: at,
  term: at,
  lastLogIndex: at,
  commitLogIndex: at,
  appliedLogIndex: at,
  lagEntriesCount: at,
  lastContactMs: fc.option(at, { nil: undefined }),
  diskLow: fc.option(fc.boolean(), { nil: undefined }),
  diskCritical: fc.option(fc.boolean(), { nil: undefined }),
});
const result: fc.Arbitrary<AdministerResult> = fc.oneof(
  fc.record({ accepted: fc.constant(false as const), code: text, message: text }),
  fc.record({
    accepted: fc.constant(true as const),
    memberId: at,
    after: fc.record({
      clusterUuid: text,
      epoch: at,
      members: fc.array(described, { maxLength: 4 }),
      isJoint: fc.boolean(),
      removed,
    }),
  }),
);

function probeBack(answer: PeerProbeResponse): PeerProbeResponse {
  return decodeProbe(Probe.responseDeserialize(Probe.responseSerialize(encodeProbe(answer))));
}

function callBack(call: AdministerCall): AdministerCall {
  const bytes = Administer.requestSerialize(encodeAdminister(call));
  return decodeAdminister(Administer.requestDeserialize(bytes));
}

function resultBack(outcome: AdministerResult): AdministerResult {
  const bytes = Administer.responseSerialize(encodeAdministered(outcome));
  return decodeAdministered(Administer.responseDeserialize(bytes));
}

describe("a Raft membership message", () => {
  it("is unchanged after encoding and decoding", async () => {
    const same = async <T>(arbitrary: fc.Arbitrary<T>, back: (value: T) => T): Promise<void> => {
      await fc.assert(
        fc.property(arbitrary, (value) => {
          expect(back(value)).toEqual(value);
        }),
        { seed: 1 },
      );
    };
    await same(probe, probeBack);
    await same(administerCall, callBack);
    await same(result, resultBack);
    await fc.assert(
      fc.property(report, (value) => {
        const bytes = Stream.requestSerialize({ report: encodeReport(value) });
        const frame = Stream.requestDeserialize(bytes);
        expect(frame.report === null ? undefined : decodeReport(frame.report)).toEqual(value);
      }),
      { seed: 1 },
    );
  });

  const answer: PeerProbeResponse = {
    nonce: 1,
    memberId: 1,
    nodeId: "m",
    peers: [],
    bootstrapRecord: undefined,
    joining: false,
    replaces: undefined,
    members: [],
    removed: [],
    leaderEpoch: 0,
    wantedClusterUuid: undefined,
    leavesIfInvited: false,
  };
  const long = "x".repeat(memberTextCharsMax + 1);
  const many = Array.from({ length: membersCountMax + 1 }, (_, n) => n + 1);
  const member = { memberId: 1, nodeId: "m", address: "a", suffrage: "voter" } as const;
  const remove = { kind: "remove", memberId: 0 } as const;
  it.each<[string, string, () => unknown]>([
    ["member_id", "gives the sender the invalid ID 0", () => probeBack({ ...answer, memberId: 0 })],
    ["node_id", "is too long", () => probeBack({ ...answer, nodeId: long })],
    ["peers", "lists too many addresses", () => probeBack({ ...answer, peers: many.map(String) })],
    [
      "members",
      "lists too many members",
      () => probeBack({ ...answer, members: many.map(() => member) }),
    ],
    ["removed", "contains the invalid member ID 0", () => probeBack({ ...answer, removed: [0] })],
    [
      "leader_epoch",
      "exceeds the largest safe integer",
      () => probeBack({ ...answer, leaderEpoch: 2 ** 60 }),
    ],
    [
      "member_id",
      "has the invalid ID 0 in a request to remove a member",
      () => callBack({ clusterUuid: "c", request: remove, budgetMs: 1 }),
    ],
    [
      "cluster_uuid",
      "is too long",
      () => callBack({ clusterUuid: long, request: remove, budgetMs: 1 }),
    ],
    [
      "kind",
      "is missing from a request",
      () => decodeAdminister(Administer.requestDeserialize(Buffer.alloc(0))),
    ],
    [
      "members",
      "is missing from a successful response",
      () =>
        decodeAdministered(
          Administer.responseDeserialize(Administer.responseSerialize({ accepted: true })),
        ),
    ],
  ])("is rejected if its field `%s` %s", (field, _message, decode) => {
    let thrown: unknown;
    try {
      decode();
    } catch (error) {
      thrown = error;
    }
    expect(thrown instanceof MasterError && thrown.code).toBe("invalid_argument");
    expect(thrown instanceof MasterError && thrown.details["field"]).toBe(field);
  });
});
