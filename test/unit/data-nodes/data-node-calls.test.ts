/**
 * Tests the meaning of each answer of a data node, especially the two meanings of "already exists".
 */
import { describe, expect, it } from "vitest";
import { grpcStatus } from "../../../src/base/errors.js";
import type { ShardRequest, ReportedShard } from "../../../src/data-nodes/requests/data-node.js";
import {
  type CallFailure,
  type CallResult,
  type DataNodeClient,
  executeShardRequest,
  type ShardRequestOutcome,
} from "../../../src/data-nodes/requests/data-node-calls.js";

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

describe("a request to a data node", () => {
  it.each([
    ["succeeds if a legacy Go node created the shard copy", run(create, done), "done"],
    ["to create an empty copy finishes at once", run(create, done, { peerRecovery: true }), "done"],
    ["to recover a copy stays pending", run(fromPeer, done, { peerRecovery: true }), "recovering"],
    ["to create a copy succeeds if it is already started", run(create, exists, loaded), "done"],
    ["to create a copy fails if old files are in the way", run(create, inTheWay), "refused"],
    [
      "to create a copy is retried if the copy exists but its state cannot be read",
      run(create, exists, { phase: failure("?") }),
      "retry",
    ],
    [
      "to create a copy fails without a retry if the node is at its shard limit",
      run(create, failure("max shards limit reached")),
      "refused",
    ],
    [
      "fails without a retry on the gRPC status INVALID_ARGUMENT",
      run(create, failure("bad", grpcStatus.invalidArgument)),
      "refused",
    ],
    ["is retried after an unrecognized error", run(create, failure("disk is slow")), "retry"],
    [
      "is retried after a timeout",
      run(create, failure("", grpcStatus.deadlineExceeded, "timeout")),
      "retry",
    ],
    [
      "is retried if the node is unreachable",
      run(create, failure("", grpcStatus.unavailable, "unreachable")),
      "retry",
    ],
    [
      "is dropped without a retry if the gRPC call was cancelled",
      run(create, failure("", grpcStatus.cancelled, "cancelled")),
      "dropped",
    ],
    [
      "counts as fenced off if the node knows a newer leader",
      run(create, failure("", grpcStatus.failedPrecondition)),
      "fenced",
    ],
    ["to delete a shard copy succeeds if the node confirms it", run(remove, done), "done"],
    [
      "to delete a shard copy succeeds if the copy is not found",
      run(remove, failure("shard logs:0 not found")),
      "done",
    ],
    ["to delete a shard copy is retried after an error", run(remove, failure("busy")), "retry"],
    ["ignores UNIMPLEMENTED for an update", run(update, failure("", 12, "unimplemented")), "done"],
    ["to update a copy retries NOT_FOUND", run(update, failure("", grpcStatus.notFound)), "retry"],
  ] as const)("%s", async (_name, outcome, kind) => {
    expect((await outcome).kind).toBe(kind);
  });

  it("is refused permanently for leftover files, but temporarily for a shard limit", async () => {
    expect(await run(create, inTheWay)).toMatchObject({ lasting: true });
    expect(await run(create, failure("max shards limit reached"))).toMatchObject({
      lasting: false,
    });
  });
});
