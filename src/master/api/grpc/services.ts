/** Builds the masters' gRPC services from the table of methods. */
import type {
  ServiceDefinition,
  UntypedHandleCall,
  UntypedServiceImplementation,
} from "@grpc/grpc-js";

import type { SharedResponses } from "../../../common/net/grpc/server.js";
import { wire } from "../../../common/net/protocol/load.js";
import {
  methodDefinitions,
  methodFacts,
  type MethodName,
  methodNames,
  type StreamMethod,
} from "../../../common/net/protocol/methods.js";
import { fieldsOfNamesMax } from "../limits.js";
import { requireNotRetired } from "../retirement.js";
import { readBackup } from "./backups.js";
import { firstFields, withBoundedRequests } from "./bounded-requests.js";
import { type Gate, streaming, unary } from "./call.js";
import type { DrainWatches } from "./drain-watches.js";
import { bindHandler, type BoundHandler, type HandlerDeps } from "../operations/handlers.js";
import type { Watches } from "./watch.js";

export const serviceNames: readonly string[] = [
  "quidditch.master.MasterService",
  "quidditch.master.AdminService",
  "quidditch.master.AllocationAdmin",
  "quidditch.master.SnapshotAdmin",
  "quidditch.master.LifecycleAdmin",
];

interface ServiceDeps extends HandlerDeps {
  readonly watches: Watches;
  readonly drains: DrainWatches;
}

export function serviceDefinition(): ServiceDefinition {
  return Object.fromEntries(methodNames.map((name) => [name, definitionOf(name)]));
}

type Definition = ServiceDefinition[string];

function definitionOf(name: MethodName): Definition & Partial<SharedResponses> {
  const { isShared, hasNameList } = methodFacts[name];
  const method = methodDefinitions[name] as Definition;
  const decodeFirstNames = (bytes: Buffer): unknown =>
    method.requestDeserialize(firstFields(bytes, fieldsOfNamesMax));
  return {
    ...(isShared || hasNameList ? method : withBoundedRequests(method)),
    ...(isShared && { isShared }),
    ...(hasNameList && { requestDeserialize: decodeFirstNames }),
    // Handlers can return messages that are already encoded.
    responseSerialize: (value: unknown) =>
      Buffer.isBuffer(value) ? value : method.responseSerialize(value),
  };
}

export function serviceImplementation(deps: ServiceDeps, gate: Gate): UntypedServiceImplementation {
  const { watches, drains } = deps;
  const streams: Record<StreamMethod, UntypedHandleCall> = {
    WatchClusterState: watches.serve.bind(watches),
    WatchDrain: streaming("WatchDrain", drains.serve.bind(drains), deps, gate),
    ReadBackup: streaming("ReadBackup", readBackup(deps, gate), deps, gate),
  };
  const isStream = (name: MethodName): name is StreamMethod => name in streams;
  const implementation: UntypedServiceImplementation = { ...streams };
  for (const name of methodNames) {
    if (isStream(name)) continue;
    const handler = bindHandler(name, deps);
    const isForNodes = name in wire.MasterService.service;
    implementation[name] = unary(
      name,
      isForNodes ? unlessRetired(handler, deps) : handler,
      deps,
      gate,
    );
  }
  return implementation;
}

function unlessRetired(handler: BoundHandler, deps: ServiceDeps): BoundHandler {
  return (request, context) => {
    requireNotRetired(deps);
    return handler(request, context);
  };
}
