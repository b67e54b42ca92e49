/**
 * Maps each method of MasterService, the gRPC service for data nodes and coordination nodes, to its
 * handler. Every member serves these methods.
 */
import type { ServiceDefinition, UntypedServiceImplementation } from "@grpc/grpc-js";

import type { SharedAnswers } from "../../net/grpc/server.js";
import { wire } from "../../net/protocol/load.js";
import { fieldsOfNamesMax } from "../limits.js";
import { type Gate, type Methods, unaryMethods, withReadyBytes } from "./call.js";
import { createIndex, deleteIndex, updateIndexSettings, type WriteDeps } from "./indices.js";
import { type LeaderCalls, memberMethods } from "./leader-calls.js";
import { type NodeDeps, nodeHeartbeat, registerNode, unregisterNode } from "./node-registration.js";
import { getClusterState, getIndexMetadata, type ReadDeps } from "./cluster-state.js";
import { allocateShard, rebalanceShards, reportShardFailed, reportShardStarted } from "./shards.js";
import type { WatchCall, Watches } from "./watch.js";

export interface ServiceDeps extends NodeDeps, ReadDeps {
  readonly watches: Watches;
  readonly leaderCalls: LeaderCalls;
}

export const serviceName = "quidditch.master.MasterService";

/**
 * Coordination nodes send the same request for every search, so concurrent identical calls share
 * one response.
 */
const shared: SharedAnswers = { isShared: true };

/** Returns the service definition, with decoders that stop early if a list of names is too long. */
export function masterServiceDefinition(): ServiceDefinition {
  const { GetClusterState, GetIndexMetadata, RebalanceShards, ...others } =
    wire.MasterService.service;
  const bounded = (method: {
    readonly requestDeserialize: (bytes: Buffer) => unknown;
  }): object => ({
    ...method,
    requestDeserialize: (bytes: Buffer) =>
      method.requestDeserialize(firstFields(bytes, fieldsOfNamesMax)),
  });
  return withReadyBytes({
    ...others,
    GetClusterState: { ...bounded(GetClusterState), ...shared },
    GetIndexMetadata: { ...GetIndexMetadata, ...shared },
    RebalanceShards: bounded(RebalanceShards),
  });
}

export function masterService(deps: ServiceDeps, gate: Gate): UntypedServiceImplementation {
  const methods = {
    ...indexMethods(deps),
    ...memberMethods(
      {
        GetClusterState: getClusterState,
        GetIndexMetadata: getIndexMetadata,
        AllocateShard: allocateShard,
        RebalanceShards: rebalanceShards,
        RegisterNode: registerNode,
        UnregisterNode: unregisterNode,
        NodeHeartbeat: nodeHeartbeat,
        ReportShardStarted: reportShardStarted,
        ReportShardFailed: reportShardFailed,
      },
      deps,
    ),
  };
  return {
    ...unaryMethods(methods, deps, gate),
    WatchClusterState: (call: WatchCall) => {
      deps.watches.serve(call);
    },
  };
}

export function indexMethods(deps: WriteDeps & Pick<ServiceDeps, "leaderCalls">): Methods {
  return memberMethods(
    {
      CreateIndex: createIndex,
      DeleteIndex: deleteIndex,
      UpdateIndexSettings: updateIndexSettings,
    },
    deps,
  );
}

/**
 * Returns the first `countMax` fields of an encoded message. A list of a million empty names is
 * small, but decoding it would block the event loop for 100 ms before the handler could reject it.
 * Malformed messages are returned unchanged: the decoder reports the error.
 */
export function firstFields(message: Buffer, countMax: number): Buffer {
  let at = 0;
  for (let count = 0; at < message.length; count += 1) {
    if (count >= countMax) return message.subarray(0, at);
    const wireType = (message[at] ?? 0) & 7;
    const valueAt = afterVarint(message, at);
    // Skips the value, whose wire type is 0 (varint), 1 (8 bytes), 2 (length and data) or 5 (4
    // bytes).
    switch (wireType) {
      case 0:
        at = afterVarint(message, valueAt);
        break;
      case 1:
        at = valueAt + 8;
        break;
      case 2:
        at = afterVarint(message, valueAt) + varintAt(message, valueAt);
        break;
      case 5:
        at = valueAt + 4;
        break;
      default:
        return message;
    }
  }
  return message;
}

function afterVarint(bytes: Buffer, start: number): number {
  let at = start;
  while ((bytes[at] ?? 0) >= 0x80) at += 1;
  return at + 1;
}

function varintAt(bytes: Buffer, start: number): number {
  let value = 0;
  for (let at = start, scale = 1; ; at += 1, scale *= 0x80) {
    const byte = bytes[at] ?? 0;
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return value;
  }
}
