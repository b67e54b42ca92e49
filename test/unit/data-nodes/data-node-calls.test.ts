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

describe("the outcome of a data node's answer to a shard request", () => {
  it.each([
    ["created by a Go node: usable", run(create, done), "done"],
    ["created empty by a capable node", run(create, done, { peerRecovery: true }), "done"],
    ["to be filled from a peer", run(fromPeer, done, { peerRecovery: true }), "recovering"],
    ["exists and is loaded", run(create, exists, loaded), "done"],
    ["exists, files only", run(create, inTheWay), "refused"],
    ["exists, and no telling", run(create, exists, { phase: failure("?") }), "retry"],
    ["full", run(create, failure("max shards limit reached")), "refused"],
    ["bad name", run(create, failure("bad", grpcStatus.invalidArgument)), "refused"],
    ["another failure", run(create, failure("disk is slow")), "retry"],
    ["no answer", run(create, failure("", grpcStatus.deadlineExceeded, "timeout")), "retry"],
    ["refused", run(create, failure("", grpcStatus.unavailable, "unreachable")), "retry"],
    ["cancelled", run(create, failure("", grpcStatus.cancelled, "cancelled")), "dropped"],
    ["obeys another", run(create, failure("", grpcStatus.failedPrecondition)), "fenced"],
    ["deleted", run(remove, done), "done"],
    ["was not there", run(remove, failure("shard logs:0 not found")), "done"],
    ["could not delete", run(remove, failure("busy")), "retry"],
    ["knows no updates", run(update, failure("", 12, "unimplemented")), "done"],
    ["has no such copy", run(update, failure("", grpcStatus.notFound)), "retry"],
  ] as const)("%s", async (_name, outcome, kind) => {
    expect((await outcome).kind).toBe(kind);
  });

  it("is a lasting refusal for leftover files, but a temporary one for the shard limit", async () => {
    expect(await run(create, inTheWay)).toMatchObject({ lasting: true });
    expect(await run(create, failure("max shards limit reached"))).toMatchObject({
      lasting: false,
    });
  });
});
