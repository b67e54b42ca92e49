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

describe("executeShardRequest", () => {
  it.each([
    ["returns 'done' if a Go node created the copy", run(create, done), "done"],
    ["returns 'done' for a new empty copy", run(create, done, { peerRecovery: true }), "done"],
    ["reports a running peer recovery", run(fromPeer, done, { peerRecovery: true }), "recovering"],
    ["returns 'done' if the copy exists and is started", run(create, exists, loaded), "done"],
    ["returns 'refused' if leftover files block the creation", run(create, inTheWay), "refused"],
    [
      "returns 'retry' if the copy already exists but its state cannot be read",
      run(create, exists, { phase: failure("?") }),
      "retry",
    ],
    [
      "returns 'refused' if the node is at its shard limit",
      run(create, failure("max shards limit reached")),
      "refused",
    ],
    [
      "returns 'refused' on INVALID_ARGUMENT",
      run(create, failure("bad", grpcStatus.invalidArgument)),
      "refused",
    ],
    ["returns 'retry' on an unknown create error", run(create, failure("disk is slow")), "retry"],
    [
      "returns 'retry' on a timeout",
      run(create, failure("", grpcStatus.deadlineExceeded, "timeout")),
      "retry",
    ],
    [
      "returns 'retry' if the node is unreachable",
      run(create, failure("", grpcStatus.unavailable, "unreachable")),
      "retry",
    ],
    [
      "returns 'dropped' if the call was cancelled",
      run(create, failure("", grpcStatus.cancelled, "cancelled")),
      "dropped",
    ],
    [
      "returns 'fenced' if the node knows a newer leader",
      run(create, failure("", grpcStatus.failedPrecondition)),
      "fenced",
    ],
    ["returns 'done' if the node deleted the copy", run(remove, done), "done"],
    [
      "returns 'done' if the copy to delete is not found",
      run(remove, failure("shard logs:0 not found")),
      "done",
    ],
    ["returns 'retry' if a delete failed", run(remove, failure("busy")), "retry"],
    ["ignores UNIMPLEMENTED for an update", run(update, failure("", 12, "unimplemented")), "done"],
    ["retries an update on NOT_FOUND", run(update, failure("", grpcStatus.notFound)), "retry"],
  ] as const)("%s", async (_name, outcome, kind) => {
    expect((await outcome).kind).toBe(kind);
  });

  it("treats leftover files as a permanent refusal, and the shard limit as temporary", async () => {
    expect(await run(create, inTheWay)).toMatchObject({ lasting: true });
    expect(await run(create, failure("max shards limit reached"))).toMatchObject({
      lasting: false,
    });
  });
});
