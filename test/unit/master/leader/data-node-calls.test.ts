/**
 * Tests the meaning of each answer of a data node, especially the two meanings of "already exists".
 */
import { describe, expect, it } from "vitest";
import { grpcStatus } from "../../../../src/common/base/errors.js";
import type {
  ShardRequest,
  ReportedShard,
} from "../../../../src/master/leader/requests/data-node.js";
import {
  type CallFailure,
  type CallResult,
  type DataNodeClient,
  executeShardRequest,
  type ShardRequestOutcome,
} from "../../../../src/master/leader/requests/data-node-calls.js";

const base = {
  nodeId: "n1",
  indexName: "logs",
  indexUuid: "u",
  shard: 0,
  allocationId: "a",
  primaryTerm: 1,
};
const create: ShardRequest = {
  ...base,
  kind: "create",
  acceptDataLoss: false,
  primary: true,
  source: "empty",
  settings: {},
  from: undefined,
  shardVersion: 1,
};
const fromPeer: ShardRequest = { ...create, source: "peer" };
const update: ShardRequest = {
  ...base,
  kind: "update",
  primary: true,
  peers: [],
  writeBlocked: false,
  shardVersion: 1,
};
const remove: ShardRequest = { ...base, kind: "delete" };

function failure(
  message: string,
  code: number = grpcStatus.internal,
  kind: CallFailure["kind"] = "answered",
): CallResult<never> {
  return { ok: false, failure: { kind, code, message } };
}

function run(
  order: ShardRequest,
  answer: CallResult<void>,
  more: {
    readonly phase?: CallResult<ReportedShard["phase"]>;
    readonly peerRecovery?: boolean;
  } = {},
): Promise<ShardRequestOutcome> {
  const client: DataNodeClient = {
    getNodeStats: () => Promise.reject(new Error("not asked")),
    getShardPhase: () => Promise.resolve(more.phase ?? failure("gone", grpcStatus.notFound)),
    send: () => Promise.resolve(answer),
    close: () => undefined,
  };
  return executeShardRequest({
    client,
    shardRequest: order,
    authority: { clusterUuid: "c", epoch: 1, processUuid: "" },
    limits: { deadlineMs: 1, signal: new AbortController().signal },
    peerRecovery: more.peerRecovery ?? false,
  });
}

const done: CallResult<void> = { ok: true, value: undefined };
const loaded = { phase: { ok: true, value: "started" } } as const;
const exists = failure("failed to create shard: shard logs:0 already exists");
const inTheWay = failure("failed to create Diagon shard: shard at path /d already exists");

describe("shard requests from the leader", () => {
  it.each([
    [
      "a create request succeeds as soon as a legacy Go data node confirms it",
      run(create, done),
      "done",
    ],
    [
      "a request to create an empty copy finishes without a recovery",
      run(create, done, { peerRecovery: true }),
      "done",
    ],
    [
      "an accepted peer recovery request counts as in progress, not as done",
      run(fromPeer, done, { peerRecovery: true }),
      "recovering",
    ],
    [
      "a create request succeeds if the copy is already started",
      run(create, exists, loaded),
      "done",
    ],
    [
      "a create request fails if the shard directory holds old files",
      run(create, inTheWay),
      "refused",
    ],
    [
      "a create request is retried if the node holds a copy in an unknown state",
      run(create, exists, { phase: failure("?") }),
      "retry",
    ],
    [
      "a create request fails without a retry if the node is at its shard limit",
      run(create, failure("max shards limit reached")),
      "refused",
    ],
    [
      "a request fails without a retry on the gRPC status INVALID_ARGUMENT",
      run(create, failure("bad", grpcStatus.invalidArgument)),
      "refused",
    ],
    [
      "a request is retried after an unrecognized error",
      run(create, failure("disk is slow")),
      "retry",
    ],
    [
      "a request is retried after a timeout",
      run(create, failure("", grpcStatus.deadlineExceeded, "timeout")),
      "retry",
    ],
    [
      "a request is retried if the node is unreachable",
      run(create, failure("", grpcStatus.unavailable, "unreachable")),
      "retry",
    ],
    [
      "a request is dropped without a retry if the gRPC call was cancelled",
      run(create, failure("", grpcStatus.cancelled, "cancelled")),
      "dropped",
    ],
    [
      "a request fails with a fencing error if the node knows a newer leader",
      run(create, failure("", grpcStatus.failedPrecondition)),
      "fenced",
    ],
    ["a delete request succeeds if the node confirms it", run(remove, done), "done"],
    [
      "a delete request succeeds if the copy is not found",
      run(remove, failure("shard logs:0 not found")),
      "done",
    ],
    ["a delete request is retried after an error", run(remove, failure("busy")), "retry"],
    [
      "an update request counts as done after the gRPC status UNIMPLEMENTED",
      run(update, failure("", 12, "unimplemented")),
      "done",
    ],
    [
      "an update request is retried after the gRPC status NOT_FOUND",
      run(update, failure("", grpcStatus.notFound)),
      "retry",
    ],
  ] as const)("%s", async (_name, outcome, kind) => {
    expect((await outcome).kind).toBe(kind);
  });

  it("leftover files on a node are a permanent error, unlike a reached shard limit", async () => {
    expect(await run(create, inTheWay)).toMatchObject({ lasting: true });
    expect(await run(create, failure("max shards limit reached"))).toMatchObject({
      lasting: false,
    });
  });
});
