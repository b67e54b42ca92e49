/**
 * Maps each method of MasterService, the gRPC service for data nodes and coordination nodes, to its
 * handler. Every member serves these methods.
 */
import type { ServiceDefinition, UntypedServiceImplementation } from "@grpc/grpc-js";

import type { SharedAnswers } from "../../net/grpc/server.js";
import type { GetAccessRequest__Output } from "../../net/protocol/gen/quidditch/master/GetAccessRequest.js";
import { wire } from "../../net/protocol/load.js";
import { fieldsOfNamesMax } from "../limits.js";
import { requireNotRetired } from "../retirement.js";
import { type AccessDeps, getAccess } from "./client-access.js";
import { firstFields, withBoundedRequests } from "./bounded-requests.js";
import { type Gate, type Handler, type Methods, unaryMethods, withReadyBytes } from "./call.js";
import { createIndex, deleteIndex, updateIndexSettings, type WriteDeps } from "./indices.js";
import { type LeaderCalls, memberMethods } from "./leader-calls.js";
import { type NodeDeps, nodeHeartbeat, registerNode, unregisterNode } from "./node-registration.js";
import { getClusterState, getIndexMetadata, type ReadDeps } from "./cluster-state.js";
import { allocateShard, rebalanceShards, reportShardFailed, reportShardStarted } from "./shards.js";
import type { WatchCall, Watches } from "./watch.js";

export interface ServiceDeps extends NodeDeps, ReadDeps, AccessDeps {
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
    ...withBoundedRequests(others),
    GetClusterState: { ...bounded(GetClusterState), ...shared },
    GetIndexMetadata: { ...GetIndexMetadata, ...shared },
    RebalanceShards: bounded(RebalanceShards),
  });
}

export function masterService(deps: ServiceDeps, gate: Gate): UntypedServiceImplementation {
  const methods = {
    ...indexMethods(deps),
    GetAccess: (request: GetAccessRequest__Output) => Promise.resolve(getAccess(request, deps)),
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
    ...unaryMethods(unlessRetired(methods, deps), deps, gate),
    WatchClusterState: (call: WatchCall) => {
      deps.watches.serve(call);
    },
  };
}

function unlessRetired(methods: Methods, deps: ServiceDeps): Methods {
  const guarded = Object.entries(methods).map(([name, handler]) => {
    const run: Handler<never, unknown> = (request, context) => {
      requireNotRetired(deps);
      return handler(request, context);
    };
    return [name, run] as const;
  });
  return Object.fromEntries(guarded);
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
